import { beforeEach, describe, expect, it, vi } from 'vitest'
import {
  BusyError, ForeignClusterError, GroupFailedError, InvalidArgumentError, NoLeaderError, NotAuthorizedError, StorePoisonedError, TooLargeError,
  UnavailableError, UnknownNamespaceError
} from '../../../src/errors.js'
import { Access } from '../../../src/access/access.js'
import { emptyPolicy, encodePolicy, EVERYBODY, setRole } from '../../../src/access/policy.js'
import { handleRequest } from '../../../src/requests/member/command-handlers.js'
import { encode, MAX_PAGE, PAGE, toSet, toTxn } from '../../../src/requests/handle/kv-operations.js'
import { MemberQueries } from '../../../src/kv/local/member-queries.js'
import { ArrivalOrder } from '../../../src/requests/member/arrival-order.js'
import { MemberWrites } from '../../../src/requests/member/member-writes.js'
import { leaderQueue } from '../../node/support/leader-queue.js'
import { MemberState } from '../../../src/member/context/member-state.js'
import { PollLimit, SCANS } from '../../../src/mesh/peers/poll-limit.js'
import { resolveJoinOptions } from '../../../src/api/options.js'
import { Deadlines } from '../../../src/base/async/signals.js'
import { systemClock } from '../../../src/base/async/clock.js'
import { Scheduler } from '../../../src/scheduling/scheduler.js'
import { decodeBundle, decodeKvResult, encodeBundle, MAX_BUNDLE_BYTES } from '../../../src/kv/index.js'
import { decodeLease, encodeLease, leaseKey } from '../../../src/kv/rules/leases.js'
import { byteString } from '../../../src/base/bytes.js'
import { MemoryKv } from '../../machine/memory-view.js'
import { ChangeOp, Consistency } from '../../../src/wire/index.js'
import type { Clock } from '../../../src/base/async/clock.js'
import type { KvResult, KvRow } from '../../../src/kv/commands/kv-types.js'
import type { RequestHost } from '../../../src/requests/member/command-handlers.js'
import type { MemberQueriesInit } from '../../../src/kv/local/member-queries.js'
import type { PendingWrite } from '../../../src/requests/protocol/pending-write.js'
import type { RequestBody, Response } from '../../../src/wire/index.js'

const utf8 = (text: string): Uint8Array => new TextEncoder().encode(text)
const writeOf = (bytes: Uint8Array): unknown => expect.objectContaining({ bytes })
const asker = { peer: 'asker' }
const facts = { createRevision: 4, modRevision: 7, version: 2, lease: 0, modTime: 1_000 }

interface Fake {
  host: RequestHost
  operations: Record<string, ReturnType<typeof vi.fn>>
  membership: Record<string, unknown>
  /** Responses of the state machine. */
  state: Record<'rowNow' | 'rows', ReturnType<typeof vi.fn>>
  readable: ReturnType<typeof vi.fn>
}
interface Fields { policy?: string, member?: object, formation?: object, kv?: object, node?: object }

function fake ({ policy, ...fields }: Fields = {}): Fake {
  const operations = {
    arrivals: new ArrivalOrder() as never,
    propose: vi.fn(async (write: PendingWrite) => write.settle({ index: 5, result: Uint8Array.of(1) })), latest: vi.fn(async () => ({ index: 9, revision: 7 })),
    changeMembers: vi.fn(async () => 6), transfer: vi.fn(async () => {}),
    admit: vi.fn(async () => ({ clusterId: new Uint8Array(32) })),
    callLeader: vi.fn(async ({ here }: { here: (group: unknown) => Promise<unknown> }) => await here(member.group))
  }
  const access = new Access({ namespace: '/raft/t', self: 'self', options: { admission: 'open' }, clock: { now: () => 0 } as Clock, log: () => {} })
  access.update({ voters: ['asker.1', 'other.1'], outgoing: [], learners: ['self.1'], learnersNext: [], ...(policy === undefined ? {} : { policy }) })
  const membership = { suspect: vi.fn() }
  const formation = { isStarted: true, handle: vi.fn(async () => Uint8Array.of(2)), ...fields.formation }
  const peers = { addressesOf: () => [], known: vi.fn(async () => []) }
  const state = {
    revision: 12,
    appliedIndex: 14,
    rowNow: vi.fn((_key: Uint8Array): KvRow | undefined => ({ ...facts, key: utf8('k'), value: utf8('value') })),
    rows: vi.fn(async () => ({ rows: [{ ...facts, key: utf8('a'), value: utf8('') }], more: false, revision: 12 }))
  }
  const status = { configuration: { voters: ['asker.1', 'other.1'], outgoing: [], learners: [], learnersNext: [] }, commit: 4 }
  const member = {
    namespace: '/raft/t',
    isGuest: false,
    leading: true,
    leader: { toString: () => 'leader' },
    group: { status: () => status, clusterId: new Uint8Array(32) },
    groupId: new Uint8Array(32),
    checkGroup: MemberState.prototype.checkGroup,
    checkOpen: () => {},
    ...fields.member
  }
  const readable = vi.fn(async () => ({ kv: state, age: () => 3 }))
  const parts = {
    member,
    options: resolveJoinOptions(),
    kv: { checkBuiltIn: () => {}, readable, ...fields.kv },
    workers: { serves: () => {}, kept: () => {}, lostElsewhere: () => {} },
    node: { clock: { now: () => 0 }, scans: new PollLimit(2, SCANS), scheduler: new Scheduler(systemClock), ...fields.node }
  }
  const share = parts.node.scheduler.serving(member.namespace)
  const queries = new MemberQueries({ ...parts, share, access, callLeader: operations.callLeader, checkRoute: () => {} } as unknown as MemberQueriesInit)
  const calls = { writes: operations, reads: operations, admin: operations, callLeader: operations.callLeader, transfer: operations.transfer }
  return { host: { ...parts, ...calls, access, formation, membership, peers, queries } as unknown as RequestHost, operations, membership, state: state as unknown as Fake['state'], readable }
}

