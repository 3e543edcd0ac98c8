import { InvalidArgumentError, UnavailableError } from '../../errors.js'
import { checkChanges, checkRows } from './answers.js'
import { decodeConsistency, encodeConsistency, requireField } from './requests.js'
import { checkBound } from './spans.js'
import { copyOf, isBefore } from '../../base/bytes.js'
import { claimsField } from '../../base/lease-claim.js'
import { decodeJumps, encodeJumps } from '../../kv/commands/jumps.js'
import type { Answer, Freshness, Query, QueryType, RequiredFreshness, RowWithTtl, WaitType } from './queries.js'
import type { KvChange, KvEvent } from '../../kv/commands/kv-types.js'
import type { KeySpan } from '../../machine/types.js'
import type { Freshness as WireFreshness, Got, Request, RequestBody, Response, Row, RowChange, Wait, WaitAnswer } from '../../wire/index.js'
import type { PeerId } from '@libp2p/interface'

type Bytes = Uint8Array<ArrayBuffer>
type RequestAction = Partial<Omit<RequestBody, 'namespace' | 'forwarded' | 'timeoutMs' | 'origin'>>
type ResponseBody = Omit<Response, 'id'>

/** Encodes and decodes the requests and responses of one kind of query. */
interface QueryCodec<K extends QueryType> {
  readonly encodeRequest: (query: Query<K>) => RequestAction
  /** Returns undefined if the request is of another kind. */
  readonly decodeRequest: (request: RequestAction) => Query<K> | undefined
  readonly encodeResponse: (answer: Answer<K>) => ResponseBody
  /** @throws UnavailableError if the response does not fit the query */
  readonly decodeResponse: (response: Response, peer: PeerId | string, query: Query<K>) => Answer<K>
}

const EMPTY = new Uint8Array(0)
/** Maximum of a `uint32` field. */
const MAX_UINT32 = 2 ** 32 - 1

const row: QueryCodec<'row'> = {
  encodeRequest: query => ({ get: { key: query.key as Bytes, ttls: query.ttls, ...encodeRequiredFreshness(query) } }),
  decodeRequest: ({ get }) => get && { type: 'row', key: get.key, ...ttlsField(get.ttls), ...decodeRequiredFreshness(get) },
  encodeResponse: ({ row, revision, age }) => ({
    got: { freshness: encodeFreshness({ revision, age }), ...encodeGot(row) }
  }),
  decodeResponse: (response, peer, { key }) => {
    const got = requireField(response.got, 'a value', peer)
    return { row: decodeGot(got, key), ...decodeFreshness(got.freshness) }
  }
}

const rowsOf: QueryCodec<'rowsOf'> = {
  encodeRequest: query => ({ getMany: { keys: query.keys as Bytes[], ttls: query.ttls, ...encodeRequiredFreshness(query) } }),
  decodeRequest: ({ getMany }) => {
    return getMany && { type: 'rowsOf', keys: getMany.keys, ...ttlsField(getMany.ttls), ...decodeRequiredFreshness(getMany) }
  },
  encodeResponse: ({ rows, refused, revision, age }) => ({
    gotMany: { values: rows.map(encodeGot), refused: [...refused], freshness: encodeFreshness({ revision, age }) }
  }),
  decodeResponse: (response, peer, { keys }) => {
    const { values, refused, freshness } = requireField(response.gotMany, 'values', peer)
    const count = values.length + refused.length
    if (count > keys.length || (count === 0 && keys.length > 0)) throw wrong(peer, `${count} values for ${keys.length} keys`)
    const isInOrder = refused.every(({ position }, i) => position < count && (i === 0 || position > refused[i - 1].position))
    if (!isInOrder) throw wrong(peer, 'refusals of other keys than requested')
    const out = new Set(refused.map(({ position }) => position))
    const served = out.size === 0 ? keys : keys.filter((_, i) => !out.has(i))
    return { rows: values.map((got, i) => decodeGot(got, served[i])), refused, ...decodeFreshness(freshness) }
  }
}

