import { beforeEach, expect, it } from 'vitest'
import { FormingSlots } from '../../src/formation/forming-slots.js'
import { ManualClock, quiet } from './clock.js'

let clock: ManualClock
let slots: FormingSlots
let searches: { hasBacklog: boolean }
let scheduler: { upkeepDelayMs: number, control: (step: () => void) => void }
/** Namespaces that may form, in order, each with the function that gives its slot back. */
let started: Map<string, () => void>

beforeEach(() => {
  clock = new ManualClock()
  searches = { hasBacklog: false }
  scheduler = { upkeepDelayMs: 0, control: setImmediate }
  slots = new FormingSlots(clock, searches, scheduler)
  started = new Map()
})

function enter (namespace: string): AbortController {
  const closing = new AbortController()
  slots.enter(namespace, closing.signal).then(leave => { started.set(namespace, leave) }, () => {})
  return closing
}

it('lets the next one start when one has a leader, in the order of the names', async () => {
  for (let i = 0; i < 32; i++) enter(`/a/${i}`)
  for (const namespace of ['/d', '/b', '/c']) enter(namespace)
  await quiet()
  expect(started.size).toBe(32)
  const leave = started.get('/a/7')
  leave?.()
  leave?.()
  await quiet()
  expect([...started.keys()].slice(32)).toEqual(['/b'])
})

it('does not wait for one that stalls, and gives every slot back', async () => {
  const closed = Array.from({ length: 100 }, (_, i) => enter(`/${i}`)).filter((_, i) => i % 3 === 0)
  await quiet()
  for (const closing of closed) closing.abort(new Error('closed'))
  await clock.advance(10_000)
  expect(clock.pending).toBe(0)
  started.clear()
  for (let i = 0; i < 40; i++) enter(`/again/${i}`)
  await quiet()
  expect(started.size).toBe(32)
})

it('starts one without a slot when a peer that forms it calls', async () => {
  for (let i = 0; i < 64; i++) enter(`/a/${String(i).padStart(2, '0')}`)
  await quiet()
  slots.call('/a/50')
  slots.call('/a/50')
  slots.call('/elsewhere')
  await quiet()
  expect([...started.keys()].slice(32)).toEqual(['/a/50'])
  started.get('/a/50')?.()
  await quiet()
  expect(started.size).toBe(33) // it had no slot to give to the next one
  started.get('/a/00')?.()
  await quiet()
  expect([...started.keys()].slice(33)).toEqual(['/a/32'])
})

const enterMany = (count: number): void => { for (let i = 0; i < count; i++) enter(`/a/${String(i).padStart(3, '0')}`) }

it('keeps only a minimum of slots while steps wait long, and starts what a peer calls for', async () => {
  enterMany(200)
  await quiet()
  scheduler.upkeepDelayMs = 500
  for (const leave of [...started.values()]) leave()
  await quiet()
  expect([...started.keys()].slice(32)).toEqual(Array.from({ length: 8 }, (_, i) => `/a/0${32 + i}`))
  slots.call('/a/150')
  await clock.advance(2_000) // all of them stall
  expect(started.size).toBe(32 + 8 + 1 + 8)
  scheduler.upkeepDelayMs = 0
  started.get('/a/040')?.()
  await quiet()
  expect(started.size).toBe(32 + 8 + 1 + 1 + 32)
})

it('does not take a namespace for stalled because its own steps have waited', async () => {
  const { signal } = new AbortController()
  for (let i = 0; i < 32; i++) await slots.enter(`/${i}`, signal, { now: () => clock.now() / 5 })
  enter('/next')
  await clock.advance(9_000)
  expect(started.size).toBe(0)
  await clock.advance(2_000)
  expect(started.size).toBe(1)
})

it('with a backlog of searches, one starts only when another has a leader, even if a peer calls', async () => {
  searches.hasBacklog = true
  enterMany(200)
  await clock.advance(30_000)
  slots.call('/a/150')
  started.get('/a/000')?.()
  await quiet()
  expect([...started.keys()].slice(32)).toEqual(['/a/032'])
  searches.hasBacklog = false
  await clock.advance(20_000)
  expect(started.size).toBe(200)
})

it('keeps the pace of a peer with a backlog, starts what that peer calls for, and goes on after a minute', async () => {
  enterMany(200)
  const hear = async (seconds: number): Promise<void> => {
    for (let i = 0; i < seconds; i++) {
      slots.notePeerBacklog()
      await clock.advance(1_000)
    }
  }
  await hear(50)
  slots.call('/a/150')
  await quiet()
  expect([...started.keys()].slice(32)).toEqual(['/a/150'])
  await hear(20)
  expect(started.size).toBe(65)
})

it('starts no more than have got a leader while elections are late, and goes on once they are over', async () => {
  enterMany(200)
  await quiet()
  for (const namespace of ['/a/000', '/a/001']) slots.noteFounding(namespace)
  await clock.advance(5_000)
  started.get('/a/000')?.()
  await clock.advance(5_000)
  expect(started.size).toBe(33)
  started.get('/a/001')?.()
  await clock.advance(2_000)
  expect(started.size).toBeGreaterThan(64)
})

it('starts only a few of those for which peers have waited, and another one when one has a leader', async () => {
  enterMany(200)
  const callAll = async (): Promise<void> => {
    for (let i = 100; i < 200; i++) slots.call(`/a/${i}`)
    await quiet()
  }
  await callAll()
  expect(started.size).toBe(64)
  started.get('/a/100')?.()
  await callAll()
  expect(started.size).toBe(65)
})

it('does not wait long for a new group that never gets a leader', async () => {
  enterMany(200)
  await quiet()
  slots.noteFounding('/a/000')
  await clock.advance(40_000)
  expect(started.size).toBe(200)
})

it('knows how many more are forming than have a slot', async () => {
  for (let i = 0; i < 320; i++) enter(`/${i}`)
  await quiet()
  expect(slots.load).toBe(1)
  await clock.advance(30_000) // all of them wait for other nodes
  expect(slots.load).toBe(10)
  for (const leave of started.values()) leave()
  expect(slots.load).toBe(1)
})

it('a node is busy while many namespaces form, and not once they have ended or stalled', async () => {
  const { signal } = new AbortController()
  const leaves = await Promise.all(Array.from({ length: 10 }, async (_, i) => await slots.enter(`/raft/${i}`, signal)))
  const states = [slots.isBusy]
  await clock.advance(31_000)
  states.push(slots.isBusy)
  for (const leave of leaves.slice(0, 2)) {
    leave()
    states.push(slots.isBusy)
  }
  expect(states).toEqual([true, false, true, false])
})

it('starts no further namespace once the node stops', async () => {
  for (let i = 0; i < 34; i++) enter(`/a/${i}`)
  await quiet()
  slots.stop()
  for (const leave of started.values()) leave()
  slots.call('/a/33')
  enter('/b')
  await quiet()
  expect(started.size).toBe(32)
})
