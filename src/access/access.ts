import { raceSignal } from 'race-signal'
import { MembershipError, NotAuthorizedError, UnavailableError } from '../errors.js'
import { LogLimit, PolicyOp } from '../wire/index.js'
import { allMembers, peerPart } from '../requests/protocol/group-view.js'
import { atLeast, bestRole, decodePolicy, denyingRule, emptyPolicy, EVERYBODY, isToken, leastRoleWithin, roleAt } from './policy.js'
import { NO_RIGHTS, PooledPolicy } from './pooled-policy.js'
import { RemoteClients } from './remote-clients.js'
import { describeBypass, describeOpenKeys, isLimited } from './role-bypass.js'
import { prefixAround, recipeOf, ruleAdvice, scopeAdvice } from './scopes.js'
import { expiryOf, principalOf } from './tokens.js'
import { showKey } from '../api/validate.js'
import { shell } from '../base/shell.js'
import type { AdmissionFunction } from '../api/api.js'
import type { RequiredRight } from './kv-rights.js'
import type { PolicyEdit } from './policy-edits.js'
import type { Policy, Role, RoleRule } from './policy.js'
import type { PeerRules } from './pooled-policy.js'
import type { ResolvedJoinOptions } from '../api/options.js'
import type { Clock } from '../base/async/clock.js'
import type { JoinClaim } from '../formation/index.js'
import type { KeySpan } from '../machine/types.js'
import type { Configuration } from '../raft/types.js'

export interface AccessPorts {
  readonly namespace: string
  /** Peer id of this node. */
  readonly self: string
  readonly options: Pick<ResolvedJoinOptions, 'admission' | 'isLocalOnly' | 'keys' | 'poolRights'>
  /** Returns whether a peer is connected from another machine. Absent: none is. */
  readonly isElsewhere?: (peer: string) => boolean
  readonly clock: Clock
  readonly log: (message: string, ...details: unknown[]) => void
}

/** Shortest time between two log lines about the same peer and kind of refusal, in ms. */
const LOG_MS = 60_000
const MAX_LOGGED = 256
/** The prefix of all keys. */
const ALL = new Uint8Array(0)
/** The end of the refusal of a request that names no key, such as the one for the lease of a lock. */
const ANY_SCOPE = '. Any scope allows this, such as the queue or the lock that the caller uses'
/** The end of the refusal of a request whose keys were not read. */
const OWN_SCOPE = '. A scope for the keys or the recipe of this request is enough'

/**
 * Decides what each peer may do, according to the group's present policy. It checks every request, so a right that is withdrawn ends at
 * once, even on streams that are already open.
 */
export class Access {
  /** Number of refused requests. */
  refused = 0
  #members: ReadonlySet<string> = new Set()
  #text: string | undefined
  #policy: Policy | undefined = emptyPolicy
  /** Bounded, because an attacker can generate any number of peer ids. */
  readonly #logged: LogLimit
  /** Set for a namespace of a pool. */
  readonly #pooled: PooledPolicy | undefined
  /** Set if an admission function is all that protects the namespace. */
  readonly #remote: RemoteClients | undefined

  constructor (private readonly ports: AccessPorts) {
    this.#logged = new LogLimit(ports.clock, LOG_MS, MAX_LOGGED)
    const { admission, keys, poolRights } = ports.options
    this.#pooled = poolRights === undefined ? undefined : new PooledPolicy(poolRights)
    this.#remote = typeof admission !== 'function' || keys !== undefined || poolRights !== undefined
      ? undefined
      : new RemoteClients(ports.clock, async (peer, signal) => await isAdmitted(admission, { peer, voter: false, addresses: [] }, signal))
  }