const quota: QueryCodec<'quota'> = {
  encodeRequest: wanted => ({ readQuota: encodeRequiredFreshness(wanted) }),
  decodeRequest: ({ readQuota }) => readQuota === undefined ? undefined : { type: 'quota', ...decodeRequiredFreshness(readQuota) },
  encodeResponse: ({ status: { limits, usage, counting }, revision, age, index }) => ({
    quotaState: { limits, usage, counting, freshness: { ...encodeFreshness({ revision, age }), index } }
  }),
  decodeResponse: (response, peer) => {
    const { limits = {}, usage, counting, freshness } = requireField(response.quotaState, 'a quota', peer)
    const used = usage === undefined ? {} : { usage: { bytes: usage.bytes ?? 0, keys: usage.keys ?? 0 } }
    return { status: { limits, ...used, counting }, ...decodeFreshness(freshness), index: freshness?.index ?? 0 }
  }
}

const machine: QueryCodec<'machine'> = {
  encodeRequest: query => ({ machineQuery: { data: query.data as Bytes, ...encodeRequiredFreshness(query) } }),
  decodeRequest: ({ machineQuery: query }) => query && { type: 'machine', data: query.data, ...decodeRequiredFreshness(query) },
  encodeResponse: ({ result, index }) => ({ machineAnswer: { result: result as Bytes, index } }),
  decodeResponse: (response, peer) => requireField(response.machineAnswer, 'the answer to a query', peer)
}

const rows: QueryCodec<'rows'> = {
  encodeRequest: ({ span, limit, keysOnly, reverse, ttls, view, keepsView, jumps, ...wanted }) => ({
    scan: { ...encodeSpan(span), limit, keysOnly, reverse, ...ttlsField(ttls), view, keepsView, jumps, ...encodeRequiredFreshness(wanted) }
  }),
  decodeRequest: ({ scan }) => {
    if (scan === undefined) return undefined
    const { limit, keysOnly, reverse, view, keepsView, jumps } = scan
    const page = { span: decodeSpan(scan), limit, keysOnly, reverse, ...ttlsField(scan.ttls), view, keepsView, jumps }
    return { type: 'rows', ...page, ...decodeRequiredFreshness(scan) }
  },
  encodeResponse: ({ rows, more, revision, age, index, view, jumps }) => ({
    rowList: {
      rows: rows.map(writeRow), more, view, freshness: { ...encodeFreshness({ revision, age }), index },
      jumps: jumps && encodeJumps(jumps) as Bytes
    }
  }),
  decodeResponse: (response, peer, query) => {
    const { rows, more, freshness, view, jumps } = requireField(response.rowList, 'rows', peer)
    const read = rows.map(readRow)
    checkRows(read, more, query)
    return { ...decodeFreshness(freshness), index: freshness?.index ?? 0, rows: read, more, view, jumps: jumps && decodeJumps(jumps) }
  }
}

function ttlsField (ttls: boolean | undefined): { ttls?: true } { return ttls === true ? { ttls } : {} }

