import { readdir, readFile } from 'node:fs/promises'
import ts from 'typescript'
import { describe, expect, it } from 'vitest'
import { KINDS, withKind } from './either-kind.js'
import { filesOf } from './page-files.js'
import { program, root, strictest } from './program.js'

/** Declarations that the snippets of all pages may use. */
const given = `
import type { Client, Cluster, Pool, RaftNode } from 'raftmesh'
declare global {
  const node: RaftNode
  const cluster: Cluster
  const cron: Cluster
  const client: Client
  const pool: Pool
  const after: number
  const signal: AbortSignal
  const command: Uint8Array
  const bill: string
  const KEY: string
  // Functions of the reader's own program.
  const apply: Own, handle: Own, makeReport: Own, ship: Own, show: Own, startBackup: Own, stopWorking: Own
  type Own = (...given: unknown[]) => void
}
`

/** TS2355: a function must return a value. Snippets may leave out the body of a function. */
const LEFT_OUT = 2355

interface Snippet { readonly where: string, readonly path: string, readonly text: string }

/** The pages that a new user reads first. They must hold for both kinds of node. */
const FIRST_PAGES = ['README.md', ...['quick-start', 'deploying', 'monitoring', 'backups'].map(name => `docs/guide/${name}.md`)]

async function snippets (): Promise<Snippet[]> {
  const guide = (await readdir(`${root}docs/guide`)).map(name => `docs/guide/${name}`)
  const found: Snippet[] = []
  for (const page of ['README.md', 'docs/security.md', ...guide]) {
    const text = await readFile(root + page, 'utf8')
    for (const { index, 1: code = '' } of text.matchAll(/^```(?:ts|js)\n([^]*?)^```$/mg)) {
      // Helia is too large for a dependency. `integration/long/api/helia.test.ts` installs it, and compiles that snippet.
      if (code.includes("from 'helia'")) continue
      const line = text.slice(0, index).split('\n').length
      const variants = FIRST_PAGES.includes(page) ? KINDS.map(kind => withKind(code, kind)) : [code]
      // A snippet that starts no node uses the node of an earlier snippet.
      if (FIRST_PAGES.includes(page) && !code.includes('const node')) variants[1] += "declare const node: import('raftmesh/spawn').SpawnedNode"
      for (const variant of variants) {
        found.push({ where: `${page}:${line}`, path: `${root}test/docs/snippet-${found.length}.ts`, text: `${variant}\nexport {}\n` })
      }
    }
  }
  // The page on deploying imports the tutorial's module, so these files keep their names.
  for (const [name, text] of filesOf(await readFile(`${root}docs/tutorial.md`, 'utf8'))) {
    found.push({ where: `${name} of docs/tutorial.md`, path: `${root}test/docs/${name}`, text })
  }
  return found
}

describe('the code in the README and the guide', () => {
  it('compiles with the strictest settings', async () => {
    const all = await snippets()
    expect(all.length).toBeGreaterThan(10)
    const declarations = { [`${root}test/docs/given.ts`]: given }
    const whole = program({ ...declarations, ...Object.fromEntries(all.map(({ path, text }) => [path, text])) }, { ...strictest, experimentalDecorators: true })
    const wrong = all.flatMap(({ where, path }) => {
      const file = whole.getSourceFile(path)
      return [...whole.getSyntacticDiagnostics(file), ...whole.getSemanticDiagnostics(file)].filter(({ code }) => code !== LEFT_OUT).map(({ messageText, start = 0 }) => {
        const line = file?.text.slice(0, start).split('\n').length ?? 0
        return `${where} + ${line}: ${ts.flattenDiagnosticMessageText(messageText, ' ')}`
      })
    })
    expect(wrong).toEqual([])
  })
})
