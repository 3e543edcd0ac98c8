import ts from 'typescript'
import { program, root, strictest } from './program.js'

/** Declarations that the snippets of all pages may use. */
const given = `
import type { Client, Cluster, Lock, Pool, RaftNode } from 'raftmesh'
declare global {
  const node: RaftNode
  const cluster: Cluster
  const cron: Cluster
  const client: Client
  const pool: Pool
  const lock: Lock
  const after: number
  const signal: AbortSignal
  const command: Uint8Array
  const bill: string
  const value: string
  const KEY: string, FOUND: string, REPLICAS: string
  // Functions of the reader's own program.
  const apply: Own, handle: Own, makeReport: Own, ship: Own, show: Own, startBackup: Own, stopWorking: Own
  type Own = (...given: unknown[]) => void
}
`

/** TS2355: a function must return a value. Snippets may leave out the body of a function. */
const LEFT_OUT = 2355

/** Errors about a variable or parameter without a type, which JavaScript cannot declare. */
const IMPLICIT_ANY = [7005, 7006, 7031, 7034]

/** A file that exists only in memory. `where` names its origin in error messages. */
export interface Source { readonly where: string, readonly path: string, readonly text: string }

/** Returns the blocks of JavaScript and TypeScript in a page, each with its line. */
export function snippetsOf (markdown: string): Array<{ line: number, code: string }> {
  return [...markdown.matchAll(/^ *```(?:ts|js)\n([^]*?)^ *```$/mg)].map(({ index, 1: code = '' }) => ({ line: markdown.slice(0, index).split('\n').length, code }))
}

export const textsOf = (sources: readonly Source[]): Record<string, string> => Object.fromEntries(sources.map(({ path, text }) => [path, text]))

/** Returns the compiler's errors in some files of a program, except those with an `ignored` code. */
export function errorsOf (whole: ts.Program, sources: readonly Source[], ignored: readonly number[] = []): string[] {
  return sources.flatMap(({ where, path }) => {
    const file = whole.getSourceFile(path)
    if (file === undefined) throw new Error(`The program does not contain ${where}`)
    const allowed = path.endsWith('js') ? [...ignored, ...IMPLICIT_ANY] : ignored
    const errors = [...whole.getSyntacticDiagnostics(file), ...whole.getSemanticDiagnostics(file)].filter(({ code }) => !allowed.includes(code))
    return errors.map(({ messageText, start = 0 }) => {
      return `${where} + ${file.text.slice(0, start).split('\n').length}: ${ts.flattenDiagnosticMessageText(messageText, ' ')}`
    })
  })
}

/** Compiles snippets with the strictest settings, and returns their errors. They may import the files in `others`, which are not checked. */
export function compileSnippets (snippets: readonly Source[], others: Readonly<Record<string, string>> = {}): string[] {
  const whole = program({ [`${root}test/docs/given.ts`]: given, ...others, ...textsOf(snippets) }, { ...strictest, experimentalDecorators: true, checkJs: true })
  return errorsOf(whole, snippets, [LEFT_OUT])
}
