import { describe, expect, it } from 'vitest'
import { encodeKvCommand } from '../../../src/kv/definitions/kv-command.js'
import { KvMachine } from '../../../src/kv/kv-machine.js'
import { MIN_RESULT_ALLOWANCE, QUOTA_KEY, quotaAt } from '../../../src/kv/rules/quota-record.js'
import { encodeConfiguration } from '../../../src/raft/configuration.js'
import { MemoryOrderedStore } from '../../../src/storage/node/memory-store.js'
import { bytes, random } from '../../storage/support.js'
import { MemoryKv } from '../../machine/memory-view.js'
import { entry, hex, kvDelete, kvPut, ManualTimers, metaAt, pieces, stateOf } from '../../machine/support.js'
import type { KvCommand, KvResult, QuotaLimits } from '../../../src/kv/commands/kv-types.js'
import type { Entry } from '../../../src/raft/types.js'

const set = (limits: QuotaLimits): KvCommand => ({ type: 'quota-set', limits })
const at = (now: number, command: KvCommand): KvCommand => ({ type: 'stamped', stamp: { now, wall: now, term: 1 }, command: encodeKvCommand(command) })
const push: KvCommand = { type: 'queue-push', queue: 'q', value: bytes('item') }
const take: KvCommand = { type: 'queue-take', queue: 'q', limit: 1, visibility: 1_000 }
const OVER = { ok: false, reason: 'quota-exceeded' }

/** Returns the usage that the rows have now, counted from scratch. */
function recount (kv: MemoryKv): { bytes: number, keys: number } {
  const rows = kv.rows().filter(({ key }) => !nameOf(key).startsWith('\0clock/'))
  const keys = rows.length - (kv.commandSet < 11 ? 0 : timelinesIn(kv))
  return { bytes: rows.reduce((sum, { key, value }) => sum + key.length + value.length, 0), keys }
}

const nameOf = (key: Uint8Array): string => Buffer.from(key).toString('latin1')
const timelinesIn = (kv: MemoryKv): number => kv.rows().filter(({ key }) => /^\0queue\/[^\0]+\/\0[jv].{8}$/s.test(nameOf(key))).length

function withQuota (limits: QuotaLimits): MemoryKv {
  const kv = new MemoryKv()
  kv.apply(set(limits))
  return kv
}

