import * as fc from 'fast-check'
import { often, someOf, step } from '../support/steps.js'
import { amount, hex, nth, pick, program, shape } from './ledger.js'
import { checkEqual, checkRefused, kindOf, readerOf, revisionOf, Stream } from './reading.js'
import type { BytesMirror, Watch, WatchEvent } from '../../../src/index.js'
import type { World } from '../support/world.js'
import type { Ledger, Write } from './ledger.js'

const prefix = fc.constantFrom('', 'a/', 'b/')
const key = fc.constantFrom('a/0', 'a/1', 'b/0', 'c')

interface Range { readonly key?: string, readonly prefix?: string, readonly from?: string, readonly to?: string }

const range: fc.Arbitrary<Range> = fc.oneof(fc.record({ key }), someOf({ prefix }), someOf({ from: fc.constant('a/1'), to: fc.constant('c') }))

const isIn = (name: string, { key = name, prefix = '', from = '', to = '~' }: Range): boolean =>
  name === key && name.startsWith(prefix) && name >= from && name < to

/** Returns the keys and values at a revision, in the order of the keys. */
function stateAt ({ data }: Ledger, prefix: string, revision = Infinity): Array<[string, string | undefined]> {
  const writes = data.changes.filter(write => write.revision <= revision && write.key.startsWith(prefix))
  return [...new Map(writes.map(({ key, value }) => [key, value]))].filter(([, value]) => value !== undefined).sort(([a], [b]) => a < b ? -1 : 1)
}

function note ({ data, saved }: Ledger, writes: readonly Write[]): void {
  data.changes.push(...writes)
  saved.changes.push(...writes.slice(-1))
}

async function set (ledger: Ledger, world: World, program: number, key: string, value: string | Uint8Array): Promise<void> {
  note(ledger, [ledger.write(key, value, (await world.handle(program).set(key, value)).revision)])
}

/** Checks all views of a mirror against the state at a revision. */
function checkMirror (ledger: Ledger, world: World, prefix: string, mirror: BytesMirror, revision: number): void {
  const state = stateAt(ledger, prefix, revision)
  const what = `The mirror of "${prefix}" ${revision === Infinity ? 'after a barrier' : `at revision ${revision}`}`
  checkEqual(world, revision === Infinity ? 'order' : 'whole', what, [...mirror].map(([key, value]) => [key, hex(value)]), state)
  const views = [mirror.size, [...mirror.keys()], [...mirror.values().map(hex)], [...mirror.entries()].length]
  checkEqual(world, 'whole', what, views, [state.length, state.map(([key]) => key), state.map(([, value]) => value), state.length])
  const [key, value] = state[0] ?? [`${prefix}none`, undefined]
  const text = value === undefined ? undefined : Buffer.from(value, 'hex').toString()
  checkEqual(world, 'same value', what, [mirror.has(key), mirror.get(key)?.toHex(), mirror.getText(key)], [value !== undefined, value, text])
}

async function barrier (ledger: Ledger, world: World, program: number): Promise<void> {
  await world.handle(program).barrier({ signal: ledger.signal })
  for (const each of ledger.mirrors) if (each.program === program) checkMirror(ledger, world, each.prefix, each.mirror, Infinity)
}

/** Yields the events of `nextBatch`. */
function inBatches (watch: Watch): AsyncIterator<WatchEvent> {
  const events: WatchEvent[] = []
  return {
    next: async () => {
      if (events.length === 0) events.push(...await watch.nextBatch())
      return { value: events.shift() as WatchEvent }
    },
    return: async () => await watch.return?.() ?? { done: true, value: undefined }
  }
}

/** A watch begins after a remembered write, or now. */
export const start = fc.oneof({ weight: 3, arbitrary: nth }, fc.constant(undefined))

