/** The order in which the messages of namespaces cross the pipe. The test moves the bytes, and charges the clock of each side. */
import { Duplex } from 'node:stream'
import { describe, expect, it, vi } from 'vitest'
import { nextTurn, systemClock } from '../../src/base/async/clock.js'
import { ROUND_MS, Scheduler } from '../../src/scheduling/scheduler.js'
import { generateEncryptionKey, KeyRing } from '../../src/crypto/key-ring.js'
import { Calls, PART_ITEMS } from '../../src/spawn/calls.js'
import { AHEAD, WHOLE_NODE } from '../../src/spawn/lanes.js'
import { BATCH_BYTES, CONGESTED_BYTES } from '../../src/spawn/outbox.js'
import { Pipe } from '../../src/spawn/pipe.js'
import { Plain } from '../../src/spawn/values.js'
import { Random } from '../simulation/random.js'
import type { Message } from '../../src/spawn/calls.js'
import type { Socket } from 'node:net'

type Served = Record<string, (...args: never[]) => unknown>
const MIB = 1 << 20

class Side {
  now = 0
  /** The writes that the other side has not read. */
  readonly writes: Array<{ bytes: Buffer, done: () => void }> = []
  readonly socket = new Duplex({
    read: () => {},
    writev: (chunks, done) => { this.writes.push({ bytes: Buffer.concat(chunks.map(({ chunk }) => chunk as Buffer)), done }) }
  })

  readonly pipe: Pipe<Message>
  readonly calls: Calls<Served>

  constructor (yields: boolean, served: Served) {
    this.pipe = new Pipe(this.socket as Socket, yields)
    this.pipe.scheduler = new Scheduler({ ...systemClock, now: () => this.now })
    this.calls = new Calls(this.pipe, served)
    this.pipe.onMessage = (message, lane) => { this.calls.receive(message, lane) }
  }

  /** Passes on one write, and returns its size. */
  passTo (other: Side): number {
    const write = other.socket.isPaused() ? undefined : this.writes.shift()
    if (write === undefined) return 0
    other.socket.push(write.bytes)
    write.done()
    return write.bytes.length
  }
}

function connect (served: Served): { app: Side, child: Side, runUntil: <T>(result: Promise<T>) => Promise<T>, moved: () => number } {
  const [app, child] = [new Side(false, {}), new Side(true, served)]
  let moved = 0
  const runUntil = async <T>(result: Promise<T>): Promise<T> => {
    const state = { isOver: false }
    const ended = result.finally(() => { state.isOver = true })
    for (; !state.isOver; await nextTurn(systemClock)) moved += app.passTo(child) + child.passTo(app)
    return await ended
  }
  return { app, child, runUntil, moved: () => moved }
}

const times = <T>(count: number, make: (n: number) => T): T[] => Array.from({ length: count }, (_, n) => make(n))

it.each(['writes', 'reads'])('a small call passes the large %s of another namespace, also one that is under way', async kind => {
  const large = new Uint8Array(MIB).map((_, i) => i % 251)
  const { app, runUntil, moved } = connect({ writes: (bytes: Uint8Array) => Buffer.compare(bytes, large), reads: () => new Plain(large), ping: () => 1 })
  const flood = times(16, async () => await app.calls.call(kind, (kind === 'writes' ? [new Plain(large)] : []) as never, { lane: '/flood' }))
  await runUntil(flood[0])
  const before = moved()
  await runUntil(app.calls.call('ping', [], { lane: '/bystander' }))
  expect(moved() - before).toBeLessThan(8 * BATCH_BYTES)
  for (const result of await runUntil(Promise.all(flood))) expect(kind === 'writes' ? result : Buffer.compare(result as Uint8Array, large)).toBe(0)
})

it('begins no call of a namespace whose results congest the pipe, but those of the others', async () => {
  const begun: string[] = []
  const { app, child, runUntil } = connect({ read: (name: string, bytes: number) => new Plain(new Uint8Array(begun.push(name) && bytes)) })
  const read = async (lane: string, bytes: number): Promise<unknown> => await app.calls.call('read', [lane, bytes] as never, { lane })
  const calls = []
  for (const lane of ['/flood', '/flood', '/bystander']) {
    calls.push(read(lane, lane === '/flood' ? 2 * CONGESTED_BYTES : 1))
    for (let i = 0; i < 3; i++, await nextTurn(systemClock)) app.passTo(child)
  }
  expect(begun).toEqual(['/flood', '/bystander'])
  await runUntil(Promise.all(calls))
  expect(begun).toHaveLength(3)
})