describe('a quota', () => {
  it('leaves no trace when it is removed', () => {
    const [kv, plain] = [withQuota({ keys: 5 }), new MemoryKv()]
    for (const one of [kv, plain]) one.apply(kvPut('a', '1'))
    kv.apply(set({}))
    expect([kv.view.state(), kv.revision]).toEqual([plain.view.state(), plain.revision])
  })

  it('allows a write up to the limit, and refuses one beyond it without a change', () => {
    const kv = withQuota({ bytes: 10, keys: 2 })
    expect(kv.apply(kvPut('a', '1234')).result.ok).toBe(true)
    const before = kv.view.state()
    expect(kv.apply(kvPut('b', '12345')).result).toEqual({ ...OVER, excess: { unit: 'bytes', limit: 10, used: 5, needed: 6 } })
    expect(kv.apply({ type: 'batch', ops: [kvPut('b', ''), kvPut('c', '')] }).result)
      .toEqual({ ...OVER, excess: { unit: 'keys', limit: 2, used: 1, needed: 2 } })
    expect(kv.view.state()).toBe(before)
    expect(kv.apply(kvPut('b', '1234')).result.ok).toBe(true)
  })

  it('that is exceeded allows all that does not grow the state, and the work of queues, leases and the clock', () => {
    const kv = new MemoryKv()
    const lease = kv.apply({ type: 'grant', ttl: 1_000 }).revision
    const expiring = at(1, { ...kvPut('ttl', 'v'), ttl: 10 } as KvCommand)
    for (const command of [kvPut('a', '123'), kvPut('b', '1'), { ...kvPut('l', ''), lease }, expiring, push, push, push]) kv.apply(command)
    kv.apply(set({ bytes: 0, keys: 0 }))
    const works = (command: KvCommand): number => {
      const { result, revision } = kv.apply(command)
      expect(result, command.type).toMatchObject({ ok: true })
      expect(quotaAt(kv.view), command.type).toMatchObject(recount(kv))
      return revision
    }
    const join: KvCommand = { type: 'line-join', claim: new Uint8Array(16), ttl: 1_000, withValues: false, peer: '', prefix: bytes('\0l'), value: bytes('') }
    const growing = [kvPut('a', '1234'), push, join, { type: 'queue-configure', queue: 'new' }, { type: 'queue-limit', queue: 'new' }] as const
    for (const command of growing) expect(kv.apply(command).result, command.type).toMatchObject(OVER)

    works(kvPut('a', '321'))
    works({ type: 'batch', ops: [kvPut('c', '1'), kvDelete('b')] })
    works({ type: 'queue-ack', queue: 'q', lease: works(take), items: [] })
    const held = works(take)
    const [{ sequence }] = (kv.apply({ type: 'queue-release', queue: 'q', lease: held, items: [] }), kv.apply(take).result as Extract<KvResult, { type: 'taken' }>).items
    works(at(2, { type: 'queue-fail', queue: 'q', lease: kv.revision, sequence, final: false, delay: 5, worker: 'w', message: 'a long message' }))
    works({ type: 'revoke', leases: [lease, works(take)], expired: true, noted: true })
    works(at(100, { type: 'tick' }))
    works({ type: 'queue-limit', queue: 'q', paused: 1 })
    works({ type: 'grant', ttl: 1_000 })
    works({ type: 'import', pushes: [], txn: { type: 'txn', compare: [], then: [kvPut('imported', 'v')], else: [] } })
    works({ type: 'txn', compare: [], then: [{ type: 'delete-range', from: bytes('') }], else: [] })
    expect(quotaAt(kv.view)).toMatchObject({ limits: { bytes: 0, keys: 0 }, bytes: 0, keys: 0 })
    works(set({ keys: 1 }))
    works(kvPut('a', '1'))
  })

  it('does not count the rows of the clock, and lets none of them outlive its key', () => {
    const kv = withQuota({ keys: 1 })
    for (let i = 0; i < 5; i++) {
      expect(kv.apply(at(1, { ...kvPut(`k${i}`, 'v'), ttl: 1e9 } as KvCommand)).result.ok).toBe(true)
      kv.apply(i < 4 ? kvDelete(`k${i}`) : kvPut('k4', 'permanent'))
    }
    expect(kv.rows().map(({ key }) => Buffer.from(key).toString())).toEqual(['\0clock/now', 'k4'])
  })

  it('limits the results that sessions keep, until they confirm them or end', () => {
    const kv = withQuota({ bytes: 5 << 20 })
    const size = 4 << 20
    kv.apply({ type: 'put', key: bytes('big'), value: new Uint8Array(size) })
    const command = encodeKvCommand({ type: 'txn', compare: [], then: [{ type: 'get', key: bytes('big') }], else: [] })
    const read = (lease: number, sequence: number): KvResult => kv.apply({ type: 'session', lease, sequence, acknowledged: sequence, command }).result
    const leases = Array.from({ length: MIN_RESULT_ALLOWANCE / size + 1 }, () => kv.apply({ type: 'grant', ttl: 1_000 }).revision)
    const last = leases.pop() as number
    for (const lease of leases) expect(read(lease, 1).ok).toBe(true)
    expect(read(last, 1)).toEqual({ ok: false, reason: 'session-full' })
    expect(read(leases[0], 2).ok).toBe(true)
    kv.apply({ type: 'revoke', leases, expired: false })
    expect(quotaAt(kv.view)?.results).toBe(0)
    expect(read(last, 1).ok).toBe(true)
  })
})

