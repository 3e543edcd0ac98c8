import * as fc from 'fast-check'
import { ChangeOp, Consistency } from '../../src/wire/index.js'
import { bytesUpTo } from './support.js'
import type { Configuration } from '../../src/raft/types.js'
import type { CommandFrame, Request, Response } from '../../src/wire/command/pb/command.js'
import type { SealedBox } from '../../src/wire/link/pb/transport.js'
import type { PeerView } from '../../src/formation/pure/view.js'
import type { FormationRecord } from '../../src/formation/pure/proposal.js'

export const text = fc.string({ unit: 'grapheme', maxLength: 24 })
export const count = fc.oneof(fc.nat(300), fc.maxSafeNat())
const small = fc.nat(0xffff_ffff)
const blob = bytesUpTo(40) as fc.Arbitrary<Uint8Array<ArrayBuffer>>
const none = fc.constant({})

export const digits = fc.uint8Array({ minLength: 8, maxLength: 8 }).map(bytes => Buffer.from(bytes).toString('hex'))
export const hash = fc.uint8Array({ minLength: 32, maxLength: 32 }) as fc.Arbitrary<Uint8Array<ArrayBuffer>>
export const peer = fc.stringMatching(/^12D3KooW[1-9A-HJ-NP-Za-km-z]{4,8}$/)
const incarnation = fc.stringMatching(/^[A-Za-z0-9_-]{1,20}$/)

const consistency = fc.constantFrom(Consistency.LINEARIZABLE, Consistency.LEASE, Consistency.BOUNDED, Consistency.STALE)
const freshness = fc.record({ revision: count, ageMs: small }, { requiredKeys: ['revision'] })
const row = fc.record({ key: blob, value: blob, facts: fc.record({ createRevision: count, modRevision: count, version: count, lease: count, modTime: count }, {
  requiredKeys: ['createRevision', 'modRevision', 'version', 'lease']
}) }, { requiredKeys: ['key', 'value'] })
const refused = fc.array(fc.record({ position: small, failure: fc.record({ name: text, message: text }) }), { maxLength: 3 })
const texts = fc.array(text, { maxLength: 4 })
const peers = fc.array(fc.record({ peer: text, record: blob, ageMs: small, member: fc.boolean() }), { maxLength: 4 })
const leader = fc.record({ leader: text }, { requiredKeys: [] })

function oneOf (kinds: Record<string, fc.Arbitrary<unknown>>): fc.Arbitrary<object> {
  return fc.oneof(...Object.entries(kinds).map(([name, body]) => body.map(value => ({ [name]: value }))))
}

const requestBody = oneOf({
  propose: fc.record({ command: blob, kv: fc.boolean() }),
  get: fc.record({ key: blob, consistency }),
  getMany: fc.record({ keys: fc.array(blob, { maxLength: 4 }), consistency, maxAgeMs: small }, { requiredKeys: ['keys', 'consistency'] }),
  scan: fc.record({ from: blob, to: blob, limit: small, keysOnly: fc.boolean(), reverse: fc.boolean(), consistency, maxAgeMs: small }, {
    requiredKeys: ['from', 'limit', 'keysOnly', 'reverse', 'consistency']
  }),
  changes: fc.record({ from: blob, to: blob, revision: count, skip: small, waitMs: small, maxBytes: small }, { requiredKeys: ['from', 'revision', 'skip', 'waitMs', 'maxBytes'] }),
  keepAlive: fc.record({ leases: fc.array(count, { maxLength: 6 }) }),
  leaseStatus: fc.record({ lease: count }),
  listLeases: fc.record({ after: count, limit: small }),
  publish: fc.record({ topic: text, data: blob }),
  listen: fc.record({ topic: text, epoch: count, position: count, waitMs: small }),
  updateWaits: fc.record({
    set: text, atLeader: fc.boolean(), sequence: count, cancel: fc.array(count, { maxLength: 3 }),
    add: fc.array(fc.record({ id: count, changes: fc.record({ from: blob, to: blob, revision: count, skip: small, waitMs: small, maxBytes: small }) }), { maxLength: 3 })
  }),
  pollWaits: fc.record({ set: text, atLeader: fc.boolean(), sequence: count, updates: count, waitMs: small }),
  readUnattended: fc.record({ queue: text }),
  listBacklogs: fc.record({ limit: small }),
  machineQuery: fc.record({ data: blob, consistency }),
  countTickets: fc.record({ semaphore: text, permits: small }),
  waitForItems: fc.record({ queue: text, limit: small, after: count, waitMs: small }),
  barrier: none,
  members: none,
  stats: none,
  changeMembers: fc.record({
    changes: fc.array(fc.record({ op: fc.constantFrom(ChangeOp.ADD_VOTER, ChangeOp.ADD_LEARNER, ChangeOp.REMOVE), peer: text, incarnation: text }), { maxLength: 4 }),
    expectedIndex: count
  }, { requiredKeys: ['changes'] }),
  transfer: fc.record({ peer: text }, { requiredKeys: [] }),
  join: fc.record({ body: blob, publicKey: blob, signature: blob }),
  exchangePeers: fc.constant({}),
  formation: fc.record({ message: blob }),
  meet: fc.record({ places: fc.array(blob, { maxLength: 3 }), reports: fc.array(blob, { maxLength: 3 }), record: blob }),
  leaderLoad: fc.record({ leads: small, groups: fc.array(blob, { maxLength: 3 }), chosen: fc.array(blob, { maxLength: 3 }) }),
  removed: fc.record({ configurationIndex: count })
})

