import { isLargeAnswer } from '../protocol/answer-size.js'
import { isPromise } from '../../base/realms.js'
import {
  BusyError, InvalidArgumentError, NamespaceDeletedError, NotAuthorizedError, RaftMeshError, UnavailableError, UnknownNamespaceError
} from '../../errors.js'
import { encodeSnapshotFacts } from '../../backup/backup.js'
import { equalBytes } from '../../base/bytes.js'
import { rendezvousDigests } from '../../formation/index.js'
import { checkIncarnation, decodeChanges } from '../protocol/member-changes.js'
import { raiseMachineVersion } from './machine-version.js'
import { guestError } from '../../member/context/member-state.js'
import { safetyFromWire, safetyOnWire } from '../../member/membership/group-health.js'
import { whenReady } from './when-ready.js'
import { rightsForQuery } from '../../access/kv-rights.js'
import { checkEdit, policyOf } from '../../access/policy-edits.js'
import { encodePolicy, isToken, policyForClients } from '../../access/policy.js'
import { checkCommand, checkKey } from '../../api/kv-limits.js'
import { checkPeer } from '../../api/options.js'
import { deletedError, mayHideDeletion } from '../protocol/deletion.js'
import { memberList } from '../protocol/group-view.js'
import { isFirstHop } from '../protocol/leader-call.js'
import { PendingWrite } from '../protocol/pending-write.js'
import { mayBeStale } from '../protocol/queries.js'
import { decodeQuery, encodeResponse } from '../protocol/query-codec.js'
import { bothRefused, partitionInTurns } from '../protocol/refused-items.js'
import { MAX_TIMEOUT_MS, requireField } from '../protocol/requests.js'
import { FailedMemberError } from '../protocol/retry.js'
import { memberId } from '../../wire/index.js'
import { idRefusal } from './recent-writes.js'
import { isValidId } from './write-notes.js'
import { fitResults, forOlderPeer, WriteChecks } from './write-checks.js'
import { DAMAGED } from '../../member/damage/comparison.js'
import type { GroupHandle } from '../../engine/index.js'
import type { LeaveOptions } from './leaving.js'
import type { MemberParts } from './member-parts.js'
import type { MovableRequests } from './movable-requests.js'
import type { Scrubber } from '../../member/damage/scrubber.js'
import type { BackupSchedule } from '../../backup/schedule/backup-schedule.js'
import type { ClusterStats } from '../../api/api.js'
import type { NodeContext } from '../../member/context/node-context.js'
import type { RequestOptions } from '../protocol/leader-call.js'
import type { QuerySender } from '../../kv/local/member-queries.js'
import type { Answer as QueryAnswer, Query, QueryType } from '../protocol/queries.js'
import type { Proposed } from '../protocol/proposed.js'
import type { Request, Response, WriteId } from '../../wire/index.js'

/** The member that serves the requests of peers for one namespace. */
export interface RequestHost extends MemberParts {
  readonly cluster: { stats: () => ClusterStats }
  readonly merger: { witness: () => Answer['groupFacts'] }
  readonly openGroup: {
    readonly scrubber: Scrubber, readonly movable: MovableRequests, openBackups: () => BackupSchedule | undefined
  } | undefined
  /** Set while this member has stopped because its data is damaged. */
  readonly damagedIncarnation?: string | undefined
  leave: (options: LeaveOptions) => Promise<void>
  destroy: (options: RequestOptions) => Promise<void>
  transfer: (to: string | undefined, options: RequestOptions) => Promise<void>
}

/** The peer that sent a request. */
export interface RequestSender { readonly peer: string, readonly signal?: AbortSignal }

type Incoming = Omit<Request, 'id'>
type Answer = Omit<Response, 'id'>
/** The fields that say what a request asks for. The others say who asks, and where. */
type Field = Exclude<keyof Incoming,
  'accessToken' | 'clusterId' | 'forPool' | 'forwarded' | 'movable' | 'namespace' | 'operatorToken' | 'origin' | 'passTo' | 'relayed' |
  'timeoutMs' | 'proposeOnce'>
type Body<F extends Field> = NonNullable<Request[F]>

/** The parts of this node that serve requests which are for no single namespace. */
export type ServingNode = Pick<NodeContext, 'exchange' | 'balancer' | 'clock' | 'deletions' |
  'backupReceivers' | 'health' | 'introductions' | 'isOperator' | 'objectionsToStop' | 'pools' | 'returnedWrites' | 'self' | 'space'
>

interface NodeCall {
  readonly hosts: ReadonlyMap<string, RequestHost>, readonly node: ServingNode, readonly peer: string, readonly request: Incoming
}

/** A request for a namespace. `by`: the peer whose rights decide. It is not `peer`, the sender, if a member forwarded the request. */
interface Call {
  readonly host: RequestHost, readonly by: string, readonly peer: string, readonly sender: RequestSender, readonly request: Incoming
  readonly options: RequestOptions
}

