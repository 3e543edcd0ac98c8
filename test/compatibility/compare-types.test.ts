import { beforeAll, describe, expect, it } from 'vitest'
import { compareDeclarations, compareManyDeclarations } from './compare-types.js'

const BEFORE = `declare module 'raftmesh' {
  export interface Options { ttl?: number | undefined, mode?: 'auto' | 'join' | undefined, machine?: Machine | undefined }
  export interface Machine { apply: (command: Command) => Uint8Array, reset?: () => void }
  export interface Command { readonly index: number }
  export interface Written { readonly revision: number, readonly keys: string[] }
  export type Operation = { type: 'put', key: string } | { type: 'delete', key: string }
  export interface Events { leader: CustomEvent<{ term: number }> }
  export interface Cluster {
    set: (key: string | Uint8Array, options?: Options) => Promise<Written>
    batch: (operations: readonly Operation[]) => void
    state: () => 'leader' | 'follower'
    session: () => Cluster
  }
  export function join (namespace: string, options?: Options): Promise<Cluster>
  export function serve (cluster: Cluster, part: Pick<Cluster, 'set'>): void
  export class BusyError extends Error { constructor (message: string); readonly outcome: string }
  export const presets: Record<string, number>
  export interface Jobs { run: (work: () => unknown) => void }
}
declare module 'raftmesh/gateway' {
  export function gateway (): void
}`

type Change = readonly [what: string, from: string, to: string, breaks: readonly string[]]

const CHANGES: readonly Change[] = [
  ['a removed export', 'export function join', 'export function enter', ['export join of raftmesh was removed']],
  ['a removed type', 'interface Events', 'interface Others', ['export Events of raftmesh was removed']],
  ['a removed entry point', "'raftmesh/gateway'", "'raftmesh/http'", ['export gateway of raftmesh/gateway was removed']],
  ['a class that became a type', 'class BusyError extends Error { constructor (message: string);', 'interface BusyError extends Error {', ['export BusyError of raftmesh is no longer a value']],
  ['a removed method', 'session: () => Cluster', '', ['Cluster.session was removed']],
  ['a removed member of a class', 'readonly outcome: string', '', ['BusyError.outcome was removed']],
  ['a removed option', 'ttl?: number | undefined,', '', ['Options.ttl was removed']],
  ['a removed parameter', 'namespace: string, options?: Options', 'namespace: string', ['join(options) was removed']],
  ['a removed field of a result', 'readonly revision: number,', '', ['Written.revision was removed']],
  ['a removed field of an event', '{ term: number }', '{ index: number }', ['Events.leader.term was removed']],
  ['a removed state', "'leader' | 'follower'", "'leader'", ['Cluster.state() no longer includes "follower"']],
  ['a removed kind of operation', "type: 'delete'", "type: 'remove'", ['Operation no longer includes { type: "delete"; key: string; }']],
  ['a narrowed parameter', 'key: string | Uint8Array', 'key: Uint8Array', ['Cluster.set(key) no longer includes string', 'serve(part).set(key) no longer includes string']],
  ['a parameter narrowed to some strings', 'namespace: string', 'namespace: `/${string}`', ['join(namespace) changed from string to `/${string}`']],
  ['a named type replaced by a narrower one', 'readonly Operation[]', "ReadonlyArray<{ type: 'put', key: string }>", ['Cluster.batch(operations) no longer includes { type: "delete"; key: string; }']],
  ['a narrowed option', "'auto' | 'join'", "'auto'", ['Options.mode no longer includes "join"']],
  ['a list that must now be mutable', 'readonly Operation[]', 'Operation[]', ['Cluster.batch(operations) changed from readonly Operation[] to Operation[]']],
  ['an option that became required', 'ttl?:', 'ttl:', ['Options.ttl is now required']],
  ['a new required option', 'Options { ', 'Options { zone: string, ', ['Options.zone is now required']],
  ['a parameter that became required', 'namespace: string, options?', 'namespace: string, options', ['join(options) is now required']],
  ['a new required parameter of a constructor', 'message: string', 'message: string, code: number', ['new BusyError(code) is now required']],
  ['a new method that programs must implement', 'Machine { ', 'Machine { digest: () => string, ', ['Machine.digest is now required']],
  ['a field that a callback may no longer get', 'readonly index:', 'readonly index?:', ['Command.index can now be missing']],
  ['a result that may be missing', 'Promise<Written>', 'Promise<Written | undefined>', ['Cluster.set() can now be undefined', 'serve(part).set() can now be undefined']],
  ['a field of another type', 'revision: number', 'revision: bigint', ['Written.revision changed from number to bigint']],
  ['a new type parameter with a narrower default', 'Jobs { run: (work: () => unknown)', 'Jobs<R = string> { run: (work: () => R | void)', ['Jobs.run(work)() no longer includes unknown']],
  ['a result that became read-only', 'keys: string[]', 'keys: readonly string[]', ['Written.keys changed from string[] to readonly string[]']],

  ['a new type parameter that accepts anything by default', 'Jobs { run: (work: () => unknown)', 'Jobs<R = unknown> { run: (work: () => R | void)', []],
  ['a new export', 'export const presets', 'export const more: 1\n export const presets', []],
  ['a new method of a handle that programs pass back', 'session: () => Cluster', 'session: () => Cluster\n scrub: () => void', []],
  ['a new option', 'Options { ', 'Options { zone?: string, ', []],
  ['a new optional parameter', 'state: ()', 'state: (fresh?: boolean)', []],
  ['a new optional method of a machine', 'Machine { ', 'Machine { digest?: () => string, ', []],
  ['a new field of a result', 'Written { ', 'Written { term: number, ', []],
  ['a new field and a new argument for a callback', '(command: Command)', '(command: Command & { time: number }, last: boolean)', []],
  ['a new state', "'leader' | 'follower'", "'leader' | 'follower' | 'damaged'", []],
  ['a new kind of operation', 'Operation = ', "Operation = { type: 'touch' } | ", []],
  ['a widened parameter', 'namespace: string', 'namespace: string | URL', []],
  ['a parameter of a new, wider type', 'Uint8Array, options?: Options', 'Uint8Array, options?: Options & { delay?: number }', []],
  ['a result where there was none', 'Operation[]) => void', 'Operation[]) => Written', []]
]

describe('the comparison of types', () => {
  let results: string[][]
  beforeAll(() => { results = compareManyDeclarations(CHANGES.map(([, from, to]) => [BEFORE, BEFORE.replace(from, () => to)])) }, 120_000)

  for (const [i, [what, from, , breaks]] of CHANGES.entries()) {
    it(`${breaks.length === 0 ? 'allows' : 'finds'} ${what}`, () => {
      expect(BEFORE).toContain(from)
      expect(results[i]).toEqual(breaks)
    })
  }

  it('refuses declarations with a name that does not resolve', () => {
    expect(() => compareDeclarations(BEFORE, BEFORE.replace('Promise<Written>', 'Promise<Lost>'))).toThrow("Cannot find name 'Lost'")
  })
})