const changes: QueryCodec<'changes'> = {
  encodeRequest: ({ span, position: { revision, skip }, waitMs, maxBytes, expiredFrom }) => ({
    changes: { ...encodeSpan(span), revision, skip, waitMs: Math.ceil(waitMs), maxBytes, expiredFrom: expiredFrom as Bytes | undefined }
  }),
  decodeRequest: ({ changes }) => {
    if (changes === undefined) return undefined
    const { revision, skip, waitMs, maxBytes, expiredFrom } = changes
    return { type: 'changes', span: decodeSpan(changes), position: { revision, skip }, waitMs, maxBytes, expiredFrom }
  },
  encodeResponse: answer => {
    if (answer.compacted !== undefined) return { changeList: { changes: [], next: 0, nextSkip: 0, compacted: answer.compacted } }
    const { changes, next, expired } = answer
    const changeList = { changes: changes.flatMap(writeChange), next: next.revision, nextSkip: next.skip }
    if (expired === undefined) return { changeList }
    const rowList = { rows: expired.rows.map(writeRow), more: expired.more, freshness: encodeFreshness({ ...expired, age: 0 }) }
    return { changeList: { ...changeList, nextExpired: expired.next as Bytes }, rowList }
  },
  decodeResponse: (response, peer, query) => {
    const { changes, next, nextSkip, compacted, nextExpired } = requireField(response.changeList, 'changes', peer)
    if (compacted !== undefined) {
      // This response ends the watch, so the requested revision must really be compacted.
      if (compacted < query.position.revision) throw wrong(peer, 'a compaction that does not include the requested revision')
      return { compacted }
    }
    const answer = { changes: readChanges(changes), next: { revision: next, skip: nextSkip } }
    checkChanges(answer.changes, answer.next, query)
    if (nextExpired === undefined) return answer
    const { rows, more, freshness } = requireField(response.rowList, 'expired rows', peer)
    // A page that claims more rows but does not move on would loop forever.
    if (more && !isBefore(query.expiredFrom ?? nextExpired, nextExpired)) throw wrong(peer, 'the same expired rows again')
    return { ...answer, expired: { rows: rows.map(readRow), more, next: copyOf(nextExpired), revision: freshness?.revision ?? 0 } }
  }
}

const keepAlive: QueryCodec<'keepAlive'> = {
  encodeRequest: ({ leases, bare, claims }) => ({ keepAlive: { leases: [...leases], bare, ...claimsField(claims) } }),
  decodeRequest: ({ keepAlive }) => keepAlive === undefined || keepAlive.readAbsorbed === true
    ? undefined
    : {
        type: 'keepAlive', leases: keepAlive.leases, ...keepAlive.bare === true ? { bare: true } : {},
        ...keepAlive.claims && { claims: keepAlive.claims.list }
      },
  encodeResponse: kept => {
    const leases = kept.map(({ id, ttl }) => ({ id, ttlMs: ttl }))
    return { leaseList: { leases, more: false, checksTickets: !kept.some(({ isUnchecked }) => isUnchecked) } }
  },
  decodeResponse: (response, peer, { leases }) => {
    const { leases: kept, checksTickets } = requireField(response.leaseList, 'leases', peer)
    // With the ttl of another lease, the program would believe that its own still exists.
    const isSame = kept.length === leases.length && kept.every(({ id }, i) => id === leases[i])
    if (!isSame) throw wrong(peer, 'other leases than requested')
    return kept.map(({ id, ttlMs }) => ({ id, ttl: ttlMs, ...checksTickets === true ? {} : { isUnchecked: true } }))
  }
}

const absorbed: QueryCodec<'absorbed'> = {
  encodeRequest: () => ({ keepAlive: { leases: [], readAbsorbed: true } }),
  decodeRequest: ({ keepAlive }) => keepAlive?.readAbsorbed === true ? { type: 'absorbed' } : undefined,
  encodeResponse: ({ revision }) => ({ leaseList: { leases: [], more: false, absorbedRevision: revision } }),
  decodeResponse: (response, peer) => ({ revision: requireField(response.leaseList, 'leases', peer).absorbedRevision ?? 0 })
}

const leaseStatus: QueryCodec<'leaseStatus'> = {
  encodeRequest: ({ lease, claim }) => ({ leaseStatus: { lease, claim } }),
  decodeRequest: ({ leaseStatus }) => leaseStatus && { type: 'leaseStatus', lease: leaseStatus.lease, claim: leaseStatus.claim },
  encodeResponse: ({ ttl, remaining, keys, holder, hasClaim }) => {
    return { leaseState: { ttlMs: ttl, remainingMs: Math.floor(remaining), keys: keys as Bytes[], holder, hasClaim } }
  },
  decodeResponse: (response, peer) => {
    const { ttlMs, remainingMs, keys, holder, hasClaim } = requireField(response.leaseState, 'the state of a lease', peer)
    return { ttl: ttlMs, remaining: remainingMs, keys, holder, ...hasClaim === true ? { hasClaim } : {} }
  }
}