  get isProvisional (): boolean { return this.#policy?.provisional === true }

  /** Whether any peer of any machine may join, without a key. */
  get admitsAnybody (): boolean {
    const { admission, isLocalOnly, keys } = this.ports.options
    return admission === 'open' && keys === undefined && isLocalOnly !== true && !this.isAllowList
  }

  /** Cluster id of the group that this one waits for. Undefined if it serves. */
  get waitsFor (): string | undefined { return this.#policy?.merge?.waitsFor?.clusterId }

  /** Undefined if the policy was written by a newer version and cannot be read. */
  get policy (): Policy | undefined { return this.#policy }

  /** Whether only peers on the group's list may join. Once the group has a list, it applies whatever this node's own option is. */
  get isAllowList (): boolean {
    return this.#policy === undefined || this.#policy.admission === 'allow-list' || this.ports.options.admission === 'allow-list'
  }

  /** Whether every peer that can be a client may also join. A key does not prevent that, because clients have it too. */
  get admitsAll (): boolean {
    const { admission, poolRights } = this.ports.options
    return !this.isAllowList && typeof admission !== 'function' && poolRights === undefined
  }

  /** Whether this edit leaves its peer both on the allow-list and with a limited role. The policy need not have the edit yet. */
  bypassesRole (edit: PolicyEdit): boolean {
    if (!this.isAllowList) return false
    if (edit.op === PolicyOp.SET_ROLE) return isLimited(edit) && this.isAuthorized(edit.peer)
    return edit.op === PolicyOp.AUTHORIZE && this.#policy?.roles.some(rule => rule.peer === edit.peer && isLimited(rule)) === true
  }

  /**
   * Checks an edit that changes `configuration`. Runs on the leader, because its options decide who may join.
   *
   * @throws MembershipError if the edit leaves its peer with a limited role that the peer can get around, or that limits nothing
   */
  checkRoleHolds (configuration: Configuration, edit: PolicyEdit): void {
    // This object may still have an earlier configuration than the one that is edited.
    const edited = new Access(this.ports)
    edited.update(configuration)
    const why = describeBypass(this.ports.namespace, edit, { admitsAll: edited.admitsAll, bypassesRole: edited.bypassesRole(edit) }) ??
      edited.#describeOpenKeys(edit)
    if (why !== undefined) throw new MembershipError(`The rights were not changed. ${why}`)
  }

  /** With a key and an admission function, nothing but a rule for all keys keeps a client from writing outside of its scope. */
  #describeOpenKeys (edit: PolicyEdit): string | undefined {
    const { namespace, options: { keys, poolRights } } = this.ports
    const isOpen = keys !== undefined && poolRights === undefined && !this.isAllowList
    return isOpen && this.#policy !== undefined ? describeOpenKeys(namespace, this.#policy, edit) : undefined
  }

  update (configuration: Configuration): void {
    this.#members = new Set(allMembers(configuration).map(peerPart))
    if (configuration.policy === this.#text) return
    this.#text = configuration.policy
    try {
      this.#policy = this.#text === undefined ? emptyPolicy : decodePolicy(this.#text)
    } catch (error) {
      // It is unknown what the policy allows, so nothing is allowed.
      this.#policy = undefined
      const { message } = error as Error
      this.ports.log('the policy of %s cannot be read, so only members have rights on this node: %s', this.ports.namespace, message)
    }
  }

  /** Members have all data anyway, so they may do everything. The rules are for other peers. */
  isMember (peer: string): boolean { return this.#members.has(peer) || peer === this.ports.self }

  isAuthorized (peer: string): boolean { return this.#members.has(peer) || this.#policy?.authorized.includes(peer) === true }

  /**
   * Whether this peer is believed about who the members are, when no known member responds. It must be on the group's list, or have the
   * key, or be a node of the pool.
   */
  mayVouch (peer: string): boolean {
    if (this.isAllowList) return this.isAuthorized(peer)
    const { keys, poolRights } = this.ports.options
    return keys === undefined ? poolRights?.roleOf(peer) === 'admin' : this.#mayHost(peer)
  }

  /**
   * Whether this node may use the peer as a member of the group while it is not a member itself and hears no leader. With an allow-list,
   * the peer must be on it, as soon as this node has the list.
   */
  mayServe (peer: string): boolean {
    return this.#mayHost(peer) && (!this.isAllowList || this.#members.size === 0 || this.isAuthorized(peer))
  }

  /** Whether a peer that has opened the pool may administer this namespace. It could become a node of the pool, and then do so anyway. */
  mayActForPool (peer: string): boolean {
    if (this.isAllowList || this.ports.options.poolRights?.isOpenTo(peer) !== true) return false
    return this.#policy?.roles.every(rule => rule.peer !== peer && rule.peer !== EVERYBODY) === true
  }

  /** Returns what the rights of a peer depend on. They stay the same for as long as these values do. */
  basisOf (peer: string): readonly unknown[] {
    const { policy, fallback } = this.#rulesFor(peer)
    return [this.isMember(peer), policy, fallback]
  }

  /** Whether the peer may read at least one key. */
  mayRead (peer: string): boolean { return this.isMember(peer) || atLeast(this.#best(peer), 'read') }

  /** Whether the peer has this role for all keys. */
  holdsAll (peer: string, role: 'read' | 'write'): boolean {
    return this.isMember(peer) || atLeast(this.#within(peer, { from: ALL }), role)
  }

  /**
   * Returns the name under which the leases and topics of a peer are counted. Undefined for members, which may have any number. Peers that
   * have their rights from the rule for everybody count as one, because anybody can generate more peer ids.
   */
  ownerFor (peer: string): string | undefined {
    if (this.isMember(peer)) return undefined
    if (isToken(peer)) return peer
    const { authorized = [], roles = [] } = this.#policy ?? {}
    if (authorized.includes(peer) || roles.some(rule => rule.peer === peer)) return peer
    return roles.some(rule => rule.peer === EVERYBODY) ? EVERYBODY : peer
  }

  /** Whether a lease of this owner is closed to the peer while it has no keys. That of a token is open to itself, members and admins. */
  isReserved (peer: string, owner: string | undefined): boolean {
    return owner !== undefined && owner !== peer && isToken(owner) && !this.isMember(peer) && this.#at(peer, ALL) !== 'admin'
  }

  /**
   * Checks that the peer has the role for all keys of a lease. The refusal names none of them, because the peer may not know them.
   *
   * @throws NotAuthorizedError
   */
  checkLeaseKeys (peer: string, role: 'read' | 'write', lease: number, keys: readonly Uint8Array[]): void {
    if (!this.isMember(peer) && !keys.every(key => atLeast(this.#at(peer, key), role))) throw this.leaseRefusal(peer, role, lease)
  }

  /** Returns the refusal of a lease. It is the same for every reason, so it does not tell whether the lease has keys. */
  leaseRefusal (peer: string, role: 'read' | 'write', lease: number): NotAuthorizedError {
    const who = isToken(peer) ? 'This token' : `Peer ${peer}`
    return this.#refusal(peer, role, `${who} may not use lease ${lease} in ${this.ports.namespace}: the lease is another caller's, ` +
      `or has keys for which the role ${role} is missing. Use a lease of your own`)
  }

  checkAnyRead (peer: string, what: string): void {
    if (!this.isMember(peer)) this.#need(peer, 'read', this.#best(peer), what, ALL, ANY_SCOPE)
  }

  /**
   * Refuses a large request unread if the peer has the role for no key, because such a peer must not be able to cause much work. A small
   * request passes, so that the {@link check} of its keys can name their scopes.
   *
   * @throws NotAuthorizedError, or UnavailableError for a request of any size if this node does not know the rights
   */
  checkUnread (peer: string, role: 'read' | 'write', isSmall: () => boolean): void {
    const { self, options: { poolRights } } = this.ports
    if (this.isMember(peer)) return
    const has = this.#best(peer)
    if (!atLeast(has, role) && this.#members.has(self) && poolRights?.isKnown !== false && isSmall()) return
    this.#need(peer, role, has, role, ALL, OWN_SCOPE)
  }

  /**
   * Checks the rights that a request needs. For a span, the peer needs the right to every key in it. Leaving out the others would look as
   * if they did not exist.
   *
   * @throws NotAuthorizedError
   */
  check (peer: string, needs: readonly RequiredRight[]): void {
    if (this.isMember(peer)) return
    for (const need of needs) {
      if ('key' in need) {
        const { role, key } = need
        const has = this.#at(peer, key)
        // Formatting the key for the error costs more than the rest of the check.
        if (atLeast(has, role)) continue
        this.#need(peer, role, has, `${role} ${recipeFor(peer, key) ?? showKey(key)}`, key, this.#advice(peer, needs))
      } else if ('span' in need) {
        const { role, span } = need
        const has = this.#within(peer, span)
        if (atLeast(has, role)) continue
        const what = recipeFor(peer, span.from) ?? `all keys of the range from ${showKey(span.from)}`
        this.#need(peer, role, has, `${role} ${what}`, span.from, this.#advice(peer, needs))
      } else if ('some' in need) {
        const has = this.#best(peer)
        if (atLeast(has, need.role)) continue
        this.#need(peer, need.role, has, need.some, ALL, needs.every(each => 'some' in each) ? ANY_SCOPE : this.#advice(peer, needs))
      } else this.checkAdmin(peer, need.what)
    }
  }

  /** Only a state machine of the program's own knows what its commands change. So the peer needs the right to everything. */
  checkApply (peer: string): void {
    if (!this.isMember(peer)) this.#need(peer, 'write', this.#at(peer, ALL), 'apply commands', ALL)
  }

  checkAdmin (peer: string, what: string): void {
    if (!this.isMember(peer)) this.#need(peer, 'admin', this.#at(peer, ALL), what, ALL)
  }

  /** A peer that shows tokens must be able to write all keys itself, so a token does not open a namespace to peers that are shut out. */
  checkMayShowTokens (peer: string): void { this.check(peer, [{ role: 'write', span: { from: ALL } }]) }

  /**
   * Returns the name of an access token that a peer shows.
   *
   * @throws NotAuthorizedError
   */
  checkToken (peer: string, token: string): string {
    this.checkMayShowTokens(peer)
    const principal = principalOf(token)
    if (principal !== undefined && expiryOf(principal) > this.ports.clock.wall()) return principal
    throw this.#refusal(peer, 'token', `The access token for ${this.ports.namespace} is wrong or has expired: use a valid one`)
  }

  /**
   * Checks whether a node may become a member. Runs on the leader.
   *
   * @throws NotAuthorizedError
   */
  async checkJoin (claim: Pick<JoinClaim, 'peer' | 'voter' | 'addresses'>, signal?: AbortSignal): Promise<void> {
    const { namespace, options: { admission } } = this.ports
    if (this.isAllowList && !this.isAuthorized(claim.peer)) {
      throw this.#refusal(claim.peer, 'join', `Peer ${claim.peer} may not join ${namespace}: it is not on the list of the group. ` +
        `A member must call cluster.authorize('${claim.peer}'), ` +
        shell`or run "raftmesh authorize ${namespace} ${claim.peer}"`)
    }
    this.#checkMayHost(claim.peer)
    if (typeof admission !== 'function') return
    if (!await isAdmitted(admission, claim, signal)) {
      throw this.#refusal(claim.peer, 'join', `Peer ${claim.peer} may not join ${namespace}: the leader's admission function refused it`)
    }
  }

  /** Checks whether a member or an admin may add this peer by hand. */
  checkAdd (peer: string): void {
    if (this.isAllowList && !this.isAuthorized(peer)) {
      throw new NotAuthorizedError(`Peer ${peer} may not become a member of ${this.ports.namespace}: ` +
        `it is not on the list of the group. Call cluster.authorize('${peer}') first, ` +
        shell`or run "raftmesh authorize ${this.ports.namespace} ${peer}"`)
    }
    this.#checkMayHost(peer)
  }

  #mayHost (peer: string): boolean {
    const { poolRights } = this.ports.options
    return poolRights === undefined || this.#members.has(peer) || atLeast(poolRights.roleOf(peer), 'write')
  }

  #checkMayHost (peer: string): void {
    if (this.#mayHost(peer)) return
    this.#checkRulesKnown()
    throw this.#refusal(peer, 'join', `Peer ${peer} may not become a member of ${this.ports.namespace}: ${this.#poolAdvice(peer, 'write')}`)
  }

  /** A node that loads its data, joins or was removed has no policy or an old one. Its refusal would be final for the caller. */
  #checkPolicyKnown (): void {
    const { namespace, self } = this.ports
    if (this.#members.has(self)) return
    throw new UnavailableError(`This node is no member of ${namespace} at the moment, so it does not know who has rights: ask another`)
  }

  /** A refusal would be final for the caller, although another member may know that it has the right. */
  #checkRulesKnown (): void {
    const { namespace, options: { poolRights } } = this.ports
    if (poolRights?.isKnown !== false) return
    throw new UnavailableError(`This node has not read the rules of the pool ${poolRights.pool} yet, so it cannot serve ${namespace}: ` +
      'ask another, or again when the directory has a majority')
  }

  #poolAdvice (peer: string, wanted: Role): string {
    const { pool = '' } = this.ports.options.poolRights ?? {}
    return `the pool does not give it the role ${wanted}. In its directory ${pool}, a member must call ` +
      `cluster.setRole('${peer}', '${wanted}'), ` + shell`or run "raftmesh role ${pool} ${peer} ${wanted}"`
  }

  #at (peer: string, key: Uint8Array): Role {
    const { policy, fallback } = this.#rulesFor(peer)
    return roleAt(policy, peer, key, fallback)
  }

  #within (peer: string, span: KeySpan): Role {
    const { policy, fallback } = this.#rulesFor(peer)
    return leastRoleWithin(policy, peer, span, fallback)
  }

  #best (peer: string): Role {
    const { policy, fallback } = this.#rulesFor(peer)
    return bestRole(policy, peer, fallback)
  }

  #rulesFor (peer: string): PeerRules {
    if (this.#policy === undefined) return NO_RIGHTS
    // The other group's voters read this one to find conflicts. A role for them would change the rules, which the two groups compare.
    const { toMerge, voters } = this.#policy.merge?.waitsFor ?? {}
    if (toMerge === true && voters?.includes(peer) === true) return { policy: emptyPolicy, fallback: 'read' }
    const own = { policy: this.#policy, fallback: this.#default(peer) }
    return this.#pooled?.rulesFor(peer, own) ?? own
  }

  /**
   * The role of a peer without a rule. With an allow-list, others get none: it would be of little use if everybody could write. A token
   * without a rule was revoked, or never existed.
   */
  #default (peer: string): Role {
    return isToken(peer) || (this.isAllowList ? !this.isAuthorized(peer) : this.#admitsClient(peer) !== true) ? 'none' : 'write'
  }

  /** Returns undefined while the admission function has not answered. */
  #admitsClient (peer: string): boolean | undefined {
    return this.#remote === undefined || this.ports.isElsewhere?.(peer) !== true || this.#remote.isAdmitted(peer)
  }

  /** Names the scopes of all rights that a request lacks, so that the caller does not find them one refusal at a time. */
  #advice (peer: string, needs: readonly RequiredRight[]): string {
    const missing: Array<Uint8Array | KeySpan> = []
    let denying: RoleRule | undefined
    for (const need of needs) {
      if ('key' in need && !atLeast(this.#at(peer, need.key), need.role)) missing.push(need.key)
      if (!('span' in need) || atLeast(this.#within(peer, need.span), need.role)) continue
      const scope = prefixAround(need.span)
      const rule = denyingRule(this.#rulesFor(peer).policy, peer, need.span, need.role, scope)
      if (rule === undefined || !atLeast(this.#at(peer, scope), need.role)) missing.push(need.span)
      denying ??= rule
    }
    return scopeAdvice(missing) + (denying === undefined ? '' : ruleAdvice(denying))
  }

  #need (peer: string, wanted: Role, has: Role, what: string, key: Uint8Array, advice = ''): void {
    if (atLeast(has, wanted)) return
    this.#checkPolicyKnown()
    if (isToken(peer)) {
      throw this.#refusal(peer, wanted, `This token may not ${what} in ${this.ports.namespace}: this needs the role ${wanted}, ` +
        `and the token has ${has}. Use a token with more rights${advice}`)
    }
    const { namespace, options: { poolRights } } = this.ports
    if (this.#admitsClient(peer) === undefined) {
      throw new UnavailableError(`The admission function of ${namespace} has not decided about peer ${peer} yet: try again`)
    }
    // A role in the directory would count for all namespaces of the pool.
    const isLimitedHere = poolRights?.isBanned(peer) === false && this.#policy?.roles.some(rule => rule.peer === peer) === true
    if (poolRights !== undefined && !atLeast(poolRights.roleOf(peer), wanted)) {
      this.#checkRulesKnown()
      const advice = this.#poolAdvice(peer, wanted)
      if (!isLimitedHere) throw this.#refusal(peer, wanted, `Peer ${peer} may not ${what} in ${namespace}: ${advice}`)
    }
    const where = key.byteLength === 0 ? '' : ', with { prefix } (--prefix) for some keys only'
    const message = `Peer ${peer} may not ${what} in ${this.ports.namespace}: this needs the role ${wanted}, and it has ${has}. ` +
      `A member must call cluster.setRole('${peer}', '${wanted}'), ` +
      shell`or run "raftmesh role ${namespace} ${peer} ${wanted}"` + where + advice
    throw this.#refusal(peer, wanted, message)
  }

  #refusal (peer: string, kind: string, message: string): NotAuthorizedError {
    this.refused++
    if (this.#logged.pass(`${kind} ${peer}`) !== undefined) this.ports.log('refused: %s', message)
    return new NotAuthorizedError(message)
  }
}

/** Calls the admission function. If it throws, or does not finish in time, the peer is refused. */
async function isAdmitted (
  admission: AdmissionFunction, { peer, voter, addresses }: Pick<JoinClaim, 'peer' | 'voter' | 'addresses'>, given: AbortSignal | undefined
): Promise<boolean> {
  const signal = given ?? new AbortController().signal
  if (signal.aborted) return false
  try {
    return await raceSignal((async () => await admission({ peer, voter, addresses }, { signal }))(), signal) === true
  } catch {
    return false
  }
}

/** Names the recipe that a key belongs to, if the caller is a token. The refusal of a peer names the key, and the recipe at its end. */
function recipeFor (peer: string, key: Uint8Array): string | undefined {
  const recipe = isToken(peer) ? recipeOf(key) : undefined
  if (recipe === undefined) return undefined
  return recipe.name === undefined ? 'the cron jobs' : `the ${recipe.kind} ${JSON.stringify(recipe.name)}`
}