/** Throws unless the caller may make the request. */
type Right<C, B = unknown> = (call: C, body: B) => void
interface Route<C, B> { readonly right: Right<C, B>, readonly serve: (call: C, body: B) => Answer | Promise<Answer> }

/**
 * The state that this node must have in the namespace. Each one includes those before it.
 *
 * - `loaded`: its storage is loaded. These requests are how nodes find out which groups exist
 * - `group`: it is in the group that the request names
 * - `working`: it has neither failed nor closed
 * - `member`: it is a member, or follows a leader
 */
type State = 'loaded' | 'group' | 'working' | 'member'
interface NamespaceRoute<B> extends Route<Call, B> { readonly state: State | ((host: RequestHost, body: B) => State) }

const anybody: Right<unknown> = () => {}
/** The rights depend on the keys and commands in the request, so `serve` checks them while it decodes these. */
const byContent: Right<unknown> = () => {}
const reader = (action: string): Right<Call> => ({ host, by }) => { host.access.checkAnyRead(by, action) }
const admin = (action: string): Right<Call> => ({ host, by }) => { host.access.checkAdmin(by, action) }
const otherMember = (action: string): Right<Call> => ({ host: { member, access }, peer }) => {
  if (!access.isMember(peer)) throw new NotAuthorizedError(`Only members of ${member.namespace} may ${action}`)
}

/** For a request that concerns all namespaces of the node. A role in one of them is not enough. */
const operator = (action: string): Right<NodeCall> => ({ node: { self, isOperator }, peer, request: { operatorToken } }) => {
  if (peer === self.toString() || (operatorToken !== undefined && isOperator(operatorToken))) return
  throw new NotAuthorizedError(`Only the operator of a node may ${action}: run the command on its machine with --data DIR, ` +
    'or pass its operator token with --token-file')
}

const NODE_ROUTES = {
  diskReport: { right: anybody, serve: ({ node, peer }, report) => noted(node.space?.reports.heard(peer, report)) },
  healthReport: {
    right: anybody,
    serve: ({ node, peer }, report) => {
      return { healthReport: present(node.health, 'This node hosts no groups, so it has no health to report').answer(peer, report) }
    }
  },
  compact: {
    right: operator('compact it'),
    serve: ({ node }, { start }) => {
      return { compaction: present(node.space, 'This node has no data directory, so it has nothing to compact').compaction(start) }
    }
  },
  poolQuestion: { right: operatorOfPool, serve: answerForPool },
  safeToStop: { right: operator('ask whether it may stop'), serve: safeToStop },
  leaderLoad: {
    right: anybody,
    serve: ({ node, peer }, load) => ({ leaderLoad: present(node.balancer, 'This node does not balance leaders').answer(peer, load) })
  },
  meet: {
    right: anybody,
    serve: async ({ hosts, node, peer, request: { namespace } }, meet) => {
      // A node of a pool refuses another key for the pool's name, also if it does not host the directory.
      const hosted = meet.forming && Uint8Array.from(meet.forming.names, name => Number(hosts.has(name) || node.pools.has(name)))
      return { met: { ...await node.exchange.answer(peer, { namespace, meet }), hosted } }
    }
  },
  findHosts: { right: anybody, serve: ({ node, peer }, { places }) => ({ hosts: { peers: node.exchange.hostsAt(peer, places) } }) },
  stopHosting: { right: anybody, serve: ({ node, peer }, { places }) => noted(node.exchange.stoppedHosting(peer, places)) },
  readKnownGroup: { right: anybody, serve: ({ node }, { places }) => ({ knownGroup: { report: node.exchange.known.reportAt(places) } }) },
  introduce: {
    right: anybody, serve: async ({ node, peer }, body) => ({ introduction: await introductionsOf(node).introduce(peer, body) })
  },
  dialBack: { right: anybody, serve: async ({ node, peer }, body) => noted(await introductionsOf(node).dialBack(peer, body)) },
  backupPiece: {
    right: anybody,
    serve: async ({ node }, piece) => {
      const receive = present(node.backupReceivers?.get(piece.pool), 'This node does not host that pool now: try again when it does')
      return noted(await receive(piece))
    }
  },
  readDeletion: {
    right: anybody,
    serve: async ({ node, request: { clusterId } }) => {
      const restMs = clusterId?.length === 32 ? await node.deletions?.restOfGroup(clusterId, node.clock.wall()) : undefined
      return restMs === undefined ? {} : { deleted: { restMs } }
    }
  }
} satisfies { readonly [F in Field]?: Route<NodeCall, Body<F>> }

/** `queryCodecs` decodes a query, and `rightsForQuery` has its rights. */
const QUERY: NamespaceRoute<unknown> = { state: 'member', right: byContent, serve: answerQuery }