describe('the count of older rows', () => {
  const filled = (count: number, value = 'old'): KvCommand => ({ type: 'batch', ops: Array.from({ length: count }, (_, i) => kvPut(`k${i}`, value)) })

  it('refuses new keys beyond the cursor, so that a writer cannot run ahead of it', () => {
    const kv = new MemoryKv()
    kv.apply(filled(100))
    kv.apply(set({ keys: 65 }))
    expect(quotaAt(kv.view)).toMatchObject({ keys: 64, cursor: expect.anything() })
    expect(['z1', 'z2'].map(key => kv.apply(kvPut(key, '')).result.ok)).toEqual([true, false])
    expect(kv.apply(kvPut('k99', 'new')).result.ok, 'an uncounted row that does not grow').toBe(true)
  })

  it('takes fewer rows in a step if they are large', () => {
    const kv = new MemoryKv()
    kv.apply(filled(10, 'v'.repeat(1 << 20)))
    kv.apply(set({ keys: 100 }))
    expect(kv.apply({ type: 'quota-count', limit: 1_000 }).result).toMatchObject({ count: 4 })
    kv.apply({ type: 'quota-count', limit: 1_000 })
    expect(quotaAt(kv.view)).toMatchObject({ ...recount(kv), cursor: undefined })
  })

  it.each([1, 2, 3, 4])('is exact with writes in between, whenever a member flushes, restarts or installs a snapshot (seed %i)', async seed => {
    const next = random(seed)
    const pick = (n: number): number => Math.floor(next() * n)
    const key = (): string => `k${pick(170)}`
    const commands: Array<() => KvCommand> = [
      () => kvPut(key(), 'v'.repeat(pick(4) === 0 ? 5_000 : pick(20))),
      () => at(1, { ...kvPut(key(), 'v'), ttl: 5 } as KvCommand),
      () => kvDelete(key()),
      () => ({ type: 'txn', compare: [], then: [{ type: 'delete-range', from: bytes(key()), limit: 2 }, kvPut(key(), 'again')], else: [] }),
      () => [push, take, at(10, { type: 'tick' })][pick(3)],
      () => ({ type: 'quota-count', limit: 1 + pick(12) })
    ]
    const open = async (store: MemoryOrderedStore): Promise<KvMachine> => {
      const machine = new KvMachine({ store, namespace: '/raft/kv', clock: new ManualTimers() })
      await machine.open()
      return machine
    }
    const kv = new MemoryKv()
    let store = new MemoryOrderedStore()
    let machine = await open(store)
    const random150 = Array.from({ length: 150 }, () => commands[pick(commands.length)]())
    const log = [filled(150), set({ bytes: 20_000 }), ...random150, { type: 'quota-count', limit: 1_000 } as const].map((one, i) => entry(i + 1, one))
    for (const one of log) {
      expect(hex(await machine.apply([one]))).toEqual(hex([kv.apply(one.data, one.time).answer]))
      expect(machine.quota).toEqual(quotaAt(kv.view))
      expect(machine.quota?.bytes ?? 0).toBeLessThanOrEqual(recount(kv).bytes)
      const dice = next()
      if (dice < 0.2) await machine.flush()
      else if (dice < 0.25) {
        machine = await open(store = store.crash())
        await machine.apply(log.slice(machine.appliedIndex, one.index))
      } else if (dice < 0.28) {
        const state = await stateOf(machine)
        machine = await open(store = new MemoryOrderedStore())
        const restore = await machine.prepareRestore(pieces(state, 10_000), metaAt(one.index))
        await store.batch(restore.ops, { sync: true })
        await restore.commit()
      }
    }
    expect(machine.quota).toMatchObject({ ...recount(kv), cursor: undefined })
  })
})

