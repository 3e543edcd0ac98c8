import { inspect, isDeepStrictEqual } from 'node:util'
import * as fc from 'fast-check'
import type { ReadOptions } from '../../../src/index.js'
import type { Law } from '../support/laws.js'
import type { World } from '../support/world.js'
import type { Ledger, Reader, Write } from './ledger.js'

/** Test time within which a stream must deliver what is due. */
const PATIENCE_MS = 60_000

export const show = (value: unknown): string => inspect(value, { depth: 3, breakLength: Infinity, maxArrayLength: 6, maxStringLength: 40 })

export function checkEqual (world: World, law: Law, what: string, found: unknown, expected: unknown): void {
  world.check(law, isDeepStrictEqual(found, expected), () => `${what} gave ${show(found)}, and not ${show(expected)}`)
}

/** Returns undefined if the call throws an error of that class. */
export async function unless<T> (refusal: abstract new (...args: never[]) => Error, call: Promise<T>): Promise<T | undefined> {
  try {
    return await call
  } catch (error) {
    if (error instanceof refusal) return undefined
    throw error
  }
}

/** Returns the option `peer`, which only a client has. */
export function peerOf (world: World, isNamed: boolean): Pick<ReadOptions, 'peer'> {
  return isNamed && world.way === 'client' ? { peer: world.members[0].leader() } : {}
}

export const freshness = fc.record({
  isNamed: fc.boolean(),
  options: fc.constantFrom<ReadOptions[]>(
    {}, { consistency: 'linearizable' }, { consistency: 'stale', barrier: true }, { consistency: 'bounded', maxAge: 50 })
})

/** Returns options with which a read must show all acknowledged writes. */
export async function readOptions (
  { signal }: Ledger, world: World, { isNamed, options }: { isNamed: boolean, options: ReadOptions }
): Promise<ReadOptions> {
  if (options.consistency === 'bounded') await world.sleep(51)
  const { consistency, barrier, maxAge } = options
  return { consistency, barrier, maxAge, signal, ...peerOf(world, isNamed) }
}

/** Reads a stream with a limited patience. */
export class Stream<T> {
  #pending: Promise<IteratorResult<T, unknown> | undefined> | undefined

  constructor (private readonly world: World, private readonly iterator: AsyncIterator<T, unknown>) {}

  async next (ms = PATIENCE_MS): Promise<{ value: T } | 'compacted' | 'silent' | 'ended'> {
    const { promise: late, resolve } = Promise.withResolvers<'silent'>()
    const timer = setTimeout(() => { resolve('silent') }, ms)
    const found = await Promise.race([this.#pending ??= unless(this.world.raftmesh.CompactedError, this.iterator.next()), late])
    clearTimeout(timer)
    if (found === 'silent') return found
    this.#pending = undefined
    return found === undefined ? 'compacted' : found.done === true ? 'ended' : { value: found.value }
  }

  async close (): Promise<void> { await this.iterator.return?.() }
}

export interface Sequence<T, W extends Write> {
  readonly what: string
  /** The stream has all writes after this revision. */
  readonly after: number
  readonly writes: () => readonly W[]
  /** Returns whether the stream may end with CompactedError when it has got to a revision, and `due` is its next write. */
  readonly mayEnd: (position: number, due: W) => boolean
  /** Returns what the stream has delivered and what was written, in one form. */
  readonly compare: (item: T, write: W) => [unknown, unknown]
}

/** Returns a reader that expects each write once, and in order. */
export function readerOf<T, W extends Write> (world: World, stream: Pick<Stream<T>, 'next' | 'close'>, sequence: Sequence<T, W>): Reader {
  const { what, after, writes, mayEnd, compare } = sequence
  let [count, position] = [0, after]
  return {
    close: async () => { await stream.close() },
    catchUp: async () => {
      for (const due of writes().filter(({ revision }) => revision > after).slice(count)) {
        const found = await stream.next()
        if (typeof found === 'string') {
          world.check('nothing vanishes', found === 'compacted' && mayEnd(position, due), `${what} is ${found} before ${show(due)}`)
          return false
        }
        checkEqual(world, 'order', what, ...compare(found.value, due))
        count++
        position = due.revision
      }
      return true
    }
  }
}

/**
 * Says what the position after a remembered write means in the present group. A group that was founded anew uses the same numbers again, so
 * no group can refuse one of them that it has reached.
 */
export async function kindOf (ledger: Ledger, world: World, saved: Write): Promise<'own' | 'foreign' | 'ambiguous'> {
  const { events, configs, changes, founding } = ledger.data
  if ([events, configs, changes].some(writes => writes.some(({ id }) => id === saved.id))) return 'own'
  return saved.founding === founding || saved.revision > await revisionOf(world) ? 'foreign' : 'ambiguous'
}

export const revisionOf = async (world: World): Promise<number> => (await world.handle().read('none')).revision

/** Checks that a stream from a foreign position ends with an error. */
export async function checkRefused (world: World, what: string, stream: Stream<unknown>): Promise<void> {
  const found = await stream.next(5_000)
  world.check('whole', found === 'compacted', () => `${what}, a position of another group, gave ${show(found)}`)
  await stream.close()
}