const leases: QueryCodec<'leases'> = {
  encodeRequest: ({ after, limit }) => ({ listLeases: { after, limit } }),
  decodeRequest: ({ listLeases }) => {
    return listLeases === undefined ? undefined : { type: 'leases', after: listLeases.after, limit: listLeases.limit }
  },
  encodeResponse: ({ leases, more }) => ({ leaseList: { leases: leases.map(({ id, ttl }) => ({ id, ttlMs: ttl })), more } }),
  decodeResponse: (response, peer, { after }) => {
    const { leases, more } = requireField(response.leaseList, 'leases', peer)
    // A page that repeats leases would make the list endless.
    const isInOrder = leases.every(({ id }, i) => id > (i === 0 ? after : leases[i - 1].id))
    if (!isInOrder) throw wrong(peer, 'leases that do not continue the last page')
    return { leases: leases.map(({ id, ttlMs }) => ({ id, ttl: ttlMs })), more }
  }
}

const publish: QueryCodec<'publish'> = {
  encodeRequest: ({ topic, data, further = [], sender, round }) => ({
    publish: { topic, data: data as Bytes, further: further as Bytes[], sender, round }
  }),
  decodeRequest: ({ publish }) => publish === undefined ? undefined : { type: 'publish', ...publish },
  encodeResponse: ({ listeners, further }) => ({ published: { subscribers: listeners, further } }),
  decodeResponse: (response, peer, query) => {
    const { subscribers, further } = requireField(response.published, 'the number of subscribers', peer, true)
    return { listeners: subscribers, further: Math.min(further, query.further?.length ?? 0) }
  }
}

const listen: QueryCodec<'listen'> = {
  encodeRequest: ({ topic, position: { epoch, position }, waitMs, listener = '', notice }) => ({
    listen: { topic, epoch, position, waitMs: Math.ceil(waitMs), listener, stays: notice === 'stays', leaves: notice === 'leaves' }
  }),
  decodeRequest: ({ listen }) => {
    if (listen === undefined) return undefined
    const { topic, epoch, position, waitMs, listener, stays, leaves } = listen
    const notice = leaves ? 'leaves' : stays ? 'stays' : undefined
    return { type: 'listen', topic, position: { epoch, position }, waitMs, ...listener !== '' && { listener }, ...notice && { notice } }
  },
  encodeResponse: ({ messages, position: { epoch, position }, missed }) => ({
    messageList: { messages: messages.map(({ data, publisher }) => ({ data: data as Bytes, publisher })), epoch, position, missed }
  }),
  decodeResponse: (response, peer) => {
    const { messages, epoch, position, missed } = requireField(response.messageList, 'messages', peer)
    return { messages, position: { epoch, position }, missed }
  }
}

const items: QueryCodec<'items'> = {
  encodeRequest: ({ queue, limit, after, waitMs }) => ({ waitForItems: { queue, limit, after, waitMs: Math.ceil(waitMs) } }),
  decodeRequest: ({ waitForItems }) => waitForItems === undefined ? undefined : { type: 'items', ...waitForItems },
  encodeResponse: outcome => ({ itemsAwaited: { take: outcome === 'take', declined: outcome === 'declined' } }),
  decodeResponse: (response, peer) => {
    const { take, declined } = requireField(response.itemsAwaited, 'the outcome of a wait for items', peer)
    return take ? 'take' : declined ? 'declined' : 'none'
  }
}

const unattended: QueryCodec<'unattended'> = {
  encodeRequest: ({ queue }) => ({ readUnattended: { queue } }),
  decodeRequest: ({ readUnattended }) => readUnattended === undefined ? undefined : { type: 'unattended', queue: readUnattended.queue },
  encodeResponse: ({ unattendedFor, oldestReadyFor }) => ({ unattended: { ms: unattendedFor, oldestReadyMs: oldestReadyFor } }),
  decodeResponse: (response, peer) => {
    const { ms, oldestReadyMs } = requireField(response.unattended, 'the time for which a queue is unattended', peer)
    return { unattendedFor: ms, oldestReadyFor: oldestReadyMs }
  }
}