/** A field of `Request` that neither table has does not compile. */
const NAMESPACE_ROUTES: { readonly [F in Exclude<Field, keyof typeof NODE_ROUTES>]: NamespaceRoute<Body<F>> } = {
  formation: { state: 'loaded', right: anybody, serve: formation },
  exchangePeers: { state: 'loaded', right: anybody, serve: exchangePeers },
  readGroupFacts: { state: 'loaded', right: anybody, serve: ({ host }) => ({ groupFacts: host.merger.witness() }) },
  removed: { state: 'group', right: anybody, serve: ({ host, peer }) => noted(host.membership?.suspect(peer)) },
  deleted: { state: 'group', right: anybody, serve: deleted },
  stats: {
    state: 'group', right: reader('see the state of this member'),
    serve: ({ host }) => ({ stats: { json: JSON.stringify(host.cluster.stats()) } })
  },
  groupHealth: { state: 'group', right: mayAskForHealth, serve: groupHealth },
  // A backup contains everything, also the secrets of sessions.
  readSnapshot: { state: ({ member }) => member.isDirectoryLost ? 'group' : 'member', right: admin('take a backup'), serve: readSnapshot },
  leave: {
    state: 'working', right: admin('have this member leave'),
    serve: async ({ host, options }, { force }) => noted(await host.leave({ timeoutMs: options.timeoutMs * 0.9, force }))
  },
  ready: { state: (_host, { group }) => group ? 'member' : 'working', right: reader('ask whether the group is ready'), serve: ready },
  propose: { state: 'member', right: byContent, serve: propose },
  get: QUERY, getMany: QUERY, scan: QUERY, changes: QUERY, keepAlive: QUERY, leaseStatus: QUERY, listLeases: QUERY, readQuota: QUERY,
  publish: QUERY, listen: QUERY, waitForItems: QUERY, readUnattended: QUERY, listBacklogs: QUERY, countTickets: QUERY,
  updateWaits: QUERY, pollWaits: QUERY, machineQuery: QUERY,
  barrier: {
    state: 'member', right: reader('ask for a barrier'),
    serve: async call => ({ index: await whileLed(call, false, async options => await call.host.reads.latest(options)) })
  },
  members: { state: 'member', right: anybody, serve: members },
  changeMembers: { state: 'member', right: mayChangeMembers, serve: changeMembers },
  changePolicy: { state: 'member', right: admin('change the policy'), serve: changePolicy },
  readPolicy: { state: 'member', right: admin('see the policy'), serve: readPolicy },
  transfer: { state: 'member', right: admin('hand leadership over'), serve: transfer },
  // The leader checks the signed claim against the policy.
  join: { state: 'member', right: anybody, serve: join },
  verify: {
    state: 'member', right: admin('have the members check their data'),
    serve: async ({ host, options }) => ({ verified: { json: JSON.stringify(await host.admin.verify(options)) } })
  },
  destroy: {
    state: 'member', right: admin('delete the namespace'),
    serve: async ({ host, options }) => await host.destroy(options).then(() => ({ deleted: {} }))
  },
  // A new member does not know yet who the other members are.
  readMachineVersion: {
    state: 'working', right: anybody, serve: ({ host }) => ({ machineVersion: { version: host.options.machineVersion ?? 0 } })
  },
  raiseMachineVersion: {
    state: 'member', right: admin('raise the version of the state machine'),
    serve: async ({ host, options }, { version }) => ({ index: { index: await raiseMachineVersion(host, version, options) } })
  },
  // The next two requests change only the sender's own member, so they need no right.
  knownCommands: {
    state: 'member', right: anybody,
    serve: ({ host, peer }, known) => noted(host.membership?.commandSets?.heard(memberOf(peer, known), known.commandSet))
  },
  stopping: {
    state: 'member', right: anybody,
    serve: async ({ host, peer, options: { timeoutMs } }, body) =>
      noted(await withState(host, host.membership).takeStopNotice(memberOf(peer, body), timeoutMs))
  },
  readDigest: {
    state: (host, { fingerprint }) => fingerprint !== undefined && host.damagedIncarnation !== undefined ? 'group' : 'member',
    right: otherMember('compare their states'),
    serve: ({ host, peer }, { index, fingerprint }) => {
      const incarnation = host.damagedIncarnation
      if (incarnation !== undefined && fingerprint !== undefined) return { stateDigest: { incarnation, digest: DAMAGED } }
      const { scrubber } = withState(host, host.openGroup)
      if (fingerprint === undefined) return { stateDigest: scrubber.digestAt(index) }
      return { stateDigest: scrubber.fingerprints?.answer(memberOf(peer, fingerprint), { index, value: fingerprint.value }) }
    }
  },
  backupReport: {
    state: 'member', right: otherMember('report on its backups'),
    serve: ({ host, peer }, report) => ({ backupReport: withState(host, host.openGroup?.openBackups()).answer(peer, report) })
  },
  memberClocks: {
    state: 'member', right: otherMember('compare their clocks'),
    serve: ({ host }, clocks) => ({ memberClocks: host.kv.compareClocks(clocks) })
  }
}

