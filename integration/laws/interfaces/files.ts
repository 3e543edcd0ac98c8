/** Steps that export a namespace, and that import the files of other systems. */
import { mkdir, symlink, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import * as fc from 'fast-check'
import { check, step, succeeded, text } from './ledger.js'
import type { Step } from './ledger.js'

const goRound = step('export and import', fc.constant(undefined), async (ledger, all) => {
  const path = all.path()
  const { out, err } = succeeded(await all.cli('export', ledger.cluster, [path]), 'export')
  const said = `${out.toString()}${err}`
  for (const kind of ['queues', 'jobs', 'configurations', 'event logs']) {
    check('whole', said.includes(kind) === ledger.recipes.has(kind), () => `the namespace has ${[...ledger.recipes].join()}, and export says: ${said}`)
  }
  check('whole', said.includes('backup') === ledger.recipes.size > 0, () => `export says: ${said}`)
  await using copy = await all.found()
  succeeded(await all.cli('import', copy, [path]), 'import of an export')
  await ledger.checkAll('same value', 'an export and its import', copy)
})

interface Entry { readonly key: string, readonly value: string, readonly seconds: number | undefined }

const base64 = (given: string): string => Buffer.from(given).toString('base64')

/** How other systems write an entry, whether they keep its ttl, and the flags that say what the file is. */
const SYSTEMS: Record<string, { write: (entry: Entry) => object, hasTtls: boolean, flags: string[] }> = {
  'a dump of Redis': { write: ({ key, value, seconds = -1 }) => ({ key, value, ttl: seconds }), hasTtls: true, flags: ['--ttl-unit=s', '--format=plain'] },
  'etcd through jq': { write: ({ key, value }) => ({ key: base64(key), value: base64(value) }), hasTtls: false, flags: ['--format=etcd'] },
  Consul: { write: ({ key, value }) => ({ key, flags: 0, value: base64(value) }), hasTtls: false, flags: ['--format=consul'] }
}

const entries = fc.array(fc.record({ key: text, value: text, seconds: fc.option(fc.integer({ min: 7_200, max: 3e6 }), { nil: undefined, freq: 2 }) }), { minLength: 1 })
const foreignFile = fc.record({ system: fc.constantFrom(...Object.keys(SYSTEMS)), entries, isArray: fc.boolean(), hasFlags: fc.boolean() })

/** Without flags, an import may refuse the file. It must never store something else than the file means. */
const importFile = step('import', foreignFile, async (ledger, all, { system, entries, isArray, hasFlags }) => {
  const { write, hasTtls, flags } = SYSTEMS[system]
  const [path, written] = [all.path(), entries.map(write)]
  await writeFile(path, isArray ? JSON.stringify(written, null, 2) : written.map(entry => JSON.stringify(entry)).join('\n'))
  const ran = await all.cli('import', ledger.cluster, [path], hasFlags ? flags : [])
  if (hasFlags) succeeded(ran, `import of ${system}`)
  if (ran.isOk) for (const { key, value, seconds } of entries) ledger.note(key, value, hasTtls && seconds !== undefined ? seconds * 1_000 : undefined)
  await ledger.checkAll('no guess', `an import of ${system}`)
})

const KINDS = ['file', 'hidden file', 'hidden folder', 'mounted file', 'mounted folder', 'link to an outer file', 'link to an outer folder'] as const

const importDirectory = step('import a directory', fc.array(fc.constantFrom(...KINDS), { maxLength: 5 }), async (ledger, all, kinds) => {
  const [root, outer] = [all.path(), all.path()]
  const put = async (path: string): Promise<void> => {
    await mkdir(dirname(path), { recursive: true })
    await writeFile(path, 'content')
  }
  await Promise.all([mkdir(root), put(join(outer, 'file'))])
  const skipped: string[] = []
  for (const [i, kind] of kinds.entries()) {
    const name = `${kind.startsWith('hidden') ? '.' : ''}name-${i}`
    const inside = kind.endsWith('folder') ? `${name}/file` : name
    if (kind.startsWith('link')) await symlink(kind.endsWith('folder') ? outer : join(outer, 'file'), join(root, name))
    else await put(join(root, kind.startsWith('mounted') ? '..data' : '', inside))
    if (kind.startsWith('mounted')) await symlink(join('..data', name), join(root, name))
    if (kind === 'file' || kind.startsWith('mounted')) ledger.note(inside, 'content')
    else skipped.push(name)
  }
  const { err } = succeeded(await all.cli('import', ledger.cluster, [root]), 'import of a directory')
  await ledger.checkAll('no guess', 'an import of a directory')
  for (const name of skipped) check('whole', err.includes(name), () => `import has skipped ${name} without a word`)
})

// Windows allows links only to administrators.
export const FILE_STEPS: Step[] = [goRound, importFile, importFile, ...process.platform === 'win32' ? [] : [importDirectory]]