const responseBody = oneOf({
  failure: fc.tuple(fc.record({ name: text, message: text }), leader).map(([a, b]) => ({ ...a, ...b })),
  leader: text,
  proposed: fc.record({ index: count, result: blob, refused }),
  got: fc.record({ found: fc.boolean(), value: blob }),
  gotMany: fc.record({ values: fc.array(fc.record({ found: fc.boolean(), value: blob }), { maxLength: 4 }), freshness, refused }, { requiredKeys: ['values', 'refused'] }),
  rowList: fc.record({ rows: fc.array(row, { maxLength: 6 }), more: fc.boolean(), freshness }, { requiredKeys: ['rows', 'more'] }),
  changeList: fc.record(
    {
      changes: fc.array(fc.record({ row, deleted: blob, revision: count }, { requiredKeys: ['deleted', 'revision'] }), { maxLength: 6 }), next: count,
      nextSkip: fc.nat(), compacted: count
    },
    { requiredKeys: ['changes', 'next', 'nextSkip'] }
  ),
  leaseList: fc.record({ leases: fc.array(fc.record({ id: count, ttlMs: fc.nat() }), { maxLength: 6 }), more: fc.boolean() }),
  leaseState: fc.record({ ttlMs: fc.nat(), remainingMs: fc.nat(), keys: fc.array(blob, { maxLength: 6 }), holder: fc.constantFrom('peer', 'token:ci') }),
  published: fc.record({ subscribers: fc.nat(), further: fc.nat() }),
  waitAnswers: fc.record({
    answers: fc.array(fc.record({ id: count, failure: fc.record({ name: text, message: text }) }), { maxLength: 3 }),
    quiet: fc.record({ lastId: count, revision: count }), isLost: fc.boolean()
  }),
  unattended: fc.record({ ms: count }),
  backlogList: fc.record({ queues: texts, more: fc.boolean() }),
  machineAnswer: fc.record({ result: blob, index: count }),
  ticketCount: fc.record({ revision: count, count: small, admittedUpTo: count }),
  itemsAwaited: fc.record({ take: fc.boolean(), declined: fc.boolean() }),
  messageList: fc.record({ messages: fc.array(fc.record({ data: blob, publisher: text }), { maxLength: 6 }), epoch: count, position: count, missed: fc.boolean() }),
  index: fc.record({ index: count }),
  memberList: fc.tuple(fc.record({
    members: fc.array(fc.record({ peer: text, incarnation: text, voter: fc.boolean(), addresses: texts }), { maxLength: 4 }),
    clusterId: blob, configurationIndex: count, term: count, provisional: fc.boolean()
  }), leader).map(([a, b]) => ({ ...a, ...b })),
  stats: fc.record({ json: text }),
  joined: fc.tuple(fc.record({ clusterId: blob }), leader).map(([a, b]) => ({ ...a, ...b })),
  peerList: fc.tuple(fc.record({ peers, clusterId: blob, configurationIndex: count }), leader).map(([a, b]) => ({ ...a, ...b })),
  formation: fc.record({ message: blob }),
  met: fc.record({ peers, dormant: fc.boolean(), places: fc.array(fc.record({ peers: fc.array(fc.nat(9)), report: fc.option(blob, { nil: undefined }) }), { maxLength: 3 }) }),
  leaderLoad: fc.record({ leads: small, groups: fc.array(blob, { maxLength: 3 }), chosen: fc.constant([]) })
})

