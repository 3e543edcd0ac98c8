import { isPromise } from '../../../base/realms.js'
import {
  InvalidArgumentError, NamespaceDeletedError, NotAuthorizedError, RaftMeshError, UnavailableError, UnknownNamespaceError
} from '../../../errors.js'
import { encodeSnapshotFacts } from '../../../backup/backup.js'
import { equalBytes } from '../../../base/bytes.js'
import { commandSetOf, NEEDED_SETS } from '../../../base/command-set.js'
import { checkIncarnation, decodeChanges } from '../../../protocol/member-changes.js'
import { guestError } from '../member-state.js'
import { answerForPool } from './pool-requests.js'
import { safetyFromWire, safetyOnWire } from '../membership/group-health.js'
import { whenReady } from './when-ready.js'
import { rightsForQuery } from '../../../access/kv-rights.js'
import { checkEdit, policyOf } from '../../../access/policy-edits.js'
import { encodePolicy, isToken, policyForClients } from '../../../access/policy.js'
import { checkCommand, checkKey } from '../../../api/kv-limits.js'
import { checkPeer } from '../../../api/options.js'
import { deletedError, mayHideDeletion } from '../../../protocol/deletion.js'
import { memberList } from '../../../protocol/group-view.js'
import { isFirstHop } from '../../../protocol/leader-call.js'
import { PendingWrite } from '../../../protocol/pending-write.js'
import { decodeQuery, encodeResponse } from '../../../protocol/query-codec.js'
import { bothRefused, partitionInTurns } from '../../../protocol/refused-items.js'
import { MAX_TIMEOUT_MS, requireField } from '../../../protocol/requests.js'
import { FailedMemberError } from '../../../protocol/retry.js'
import { memberId } from '../../../wire/index.js'
import { fitResults, WriteChecks } from './write-checks.js'
import type { GroupHandle } from '../../../engine/index.js'
import type { LeaveOptions } from './leaving.js'
import type { MemberParts } from './member-parts.js'
import type { OpenGroup } from '../open-group.js'
import type { ClusterStats } from '../../../api/api.js'
import type { NodeContext } from '../../context/node-context.js'
import type { RequestOptions } from '../../../protocol/leader-call.js'
import type { Query } from '../../../protocol/queries.js'
import type { Proposed } from '../../../protocol/proposed.js'
import type { Request, Response } from '../../../wire/index.js'

/** The member that serves the requests of peers for one namespace. */
export interface RequestHost extends MemberParts {
  readonly cluster: { stats: () => ClusterStats }
  readonly openGroup: OpenGroup | undefined
  leave: (options: LeaveOptions) => Promise<void>
}

/** The peer that sent a request. */
export interface RequestSender { readonly peer: string, readonly signal?: AbortSignal }

type Answer = Omit<Response, 'id'>
/** `by`: the peer whose rights decide. It is not the sender if a member forwarded the request. */
interface Caller { readonly by: string, readonly peer: string, readonly sender: RequestSender }
type Handler<T> = (host: RequestHost, body: T, options: RequestOptions, sender: Caller) => Promise<Answer>

/** The parts of this node that serve requests which are for no single namespace. */
export type ServingNode = Pick<NodeContext, 'exchange' | 'balancer' | 'deletions' |
  'backupReceivers' | 'health' | 'introductions' | 'isOperator' | 'objectionsToStop' | 'pools' | 'self' | 'space'
>