const mirrorOptions = someOf({
  maxBytes: fc.constant('1GiB' as const),
  confirmEvery: fc.constantFrom(300, '1h' as const),
  consistency: fc.constantFrom('linearizable' as const, 'stale' as const)
})

export const KEY_STEPS = [
  ...often(3, step('set', fc.record({ program, key, shape, then: fc.option(program) }), async (ledger: Ledger, world, drawn) => {
    await set(ledger, world, drawn.program, drawn.key, ledger.value(drawn.shape))
    if (drawn.then !== null) await barrier(ledger, world, drawn.then)
  })),
  step('set many', fc.record({ program, prefix, amount }), async (ledger: Ledger, world, { program, prefix, amount: { count, shape } }) => {
    const keys = Array.from({ length: count }, (_, i) => `${prefix}${i}`).sort()
    const operations = keys.map(key => ({ type: 'set' as const, key, value: ledger.value(shape) }))
    const { revision } = await world.handle(program).batch(operations)
    note(ledger, operations.map(({ key, value }) => ledger.write(key, value, revision)))
  }),
  step('delete keys', fc.record({ program, prefix: fc.constantFrom('a/0', 'a/', 'b/') }), async (ledger: Ledger, world, { program, prefix }) => {
    const { revision } = await world.handle(program).deleteRange({ prefix })
    note(ledger, stateAt(ledger, prefix).map(([key]) => ledger.write(key, undefined, revision)))
  }),
  ...often(3, step('watch', fc.record({ program, range, start, batches: fc.boolean() }), async (ledger: Ledger, world, drawn) => {
    const saved = drawn.start === undefined ? undefined : pick(ledger.saved.changes, drawn.start)
    const kind = saved === undefined ? 'own' : await kindOf(ledger, world, saved)
    if (kind === 'ambiguous') return
    const watch = await world.handle(drawn.program).watch({ ...drawn.range, revision: saved && saved.revision + 1, signal: ledger.signal })
    const [stream, what] = [new Stream(world, drawn.batches ? inBatches(watch) : watch), `A watch from ${watch.revision}`]
    if (kind === 'foreign') return await checkRefused(world, what, stream)
    ledger.readers.add(readerOf(world, stream, {
      what,
      after: saved?.revision ?? await revisionOf(world),
      writes: () => ledger.data.changes.filter(({ key }) => isIn(key, drawn.range)),
      mayEnd: position => position < ledger.data.compacted,
      compare: ({ revision, key, row }, due) => [[revision, Buffer.from(key).toString(), row?.value.toHex()], [due.revision, due.key, due.value]]
    }))
  })),
  ...often(2, step('mirror', fc.record({ program, prefix, options: mirrorOptions }), async (ledger: Ledger, world, drawn) => {
    const { program, prefix, options } = drawn
    const mirror = await world.handle(program).mirror({ prefix, ...options, signal: ledger.signal })
    ledger.mirrors.add({ program, prefix, mirror })
    checkMirror(ledger, world, prefix, mirror, options.consistency === 'stale' ? mirror.revision : Infinity)
  })),
  step('barrier', program, barrier),
  step('look at the mirrors', fc.constant(undefined), async (ledger: Ledger, world) => {
    for (const { prefix, mirror } of ledger.mirrors) checkMirror(ledger, world, prefix, mirror, mirror.revision)
  }, ({ mirrors }) => mirrors.size > 0),
  step('miss a compaction', fc.record({ key, shape }), async (ledger: Ledger, world, { key, shape }) => {
    // A member that is cut off may be the leader, and a write would then have an unknown outcome.
    if (world.way !== 'client') return
    ledger.faults++
    {
      using outage = new DisposableStack()
      outage.use(world.cutOff(1))
      for (let i = 0; i < 2; i++) await set(ledger, world, 0, key, ledger.value(shape))
      ledger.data.compacted = await revisionOf(world)
      await world.members[0].compact(ledger.data.compacted)
    }
    await barrier(ledger, world, 1)
  })
]
