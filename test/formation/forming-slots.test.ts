import { beforeEach, expect, it } from 'vitest'
import { FormingSlots } from '../../src/formation/forming-slots.js'
import { ManualClock, quiet } from './clock.js'

let clock: ManualClock
let slots: FormingSlots
/** Namespaces that may form, in order, each with the function that gives its slot back. */
let started: Map<string, () => void>

beforeEach(() => {
  clock = new ManualClock()
  slots = new FormingSlots(clock)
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
