import { beforeEach, expect, it } from 'vitest'
import { Openings } from '../../../src/member/context/openings.js'
import { ManualClock, quiet } from '../../formation/clock.js'

const RANKS: Record<string, number> = { '/locks': 90_000, '/calls': 20_000, '/x': 61_010, '/y': 61_030, '/z': 61_020 }
let scheduler: { upkeepDelayMs: number, promote: (namespace: string | undefined) => void }
let promoted: string | undefined
let openings: Openings
let clock: ManualClock
/** The namespaces that have begun to open, in order, each with the function that ends that. */
let begun: Map<string, () => void>

beforeEach(() => {
  scheduler = { upkeepDelayMs: 0, promote: namespace => { promoted = namespace } }
  clock = new ManualClock()
  openings = new Openings({ least: 1, most: 3 }, scheduler, { rankOf: namespace => RANKS[namespace] ?? 0 }, clock)
  begun = new Map()
})

async function open (namespace: string, signal?: AbortSignal): Promise<void> {
  await openings.run(namespace, async () => {
    const { promise, resolve } = Promise.withResolvers<void>()
    begun.set(namespace, resolve)
    await promise
  }, signal)
}

async function endAll (): Promise<void> {
  await quiet()
  for (const end of begun.values()) {
    end()
    await quiet()
  }
}

it('opens first what callers wait for, then what was in use, then what founders ask for', async () => {
  for (const namespace of ['/a', '/b', '/c', '/d', '/e', '/f', '/calls', '/locks']) void open(namespace)
  openings.hurry('/e', 'founder')
  openings.hurry('/f', 'caller')
  openings.hurry('/f', 'founder')
  openings.hurry('/elsewhere', 'caller')
  await endAll()
  expect([...begun.keys()]).toEqual(['/f', '/locks', '/calls', '/e', '/a', '/b', '/c', '/d'])
  expect(openings.hasBacklog).toBe(false)
})

it('opens namespaces that were used at about the same time by their names, as the other nodes do', async () => {
  for (const namespace of ['/calls', '/z', '/x', '/y']) void open(namespace)
  await endAll()
  expect([...begun.keys()]).toEqual(['/x', '/y', '/z', '/calls'])
})

it('lets only the opening that is most in use pass the upkeep of others', async () => {
  for (const namespace of ['/a', '/calls', '/locks']) void open(namespace)
  for (const namespace of ['/locks', '/calls']) {
    await quiet()
    expect(promoted).toBe(namespace)
    begun.get(namespace)?.()
  }
  await quiet()
  expect(promoted).toBeUndefined()
})

it('opens more once steps wait no longer, although the first ones hang', async () => {
  scheduler.upkeepDelayMs = 1_000
  for (const namespace of ['/a', '/b']) void open(namespace)
  await clock.advance(5_000)
  expect([...begun.keys()]).toEqual(['/a'])
  scheduler.upkeepDelayMs = 0
  await clock.advance(5_000)
  expect([[...begun.keys()], clock.pending]).toEqual([['/a', '/b'], 0])
})

it('opens a namespace in use although the others never end', async () => {
  for (const namespace of ['/a', '/b', '/c', '/d', '/calls', '/locks']) {
    void open(namespace)
    await quiet()
  }
  expect([...begun.keys()]).toEqual(['/a', '/b', '/c', '/calls', '/locks'])
})

it('opens only the minimum while steps wait long', async () => {
  scheduler.upkeepDelayMs = 500
  for (let i = 0; i < 10; i++) void open(`/${i}`)
  await quiet()
  begun.get('/0')?.()
  await quiet()
  expect(begun.size).toBe(2)
  scheduler.upkeepDelayMs = 0
  begun.get('/1')?.()
  await quiet()
  expect(begun.size).toBe(5)
})

it('ends a wait at an abort or a close, and loses no place by that', async () => {
  const abort = new AbortController()
  for (const namespace of ['/a', '/b', '/c', '/closed']) void open(namespace)
  await quiet()
  const aborted = open('/aborted', abort.signal)
  abort.abort(new Error('given up'))
  await expect(aborted).rejects.toThrow('given up')
  openings.release('/closed')
  await quiet()
  expect([...begun.keys()]).toEqual(['/a', '/b', '/c', '/closed'])
  await endAll()
  for (let i = 0; i < 10; i++) void open(`/${i}`)
  await quiet()
  expect(begun.size).toBe(4 + 3)
})

it('opens no further namespace once the node stops, unless its close releases it', async () => {
  for (const namespace of ['/a', '/b', '/c', '/d', '/e']) void open(namespace)
  await quiet()
  openings.stop()
  await expect(open('/f')).rejects.toThrow('this node stops')
  openings.release('/e')
  await endAll()
  expect([...begun.keys()]).toEqual(['/a', '/b', '/c', '/e'])
})