const backlogs: QueryCodec<'backlogs'> = {
  encodeRequest: ({ limit }) => ({ listBacklogs: { limit } }),
  decodeRequest: ({ listBacklogs }) => listBacklogs && { type: 'backlogs', limit: listBacklogs.limit },
  encodeResponse: ({ queues, more }) => ({ backlogList: { queues: [...queues], more } }),
  decodeResponse: (response, peer) => requireField(response.backlogList, 'a list of queues', peer)
}

const tickets: QueryCodec<'tickets'> = {
  encodeRequest: ({ semaphore, permits }) => ({ countTickets: { semaphore, permits } }),
  decodeRequest: ({ countTickets }) => countTickets && { type: 'tickets', ...countTickets },
  encodeResponse: ticketCount => ({ ticketCount }),
  decodeResponse: (response, peer) => requireField(response.ticketCount, 'a number of tickets', peer)
}

const setAnswers = {
  encodeResponse: (found: Answer<'pollWaits'>) => ({ waitAnswers: { ...found, answers: [...found.answers] } }),
  decodeResponse: (response: Response, peer: PeerId | string) => requireField(response.waitAnswers, 'the answers of waits', peer)
}

const updateWaits: QueryCodec<'updateWaits'> = {
  encodeRequest: ({ set, atLeader, sequence, add, cancel }) => ({
    updateWaits: { set, atLeader, sequence, add: add.map(({ id, query }) => encodeWait(id, query)), cancel: [...cancel] }
  }),
  decodeRequest: ({ updateWaits }) => {
    if (updateWaits === undefined) return undefined
    return { type: 'updateWaits', ...updateWaits, add: updateWaits.add.map(wait => ({ id: wait.id, query: decodeWait(wait) })) }
  },
  ...setAnswers
}

const pollWaits: QueryCodec<'pollWaits'> = {
  encodeRequest: ({ set, atLeader, sequence, updates, waitMs }) => ({
    pollWaits: { set, atLeader, sequence, updates, waitMs: Math.ceil(waitMs) }
  }),
  decodeRequest: ({ pollWaits }) => pollWaits === undefined ? undefined : { type: 'pollWaits', ...pollWaits },
  ...setAnswers
}

function encodeWait<K extends WaitType> (id: number, query: Query<K>): Wait {
  return { id, ...queryCodecs[query.type as K].encodeRequest(query) }
}

function decodeWait (wait: Wait): Query<WaitType> {
  const query = changes.decodeRequest(wait) ?? listen.decodeRequest(wait) ?? items.decodeRequest(wait)
  if (query === undefined) throw new InvalidArgumentError('A wait holds nothing that this version knows: upgrade this node, or ask another')
  return query
}

/** @throws UnavailableError if the answer does not fit the query */
export function decodeWaitAnswer<K extends WaitType> (answer: WaitAnswer, query: Query<K>, namespace: string): Answer<K> {
  return queryCodecs[query.type as K].decodeResponse(answer, `in ${namespace}`, query)
}

export const queryCodecs: { readonly [K in QueryType]: QueryCodec<K> } = {
  row, rowsOf, rows, changes, keepAlive, absorbed, leaseStatus, leases, quota, publish, listen, items, unattended, backlogs, tickets,
  updateWaits, pollWaits, machine
}

/** Returns the query in a request, or undefined if the request is something else. */
export function decodeQuery (request: Omit<Request, 'id'>): Query | undefined {
  for (const { decodeRequest } of all) {
    const query = decodeRequest(request)
    if (query !== undefined) return query
  }
  return undefined
}

const all = Object.values(queryCodecs)