const NODE_FIELDS = Object.keys(NODE_ROUTES) as Array<keyof typeof NODE_ROUTES>
const NAMESPACE_FIELDS = Object.keys(NAMESPACE_ROUTES) as Array<keyof typeof NAMESPACE_ROUTES>

function fieldOf<F extends Field> (request: Incoming, fields: readonly F[]): F | undefined {
  for (const field of fields) if (request[field] !== undefined) return field
  return undefined
}

/** The requests with which nodes find each other. They need only this node's connections. */
const DISCOVERY_FIELDS = new Set<Field>(['meet', 'findHosts', 'stopHosting', 'introduce', 'dialBack'])
const NO_HOSTS: ReadonlyMap<string, RequestHost> = new Map()

/**
 * Like {@link serve}, on a node without a data directory. Its program has only clients, so peers get no access to those or their pools.
 * `awaitsPeers`: the node has just started, and may not know the hosts of a namespace yet.
 */
export async function serveWithoutDisk (node: ServingNode, request: Incoming, from: RequestSender, awaitsPeers: boolean): Promise<Answer> {
  const field = fieldOf(request, NODE_FIELDS)
  // After this error, nodes and clients of every version ask for the hosts of the namespace.
  if (field === undefined) throw new UnknownNamespaceError('This node has no data directory, so it hosts no namespace: ask another')
  if (!DISCOVERY_FIELDS.has(field)) {
    throw new UnavailableError('This node has no data directory, so it only helps other nodes to find each other: ask another')
  }
  // The request is carried out in any case, because it tells this node of a host.
  const answer = await serve(NO_HOSTS, node, request, from)
  if (field === 'meet' && awaitsPeers) throw new BusyError('This node has just started, and waits for its peers: try again soon')
  return answer
}

/** Carries out a request of a peer. It may be for any namespace of this node, or for none. */
export async function serve (
  hosts: ReadonlyMap<string, RequestHost>, node: ServingNode, request: Incoming, from: RequestSender
): Promise<Answer> {
  const field = fieldOf(request, NODE_FIELDS)
  if (field !== undefined) {
    const [route, call] = [NODE_ROUTES[field] as Route<NodeCall, unknown>, { hosts, node, peer: from.peer, request }]
    route.right(call, request[field])
    return await route.serve(call, request[field])
  }
  const host = hosts.get(request.namespace)
  const { propose } = request
  if (propose !== undefined) node.returnedWrites.check(from.peer, propose)
  try {
    return await handleRequest(host?.member.isDeleted === true ? undefined : host, request, from)
  } catch (error) {
    if (propose !== undefined) node.returnedWrites.failed(from.peer, propose, error)
    // A write that may have been done before the deletion keeps its outcome.
    if (!(error instanceof RaftMeshError) || error.outcome === 'unknown') throw error
    throw await isForDeleted(host, request, error, node) ? deletedError(request.namespace) : error
  }
}

/**
 * Returns whether a request that was refused is for a deleted group. Of the requests that name no group, only a client's first one counts.
 * Nodes that form a new group under the name must see this node as one that does not host it.
 */
async function isForDeleted (
  host: RequestHost | undefined, { namespace, clusterId, exchangePeers }: Incoming, error: Error, { deletions }: ServingNode
): Promise<boolean> {
  const own = host?.member.groupId
  if (clusterId === undefined) {
    if (exchangePeers === undefined) return false
    return host === undefined ? await deletions?.hasName(namespace) === true : host.member.isDeleted
  }
  if (own !== undefined && equalBytes(own, clusterId)) return host?.member.isDeleted === true
  return clusterId.length === 32 && mayHideDeletion(error) && await deletions?.has(clusterId) === true
}

/** Carries out a request of a peer for one namespace. The peer gets the error if this throws. */
export async function handleRequest (host: RequestHost | undefined, request: Incoming, sender: RequestSender): Promise<Answer> {
  if (host === undefined) throw new UnknownNamespaceError(`This node does not host ${request.namespace.slice(0, 255)}: ask another`)
  const { member, formation: { isStarted } } = host
  if (!isStarted && member.damage !== undefined) throw new UnavailableError(member.damage)
  if (!isStarted) return await refuseWhileLoading(host, request)
  const { peer } = sender
  const by = resolveCaller(host, request, peer)
  const options: RequestOptions = {
    timeoutMs: request.timeoutMs > 0 ? Math.min(request.timeoutMs, MAX_TIMEOUT_MS) : host.options.requestMs,
    // There is no signal, because a signal for each request costs more than a wait that nobody needs any more. The timeout ends that wait.
    // Any peer may claim that it has forwarded the request. The only effect is that it is not forwarded again.
    forwarded: request.forwarded && request.relayed !== true,
    asIntermediary: request.relayed === true,
    arrivedIn: member.clusterId,
    once: writeIdOf(request, peer, by),
    round: request.propose?.round,
    needsVersion: request.propose?.needsVersion,
    signal: undefined,
    sender: request.propose?.withoutOffer === true ? undefined : peer,
    // Set for members too, because the member that gets this next may know already that the caller was removed.
    origin: by
  }
  const field = fieldOf(request, NAMESPACE_FIELDS)
  if (field === undefined) return refuseUnknown(host, request)
  const [route, body] = [NAMESPACE_ROUTES[field] as NamespaceRoute<unknown>, request[field]]
  const call = { host, by, peer, sender, request, options }
  checkState(host, request, typeof route.state === 'string' ? route.state : route.state(host, body))
  route.right(call, body)
  return await route.serve(call, body)
}