/** Carries out a request of a peer. It may be for any namespace of this node, or for none. */
export async function serve (
  hosts: ReadonlyMap<string, RequestHost>, node: ServingNode, request: Omit<Request, 'id'>, from: RequestSender
): Promise<Answer> {
  const { exchange, balancer, deletions, introductions } = node
  if (request.diskReport !== undefined) {
    node.space?.reports.heard(from.peer, request.diskReport)
    return {}
  }
  if (request.healthReport !== undefined) {
    if (node.health === undefined) throw new UnavailableError('This node hosts no groups, so it has no health to report')
    return { healthReport: node.health.answer(from.peer, request.healthReport) }
  }
  if (request.compact !== undefined) return compact(node, request.compact.start, request.operatorToken, from)
  if (request.poolQuestion !== undefined) {
    const checkRights = (): void => { checkOperator(node, request.operatorToken, from, 'ask it about its pool') }
    return { outstanding: await answerForPool(node.pools, request.poolQuestion, checkRights) }
  }
  if (request.safeToStop !== undefined) return await safeToStop(node, request.operatorToken, from)
  if (request.leaderLoad !== undefined) {
    if (balancer === undefined) throw new UnavailableError('This node does not balance leaders')
    return { leaderLoad: balancer.answer(from.peer, request.leaderLoad) }
  }
  if (request.meet !== undefined) return { met: await exchange.answer(from.peer, { namespace: request.namespace, meet: request.meet }) }
  if (request.findHosts !== undefined) return { hosts: { peers: exchange.hostsAt(from.peer, request.findHosts.places) } }
  if (request.stopHosting !== undefined) {
    exchange.stoppedHosting(from.peer, request.stopHosting.places)
    return {}
  }
  if (request.readKnownGroup !== undefined) return { knownGroup: { report: exchange.known.reportAt(request.readKnownGroup.places) } }
  if (request.introduce !== undefined && introductions !== undefined) {
    return { introduction: await introductions.introduce(from.peer, request.introduce) }
  }
  if (request.dialBack !== undefined && introductions !== undefined) {
    await introductions.dialBack(from.peer, request.dialBack)
    return {}
  }
  if (request.backupPiece !== undefined) {
    const receive = node.backupReceivers?.get(request.backupPiece.pool)
    if (receive === undefined) throw new UnavailableError('This node does not host that pool now: try again when it does')
    await receive(request.backupPiece)
    return {}
  }
  if (request.readDeletion !== undefined) {
    return request.clusterId?.length === 32 && await deletions?.has(request.clusterId) === true ? { deleted: {} } : {}
  }
  const host = hosts.get(request.namespace)
  try {
    return await handleRequest(host?.member.isDeleted === true ? undefined : host, request, from)
  } catch (error) {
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
  host: RequestHost | undefined, { namespace, clusterId, exchangePeers }: Omit<Request, 'id'>, error: Error, { deletions }: ServingNode
): Promise<boolean> {
  const own = host?.member.groupId
  if (clusterId === undefined) {
    if (exchangePeers === undefined) return false
    return host === undefined ? await deletions?.hasName(namespace) === true : host.member.isDeleted
  }
  if (own !== undefined && equalBytes(own, clusterId)) return host?.member.isDeleted === true
  return clusterId.length === 32 && mayHideDeletion(error) && await deletions?.has(clusterId) === true
}

/** Checks the rights for a request that concerns all namespaces of the node. A role in one of them is not enough. */
function checkOperator ({ self, isOperator }: ServingNode, token: string | undefined, from: RequestSender, action: string): void {
  if (from.peer === self.toString() || (token !== undefined && isOperator(token))) return
  throw new NotAuthorizedError(`Only the operator of a node may ${action}: run the command on its machine with --data DIR, ` +
    'or pass its operator token with --token-file')
}

async function safeToStop (node: ServingNode, token: string | undefined, from: RequestSender): Promise<Answer> {
  checkOperator(node, token, from, 'ask whether it may stop')
  const missing = (await node.objectionsToStop()).map(({ namespace = 'node', why }) => `${namespace}: ${why}`)
  return { outstanding: { missing, copies: 0, alarms: [], isMember: false, isKnown: false } }
}

function compact (node: ServingNode, start: boolean, token: string | undefined, from: RequestSender): Answer {
  checkOperator(node, token, from, 'compact it')
  const { space } = node
  if (space === undefined) throw new UnavailableError('This node has no data directory, so it has nothing to compact')
  return { compaction: space.compaction(start) }
}

/** Carries out a request of a peer for one namespace. The peer gets the error if this throws. */
export async function handleRequest (host: RequestHost | undefined, request: Omit<Request, 'id'>, from: RequestSender): Promise<Answer> {
  if (host === undefined) throw new UnknownNamespaceError(`This node does not host ${request.namespace.slice(0, 255)}: ask another`)
  const { member, membership } = host
  if (!membership.isReady && member.damage !== undefined) throw new UnavailableError(member.damage)
  // Requests can arrive while `join` still loads the namespace.
  if (!membership.isReady) throw new UnavailableError(`${member.namespace} is being loaded on this node: ask another, or again in a moment`)
  const sender = resolveCaller(host, request, from)
  const options: RequestOptions = {
    timeoutMs: request.timeoutMs > 0 ? Math.min(request.timeoutMs, MAX_TIMEOUT_MS) : host.options.requestMs,
    // There is no signal, because a signal for each request costs more than a wait that nobody needs any more. The timeout ends that wait.
    // Any peer may claim that it has forwarded the request. The only effect is that it is not forwarded again.
    forwarded: request.forwarded && request.relayed !== true,
    asIntermediary: request.relayed === true,
    // Set for members too, because the member that gets this next may know already that the caller was removed.
    origin: sender.by
  }
  if (request.formation !== undefined) return await formation(host, request.formation, options, sender)
  if (request.exchangePeers !== undefined) return await exchangePeers(host, sender)
  if (request.readGroupFacts !== undefined) return { groupFacts: membership.merger.witness() }
  // The requests above are how nodes find out which groups exist. All others are for one group.
  if (request.clusterId !== undefined) member.checkGroup(request.clusterId)
  if (request.removed !== undefined) {
    membership.suspect(sender.peer)
    return {}
  }
  if (request.deleted !== undefined && request.clusterId !== undefined) {
    membership.heardOfDeletion(sender.peer)
    return {}
  }
  if (request.stats !== undefined) {
    membership.access.checkAnyRead(sender.by, 'see the state of this member')
    return { stats: { json: JSON.stringify(host.cluster.stats()) } }
  }
  if (request.groupHealth !== undefined) return groupHealth(host, request.groupHealth, sender)
  if (request.readSnapshot !== undefined && member.isDirectoryLost) return await readSnapshot(host, request.readSnapshot, options, sender)
  const { failure } = member
  if (failure !== undefined && !(failure instanceof NamespaceDeletedError)) {
    throw new FailedMemberError(`${member.namespace} has failed on this node (${failure.message}): ask another member`, { cause: failure })
  }
  member.checkOpen()
  if (request.leave !== undefined) return await leave(host, request.leave, options, sender)
  if (request.ready?.group === false) return await ready(host, request.ready, options, sender)
  // The caller would wait for this node, while the members could answer at once.
  if (member.isGuest) throw guestError(member.namespace)
  return await handleForGroup(host, request, options, sender)
}

/** Carries out a request that needs a member. */
function handleForGroup (
  host: RequestHost, request: Omit<Request, 'id'>, options: RequestOptions, sender: Caller
): Answer | Promise<Answer> {
  const { propose } = request
  if (propose !== undefined) return (propose.kv ? proposeToKv : proposeToMachine)(host, propose.command, options, sender.by)
  const query = decodeQuery(request)
  if (query !== undefined) return answer(host, query, options, sender)
  if (request.barrier !== undefined) return barrier(host, request.barrier, options, sender)
  if (request.members !== undefined) return members(host, request.members, options, sender)
  if (request.changeMembers !== undefined) return changeMembers(host, request.changeMembers, options, sender)
  if (request.changePolicy !== undefined) return changePolicy(host, request.changePolicy, options, sender)
  if (request.readPolicy !== undefined) return readPolicy(host, request.readPolicy, options, sender)
  if (request.transfer !== undefined) return transfer(host, request.transfer, options, sender)
  if (request.join !== undefined) return join(host, request.join, options, sender)
  if (request.ready !== undefined) return ready(host, request.ready, options, sender)
  if (request.verify !== undefined) return verify(host, request.verify, options, sender)
  if (request.destroy !== undefined) return destroy(host, request.destroy, options, sender)
  if (request.knownCommands !== undefined) return knownCommands(host, request.knownCommands, sender)
  if (request.stopping !== undefined) return stopping(host, request.stopping, options, sender)
  if (request.readDigest !== undefined) return readDigest(host, request.readDigest, sender)
  if (request.backupReport !== undefined) return backupReport(host, request.backupReport, sender)
  if (request.memberClocks !== undefined) return memberClocks(host, request.memberClocks, sender)
  if (request.readSnapshot !== undefined) return readSnapshot(host, request.readSnapshot, options, sender)
  throw new InvalidArgumentError('The request holds nothing that this version knows: upgrade this node, or ask another')
}

/**
 * Finds out whose rights decide. A request that a member has forwarded needs the rights of its caller. They are checked again here,
 * because that member may not know yet that they were withdrawn. Peers that are not members cannot name another caller,
 * except by showing its access token.
 */
function resolveCaller (host: RequestHost, request: Omit<Request, 'id'>, sender: RequestSender): Caller {
  const { forwarded, origin, operatorToken, accessToken, forPool } = request
  const { peer } = sender
  const { access } = host.membership
  if (accessToken !== undefined) return { by: access.checkToken(peer, accessToken), peer, sender }
  const isOperator = operatorToken !== undefined && host.node.isOperator(operatorToken)
  if (isOperator || (forPool === true && access.mayActForPool(peer))) return { by: host.node.self.toString(), peer, sender }
  const isForOther = forwarded && origin !== undefined && origin !== '' && access.isMember(peer)
  return { by: isForOther ? origin : peer, peer, sender }
}

/** Names the leader in the response of a follower, so that the caller can go there at once next time. */
function withLeaderHint ({ member: { leading, leader } }: RequestHost, body: Answer): Answer {
  return leading || leader === undefined ? body : { leader: leader.toString(), ...body }
}

async function proposeToMachine (host: RequestHost, command: Uint8Array, options: RequestOptions, by: string): Promise<Answer> {
  const { access } = host.membership
  if (host.options.machine === undefined) {
    throw new InvalidArgumentError(`${host.member.namespace} has the built-in KV: use set, delete or batch, not apply`)
  }
  checkCommand(command, host.options.limits)
  access.checkApply(by)
  return answerToWrite(host, await host.operations.propose(PendingWrite.of(command), false, options))
}

async function proposeToKv (host: RequestHost, bytes: Uint8Array, options: RequestOptions, by: string): Promise<Answer> {
  const { access } = host.membership
  host.kv.checkBuiltIn('the commands of the KV')
  // Checked before the command is decoded, because decoding costs work that a peer without any right must not be able to cause. A peer
  // that still has leases may want to give them up.
  if ((host.kv.state?.leasesOf(by) ?? 0) === 0) access.check(by, [{ role: 'write', some: 'write' }])
  const checks = new WriteChecks(host, by)
  const checking = host.operations.arrivals.inTurn(by, checks.check(bytes, options))
  const write = isPromise(checking) ? await checking : checking
  host.workers.serves(by)
  if (write.commands.length === 0) return answerToWrite(host, write.settle())
  const leaseOwner = checks.grantsLease ? access.ownerFor(by) : undefined
  // An older leader refuses a peer that has lost its role. So this member forwards what the peer gives up in its own name. A newer leader
  // must know the caller, to keep its writes in order.
  const isInOwnName = checks.givingUp === write.commands.length && !host.member.leading &&
    commandSetOf(host.member.group?.status().configuration ?? {}) < NEEDED_SETS.givingUp
  const checked = isInOwnName ? { ...options, origin: undefined } : options
  const done = await host.operations.propose(write, true, leaseOwner === undefined ? checked : { leaseOwner, ...checked })
  return answerToWrite(host, fitResults(done))
}

function answerToWrite (host: RequestHost, { index, result, refused }: Proposed): Answer {
  return withLeaderHint(host, { proposed: { index, result: result as Uint8Array<ArrayBuffer>, refused: refused?.slice() ?? [] } })
}

async function answer (host: RequestHost, query: Query, options: RequestOptions, { by, peer, sender }: Caller): Promise<Answer> {
  host.kv.checkBuiltIn(query.type)
  if (query.type === 'rowsOf') return await answerMany(host, query, options, by)
  if ('key' in query) checkKey(query.key, host.options.limits)
  const { access } = host.membership
  const needs = rightsForQuery(query)
  const check = (): void => {
    // The peer that showed a token may lose its own rights during a long poll.
    if (by !== peer && isToken(by)) access.checkMayShowTokens(peer)
    access.check(by, needs)
  }
  check()
  // Only for a long poll, because a peer's signal is created when it is read.
  const signal = 'waitMs' in query ? sender.signal : undefined
  const found = await host.queries.ask(query, options, { by, signal, check })
  return withLeaderHint(host, encodeResponse(query.type, found))
}

/** Reads many keys. Those that the peer may not read, or that are not valid, are refused alone. */
async function answerMany (host: RequestHost, query: Query<'rowsOf'>, options: RequestOptions, by: string): Promise<Answer> {
  const { access } = host.membership
  access.check(by, [{ role: 'read', some: 'read' }])
  const holdsAll = access.holdsAll(by, 'read')
  const checked = partitionInTurns(query.keys, key => {
    checkKey(key, host.options.limits)
    if (!holdsAll) access.check(by, [{ role: 'read', key }])
  }, host.node.checkSlice)
  const { accepted: keys, refused } = isPromise(checked) ? await checked : checked
  if (keys.length === 0) return encodeResponse('rowsOf', { rows: [], refused, revision: 0, age: Infinity })
  const check = (): void => {
    try {
      if (!access.holdsAll(by, 'read')) access.check(by, keys.map(key => ({ role: 'read', key })))
    } catch (cause) {
      throw new UnavailableError('The rights of the caller have changed during a read: try again', { cause })
    }
  }
  const found = await host.queries.ask({ ...query, keys }, options, { by, check })
  // Large values may not all fit into the response. It then ends before the refusals that come later.
  const count = found.rows.length + found.refused.length
  const own = count === keys.length ? refused : refused.filter(({ position }, i) => position - i <= count)
  return withLeaderHint(host, encodeResponse('rowsOf', { ...found, refused: bothRefused(own, found.refused) }))
}

const barrier: Handler<unknown> = async (host, _body, options, { by }) => {
  host.membership.access.checkAnyRead(by, 'ask for a barrier')
  return { index: await host.operations.latest(options) }
}

/**
 * A peer without the right to read gets only the leader and itself, without names, because a member that was removed must be able to find
 * that out.
 */
const members: Handler<NonNullable<Request['members']>> = async ({ member, membership, node }, { name }, options, { by, peer: from }) => {
  const group = member.group ?? await member.whenGroup(options.timeoutMs, options.signal)
  if (name !== undefined && membership.access.isMember(from)) node.names.heard(from, name)
  if (membership.access.mayRead(by)) return { memberList: memberList(membership, group, node.names) }
  const list = memberList(membership, group)
  return { memberList: { ...list, members: list.members.filter(({ peer }) => peer === by || peer === list.leader) } }
}

const changeMembers: Handler<NonNullable<Request['changeMembers']>> = async (host, body, options, { by }) => {
  const { access } = host.membership
  if (body.leaving !== true) access.checkAdmin(by, 'change the members')
  const changes = decodeChanges(body)
  const leaving = body.leaving === true && changes.every(({ op, peer }) => op === 'remove' && peer === by)
  if (!leaving) access.checkAdmin(by, 'change the members')
  // A change stays in the log for good, and every member must be able to decode it.
  for (const { peer, incarnation = '' } of changes) {
    checkPeer(peer, 'the peer of a membership change')
    if (incarnation !== '') checkIncarnation(incarnation)
  }
  const { expectedIndex, force } = body
  return { index: { index: await host.operations.changeMembers(changes, { ...options, expectedIndex, force, leaving }) } }
}

const ready: Handler<NonNullable<Request['ready']>> = async (host, { group, withoutSplit }, options, { by }) => {
  host.membership.access.checkAnyRead(by, 'ask whether the group is ready')
  if (group) return { readiness: await host.operations.readiness(options) }
  return { readiness: await whenReady(host, { timeoutMs: options.timeoutMs * 0.9, withoutSplit }) }
}

const leave: Handler<NonNullable<Request['leave']>> = async (host, { force }, options, { by }) => {
  host.membership.access.checkAdmin(by, 'have this member leave')
  await host.leave({ timeoutMs: options.timeoutMs * 0.9, force })
  return {}
}

/** With `faultTolerance`, the leader reports how many voters may fail. Without it, a member asks for that. */
function groupHealth ({ member, membership }: RequestHost, body: NonNullable<Request['groupHealth']>, { peer }: Caller): Answer {
  const told = safetyFromWire(body)
  const { access, health } = membership
  if (told === undefined) access.checkAnyRead(peer, 'see how the group stands')
  else health.heard(peer, told)
  const safety = safetyOnWire(told === undefined && member.leading ? health.safety : undefined)
  return { groupHealth: { ...safety, uptime: access.isMember(peer) ? membership.uptime?.encode() : undefined } }
}

const verify: Handler<unknown> = async (host, _body, options, { by }) => {
  host.membership.access.checkAdmin(by, 'have the members check their data')
  return { verified: { json: JSON.stringify(await host.operations.verify(options)) } }
}

const destroy: Handler<unknown> = async (host, _body, options, { by }) => {
  host.membership.access.checkAdmin(by, 'delete the namespace')
  await host.operations.destroy(options)
  return { deleted: {} }
}

function knownCommands ({ membership }: RequestHost, known: NonNullable<Request['knownCommands']>, { peer }: Caller): Answer {
  checkIncarnation(known.incarnation)
  membership.commandSets?.heard(memberId(peer, known.incarnation), known.commandSet)
  return {}
}

/** Only the sender's own member counts, so no peer can take the vote of another one. */
const stopping: Handler<NonNullable<Request['stopping']>> = async ({ membership }, { incarnation }, { timeoutMs }, { peer }) => {
  checkIncarnation(incarnation)
  await membership.takeStopNotice(memberId(peer, incarnation), timeoutMs)
  return {}
}

function readDigest ({ member, membership, openGroup }: RequestHost, { index }: { index: number }, { peer }: Caller): Answer {
  if (!membership.access.isMember(peer)) throw new NotAuthorizedError(`Only members of ${member.namespace} may compare their states`)
  if (openGroup === undefined) throw new UnavailableError(`${member.namespace} has no state on this node now: ask another member`)
  return { stateDigest: openGroup.scrubber.digestAt(index) }
}

function memberClocks ({ member, membership, kv }: RequestHost, clocks: NonNullable<Request['memberClocks']>, { peer }: Caller): Answer {
  if (!membership.access.isMember(peer)) throw new NotAuthorizedError(`Only members of ${member.namespace} may compare their clocks`)
  return { memberClocks: kv.compareClocks(clocks) }
}

function backupReport (host: RequestHost, report: NonNullable<Request['backupReport']>, { peer }: Caller): Answer {
  const { member: { namespace }, membership } = host
  if (!membership.access.isMember(peer)) throw new NotAuthorizedError(`Only members of ${namespace} may report on its backups`)
  const backups = host.openGroup?.openBackups()
  if (backups === undefined) throw new UnavailableError(`${namespace} has no state on this node now: ask another member`)
  return { backupReport: backups.answer(peer, report) }
}

const changePolicy: Handler<NonNullable<Request['changePolicy']>> = async (host, { expectedIndex, ...edit }, options, { by }) => {
  host.membership.access.checkAdmin(by, 'change the policy')
  checkEdit(edit)
  return { index: { index: await host.operations.changePolicy(edit, expectedIndex, options) } }
}

/** For a backup. It contains everything, also the secrets of sessions, so it needs the right to everything. */
const readSnapshot: Handler<NonNullable<Request['readSnapshot']>> = async (host, { id, chunk }, options, { by }) => {
  const { snapshots, membership } = host
  membership.access.checkAdmin(by, 'take a backup')
  if (id !== undefined) return { snapshotPart: { manifest: '', data: await snapshots.chunk(id, chunk) as Uint8Array<ArrayBuffer> } }
  const manifest = encodeSnapshotFacts({ ...await snapshots.take(options), poolSettings: host.options.poolSettings?.() })
  return { snapshotPart: { manifest, data: new Uint8Array(0) } }
}

const readPolicy: Handler<unknown> = async ({ member, membership, operations }, _body, options, { by }) => {
  membership.access.checkAdmin(by, 'see the policy')
  const here = async (group: GroupHandle): Promise<NonNullable<Answer['policy']>> => {
    const { configuration, configurationIndex } = group.status()
    return { text: encodePolicy(policyForClients(policyOf(configuration))), configurationIndex }
  }
  if (!operations.isBehind || !isFirstHop(options)) {
    return { policy: await here(member.group ?? await member.whenGroup(options.timeoutMs, options.signal)) }
  }
  const policy = await operations.callLeader({
    what: 'a look at the policy',
    write: false,
    here,
    action: { readPolicy: {} },
    read: (response, peer) => requireField(response.policy, 'a policy', peer)
  }, options)
  return { policy }
}

const transfer: Handler<NonNullable<Request['transfer']>> = async (host, { peer }, options, { by }) => {
  host.membership.access.checkAdmin(by, 'hand leadership over')
  await host.operations.transfer(peer, options)
  return { index: { index: host.member.group?.status().commit ?? 0 } }
}

const join: Handler<NonNullable<Request['join']>> = async ({ member, membership, node, operations }, signed, options, sender) => {
  // A member that forwards a request has counted it already. Other peers only claim that they forward one.
  if (isFirstHop(options) || !membership.access.isMember(sender.peer)) node.joins.enter(sender.peer, member.namespace)
  return { joined: await operations.admit(signed, options) }
}

const exchangePeers = async ({ member, membership }: RequestHost, sender: RequestSender): Promise<Answer> => {
  const known = await membership.peers.known(sender.peer)
  return {
    peerList: {
      peers: known,
      clusterId: member.groupId ?? new Uint8Array(0),
      configurationIndex: member.group?.status().committedConfigurationIndex ?? 0,
      missingPath: member.groupId === undefined ? membership.missingPath : undefined,
      ...(member.leader === undefined ? {} : { leader: member.leader.toString() })
    }
  }
}

const formation: Handler<NonNullable<Request['formation']>> = async ({ member, membership }, { message }, _options, sender) => {
  const answer = await membership.formationMessage(sender.peer, message)
  if (answer === undefined) throw new UnavailableError(`${member.namespace} is closing on this node: ask another`)
  return { formation: { message: answer as Uint8Array<ArrayBuffer> } }
}