/** Encodes the result of a query. */
export function encodeResponse<K extends QueryType> (type: K, answer: Answer<K>): ResponseBody {
  return queryCodecs[type].encodeResponse(answer)
}

/** The fields of a request that say how fresh the state must be. */
interface FreshnessFields { consistency: ReturnType<typeof encodeConsistency>, maxAgeMs?: number }

function encodeRequiredFreshness ({ consistency, maxAge }: RequiredFreshness): FreshnessFields {
  const age = consistency === 'bounded' ? { maxAgeMs: Math.min(MAX_UINT32, Math.floor(maxAge)) } : {}
  return { consistency: encodeConsistency(consistency), ...age }
}

/** A `bounded` request without a maximum age gets 0, so that no state is fresh enough. */
function decodeRequiredFreshness ({ consistency, maxAgeMs }: FreshnessFields): RequiredFreshness {
  return { consistency: decodeConsistency(consistency), maxAge: maxAgeMs ?? 0 }
}

function encodeFreshness ({ revision, age }: Freshness): WireFreshness {
  return { revision, ...(age <= MAX_UINT32 ? { ageMs: Math.ceil(age) } : {}) }
}

function decodeFreshness (freshness: WireFreshness | undefined): Freshness {
  return { revision: freshness?.revision ?? 0, age: freshness?.ageMs ?? Infinity }
}

function encodeGot (row: RowWithTtl | undefined): Got {
  return row === undefined ? { found: false, value: EMPTY } : { found: true, value: row.value as Bytes, facts: factsOf(row) }
}

function decodeGot ({ found, value, facts }: Got, key: Uint8Array): RowWithTtl | undefined {
  return found ? readRow({ key: key as Bytes, value, facts }) : undefined
}

function factsOf ({ createRevision, modRevision, version, lease, modTime, ttl }: RowWithTtl): NonNullable<Row['facts']> {
  return { createRevision, modRevision, version, lease, ...modTime !== undefined && { modTime }, ...ttl !== undefined && { ttlMs: ttl } }
}

function writeRow (row: RowWithTtl): Row { return { key: row.key as Bytes, value: row.value as Bytes, facts: factsOf(row) } }

function readRow ({ key, value, facts }: Row): RowWithTtl {
  if (facts === undefined) throw new UnavailableError('A peer sent a row without its revisions: it may run an incompatible version')
  if (facts.ttlMs === undefined) return { key, value, ...facts }
  const { ttlMs: ttl, ...rest } = facts
  return { key, value, ...rest, ttl }
}

function writeChange ({ revision, events }: KvChange): RowChange[] {
  return events.map(event => {
    return event.type === 'put' ? { row: writeRow(event.row), deleted: EMPTY, revision: 0 } : { deleted: event.key as Bytes, revision }
  })
}

function readChanges (changes: readonly RowChange[]): KvChange[] {
  const read: Array<{ revision: number, events: KvEvent[] }> = []
  for (const { row, deleted, revision: at } of changes) {
    const event: KvEvent = row === undefined ? { type: 'delete', key: deleted } : { type: 'put', row: readRow(row) }
    const revision = event.type === 'put' ? event.row.modRevision : at
    const last = read.at(-1)
    if (last?.revision === revision) last.events.push(event)
    else read.push({ revision, events: [event] })
  }
  return read
}

function encodeSpan ({ from, to }: KeySpan): { from: Bytes, to?: Bytes } {
  return { from: from as Bytes, ...(to === undefined ? {} : { to: to as Bytes }) }
}

/** Takes the span out of a message, which has other fields, too. */
function decodeSpan ({ from, to }: KeySpan): KeySpan {
  checkBound(from, 'from')
  if (to !== undefined) checkBound(to, 'to')
  return { from, ...(to === undefined ? {} : { to }) }
}

function wrong (peer: PeerId | string, what: string): UnavailableError {
  return new UnavailableError(`Peer ${peer.toString()} sent ${what}: it may run an incompatible version`)
}