/** The requests that a call of a program waits for, apart from queries. */
const CALLER_FIELDS = ['exchangePeers', 'propose', 'barrier'] as const

/** Refuses a request that arrives while `join` still loads the namespace, and moves the namespace forward if somebody waits for it. */
async function refuseWhileLoading ({ member: { namespace }, node, options: { keys } }: RequestHost, request: Incoming): Promise<never> {
  const message = `${namespace} is being loaded on this node: ask another, or again in a moment`
  if (request.formation !== undefined) {
    node.openings.hurry(namespace, 'founder')
    // A founder takes any other error for silence. After this one, it asks whether the disk has a group. With a key, it asks by digests.
    if (keys !== undefined) await node.exchange.onDisk.recordIfStored(namespace, rendezvousDigests(namespace, keys))
    throw new UnknownNamespaceError(message)
  }
  const isCall = fieldOf(request, CALLER_FIELDS) !== undefined ||
    NAMESPACE_FIELDS.some(name => request[name] !== undefined && NAMESPACE_ROUTES[name] === QUERY)
  if (isCall) node.openings.hurry(namespace, 'caller')
  throw new UnavailableError(message)
}

function checkState ({ member }: RequestHost, { clusterId }: Incoming, state: State): void {
  if (state === 'loaded') return
  if (clusterId !== undefined) member.checkGroup(clusterId)
  if (state === 'group') return
  const { failure } = member
  if (failure !== undefined && !(failure instanceof NamespaceDeletedError)) {
    throw new FailedMemberError(`${member.namespace} has failed on this node (${failure.message}): ask another member`, { cause: failure })
  }
  member.checkOpen()
  // The caller would wait for this node, while the members could answer at once.
  if (state === 'member' && member.isGuest) throw guestError(member)
}

/** A node that is no working member says that instead, so that the caller tries another one. */
function refuseUnknown (host: RequestHost, request: Incoming): never {
  checkState(host, request, 'member')
  throw new InvalidArgumentError('The request holds nothing that this version knows: upgrade this node, or ask another')
}

/**
 * Finds out whose rights decide. A request that a member has forwarded needs the rights of its caller. They are checked again here,
 * because that member may not know yet that they were withdrawn. Peers that are not members cannot name another caller,
 * except by showing its access token.
 */
function resolveCaller (host: RequestHost, { forwarded, origin, operatorToken, accessToken, forPool }: Incoming, peer: string): string {
  const { access } = host
  if (accessToken !== undefined) return access.checkToken(peer, accessToken)
  const isOperator = operatorToken !== undefined && host.node.isOperator(operatorToken)
  if (isOperator || (forPool === true && access.mayActForPool(peer))) return host.node.self.toString()
  return forwarded && origin !== undefined && origin !== '' && access.isMember(peer) ? origin : peer
}

/** Each member lends its own rights to a node of the pool. The id names that node, because its next copy may go to another member. */
function writeIdOf ({ propose, forPool, accessToken }: Incoming, peer: string, by: string): WriteId | undefined {
  const once = propose?.once
  return once !== undefined && forPool === true && accessToken === undefined && by !== peer ? { ...once, caller: peer } : once
}

/** The response to a request that has no result. */
const noted = (_done: unknown): Answer => ({})

function present<T> (part: T | undefined, whyAbsent: string): T {
  if (part === undefined) throw new UnavailableError(whyAbsent)
  return part
}

const withState = <T>({ member }: RequestHost, part: T | undefined): T =>
  present(part, `${member.namespace} has no state on this node now: ask another member`)

const introductionsOf = (node: ServingNode): NonNullable<ServingNode['introductions']> =>
  present(node.introductions, 'This node does not introduce peers to each other')

function memberOf (peer: string, { incarnation }: { incarnation: string }): string {
  checkIncarnation(incarnation)
  return memberId(peer, incarnation)
}

const NOTHING_OUTSTANDING = { missing: [], copies: 0, alarms: [], isMember: false, isKnown: false }

async function safeToStop ({ node }: NodeCall): Promise<Answer> {
  const missing = (await node.objectionsToStop()).map(({ namespace = 'node', why }) => `${namespace}: ${why}`)
  return { outstanding: { ...NOTHING_OUTSTANDING, missing } }
}