it('a call passes a thousand joins, which run in short rounds, and a call for the whole node passes none', async () => {
  const begun: string[] = []
  const note = (name: string) => (): void => { child.now += begun.push(name) && 0.5 }
  const { app, child, runUntil } = connect({ join: note('join'), get: note('get'), drain: note('drain') })
  const joins = times(1_000, async n => await app.calls.call('join', [], { lane: `/n${n}`, isUpkeep: true }))
  await runUntil(Promise.race(joins))
  const before = begun.length
  const later = ['get', 'drain', 'get'].map(async name => await app.calls.call(name, [], name === 'get' ? { lane: '/bystander' } : {}))
  await runUntil(Promise.all([...joins, ...later]))
  expect(begun.indexOf('get') - before).toBeLessThan(10 * ROUND_MS / 0.5)
  expect([before < 50, ...begun.slice(-3)]).toEqual([true, 'join', 'drain', 'get'])
})

it('an abort and a change of a key stay behind a call that waits for its turn', async () => {
  let borrowed: KeyRing | undefined
  const { app, runUntil } = connect({
    join: async (ring: KeyRing, signal: AbortSignal) => {
      borrowed = ring
      await new Promise(resolve => { signal.addEventListener('abort', resolve) })
    }
  })
  const [ring, abort] = [new KeyRing(generateEncryptionKey()), new AbortController()]
  const call = app.calls.call('join', [ring, abort.signal] as never, { lane: '/a', isUpkeep: true })
  ring.use(ring.add(generateEncryptionKey()))
  abort.abort()
  await runUntil(call)
  expect(borrowed?.current.id).toBe(ring.current.id)
})

it('a lone small call is answered without a round of the event loop', async () => {
  const { app, child } = connect({ one: () => 1 })
  await nextTurn(systemClock)
  let result: unknown
  void app.calls.call('one', [], { lane: '/a' }).then(value => { result = value })
  for (const [from, to] of [[app, child], [child, app], [app, child]]) {
    for (let i = 0; i < 2; i++) await new Promise<void>(resolve => { systemClock.afterReactions?.(resolve) })
    from.passTo(to)
  }
  expect(result).toBe(1)
})

it.each([[3, 1], [20, 20]])('%i calls of one turn begin in %i turns of a child that has used up its round', async (count, turns) => {
  const begunIn = new Set<number>()
  const { app, child, runUntil } = connect({ write: () => { begunIn.add(turn); child.now += 2 * ROUND_MS } })
  let turn = 0
  const calls = Promise.all(times(count, async () => await app.calls.call('write', [], { lane: '/a' })))
  await runUntil(Promise.all([calls, (async () => { for (; turn < 200; turn++) await nextTurn(systemClock) })()]))
  expect(begunIn.size).toBe(turns)
})

it.each([['small', 20, 0], ['large', 1, 8 << 10]])('of 20 %s calls that have come one by one, a late turn begins %i', async (_size, begunInTurn, bytes) => {
  let begun = 0
  const { app, child } = connect({ write: () => { begun++; child.now += 2 * ROUND_MS } })
  const rounds: Array<() => void> = []
  child.pipe.scheduler = new Scheduler({ now: () => child.now, setImmediate: fire => ({ cancel: () => {}, at: rounds.push(fire) }) })
  child.pipe.scheduler.serving('/crowd').run(() => {})
  for (let n = 0; n < 20; n++) {
    app.calls.tell('/a', 'write', new Plain(new Uint8Array(bytes)) as never)
    for (let round = 0; round < 2; round++, app.passTo(child)) await nextTurn(systemClock)
  }
  await nextTurn(systemClock)
  expect(begun).toBe(0)
  rounds[0]()
  await nextTurn(systemClock)
  expect(begun).toBe(begunInTurn)
})

