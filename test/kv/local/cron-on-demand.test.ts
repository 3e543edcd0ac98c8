import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { KvMachine } from '../../../src/kv/index.js'
import { encodeKvCommand } from '../../../src/kv/definitions/kv-command.js'
import { ChangeFeed } from '../../../src/kv/local/change-feed.js'
import { CronOnDemand } from '../../../src/kv/local/cron-on-demand.js'
import { MemoryOrderedStore } from '../../../src/storage/index.js'
import { ManualClock, settle } from '../../node/support/manual-clock.js'
import { silentLog } from '../../../src/base/log.js'
import type { CronScheduler } from '../../../src/recipes/cron/scheduler.js'

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text)

let machine: KvMachine
let feed: ChangeFeed
let scheduler: { start: ReturnType<typeof vi.fn>, stop: ReturnType<typeof vi.fn> }
let cron: CronOnDemand

beforeEach(async () => {
  machine = new KvMachine({ store: new MemoryOrderedStore(), namespace: '/raft/t', clock: new ManualClock() })
  await machine.open()
  feed = new ChangeFeed(machine)
  scheduler = { start: vi.fn(), stop: vi.fn(async () => {}) }
  cron = new CronOnDemand({
    state: machine, feed, makeScheduler: () => scheduler as unknown as CronScheduler, prefix: bytes('\0cron/'),
    log: Object.assign((...args: unknown[]) => { throw new Error(args.join(' ')) }, { error: () => {} })
  })
})
afterEach(() => { feed.close() })

async function set (key: string): Promise<void> {
  const data = encodeKvCommand({ type: 'put', key: bytes(key), value: bytes('x') })
  await machine.apply([{ index: machine.appliedIndex + 1, term: 1, kind: 'command', time: 0, data }])
  await settle()
}

it('starts the scheduler with the first row of a job, and not before', async () => {
  cron.start()
  await set('orders/1')
  expect(scheduler.start).not.toHaveBeenCalled()
  await set('\0cron/job/report')
  expect(scheduler.start).toHaveBeenCalledTimes(1)
})

it('starts it at once if there are already jobs', async () => {
  await set('\0cron/job/report')
  cron.start()
  await settle()
  expect(scheduler.start).toHaveBeenCalledTimes(1)
})

it('leaves it to the scheduler to try again if the jobs cannot be read', async () => {
  const state = { rows: async () => { throw new Error('read error') } }
  const failing = new CronOnDemand({ state, feed, makeScheduler: () => scheduler as unknown as CronScheduler, prefix: bytes('\0cron/'), log: silentLog })
  failing.start()
  await settle()
  expect(scheduler.start).toHaveBeenCalledTimes(1)
  expect(feed.waiting).toBe(0)
})

it('does not start it after this member has stopped leading, and stops waiting for changes', async () => {
  cron.start()
  await settle()
  cron.stop()
  expect(feed.waiting).toBe(0)
  await set('\0cron/job/report')
  expect(scheduler.start).not.toHaveBeenCalled()
  cron.start()
  await settle()
  expect(scheduler.start).toHaveBeenCalledTimes(1)
})