/** Requires the node's operator, except for a probe, which only asks whether this node is in the pool. */
function operatorOfPool (call: NodeCall, { pool, probe }: Body<'poolQuestion'>): void {
  if (call.node.pools?.runs(pool) !== true) {
    throw new UnknownNamespaceError(`This node is in no pool ${pool.slice(0, 255)}: ask another`)
  }
  if (probe !== true) operator('ask it about its pool')(call, undefined)
}

/** Answers one question of the command line about a pool. The node does the work, because only it has the pool's keys and rights. */
async function answerForPool ({ node }: NodeCall, { pool: name, probe, leave, drain }: Body<'poolQuestion'>): Promise<Answer> {
  if (probe === true) return { outstanding: NOTHING_OUTSTANDING }
  const leaving = leave === undefined ? undefined : checkPeer(leave, 'the node that leaves').toString()
  const left = present(await node.pools.outstanding(name, { leave: leaving, drain }), 'this node has not opened the pool yet')
  return { outstanding: { ...NOTHING_OUTSTANDING, ...left } }
}

/** Names the leader in the response of a follower, so that the caller can go there at once next time. */
function withLeaderHint ({ member: { leading, leader } }: RequestHost, body: Answer): Answer {
  return leading || leader === undefined ? body : { leader: leader.toString(), ...body }
}

/** Serves a request that needs a leader. If its sender can go elsewhere, it ends when this member has none. */
function whileLed<T> ({ host, request, options }: Call, isWrite: boolean, serve: (options: RequestOptions) => Promise<T>): Promise<T> {
  return request.movable === true && host.openGroup !== undefined ? host.openGroup.movable.run(isWrite, options, serve) : serve(options)
}

function ask<K extends QueryType> (call: Call, query: Query<K>, sender: QuerySender): Promise<QueryAnswer<K>> {
  const serve = (options: RequestOptions): Promise<QueryAnswer<K>> => call.host.queries.ask(query, options, sender)
  if (mayBeStale(query)) return serve(call.options)
  const { signal } = sender
  return whileLed(signal === undefined ? call : { ...call, options: { ...call.options, signal } }, false, serve)
}

function propose (call: Call, body: Body<'propose'>): Promise<Answer> {
  const { host, peer, request } = call
  const { once } = body
  if (once !== undefined) {
    if (!isValidId(once.id) || request.clusterId === undefined) throw idRefusal('it is malformed, or the request names no group')
    // The refusals go into the log.
    if (once.leftOut.length > 0 && !host.access.isMember(peer)) throw idRefusal('only members may leave out commands')
    if (once.caller !== undefined && !host.access.isMember(peer)) throw idRefusal('only members may name its caller')
  }
  return whileLed(call, true, options => body.kv ? proposeToKv(call, body, options) : proposeToMachine(call, body.command, options))
}

async function proposeToMachine ({ host, by }: Call, command: Uint8Array, options: RequestOptions): Promise<Answer> {
  const { access } = host
  if (host.options.machine === undefined) {
    throw new InvalidArgumentError(`${host.member.namespace} has the built-in KV: use set, delete or batch, not apply`)
  }
  checkCommand(command, host.options.limits)
  access.checkApply(by)
  host.machineKind?.checkCommand(command)
  return answerToWrite(host, await host.writes.propose(PendingWrite.of(command), false, options))
}

/** The largest write and read whose keys are checked for a peer without any right. */
const SMALL_WRITE = { bytes: 2_048, commands: 16 }
const SMALL_READ_KEYS = 32

function isSmallWrite (bytes: Uint8Array): boolean {
  return bytes.byteLength <= SMALL_WRITE.bytes && PendingWrite.of(bytes).commands.length <= SMALL_WRITE.commands
}

async function proposeToKv ({ host, by }: Call, body: Body<'propose'>, options: RequestOptions): Promise<Answer> {
  const { command: bytes, claims, absorbedRevision: absorbed } = body
  const { access } = host
  host.kv.checkBuiltIn('the commands of the KV')
  // A peer that still has leases may want to give them up.
  if ((host.kv.state?.leasesOf(by) ?? 0) === 0) access.checkUnread(by, 'write', () => isSmallWrite(bytes))
  const checks = new WriteChecks(host, by)
  const checking = host.writes.arrivals.inTurn(by, checks.check(bytes, options, claims?.list))
  const write = isPromise(checking) ? await checking : checking
  if (write.commands.length === 0) return answerToWrite(host, write.settle())
  host.workers.serves(by)
  const leaseOwner = checks.grantsLease ? access.ownerFor(by) : undefined
  const isPlain = leaseOwner === undefined && claims === undefined && absorbed === undefined
  const done = await host.writes.propose(write, true, isPlain ? options : { leaseOwner, claims: claims?.list, absorbed, ...options })
  return answerToWrite(host, fitResults(body.readsTimeLeft === true ? done : forOlderPeer(done)))
}