const id = count.map(n => Math.max(1, n))

export const request: fc.Arbitrary<Request> = fc.tuple(fc.record({ id, namespace: text, forwarded: fc.boolean(), timeoutMs: small }), requestBody).map(([head, body]) => ({ ...head, ...body }))
export const response: fc.Arbitrary<Response> = fc.tuple(id, responseBody).map(([id, body]) => ({ id, ...body }))

export const commandFrame: fc.Arbitrary<CommandFrame> = fc.record({
  requests: fc.array(request, { maxLength: 4 }),
  responses: fc.array(response, { maxLength: 4 }),
  cancels: fc.array(count, { maxLength: 4 }),
  hello: fc.record({ major: small, minor: small })
}, { requiredKeys: ['requests', 'responses', 'cancels'] })

const keyId = fc.uint8Array({ minLength: 8, maxLength: 8 })
const sealedBytes = fc.uint8Array({ maxLength: 60 })

/** A sealed box of the Raft link, with a key that nobody has. */
export const linkBox: fc.Arbitrary<SealedBox> = fc.record({ clusterId: hash, keyId, sequence: count, sealed: sealedBytes })

export const sealedCommandFrame: fc.Arbitrary<CommandFrame> = fc.tuple(commandFrame, fc.record({
  boxes: fc.array(fc.record({ namespace: text, keyId, sequence: count, sealed: sealedBytes }), { maxLength: 3 }),
  refusals: fc.array(fc.record({ namespace: text, keyId, sequence: count, failure: fc.record({ name: text, message: text }) }), { maxLength: 3 })
}), fc.uint8Array({ minLength: 32, maxLength: 32 })).map(([frame, sealed, salt]) => ({ ...frame, sealed, ...(frame.hello === undefined ? {} : { hello: { ...frame.hello, salt } }) }))

/** Sorted member ids with at most one for each peer. */
export const memberIds = (minLength: number, maxLength: number): fc.Arbitrary<string[]> =>
  fc.uniqueArray(fc.tuple(peer, incarnation), { minLength, maxLength, selector: ([name]) => name }).map(list => list.map(parts => parts.join('.')).sort())

export const configuration: fc.Arbitrary<Configuration> = fc.tuple(memberIds(1, 6), fc.nat(5), fc.nat(5), fc.boolean(), fc.option(text, { nil: undefined })).map(([ids, a, b, joint, policy]) => {
  const [from, to] = [1 + a % ids.length, 1 + b % ids.length].sort((x, y) => x - y)
  const [voters, middle, rest] = [ids.slice(0, from), ids.slice(from, to), ids.slice(to)]
  const lists = joint ? { outgoing: middle, learners: rest, learnersNext: middle.slice(0, 1) } : { outgoing: [], learners: [...middle, ...rest], learnersNext: [] }
  return { voters, ...lists, ...(policy === undefined ? {} : { policy }) }
})

const policy = fc.stringMatching(/^[a-z]{1,16}(:[0-9a-z]{1,20})?$/)

const promised: fc.Arbitrary<Omit<FormationRecord, 'incarnation'>> = fc.oneof(
  fc.nat(500).map(floor => ({ floor })),
  fc.record({ attempt: fc.integer({ min: 1, max: 400 }), policy, founders: memberIds(1, 5), above: fc.nat(99), vote: fc.constantFrom(undefined, 'found' as const, 'abandon' as const) })
    .map(({ above, vote, ...promise }) => ({ floor: promise.attempt + above, promise, ...(vote === undefined ? {} : { vote }) }))
)

export const formationRecord: fc.Arbitrary<FormationRecord> = fc.tuple(incarnation, promised).map(([incarnation, rest]) => ({ incarnation, ...rest }))

export const view: fc.Arbitrary<PeerView> = fc.record({
  record: formationRecord, policy,
  contacts: fc.array(fc.record({ peer, incarnation, ageMs: small }), { maxLength: 5 }),
  readyMs: fc.option(small, { nil: undefined }), clusterId: fc.option(hash, { nil: undefined })
})
