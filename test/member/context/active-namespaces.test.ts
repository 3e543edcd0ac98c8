import { beforeEach, expect, it } from 'vitest'
import { UNLIMITED_SHARE } from '../../../src/scheduling/scheduler.js'
import { silentLog } from '../../../src/base/log.js'
import { ActiveNamespaces } from '../../../src/member/context/active-namespaces.js'
import { MemoryOrderedStore, nodeKey } from '../../../src/storage/index.js'
import { ManualClock } from '../../formation/clock.js'
import type { TimedWork } from '../../../src/member/context/active-namespaces.js'

const PLAIN: TimedWork = { hasLeases: false, hasCronJobs: async () => false }
let clock: ManualClock
let store: MemoryOrderedStore

beforeEach(() => {
  clock = new ManualClock()
  store = new MemoryOrderedStore()
})

async function start (): Promise<ActiveNamespaces> {
  const active = new ActiveNamespaces({ store, clock, share: UNLIMITED_SHARE, log: silentLog })
  await active.load()
  return active
}

/** Returns those of the namespaces that a new start prefers, the first one first. */
async function preferred (...namespaces: string[]): Promise<string[]> {
  const active = await start()
  return namespaces.filter(name => active.rankOf(name) > 0).sort((a, b) => active.rankOf(b) - active.rankOf(a))
}

it('ranks leases and cron jobs above any number of later calls, also after a crash, and is then idle', async () => {
  const active = await start()
  active.noteUse('/cron', { ...PLAIN, hasCronJobs: async () => true })
  await clock.advance(3_000)
  active.noteUse('/locks', { ...PLAIN, hasLeases: true })
  for (let i = 0; i < 1_000; i++) {
    clock.suspend(1)
    active.noteUse(`/${i}`, PLAIN)
  }
  await clock.advance(60_000)
  expect(await preferred('/0', '/998', '/999', '/cron', '/locks', '/unused')).toEqual(['/locks', '/cron', '/999', '/998'])
  expect(clock.pending).toBe(0)
})

it('stores the last calls at a stop, and forgets ended leases and erased namespaces', async () => {
  const active = await start()
  active.noteUse('/locks', { ...PLAIN, hasLeases: true })
  active.noteUse('/erased', PLAIN)
  await clock.advance(3_000)
  active.noteUse('/locks', PLAIN)
  await clock.advance(60_000)
  active.noteUse('/calls', PLAIN)
  active.forget('/erased')
  await active.stop()
  expect(await preferred('/locks', '/calls', '/erased')).toEqual(['/calls', '/locks'])
  expect(clock.pending).toBe(0)
})

it.each(['[["/a",1', '7', '[7]', '[["/a","soon"]]'])('starts without the hint %s', async text => {
  await store.batch([{ type: 'put', key: nodeKey('active'), value: Buffer.from(text) }], { sync: false })
  expect(await preferred('/a')).toEqual([])
})