function answerToWrite (host: RequestHost, { index, result, refused, isRecorded }: Proposed): Answer {
  const proposed = { index, result: result as Uint8Array<ArrayBuffer>, refused: refused?.slice() ?? [] }
  return withLeaderHint(host, { proposed: isRecorded === true ? { ...proposed, isRecorded } : proposed })
}

async function answerQuery (call: Call): Promise<Answer> {
  const { host, by, peer, sender, request } = call
  const query = decodeQuery(request) ?? refuseUnknown(host, request)
  if (query.type !== 'machine') host.kv.checkBuiltIn(query.type)
  if (query.type === 'rowsOf') return await answerMany(call, query)
  if ('key' in query) checkKey(query.key, host.options.limits)
  const { access } = host
  const needs = rightsForQuery(query)
  const check = (): void => {
    // The peer that showed a token may lose its own rights during a long poll.
    if (by !== peer && isToken(by)) access.checkMayShowTokens(peer)
    access.check(by, needs)
  }
  check()
  // Only for a long poll, because a peer's signal is created when it is read.
  const signal = 'waitMs' in query ? sender.signal : undefined
  const found = await ask(call, query, { by, signal, check })
  if (isLargeAnswer(query.type, found)) await turnToEncode(host)
  return withLeaderHint(host, encodeResponse(query.type, found))
}

/** A large response always waits, because it is encoded some reactions later. Many that are ready at once would all find time left. */
const turnToEncode = ({ node, member }: RequestHost): Promise<void> => node.scheduler.lastTurn(member.namespace)

/** Reads many keys. Those that the peer may not read, or that are not valid, are refused alone. */
async function answerMany (call: Call, query: Query<'rowsOf'>): Promise<Answer> {
  const { host, by } = call
  const { access } = host
  access.checkUnread(by, 'read', () => query.keys.length <= SMALL_READ_KEYS)
  const holdsAll = access.holdsAll(by, 'read')
  const checked = partitionInTurns(query.keys, key => {
    checkKey(key, host.options.limits)
    if (!holdsAll) access.check(by, [{ role: 'read', key }])
  }, host.node.scheduler.serving(host.member.namespace))
  const { accepted: keys, refused } = isPromise(checked) ? await checked : checked
  if (keys.length === 0) return encodeResponse('rowsOf', { rows: [], refused, revision: 0, age: Infinity })
  const check = (): void => {
    try {
      if (!access.holdsAll(by, 'read')) access.check(by, keys.map(key => ({ role: 'read', key })))
    } catch (cause) {
      throw new UnavailableError('The rights of the caller have changed during a read: try again', { cause })
    }
  }
  const found = await ask<'rowsOf'>(call, { ...query, keys }, { by, check })
  if (isLargeAnswer('rowsOf', found)) await turnToEncode(host)
  // Large values may not all fit into the response. It then ends before the refusals that come later.
  const count = found.rows.length + found.refused.length
  const own = count === keys.length ? refused : refused.filter(({ position }, i) => position - i <= count)
  return withLeaderHint(host, encodeResponse('rowsOf', { ...found, refused: bothRefused(own, found.refused) }))
}

/**
 * A peer without the right to read gets only the leader and itself, without names, because a member that was removed must be able to find
 * that out.
 */
async function members ({ host, by, peer: from, options }: Call, { name }: Body<'members'>): Promise<Answer> {
  const { access, member, node } = host
  const group = member.group ?? await member.whenGroup(options.timeoutMs, options.signal)
  if (name !== undefined && access.isMember(from)) node.names.heard(from, name)
  if (access.mayRead(by)) return { memberList: memberList(host, group, node.names) }
  const list = memberList(host, group)
  return { memberList: { ...list, members: list.members.filter(({ peer }) => peer === by || peer === list.leader) } }
}

const isLeaving = (by: string, body: Body<'changeMembers'>): boolean =>
  body.leaving === true && decodeChanges(body).every(({ op, peer }) => op === 'remove' && peer === by)

/** Every peer may remove itself. */
function mayChangeMembers ({ host, by }: Call, body: Body<'changeMembers'>): void {
  if (!isLeaving(by, body)) host.access.checkAdmin(by, 'change the members')
}

async function changeMembers ({ host, by, options }: Call, body: Body<'changeMembers'>): Promise<Answer> {
  const [changes, leaving] = [decodeChanges(body), isLeaving(by, body)]
  // A change stays in the log for good, and every member must be able to decode it.
  for (const { peer, incarnation = '' } of changes) {
    checkPeer(peer, 'the peer of a membership change')
    if (incarnation !== '') checkIncarnation(incarnation)
  }
  const { expectedIndex, force } = body
  return { index: { index: await host.admin.changeMembers(changes, { ...options, expectedIndex, force, leaving }) } }
}

async function ready ({ host, options }: Call, { group, withoutSplit }: Body<'ready'>): Promise<Answer> {
  if (group) return { readiness: await host.admin.readiness(options) }
  return { readiness: await whenReady(host, host.cluster, { timeoutMs: options.timeoutMs * 0.9, withoutSplit }) }
}