describe('the timelines of items', () => {
  const count = (limit: number): KvCommand => ({ type: 'quota-count', limit })
  const keep = (count: number): KvCommand => ({ type: 'queue-keep', queue: 'q', count })
  const end = (type: 'queue-ack' | 'queue-release', lease: number): KvCommand => ({ type, queue: 'q', lease, items: [] })

  /** Runs 500 jobs in a queue that keeps 200, under a quota of 500 keys. */
  function runJobs (commandSet: number): { kv: MemoryKv, refused: number } {
    const kv = new MemoryKv()
    kv.commandSet = commandSet
    for (const command of [set({ keys: 500 }), keep(200)]) kv.apply(command)
    let refused = 0
    for (let i = 0; i < 500; i++) {
      if (kv.apply(push).result.ok) kv.apply(end('queue-ack', kv.apply(take).revision))
      else refused++
    }
    expect(quotaAt(kv.view)).toMatchObject(recount(kv))
    return { kv, refused }
  }

  it('take no key from set 11 on, as before they existed, and one in set 10', () => {
    const outcomes = [9, 10, 11].map(runJobs).map(({ kv, refused }) => [quotaAt(kv.view)?.keys, refused])
    expect(outcomes).toEqual([[404, 0], [502, 334], [404, 0]])
  })

  it('are subtracted from a full quota by the count of set 11, and not before', () => {
    const { kv } = runJobs(10)
    const before = kv.view.state()
    kv.apply(count(1_000))
    kv.commandSet = 11
    expect([kv.apply(push).result.ok, kv.view.state()]).toEqual([false, before])
    kv.apply(count(1_000))
    expect(quotaAt(kv.view)).toMatchObject({ ...recount(kv), keys: 336, timelinesFrom: undefined })
    expect(kv.apply(push).result.ok).toBe(true)
  })

  it('leave the record of the quota as a member with set 10 writes it', () => {
    const kv = new MemoryKv()
    kv.commandSet = 10
    kv.apply(kvPut('a', '1'))
    kv.apply(set({ keys: 5 }))
    expect([...kv.view.record('answer', QUOTA_KEY) ?? []]).toEqual([0, 1, 5, 2, 1, 0, 1, 0])
  })

  it('count with their bytes, and rows that only look like them count as keys', () => {
    const kv = withQuota({ keys: 3, bytes: 200 })
    const tail = '/\0j12345678'
    const results = [`\0queue/q/\0i${tail}`, `\0other/q${tail}`, `\0queue/q${tail}9`, `\0queue${tail}`].map(key => kv.apply(kvPut(key, '')).result.ok)
    expect(results).toEqual([true, true, true, false])
    expect(kv.apply(kvPut(`\0queue/q${tail}`, 'v'.repeat(200))).result).toMatchObject({ excess: { unit: 'bytes' } })
  })

  it('leave no room for another key in the transaction that writes them', () => {
    const kv = new MemoryKv()
    const keyed = { type: 'push', queue: 'q', value: bytes('item'), priority: 0, delay: 0, key: bytes('k') } as const
    for (const command of [keep(5), push, push]) kv.apply(command)
    kv.apply({ type: 'txn', compare: [], then: [keyed, keyed], else: [] })
    const lease = kv.apply({ ...take, limit: 3 } as KvCommand).revision
    kv.apply(set({ keys: 1 }))
    const ack = (sequence: number, puts: number): boolean => {
      const others = Array.from({ length: puts }, (_, i) => kvPut(`${sequence}/${i}`, ''))
      return kv.apply({ type: 'txn', compare: [], then: [{ type: 'ack', queue: 'q', lease, sequence }, ...others], else: [] }).result.ok
    }
    // The end of item 3 frees the row of its link, and gives item 4 a timeline.
    expect([ack(1, 1), ack(1, 0), ack(3, 2), ack(3, 1)]).toEqual([false, true, false, true])
  })

  it.each([1, 2, 3, 4, 5, 6])('are subtracted alike amid work, whenever a member restarts or installs a snapshot (seed %i)', async seed => {
    const next = random(seed)
    const pick = (n: number): number => Math.floor(next() * n)
    const kv = new MemoryKv()
    kv.commandSet = 10
    const log: Entry[] = []
    let store = new MemoryOrderedStore()
    const configuration = { ...metaAt(0).configuration, commandSet: 11 }
    let upgradedAt = Infinity
    const open = async (): Promise<KvMachine> => {
      const opened = new KvMachine({ store, namespace: '/raft/kv', clock: new ManualTimers() })
      opened.setCommandSet(await opened.open() < upgradedAt ? 10 : 11)
      return opened
    }
    let machine = await open()
    const run = async (command: KvCommand): Promise<number> => {
      const one = entry(log.length + 1, command)
      log.push(one)
      expect(hex(await machine.apply([one]))).toEqual(hex([kv.apply(one.data, one.time).answer]))
      const dice = next()
      if (dice < 0.1) await machine.flush()
      else if (dice < 0.12) {
        store = store.crash()
        machine = await open()
        await machine.apply(log.slice(machine.appliedIndex))
      } else if (dice < 0.14) {
        const state = await stateOf(machine)
        store = new MemoryOrderedStore()
        machine = await open()
        const restore = await machine.prepareRestore(pieces(state, 10_000), { ...metaAt(one.index), ...one.index > upgradedAt ? { configuration } : {} })
        await store.batch(restore.ops, { sync: true })
        await restore.commit()
      }
      expect(machine.quota).toEqual(quotaAt(kv.view))
      return kv.revision
    }
    const work = async (): Promise<void> => {
      await run(push)
      await run(end(pick(2) === 0 ? 'queue-ack' : 'queue-release', await run({ ...take, limit: 1 + pick(2) } as KvCommand)))
    }

    await run(keep(30))
    for (let i = 0; i < 70; i++) await work()
    await run(set({ keys: 10_000 }))
    // Otherwise the first count is still under way at the upgrade.
    if (seed % 2 === 0) await run(count(1_000))
    expect([machine.needsQuotaCount, timelinesIn(kv) > 20]).toEqual([seed % 2 === 1, true])

    let calls = 0
    machine.observe({ quotaSet: () => { calls++ } })
    upgradedAt = log.push({ ...entry(log.length + 1, push), kind: 'config', data: encodeConfiguration(configuration) })
    await machine.apply(log.slice(-1))
    kv.commandSet = 11
    expect([machine.needsQuotaCount, calls]).toEqual([true, 1])
    while (machine.needsQuotaCount) {
      await work()
      await run(count(1 + pick(12)))
      if (machine.quota?.cursor === undefined) expect(machine.quota?.keys).toBeGreaterThanOrEqual(recount(kv).keys)
    }
    await work()
    expect(machine.quota).toMatchObject(recount(kv))
  })
})