/** The requests have short timeouts, which must not pass on a busy machine. */
const stoppedClock = Object.assign(Object.create(systemClock) as typeof systemClock, { now: () => 0 })

/** The parts of an open group that a leader's write passes. */
const openGroupOf = ({ member: { group } }: RequestHost): object => ({
  membership: {},
  queue: leaderQueue(stoppedClock, group as never)
})

const request = (action: Partial<RequestBody>, more: Partial<RequestBody> = {}): RequestBody => ({ namespace: '/raft/t', forwarded: false, timeoutMs: 100, ...more, ...action })

describe('handleRequest', () => {
  it.each<[Partial<RequestBody>, typeof UnavailableError | typeof UnknownNamespaceError, string[]]>([
    [{ barrier: {} }, UnavailableError, ['caller']],
    [{ get: {} as never }, UnavailableError, ['caller']],
    [{ members: {} }, UnavailableError, []],
    [{ formation: { message: new Uint8Array(0) } }, UnknownNamespaceError, ['founder']]
  ])('refuses %o for a namespace that waits to open, and moves it forward if somebody waits for it', async (action, error, reasons) => {
    const hurry = vi.fn()
    const { host } = fake({ formation: { isStarted: false }, node: { openings: { hurry } } })
    await expect(handleRequest(host, request(action), asker)).rejects.toThrow(error)
    expect(hurry.mock.calls).toEqual(reasons.map(reason => ['/raft/t', reason]))
  })

  it.each([
    ['one key', 1, 2 ** 20], ['a few keys', 8, 2 ** 16], ['many keys', 100, 2 ** 13]
  ])('keeps few values in memory during a burst of large reads of %s', async (_what, count, bytes) => {
    let [time, held, most] = [0, 0, 0]
    const scheduler = new Scheduler({ now: () => time, setImmediate: systemClock.setImmediate, afterReactions: systemClock.afterReactions })
    const { host, state } = fake({ node: { scheduler } })
    const row = { ...facts, key: utf8('k'), value: new Uint8Array(bytes) }
    state.rowNow.mockImplementation(() => {
      time += 10 / count
      most = Math.max(most, held += bytes)
      return row
    })
    const consistency = Consistency.STALE
    const read = count === 1 ? { get: { key: row.key, consistency } } : { getMany: { keys: Array(count).fill(row.key), consistency } }
    await Promise.all(Array.from({ length: 200 }, async () => {
      await handleRequest(host, request(read as never), asker)
      held -= count * bytes
    }))
    expect(held).toBe(0)
    expect(most).toBeLessThanOrEqual(32 * 2 ** 20)
  })

  it('refuses requests for namespaces that are unknown', async () => {
    await expect(handleRequest(undefined, request({ barrier: {} }), asker)).rejects.toThrow(UnknownNamespaceError)
    await expect(handleRequest(fake().host, request({}), asker)).rejects.toThrow(InvalidArgumentError)
  })

  it.each([new StorePoisonedError('no disk'), new GroupFailedError('no disk')])('refuses a write with a known outcome after %o', async failure => {
    const member = { failure, checkOpen: () => { throw failure } }
    const refusal = handleRequest(fake({ member }).host, request({ propose: { command: encode(toSet('k', 'v')), kv: true } }), asker)
    await expect(refusal).rejects.toMatchObject({ name: 'UnavailableError', outcome: 'refused', message: expect.stringContaining('no disk') })
  })

  it("ends a long poll with the signal of its sender, which a peer's request has as a getter", async () => {
    const { signal } = new AbortController()
    const sender = new (class { readonly peer = 'asker'; get signal () { return signal } })()
    const { host } = fake()
    const ask = vi.spyOn(host.queries, 'ask').mockResolvedValue({ changes: [], next: { revision: 1, skip: 0 } } as never)
    await handleRequest(host, request({ changes: { from: utf8('a'), to: utf8('b'), revision: 1, skip: 0, waitMs: 1_000, maxBytes: 0 } }), sender)
    expect(ask.mock.calls[0][2]?.signal).toBe(signal)
  })

  it('does not report a key as permanent that has expired while its page was read', async () => {
    const { host, state, readable } = fake()
    readable.mockResolvedValue({ kv: { ...state, revision: 13, rowNow: () => undefined }, age: () => 0, clock: { time: () => 500 } })
    const scan = { from: utf8('a'), limit: 1, keysOnly: true, reverse: false, consistency: 0 as never, ttls: true }
    expect(await handleRequest(host, request({ scan }), asker)).toMatchObject({ rowList: { rows: [{ facts: { ttlMs: 1 } }] } })
  })

  it('refuses a request for another group with the same name, and does not run it', async () => {
    const { host, operations } = fake()
    const propose = { command: encode(toSet('k', 'v')), kv: true }
    const refused = await handleRequest(host, request({ propose }, { clusterId: new Uint8Array(32).fill(0xab) }), asker).catch((error: unknown) => error)
    expect(refused).toBeInstanceOf(ForeignClusterError)
    expect((refused as Error).message).toContain('ab'.repeat(32))
    expect((refused as Error).message).toContain('00'.repeat(32))
    expect(operations.propose).not.toHaveBeenCalled()
    await handleRequest(host, request({ propose }, { clusterId: new Uint8Array(32) }), asker)
    expect(operations.propose).toHaveBeenCalledTimes(1)
  })

  it('tells every node its cluster id, also nodes of another group', async () => {
    const { host } = fake()
    const clusterId = new Uint8Array(32).fill(1)
    expect(await handleRequest(host, request({ exchangePeers: { peers: [], serving: false } }, { clusterId }), asker)).toMatchObject({ peerList: { clusterId: new Uint8Array(32) } })
    expect(await handleRequest(host, request({ formation: { message: new Uint8Array(0) } }, { clusterId }), asker)).toEqual({ formation: { message: Uint8Array.of(2) } })
  })

  it('runs no requests before it has joined a group', async () => {
    const { host, operations } = fake({ member: { groupId: undefined } })
    await expect(handleRequest(host, request({ propose: { command: encode(toSet('k', 'v')), kv: true } }, { clusterId: new Uint8Array(32) }), asker)).rejects.toThrow(NoLeaderError)
    expect(operations.propose).not.toHaveBeenCalled()
  })

  it('proposes commands within the limits, and names the leader if this member does not lead', async () => {
    const leading = fake()
    const command = encode(toSet('k', 'v'))
    expect(await handleRequest(leading.host, request({ propose: { command, kv: true } }), asker)).toEqual({ proposed: { index: 5, result: Uint8Array.of(1), refused: [] } })
    expect(leading.operations.propose).toHaveBeenCalledWith(writeOf(command), true, expect.objectContaining({ timeoutMs: 100, forwarded: false }))
    expect(await handleRequest(fake({ member: { leading: false } }).host, request({ propose: { command, kv: true } }), asker)).toMatchObject({ leader: 'leader' })
    await expect(handleRequest(leading.host, request({ propose: { command: encode(toSet('k'.repeat(5_000), '')), kv: true } }), asker)).rejects.toThrow(TooLargeError)
    await expect(handleRequest(leading.host, request({ propose: { command: Uint8Array.of(99), kv: true } }), asker)).rejects.toThrow(InvalidArgumentError)
    await expect(handleRequest(leading.host, request({ propose: { command, kv: false } }), asker)).rejects.toThrow(/built-in KV/)
    expect(leading.operations.propose).toHaveBeenCalledTimes(1)
  })

  it('refuses single commands of a bundle, and proposes the others as one', async () => {
    const policy = encodePolicy(setRole(setRole(emptyPolicy, 'weak', new Uint8Array(0), 'read'), 'weak', utf8('mine/'), 'write'))
    const { host, operations } = fake({
      policy,
      kv: { readable: async () => ({ kv: { leaseOwner: () => undefined, leaseKeys: async (lease: number) => [utf8(lease === 7 ? 'theirs' : 'mine/x')] } }) }
    })
    const [mine, theirs, big, wrong] = [encode(toSet('mine/a', '1')), encode(toSet('theirs', '1')), encode(toSet('mine/'.padEnd(5_000), '')), Uint8Array.of(99)]
    const [leased, stolen] = [8, 7].map(lease => encode(toSet('mine/b', '1', { lease })))
    const send = async (peer: string, ...commands: Uint8Array[]): Promise<Response['proposed']> =>
      (await handleRequest(host, request({ propose: { command: encodeBundle(commands), kv: true } }), { peer })).proposed
    operations.propose.mockImplementationOnce(async (write: PendingWrite) => write.settle({
      index: 5, result: Uint8Array.of(1), refused: [{ position: 1, failure: { name: 'BusyError', message: 'full' } }]
    }))
    const answer = await send('weak', theirs, mine, big, stolen, wrong, leased, mine)
    expect(operations.propose).toHaveBeenCalledWith(writeOf(encodeBundle([mine, leased, mine])), true, expect.anything())
    expect(answer?.refused.map(({ position, failure }) => [position, failure?.name])).toEqual([
      [0, 'NotAuthorizedError'], [2, 'TooLargeError'], [3, 'NotAuthorizedError'], [4, 'InvalidArgumentError'], [5, 'BusyError']
    ])
    // Nothing is proposed if all are refused, and a bundle without a refusal is passed on unchanged.
    expect(await send('weak', theirs)).toMatchObject({ index: 0, result: encodeBundle([]), refused: [{ position: 0 }] })
    expect(operations.propose).toHaveBeenCalledTimes(1)
    await send('asker', theirs, mine)
    expect(operations.propose).toHaveBeenLastCalledWith(writeOf(encodeBundle([theirs, mine])), true, expect.anything())
    await expect(send('asker', new Uint8Array(MAX_BUNDLE_BYTES))).rejects.toThrow(TooLargeError)
    await expect(handleRequest(host, request({ propose: { command: Uint8Array.of(12, 9), kv: true } }), asker)).rejects.toThrow(InvalidArgumentError)
  })

  it('reports an unknown outcome for writes whose results do not fit into the response', async () => {
    const { host, operations } = fake()
    const results = [1, 3_000_000, 3_000_000, 1].map(size => new Uint8Array(size))
    const refused = [{ position: 0, failure: { name: 'BusyError', message: 'full' } }]
    operations.propose.mockResolvedValueOnce({ index: 5, result: encodeBundle(results), refused })
    const command = encodeBundle(Array.from({ length: 5 }, () => encode(toSet('k', 'v'))))
    const { proposed } = await handleRequest(host, request({ propose: { command, kv: true } }), asker)
    expect(decodeBundle(proposed?.result ?? new Uint8Array(0)).map(({ length }) => length)).toEqual([1, 3_000_000, 1])
    expect(proposed?.refused.map(({ position, failure }) => [position, failure?.name])).toEqual([[0, 'BusyError'], [3, 'UnknownOutcomeError']])
  })

  it('reads many keys at once, refuses single ones, and ends when the response is full', async () => {
    const { host, state } = fake({ policy: encodePolicy(setRole(setRole(emptyPolicy, 'weak', new Uint8Array(0), 'none'), 'weak', utf8('mine/'), 'read')) })
    state.rowNow.mockImplementation(key => ({ ...facts, key, value: new Uint8Array(Buffer.from(key).toString().startsWith('mine/big') ? 600_000 : 1) }))
    const get = async (peer: string, ...keys: string[]): Promise<unknown> => {
      const { gotMany } = await handleRequest(host, request({ getMany: { keys: keys.map(utf8), consistency: Consistency.STALE } }), { peer })
      return [gotMany?.values.length, gotMany?.refused.map(({ position }) => position)]
    }
    expect(await get('weak', 'mine/a', 'theirs', 'mine/b', 'x'.repeat(5_000))).toEqual([2, [1, 3]])
    expect(await get('weak', 'theirs')).toEqual([0, [0]])
    expect(await get('weak', 'theirs', 'mine/big1', 'theirs', 'mine/big2', 'theirs')).toEqual([1, [0, 2]])
    expect(await get('asker', 'theirs', 'mine/a')).toEqual([2, []])
    // One refusal for all keys, because thousands of them would take long.
    const nobody = fake({ policy: encodePolicy(setRole(emptyPolicy, 'nobody', new Uint8Array(0), 'none')) })
    await expect(handleRequest(nobody.host, request({ getMany: { keys: Array(100).fill(utf8('a')), consistency: Consistency.STALE } }), { peer: 'nobody' })).rejects.toThrow(NotAuthorizedError)
  })

  it('does not report keys as missing if the group was closed while it read them', async () => {
    const slice = { isOver: false, run: (step: () => void) => { slice.isOver = false; step() } }
    const { host, state } = fake({ node: { scheduler: { serving: () => slice } } })
    state.rowNow.mockImplementation(() => { slice.isOver = true; return undefined })
    const keys = Array.from({ length: 40 }, (_, i) => utf8(`k${i}`))
    const read = async (): Promise<unknown> => (await handleRequest(host, request({ getMany: { keys, consistency: Consistency.STALE } }), asker)).gotMany?.values.length
    expect(await read()).toBe(40)
    slice.isOver = false
    slice.run = step => { slice.isOver = false; Object.assign(host.member, { group: undefined }); step() }
    await expect(read()).rejects.toThrow(UnavailableError)
  })

  it('checks rights before it decodes a large command, and the number of operations while it decodes', async () => {
    const { host, operations } = fake({ policy: encodePolicy(setRole(emptyPolicy, 'weak', new Uint8Array(0), 'read')) })
    const unreadable = { propose: { command: new Uint8Array(4_096).fill(99), kv: true } }
    await expect(handleRequest(host, request(unreadable), { peer: 'weak' })).rejects.toThrow(NotAuthorizedError)
    const many = { propose: { command: encodeBundle(Array.from({ length: 17 }, () => Uint8Array.of(99))), kv: true } }
    await expect(handleRequest(host, request(many), { peer: 'weak' })).rejects.toThrow(NotAuthorizedError)
    await expect(handleRequest(host, request(unreadable), asker)).rejects.toThrow(InvalidArgumentError)
    // A 4 MiB batch with the shortest possible operations. The invalid bytes at its end must never be reached.
    const count = 1_300_000
    const batch = new Uint8Array(4 + count * 3).fill(0xff)
    batch.set([3, count % 128 + 128, Math.floor(count / 128) % 128 + 128, Math.floor(count / 16_384)])
    await expect(handleRequest(host, request({ propose: { command: batch, kv: true } }), asker)).rejects.toThrow(`${count} operations, at most 10000`)
    expect(operations.propose).not.toHaveBeenCalled()
  })

  it('passes on the timeout and whether the request was forwarded, and limits the timeout', async () => {
    const { host, operations } = fake()
    await handleRequest(host, request({ barrier: {} }, { forwarded: true, timeoutMs: 2 ** 32 - 1 }), asker)
    expect(operations.latest).toHaveBeenLastCalledWith(expect.objectContaining({ forwarded: true, timeoutMs: 600_000 }))
    await handleRequest(host, request({ barrier: {} }, { timeoutMs: 0 }), asker)
    expect(operations.latest).toHaveBeenLastCalledWith(expect.objectContaining({ timeoutMs: 10_000 }))
  })

  it('distinguishes an empty value from a missing key', async () => {
    const { host, state, readable } = fake()
    expect(await handleRequest(host, request({ get: { key: utf8('k'), consistency: Consistency.STALE } }), asker)).toEqual({
      got: { found: true, value: utf8('value'), facts, freshness: { revision: 12, ageMs: 3 } }
    })
    expect(readable).toHaveBeenLastCalledWith(expect.objectContaining({ consistency: 'stale' }), expect.anything(), expect.anything())
    state.rowNow.mockReturnValueOnce({ ...facts, key: utf8('k'), value: new Uint8Array(0) })
    expect(await handleRequest(host, request({ get: { key: utf8('k'), consistency: Consistency.LINEARIZABLE } }), asker)).toMatchObject({ got: { found: true, value: new Uint8Array(0) } })
    state.rowNow.mockReturnValueOnce(undefined)
    expect(await handleRequest(host, request({ get: { key: utf8('k'), consistency: 'FROM_A_LATER_VERSION' as Consistency } }), asker)).toMatchObject({ got: { found: false } })
    expect(readable).toHaveBeenLastCalledWith(expect.objectContaining({ consistency: 'linearizable' }), expect.anything(), expect.anything())
    await expect(handleRequest(host, request({ get: { key: new Uint8Array(5_000), consistency: Consistency.STALE } }), asker)).rejects.toThrow(TooLargeError)
  })

  it('limits the size of a page', async () => {
    const { host, state, readable } = fake()
    const ask = async (limit: number): Promise<unknown> => {
      const scan = { from: utf8('a'), to: utf8('b'), limit, keysOnly: true, reverse: true, consistency: Consistency.BOUNDED, maxAgeMs: 50 }
      return (await handleRequest(host, request({ scan }), asker)).rowList
    }
    expect(await ask(10)).toEqual({ rows: [{ key: utf8('a'), value: utf8(''), facts }], more: false, freshness: { revision: 12, ageMs: 3, index: 14 } })
    expect(state.rows).toHaveBeenLastCalledWith({ from: utf8('a'), to: utf8('b'), limit: 10, keysOnly: true, reverse: true, maxBytes: 1 << 20 })
    expect(readable).toHaveBeenLastCalledWith(expect.objectContaining({ consistency: 'bounded', maxAge: 50 }), expect.anything(), expect.anything())
    await ask(0)
    expect(state.rows).toHaveBeenLastCalledWith(expect.objectContaining({ limit: PAGE }))
    await ask(2 ** 32 - 1)
    expect(state.rows).toHaveBeenLastCalledWith(expect.objectContaining({ limit: MAX_PAGE }))
  })

  it('limits simultaneous page reads of each peer, but not of its own program', async () => {
    const { host, state } = fake()
    const ends: Array<() => void> = []
    state.rows.mockImplementation(async () => {
      await new Promise<void>(resolve => { ends.push(resolve) })
      return { rows: [], more: false, revision: 12 }
    })
    Object.assign(state, { leases: () => new Map([[1, 1_000]]) })
    const scan = async (peer: string): Promise<unknown> =>
      await handleRequest(host, request({ scan: { from: utf8('a'), limit: 10, keysOnly: true, reverse: false, consistency: Consistency.STALE } }), { peer })
    const list = async (peer: string): Promise<unknown> => await handleRequest(host, request({ listLeases: { after: 0, limit: 1 } }), { peer })
    const first = [scan('guest'), scan('guest')]
    await vi.waitFor(() => { expect(ends).toHaveLength(2) })
    await expect(scan('guest')).rejects.toThrow(BusyError)
    await expect(list('guest')).rejects.toThrow(BusyError)
    const others = [scan('another'), host.queries.ask({ type: 'rows', span: { from: utf8('a') }, limit: 10, keysOnly: true, reverse: false, consistency: 'stale', maxAge: 0 }, { timeoutMs: 100 })]
    expect(await list('third')).toMatchObject({ leaseList: { more: false } })
    await vi.waitFor(() => { expect(ends).toHaveLength(4) })
    expect([host.node.scans.waiting, host.node.scans.refused]).toEqual([3, 2])
    for (const end of ends) end()
    await Promise.all([...first, ...others])
    expect(host.node.scans.waiting).toBe(0)
    expect(await list('guest')).toMatchObject({ leaseList: { leases: [{ id: 1, ttlMs: 1_000 }] } })
  })

  it('returns leases page by page, and reads no leases after the page', async () => {
    const ids = [2, 3, 5, 8, 13, 21]
    let looked = 0
    const leases = { * [Symbol.iterator] () { for (const id of ids) { looked++; yield [id, id * 1_000] } } }
    const { host } = fake({ kv: { readable: async () => ({ kv: { leases: () => leases } }) } })
    const list = async (after: number, limit: number): Promise<unknown> => (await handleRequest(host, request({ listLeases: { after, limit } }), asker)).leaseList
    expect(await list(2, 2)).toEqual({ leases: [{ id: 3, ttlMs: 3_000 }, { id: 5, ttlMs: 5_000 }], more: true })
    expect(looked).toBe(4)
    expect(await list(5, 3)).toMatchObject({ leases: [{ id: 8 }, { id: 13 }, { id: 21 }], more: false })
    expect(await list(21, 3)).toEqual({ leases: [], more: false })
  })

  it('checks a command even if the sender claims that it was checked before', async () => {
    const { host, operations } = fake()
    const command = new Uint8Array(host.options.limits.command + 1).fill(1)
    for (const forwarded of [false, true]) {
      await expect(handleRequest(host, request({ propose: { command, kv: true } }, { forwarded }), asker)).rejects.toThrow(InvalidArgumentError)
    }
    expect(operations.propose).not.toHaveBeenCalled()
  })

  /** Simulates leases with as many keys as their id. Lease 666 has a key that the stranger must not write. */
  function withLeases (): Fake & { leaseKeys: ReturnType<typeof vi.fn>, keepAlive: ReturnType<typeof vi.fn> } {
    const leaseKeys = vi.fn(async (lease: number) => lease === 666 ? [utf8('k'), utf8('other')] : Array.from({ length: lease }, (_, i) => utf8(`k${i}`)))
    const keepAlive = vi.fn(async (ids: number[]) => ids.map(id => ({ id, ttl: 1_000, remaining: 1_000 })))
    const policy = encodePolicy(setRole(setRole(emptyPolicy, 'stranger', new Uint8Array(0), 'read'), 'stranger', utf8('k'), 'write'))
    const made = fake({ kv: { readable: async () => ({ kv: { leaseOwner: () => undefined, leaseKeys } }), atLeader: { leases: { keepAlive } } }, policy })
    return { ...made, leaseKeys, keepAlive }
  }

  it('reads each lease that a stranger revokes once, and stops after the maximum number of keys', async () => {
    const { host, operations, leaseKeys } = withLeases()
    const revoke = async (...leases: number[]): Promise<unknown> =>
      await handleRequest(host, request({ propose: { command: encode({ type: 'revoke', leases, expired: false }), kv: true } }), { peer: 'stranger' })
    await revoke(3, 3, 4, 3)
    expect(leaseKeys.mock.calls.map(([lease]) => lease)).toEqual([3, 4])
    await revoke(10_000)
    expect(operations.propose).toHaveBeenCalledTimes(2)
    leaseKeys.mockClear()
    await expect(revoke(9_999, 2, 3, 4, 5, 6)).rejects.toThrow(TooLargeError)
    expect(leaseKeys).toHaveBeenCalledTimes(2)
    expect(operations.propose).toHaveBeenCalledTimes(2)
    await expect(revoke(666)).rejects.toThrow(NotAuthorizedError)
  })

  it('reads each lease once for all commands of a bundle, and refuses those that name a lease of others', async () => {
    const { host, leaseKeys } = withLeases()
    const put = (lease: number): Uint8Array => encode(toSet('k', 'v', { lease }))
    const command = encodeBundle([...Array.from({ length: 1_000 }, () => put(3)), put(666), put(4), put(666)])
    const { proposed } = await handleRequest(host, request({ propose: { command, kv: true } }), { peer: 'stranger' })
    expect(proposed?.refused.map(({ position, failure }) => [position, failure?.name])).toEqual([[1_000, 'NotAuthorizedError'], [1_002, 'NotAuthorizedError']])
    expect(leaseKeys.mock.calls.map(([lease]) => lease)).toEqual([3, 666, 4])
  })

  it('lets a stranger keep alive only leases whose keys it may write, and does not check members or peers that may write all keys', async () => {
    const { host, keepAlive, leaseKeys } = withLeases()
    const keep = async (peer: string, ...leases: number[]): Promise<unknown> => (await handleRequest(host, request({ keepAlive: { leases } }), { peer })).leaseList?.leases.map(({ id }) => id)
    expect(await keep('stranger', 3, 0, 4)).toEqual([3, 0, 4])
    await expect(keep('stranger', 3, 666)).rejects.toThrow(NotAuthorizedError)
    await expect(keep('stranger', 9_999, 2, 3)).rejects.toThrow(TooLargeError)
    leaseKeys.mockClear()
    await expect(keep('stranger', ...Array.from({ length: 101 }, (_, i) => 10_000 + i))).rejects.toThrow(TooLargeError)
    expect(keepAlive).toHaveBeenCalledTimes(1)
    for (const peer of ['asker', 'guest']) expect(await keep(peer, 666)).toEqual([666])
    expect(leaseKeys).not.toHaveBeenCalled()
  })

  it('lets a stranger attach keys only to leases whose keys it may write, because the keys end with the lease', async () => {
    const { host, operations } = withLeases()
    const put = async (peer: string, lease: number): Promise<unknown> => await handleRequest(host, request({ propose: { command: encode(toSet('k', 'v', { lease })), kv: true } }), { peer })
    await put('stranger', 3)
    await expect(put('stranger', 666)).rejects.toThrow(NotAuthorizedError)
    expect(operations.propose).toHaveBeenCalledTimes(1)
    await put('guest', 666)
    expect(operations.propose).toHaveBeenCalledTimes(2)
  })

  it('does not propose a guess at a lease that is not granted yet, alone or in a bundle', async () => {
    const { host, operations } = fake({ kv: { readable: async () => ({ kv: { revision: 5, leaseOwner: () => undefined } }) } })
    const revoke = (lease: number): Uint8Array => encode({ type: 'revoke', leases: [lease], expired: false })
    for (const command of [revoke(6), encodeBundle([revoke(5), revoke(6)])]) await handleRequest(host, request({ propose: { command, kv: true } }), { peer: 'guest' })
    const never = revoke(Number.MAX_SAFE_INTEGER)
    expect(operations.propose.mock.calls.map(([write]) => write.bytes)).toEqual([never, encodeBundle([revoke(5), never])])
  })

  it('lets a stranger use as many leases in one command as a double barrier needs, and no more', async () => {
    const { host, operations, leaseKeys } = withLeases()
    leaseKeys.mockImplementation(async () => [utf8('k')])
    const begin = async (count: number): Promise<unknown> => {
      const command = encode(toTxn({ then: Array.from({ length: count }, (_, i) => ({ type: 'set', key: `k${i}`, value: 'round', lease: i + 1 })) }))
      return await handleRequest(host, request({ propose: { command, kv: true } }), { peer: 'stranger' })
    }
    await begin(1_000)
    expect(operations.propose).toHaveBeenCalledTimes(1)
    await expect(begin(1_001)).rejects.toThrow(TooLargeError)
    expect(operations.propose).toHaveBeenCalledTimes(1)
  })

  describe('leases of clients', () => {
    const jobs = utf8('jobs/')
    const grant = encode({ type: 'grant', ttl: 1_000 })
    let kv: MemoryKv
    beforeEach(() => { kv = new MemoryKv() })
    const made = fake({
      policy: encodePolicy(setRole(setRole(emptyPolicy, 'greedy', jobs, 'write'), EVERYBODY, jobs, 'write')),
      member: { group: { clusterId: new Uint8Array(32), propose: async ([command]: Uint8Array[]) => [{ index: kv.revision + 1, result: kv.apply(command).answer }] } },
      node: { clock: systemClock, deadlines: new Deadlines(systemClock), port: {} }
    })
    Object.assign(made.host, { openGroup: openGroupOf(made.host), writes: new MemberWrites({
      ...made.host, node: { ...made.host.node, self: 'self' as never },
      guest: () => made.host.guest, openGroup: () => made.host.openGroup as never,
      state: () => undefined, resuming: () => undefined, datesCheckedAfter: () => undefined
    }) })
    const send = async (peer: string, command = grant): Promise<KvResult> => {
      const { proposed } = await handleRequest(made.host, request({ propose: { command, kv: true } }), { peer })
      return decodeKvResult(proposed?.result ?? new Uint8Array(0))
    }

    it('count for the client, or for everybody if it has no rule of its own, but not for members', async () => {
      for (const peer of ['greedy', 'greedy', 'one', 'another', 'asker']) expect(await send(peer)).toMatchObject({ ok: true })
      expect([...kv.view.tables.lease.values()].map(value => decodeLease(value).owner)).toEqual(['greedy', 'greedy', EVERYBODY, EVERYBODY, undefined])
    })

    it('are refused to a client that has used its share, but not to others', async () => {
      for (let id = 1; id <= 22_500; id++) kv.view.tables.lease.set(byteString(leaseKey(1e6 + id)), encodeLease({ ttl: 1_000, keys: 0, owner: 'greedy' }))
      expect(await send('greedy')).toEqual({ ok: false, reason: 'too-many-own-leases' })
      for (const peer of ['one', 'asker']) expect(await send(peer)).toMatchObject({ ok: true })
    })

    it('cannot be created in the name of another client', async () => {
      for (const peer of ['greedy', 'asker']) await expect(send(peer, encode({ type: 'owned', owner: 'one', command: grant }))).rejects.toThrow(InvalidArgumentError)
    })
  })

  it('lets only members change the membership', async () => {
    const { host, operations } = fake()
    const other = '12D3KooWHFd1gyNYFqxt7ke9FY2VoVVWY2XSPhvL9vg2pB6wQGfa'
    const changeMembers = { changes: [{ op: ChangeOp.REMOVE, peer: other, incarnation: '' }], expectedIndex: 3 }
    expect(await handleRequest(host, request({ changeMembers }), asker)).toEqual({ index: { index: 6 } })
    expect(operations.changeMembers).toHaveBeenCalledWith([{ op: 'remove', peer: other, incarnation: '' }], expect.objectContaining({ expectedIndex: 3, leaving: false }))
    // Only the member itself can say that it leaves, and it must be a member.
    await expect(handleRequest(host, request({ changeMembers: { ...changeMembers, leaving: true } }), { peer: 'stranger' })).rejects.toThrow(NotAuthorizedError)
    expect(await handleRequest(host, request({ transfer: { peer: 'other' } }), asker)).toEqual({ index: { index: 4 } })
    const stranger = { peer: 'stranger' }
    await expect(handleRequest(host, request({ changeMembers }), stranger)).rejects.toThrow(NotAuthorizedError)
    await expect(handleRequest(host, request({ transfer: {} }), stranger)).rejects.toThrow(NotAuthorizedError)
    await expect(handleRequest(host, request({ changeMembers: { changes: [] } }), asker)).rejects.toThrow(InvalidArgumentError)
    await expect(handleRequest(host, request({ changeMembers: { changes: [{ op: 'LATER' as ChangeOp, peer: 'x', incarnation: '' }] } }), asker)).rejects.toThrow(InvalidArgumentError)
    for (const change of [{ peer: 'nobody', incarnation: '' }, { peer: other, incarnation: 'no such/thing' }]) {
      await expect(handleRequest(host, request({ changeMembers: { changes: [{ op: ChangeOp.ADD_LEARNER, ...change }] } }), asker)).rejects.toThrow(InvalidArgumentError)
    }
    expect(operations.changeMembers).toHaveBeenCalledTimes(1)
    expect(operations.transfer).toHaveBeenCalledTimes(1)
  })

  it('refuses clients while this node is joining, but takes part in the formation', async () => {
    const { host, membership } = fake({ member: { isGuest: true } })
    await expect(handleRequest(host, request({ get: { key: utf8('k'), consistency: Consistency.STALE } }), asker)).rejects.toThrow(NoLeaderError)
    expect(await handleRequest(host, request({ formation: { message: Uint8Array.of(1) } }), asker)).toEqual({ formation: { message: Uint8Array.of(2) } })
    expect(host.formation.handle).toHaveBeenCalledWith('asker', Uint8Array.of(1))
    expect(await handleRequest(host, request({ removed: { configurationIndex: 3 } }), asker)).toEqual({})
    expect(membership.suspect).toHaveBeenCalledWith('asker')
  })
  it('names a node of the pool as the caller of its write, and accepts a caller only from members', async () => {
    const { host, operations } = fake({ node: { self: 'self' } })
    vi.spyOn(host.access, 'mayActForPool').mockImplementation(peer => peer === 'node')
    const send = async (peer: string, more: Partial<RequestBody>, caller?: string): Promise<unknown> => {
      const propose = { command: encode(toSet('k', 'v')), kv: true, once: { id: 'a'.repeat(16), after: 0, leftOut: [], caller } }
      await handleRequest(host, request({ propose }, { clusterId: new Uint8Array(32), ...more }), { peer })
      const { origin, once } = operations.propose.mock.lastCall?.[2] as { origin: string, once: { caller?: string } }
      return [origin, once.caller]
    }
    expect(await send('node', { forPool: true })).toEqual(['self', 'node'])
    expect(await send('stranger', { forPool: true })).toEqual(['stranger', undefined])
    expect(await send('asker', { forwarded: true, origin: 'asker' }, 'node')).toEqual(['asker', 'node'])
    for (const peer of ['node', 'stranger']) {
      await expect(send(peer, { forPool: true }, 'another')).rejects.toThrow('only members may name its caller')
    }
  })

  it('checks a forwarded request with the rights of its origin, and accepts an origin only from members', async () => {
    const policy = encodePolicy(setRole(emptyPolicy, 'weak', new Uint8Array(0), 'none'))
    const { host, operations } = fake({ policy })
    const write = { propose: { command: encode(toSet('k', 'v')), kv: true } }
    await handleRequest(host, request(write, { forwarded: true }), asker)
    // The origin is also set for a member, because the leader may already know that it was removed.
    expect(operations.propose.mock.lastCall?.[2]).toMatchObject({ origin: 'asker' })
    await handleRequest(host, request(write, { forwarded: true, origin: 'strong' }), asker)
    expect(operations.propose).toHaveBeenLastCalledWith(expect.anything(), true, expect.objectContaining({ origin: 'strong' }))
    for (const [from, origin] of [['asker', 'weak'], ['weak', 'asker'], ['weak', undefined], ['weak', '']] as const) {
      await expect(handleRequest(host, request(write, { forwarded: true, origin }), { peer: from })).rejects.toThrow(NotAuthorizedError)
    }
    // The origin is ignored if the request is not forwarded.
    await handleRequest(host, request(write, { origin: 'weak' }), asker)
    expect(operations.propose).toHaveBeenCalledTimes(3)
  })

  it('tells peers without read access only about the leader and themselves', async () => {
    const peers = ['12D3KooWJWoaqZhDaoEFshF7Rh1bpY9ohihFhzcW6d69Lr2NASuq', '12D3KooWRndVhVZPCiQwHBBBdg769GyrPUW13zxwqQyf9r3ANaba', '12D3KooWK99VoVxNE7XzyBwXEzW7xhK7Gpv85r9F3V3fyKSUKPH5']
    const status = {
      configuration: { voters: peers.map(peer => `${peer}.1`).sort(), outgoing: [], learners: [], learnersNext: [] }, configurationIndex: 7,
      configurationPending: false, term: 3, leader: `${peers[0]}.1`
    }
    const { host } = fake({
      member: { group: { status: () => status, clusterId: new Uint8Array(32), self: `${peers[1]}.1` } },
      policy: encodePolicy(setRole(emptyPolicy, '*', new Uint8Array(0), 'none'))
    })
    const told = async (peer: string): Promise<unknown> => (await handleRequest(host, request({ members: {} }), { peer })).memberList?.members.map(member => member.peer).sort()
    expect(await told('guest')).toEqual([peers[0]])
    expect(await told(peers[2])).toEqual([peers[0], peers[2]].sort())
    expect(await told('asker')).toHaveLength(3)
  })

  it('counts join requests, also those that a non-member claims to forward', async () => {
    const enter = vi.fn()
    const { host } = fake({ node: { joins: { enter }, openings: { hasBacklog: false } } })
    const join = { body: new Uint8Array(0), publicKey: new Uint8Array(0), signature: new Uint8Array(0) }
    await handleRequest(host, request({ join }, { forwarded: true }), asker)
    expect(enter).not.toHaveBeenCalled()
    await handleRequest(host, request({ join }), asker)
    await handleRequest(host, request({ join }, { forwarded: true }), { peer: 'guest' })
    expect(enter.mock.calls).toEqual([['asker', '/raft/t'], ['guest', '/raft/t']])
  })
})