function deleted ({ host, peer, request }: Call): Answer {
  return request.clusterId === undefined ? refuseUnknown(host, request) : noted(host.membership?.heardOfDeletion(peer))
}

/** With `faultTolerance`, the leader reports how many voters may fail. Without it, a peer asks for that. */
function mayAskForHealth ({ host, peer }: Call, body: Body<'groupHealth'>): void {
  if (safetyFromWire(body) === undefined) host.access.checkAnyRead(peer, 'see how the group stands')
}

function groupHealth ({ host: { access, member, membership }, peer }: Call, body: Body<'groupHealth'>): Answer {
  const told = safetyFromWire(body)
  if (told !== undefined) membership?.health.heard(peer, told)
  const safety = safetyOnWire(told === undefined && member.leading ? membership?.health.safety : undefined)
  return { groupHealth: { ...safety, uptime: access.isMember(peer) ? membership?.uptime.encode() : undefined } }
}

async function changePolicy ({ host, options }: Call, { expectedIndex, ...edit }: Body<'changePolicy'>): Promise<Answer> {
  checkEdit(edit)
  const index = await host.admin.changePolicy(edit, expectedIndex, options)
  const { access } = host
  return { index: { index, admitsAll: access.admitsAll, bypassesRole: access.bypassesRole(edit) } }
}

async function readSnapshot ({ host, options }: Call, { id, chunk, mayStream, close }: Body<'readSnapshot'>): Promise<Answer> {
  const { snapshots } = host
  const text = (manifest: string): Answer => ({ snapshotPart: { manifest, data: new Uint8Array(0) } })
  if (id === undefined) {
    const reader = await snapshots.take(options, { mayStream: mayStream === true })
    return text(encodeSnapshotFacts({ ...reader, poolSettings: host.options.poolSettings?.() }))
  }
  if (close === true) {
    snapshots.closeStream(id)
    return text('')
  }
  const part = await snapshots.chunk(id, chunk)
  return 'digest' in part ? text(JSON.stringify(part)) : { snapshotPart: { manifest: '', data: part as Uint8Array<ArrayBuffer> } }
}

async function readPolicy ({ host: { member, reads, callLeader }, options }: Call): Promise<Answer> {
  const here = async (group: GroupHandle): Promise<NonNullable<Answer['policy']>> => {
    const { configuration, configurationIndex } = group.status()
    return { text: encodePolicy(policyForClients(policyOf(configuration))), configurationIndex }
  }
  if (!reads.isBehind || !isFirstHop(options)) {
    return { policy: await here(member.group ?? await member.whenGroup(options.timeoutMs, options.signal)) }
  }
  const policy = await callLeader({
    what: 'a look at the policy',
    write: false,
    here,
    action: { readPolicy: {} },
    read: (response, peer) => requireField(response.policy, 'a policy', peer)
  }, options)
  return { policy }
}

async function transfer ({ host, options }: Call, { peer }: Body<'transfer'>): Promise<Answer> {
  await host.transfer(peer, options)
  return { index: { index: host.member.group?.status().commit ?? 0 } }
}

async function join ({ host, peer, options }: Call, signed: Body<'join'>): Promise<Answer> {
  const { access, member, node, admin } = host
  // A member that forwards a request has counted it already. Other peers only claim that they forward one.
  if (isFirstHop(options) || !access.isMember(peer)) node.joins.enter(peer, member.namespace)
  // Hundreds of admissions would take the time of the openings. A refusal at once would only bring the next request.
  const busy = (): Error => new BusyError('This node is still loading its namespaces: ask again later')
  const isLoaded = (): true | undefined => !node.openings.hasBacklog || undefined
  if (node.openings.hasBacklog) await member.until(isLoaded, options.timeoutMs / 2, undefined, busy, host.options.timings.heartbeatMs)
  return { joined: await admin.admit(signed, options) }
}

async function exchangePeers ({ host: { access, formation, member, writes, options, peers }, peer }: Call): Promise<Answer> {
  return {
    peerList: {
      peers: await peers.known(peer),
      clusterId: member.groupId ?? new Uint8Array(0),
      configurationIndex: member.group?.status().committedConfigurationIndex ?? 0,
      committed: writes.committed,
      waitsFor: member.group && access.waitsFor,
      electionMs: Math.ceil(options.timings.electionMs),
      missingPath: member.groupId === undefined ? formation.missingPath : undefined,
      ...(member.leader === undefined ? {} : { leader: member.leader.toString() })
    }
  }
}

async function formation ({ host, peer }: Call, { message }: Body<'formation'>): Promise<Answer> {
  const answer = present(await host.formation.handle(peer, message), `${host.member.namespace} is closing on this node: ask another`)
  return { formation: { message: answer as Uint8Array<ArrayBuffer> } }
}
