/** The first steps of a new user, as the README and the guides show them. */
import { mkdtemp, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterEach, expect, it, vi } from 'vitest'
import { EncryptionKeyError, generateEncryptionKey, KeyRing } from '../../src/index.js'
import { KINDS, withKind } from '../../test/docs/either-kind.js'
import { blocksOf, filesOf } from '../../test/docs/page-files.js'
import { compile, readPage, writeTutorialFiles } from '../long/docs/shop-project.js'
import { directory, useLinkedProject } from './linked-project.js'
import { checkReadme, firstProgram, start } from './readme-programs.js'

useLinkedProject()
afterEach(() => { vi.unstubAllEnvs() })

it('two processes of the README share its orders, and end at Ctrl-C', async () => { await checkReadme(directory) })

it('the tsconfig.json of the guide compiles a fenced transaction on a typed view', async () => {
  const app = `
    import { spawnNode } from 'raftmesh/spawn'
    await using node = await spawnNode({ dataDir: './data' })
    const cluster = await node.join('/raft/shop')
    await using lock = await cluster.lock('setup')
    await cluster.json<number>().txn({ compare: [lock.fence()], then: [{ type: 'set', key: 'stock', value: 100 }] })
    await cluster.txn({ compare: [lock.fence()], then: [] })
    // @ts-expect-error the view has numbers
    await cluster.json<number>().txn({ compare: [{ key: 'stock', value: true }], then: [] })`
  expect(await compile(directory, [['app.mts', app]])).toBe('')
})

it.each(KINDS)('the tsconfig.json of the guide compiles every block of the first five pages, with typed views and %s', async kind => {
  const names = ['guide/quick-start.md', 'tutorial.md', 'guide/deploying.md', 'guide/monitoring.md', 'guide/backups.md']
  const pages = await Promise.all(names.map(async name => withKind(await readPage(name), kind)))
  const [quickStart, tutorial, [app, twoJoins, ...more], [metrics, ...others], [joining, ...restores]] = pages.map(blocksOf)
  // Each block stands where its page puts it, so none needs a declaration that the reader lacks.
  const withJoin = (code: string): string => app.replace(/^const cluster = [^]*?^\}\)\n/m, code)
  const programs = [
    quickStart.join(''), app, withJoin(twoJoins), withJoin(joining).replace(/^try \{/m, `${metrics}$&`), ...more, ...others, ...restores
  ]
  expect([...programs, ...tutorial].flatMap(code => code.match(/\.json\(\)|(?:[:<]| as) ?any\b|@ts-/g) ?? [])).toEqual([])
  expect(await compile(directory, [...filesOf(pages[1]), ...programs.map((code, i): [string, string] => [`app-${i}.mts`, code])])).toBe('')
})

it.each([
  ['/raft/shop', '1', /filled the stock/],
  ['/raft/mail,/raft/shop', '1', /filled the stock/],
  ['/raft/shop', '', /Error: .*bootstrap\.expect/],
  ['', '1', /it waits for other nodes to found a group/],
  ['/raft/shopping', '1', /it waits for other nodes to found a group/]
])('the program of the page on deploying with FOUND=%j and REPLICAS=%j prints %s', async (FOUND, REPLICAS, text) => {
  await writeTutorialFiles(directory, await readPage('tutorial.md'))
  await writeFile(join(directory, 'app.mjs'), firstProgram(await readPage('guide/deploying.md')).replaceAll(/listen\(Number\(\w+\)\)/g, "listen(0, '127.0.0.1')"))
  const env = { FOUND, REPLICAS, DATA_DIR: await mkdtemp(join(directory, 'laptop-data-')), LISTEN: '127.0.0.1:0', KEY: generateEncryptionKey() }
  for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value)
  expect((await start(directory, 'node app.mjs').until(/.*(filled the stock|to found a group|Error: ).*/))[0]).toMatch(text)
})

it('the program of the page on deploying opens no directory of the project unless it is told to', async () => {
  const page = await readPage('guide/deploying.md')
  expect(firstProgram(page)).toMatch(/DATA_DIR = '\//)
  expect(page).toMatch(/^FOUND=\/raft\/shop REPLICAS=1 DATA_DIR=\.\//m)
})

it.each(['secret', 'pass word', ['a'], {}])('the key %j is refused with the remedy', key => {
  expect(() => new KeyRing(key as string)).toThrow(EncryptionKeyError)
  expect(() => new KeyRing(key as string)).toThrow('raftmesh keygen')
})