describe('while no step gets a turn on either side', () => {
  /** Makes calls in one lane, of which the last is a renewal or not. Returns those that have got their response. */
  async function answered (earlier: number, isControl: boolean): Promise<number[]> {
    const { app, child } = connect({ echo: (n: number) => n })
    for (const { pipe } of [app, child]) {
      pipe.scheduler = new Scheduler({ now: () => 0, setImmediate: () => ({ cancel: () => {} }) })
      pipe.scheduler.serving('/crowd').run(() => {})
    }
    const responses: number[] = []
    for (let n = 0; n <= earlier; n++) {
      void app.calls.call('echo', [n] as never, { lane: '/a', isControl: isControl && n === earlier }).then(value => responses.push(value as number))
      for (let round = 0; round < 4; round++) {
        await nextTurn(systemClock)
        app.passTo(child)
        child.passTo(app)
      }
    }
    return responses
  }

  it.each([0, 2])('a renewal is answered, after the %i earlier calls of its namespace', async earlier => {
    expect(await answered(earlier, true)).toEqual(times(earlier + 1, n => n))
  })

  it('another call waits, and so does a renewal behind a backlog of its own namespace', async () => {
    expect([await answered(0, false), await answered(20, true)]).toEqual([[], []])
  })
})

it('a long list crosses in parts', async () => {
  const page = { rows: times(10 * PART_ITEMS + 1, n => n % 7 === 0 ? undefined : { n }), refused: [1], more: true }
  const { app, runUntil } = connect({ scan: () => new Plain(page) })
  const receive = vi.spyOn(app.calls, 'receive')
  expect(await runUntil(app.calls.call('scan', [], { lane: '/a' }))).toEqual(page)
  expect(receive).toHaveBeenCalledTimes(12)
})

it('an application that is far behind stops reading, and gets all that has arrived when the child ends', async () => {
  const { app, child } = connect({})
  const got: number[] = []
  app.pipe.onMessage = ([, id]) => { got.push(id) }
  app.pipe.scheduler = new Scheduler({ now: () => 0, setImmediate: () => ({ cancel: () => {} }) })
  app.pipe.scheduler.serving('/other').run(() => {})
  for (let id = 0; id < 16; id++) child.pipe.send(['done', id, new Uint8Array(MIB)], { lane: '/a' })
  await nextTurn(systemClock)
  while (child.passTo(app) > 0) await nextTurn(systemClock)
  expect([got, app.socket.isPaused()]).toEqual([[], true])
  app.pipe.finish()
  expect(got).toEqual(times(CONGESTED_BYTES / MIB, n => n))
})

it.each([1, 2, 3, 4])('keeps each promised order among random messages, with seed %i', async seed => {
  const source = new Random(seed)
  const random = (): number => source.next()
  const { app, child, runUntil } = connect({})
  const lanes = times(400, () => random() < 0.1 ? [WHOLE_NODE, AHEAD][Math.floor(2 * random())] : `/ü${Math.floor(4 * random())}`)
  const places: number[] = []
  let count = 0
  const all = new Promise<void>(resolve => {
    child.pipe.onMessage = ([, id], lane) => {
      expect(lane).toBe(lanes[id])
      child.now += 2 * random()
      places[id] = count++
      if (count === lanes.length) resolve()
    }
  })
  const ended = runUntil(all)
  for (const [id, lane] of lanes.entries()) {
    app.pipe.send(['done', id, new Uint8Array(Math.floor(random() ** 12 * 4 * BATCH_BYTES))], { lane, isUpkeep: random() < 0.3, isControl: random() < 0.2 })
    if (random() < 0.1) await nextTurn(systemClock)
  }
  await ended
  const mustWait = (earlier: string, later: string): boolean => {
    return earlier === later || earlier === AHEAD || (later !== AHEAD && [earlier, later].includes(WHOLE_NODE))
  }
  const passed = lanes.flatMap((later, i) => lanes.slice(0, i).filter((earlier, k) => places[k] > places[i] && mustWait(earlier, later)))
  expect(passed).toEqual([])
  expect(places).not.toEqual(times(lanes.length, n => n))
})
