import { peerIdFromString } from '@libp2p/peer-id'
import { isMultiaddr } from '@multiformats/multiaddr'
import { isBytes, isPromise } from '../base/realms.js'
import { checkMachineVersion } from '../base/machine-version.js'
import { InvalidArgumentError } from '../errors.js'
import { MAX_BATCH_OPERATIONS, MAX_COMMAND_BYTES, MAX_KEY_BYTES, MAX_VALUE_BYTES } from '../base/size-limits.js'
import { checkBoolean, checkDuration, checkNumber, checkOneOf, checkOptions, checkSize, describe } from '../base/arguments.js'
import { KeyRing } from '../crypto/index.js'
import { notAKey } from '../crypto/key-ring.js'
import { resolveNodeLimits } from './node-limits.js'
import { DEFAULT_PRESET, MAX_REQUEST_MS, presets } from './presets.js'
import { resolveBackupOptions } from './backup-options.js'
import { checkAddress, describeAddress } from './address.js'
import { FORMS, parseSwitch } from '../base/values.js'
import { FOR_POOL, hooksIn } from './pool-hooks.js'
import { checkProtections } from './protections.js'
import { rememberSecret } from '../secrets.js'
import type { PoolHooks } from './pool-hooks.js'
import type {
  AdmissionFunction, BootstrapOptions, ClientOptions, HistoryOptions, JoinOptions, LimitOptions, OnSplit, Preset, RaftInit, SnapshotOptions,
  SplitFunction, TimeoutOptions
} from './api.js'
import type { ResolvedBackupOptions } from './backup-options.js'
import type { NodeLimits } from './node-limits.js'
import type { StateMachine } from '../machine/types.js'
import type { GroupTimings, SnapshotPolicy } from '../engine/loop/types.js'
import type { DiskSize } from '../storage/index.js'
import type { PeerId } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { InNumbers } from '../base/values.js'

const DAY = 24 * 60 * 60 * 1_000
const REQUEST = { min: 1, max: MAX_REQUEST_MS }

/** How much of the history of changes to keep for watches. */
export interface HistoryPolicy {
  readonly revisions: number
  /** Maximum age in ms. Infinity: no limit. */
  readonly age: number
  readonly bytes: number
}

/** Default of `bootstrap.timeout`. */
export const DEFAULT_BOOTSTRAP_MS = 10_000

/** The checked options of `join`, with all defaults. */
export interface ResolvedJoinOptions extends PoolHooks {
  readonly bootstrap: Required<Pick<BootstrapOptions, 'threshold' | 'mode'>> & {
    readonly waitForAddresses?: false
    readonly timeout: number
    readonly expect?: number
    readonly founders?: readonly string[]
  }
  readonly timings: GroupTimings
  readonly requestMs: number
  readonly snapshots: SnapshotPolicy
  readonly limits: InNumbers<LimitOptions>
  readonly history: HistoryPolicy
  /** The limits that the program has set, and that therefore do not follow the quota. */
  readonly fixedLimits?: { readonly history: boolean, readonly trailing: boolean, readonly retain: boolean }
  readonly machine?: StateMachine
  readonly machineVersion?: number | undefined
  readonly query?: JoinOptions['query']
  readonly role: 'voter' | 'learner'
  readonly maxVoters: number
  readonly minVoters: number
  readonly replaceMs: number
  readonly removeMs: number
  readonly leaseReads: boolean
  readonly repair: boolean
  readonly advertise: boolean
  readonly useDht: boolean
  readonly isOptional: boolean
  readonly keepsFailed?: boolean
  /** Whether the program has set `bootstrap.timeout`. */
  readonly hasBootstrapTimeout?: boolean
  /** Whether the program has set `timeouts.request`. */
  readonly hasRequestTimeout?: boolean
  readonly keys?: KeyRing
  readonly encryptAtRest: boolean
  readonly admission: 'open' | 'key' | 'allow-list' | AdmissionFunction
  /** Whether the namespace serves only this machine, because it has no key, and the program has chosen no admission. */
  readonly isLocalOnly?: boolean
  readonly onSplit?: OnSplit
  readonly clusterId?: string
  readonly backups?: ResolvedBackupOptions
}

/** The checked options of `client`, with all defaults. */
export interface ResolvedClientOptions extends Pick<PoolHooks, 'binding'> {
  readonly peers: ReadonlyArray<PeerId | Multiaddr>
  readonly findPeers?: (options: { signal: AbortSignal }) => Promise<Array<PeerId | Multiaddr>>
  readonly clusterId?: string
  readonly trust: 'named' | 'any'
  readonly requestMs: number
  readonly attemptMs: number
  readonly keys?: KeyRing
  readonly operatorToken?: string
  readonly accessToken?: string
  /** See {@link FOR_POOL}. */
  readonly isForPool?: boolean
  /** See {@link REST_AFTER}. */
  readonly restAfterMs?: number | undefined
}

export const defaultLimits: InNumbers<LimitOptions> = {
  key: 4_096, value: 1 << 20, command: 4 << 20, batch: 10_000, uncommitted: 64 << 20, append: 1 << 20
}

/**
 * An option of `join` for `raftmesh start`. If the namespace is damaged beyond repair, `join` resolves with a handle that has failed. So
 * the node goes on with its other namespaces, and its status and metrics show this one.
 */
export const KEEP_FAILED = Symbol('keep failed')
/** Key of an internal method of a client: asks the leader once how safe its group is. */
export const GROUP_READINESS = Symbol('group readiness')

/** Internal option of `client`: the time without requests after which the client rests, in ms. See `RestingFinder`. */
export const REST_AFTER = Symbol('rest after')

const JOIN_OPTIONS = [
  'signal', 'bootstrap', 'preset', 'timeouts', 'snapshots', 'limits', 'history', 'machine', 'role', 'maxVoters', 'minVoters',
  'replaceAfter', 'removeAfter', 'leaseReads', 'encryptionKey', 'encryptAtRest', 'admission', 'onSplit', 'clusterId', 'repair', 'advertise',
  'useDht', 'backups', 'optional', 'machineVersion', 'query'
]

/**
 * Checks the options of `join` and fills in the defaults. Checks all of them before anything is written, so that a refused `join` changes
 * nothing.
 *
 * @throws InvalidArgumentError, EncryptionKeyError
 */
export function resolveJoinOptions (options: JoinOptions = {}): ResolvedJoinOptions {
  checkOptions(options, JOIN_OPTIONS, 'the options of join')
  checkProtections(options)
  const timeouts = resolveTimeouts(options.preset, options.timeouts)
  const leaseReads = checkBoolean(options.leaseReads, false, 'leaseReads')
  const keys = resolveKeyRing(options.encryptionKey)
  if (keys === undefined && options.encryptAtRest === true) {
    throw new InvalidArgumentError('encryptAtRest needs an encryptionKey: set one, or leave encryptAtRest out')
  }
  const maxVoters = checkNumber(options.maxVoters, 5, 'maxVoters', { min: 1, max: 9, integer: true })
  return {
    bootstrap: resolveBootstrap(options.bootstrap),
    timings: {
      heartbeatMs: timeouts.heartbeat,
      electionMs: timeouts.election,
      // Shorter than the election timeout by a tenth, because the members' clocks may run at different rates.
      leaseMs: Math.floor(timeouts.election * 0.9)
    },
    requestMs: timeouts.request,
    snapshots: resolveSnapshots(options.snapshots),
    limits: resolveLimits(options.limits),
    history: resolveHistory(options.history),
    fixedLimits: {
      history: options.history?.bytes !== undefined,
      trailing: options.snapshots?.trailing !== undefined,
      retain: options.snapshots?.retain !== undefined
    },
    machine: checkMachine(options.machine),
    machineVersion: resolveMachineVersion(options),
    query: checkQuery(options),
    role: checkOneOf(options.role, ['voter', 'learner'], 'voter', 'role'),
    maxVoters,
    minVoters: checkNumber(options.minVoters, Math.min(3, maxVoters), 'minVoters', { min: 1, max: maxVoters, integer: true }),
    replaceMs: checkDuration(options.replaceAfter, 10_000, 'replaceAfter', { min: 500, max: DAY }),
    removeMs: options.removeAfter === Infinity
      ? Infinity
      : checkDuration(options.removeAfter, DAY, 'removeAfter', { min: 1_000, max: 365 * DAY }),
    leaseReads,
    repair: checkBoolean(options.repair, true, 'repair'),
    // identify shows the protocols to everybody, but a key is meant to hide who the members are.
    advertise: checkBoolean(options.advertise, keys === undefined, 'advertise'),
    useDht: checkBoolean(options.useDht, true, 'useDht'),
    isOptional: checkBoolean(options.optional, false, 'optional'),
    ...(KEEP_FAILED in options ? { keepsFailed: true } : {}),
    ...(options.bootstrap?.timeout === undefined ? {} : { hasBootstrapTimeout: true }),
    ...(options.timeouts?.request === undefined ? {} : { hasRequestTimeout: true }),
    ...(options.backups === undefined ? {} : { backups: resolveBackupOptions(options.backups) }),
    keys,
    encryptAtRest: checkBoolean(options.encryptAtRest, keys !== undefined, 'encryptAtRest'),
    admission: resolveAdmission(options.admission, keys, options.bootstrap?.mode),
    isLocalOnly: keys === undefined && options.admission === undefined,
    onSplit: resolveOnSplit(options),
    ...hooksIn(options),
    clusterId: options.clusterId === undefined ? undefined : checkClusterId(options.clusterId)
  }
}

export function checkClusterId (clusterId: unknown): string {
  if (typeof clusterId === 'string' && /^[0-9a-f]{64}$/.test(clusterId)) return clusterId
  throw new InvalidArgumentError(`clusterId must be 64 hex digits, as "raftmesh status" prints them, got ${describe(clusterId)}`)
}

function resolveMachineVersion ({ machineVersion, machine }: JoinOptions): number | undefined {
  if (machineVersion === undefined) return undefined
  if (machine === undefined) throw new InvalidArgumentError('machineVersion is only for a state machine of your own: leave it out')
  return checkMachineVersion(machineVersion, 'machineVersion')
}

function resolveOnSplit ({ onSplit, machine }: JoinOptions): OnSplit | undefined {
  if (onSplit === undefined) return undefined
  if (machine !== undefined) {
    throw new InvalidArgumentError('onSplit does not work with a state machine of your own, because such groups cannot merge: leave it out')
  }
  if (typeof onSplit === 'function') return onSplit
  return checkOneOf<Exclude<OnSplit, SplitFunction>>(onSplit, ['keep-both', 'last-writer', 'winner'], 'keep-both', 'onSplit')
}

function resolveAdmission (
  own: JoinOptions['admission'], keys: KeyRing | undefined, mode: BootstrapOptions['mode'] = 'auto'
): ResolvedJoinOptions['admission'] {
  if (typeof own === 'function') return own
  const admission = checkOneOf(own, ['open', 'key', 'allow-list'], keys === undefined ? 'open' : 'key', 'admission')
  if (admission === 'key' && keys === undefined) {
    throw new InvalidArgumentError('admission "key" needs an encryptionKey (--key-file): set one, or choose another admission')
  }
  if (admission === 'allow-list' && keys === undefined && (mode === 'auto' || mode === 'expect')) {
    throw new InvalidArgumentError('admission "allow-list" needs bootstrap.mode "founders" (--founder) ' +
      'or an encryptionKey (--key-file): ' +
      'otherwise every peer that is there when the group is founded gets onto the list')
  }
  return admission
}

/**
 * Checks the options of `client` and fills in the defaults.
 *
 * @throws InvalidArgumentError, EncryptionKeyError
 */
export function resolveClientOptions (options: ClientOptions & { [REST_AFTER]?: number } = {}): ResolvedClientOptions {
  const known = ['peers', 'trust', 'preset', 'timeouts', 'encryptionKey', 'operatorToken', 'accessToken', 'findPeers', 'clusterId']
  checkOptions(options, known, 'the options of client')
  checkProtections(options)
  checkOptions(options.timeouts, ['request', 'attempt'], 'timeouts')
  const peers = checkClientPeers(options.peers ?? [])
  const { findPeers } = options
  if (findPeers !== undefined && typeof findPeers !== 'function') {
    throw new InvalidArgumentError(`findPeers must be a function, got ${describe(findPeers)}`)
  }
  const namesPeers = peers.length > 0 || findPeers !== undefined
  const trust = checkOneOf(options.trust, ['named', 'any'], namesPeers ? 'named' : 'any', 'trust')
  if (trust === 'named' && !namesPeers) {
    throw new InvalidArgumentError('trust "named" needs peers: name the members that the client may believe')
  }
  const requestMs = checkDuration(options.timeouts?.request, presetTimeouts(options.preset).request, 'timeouts.request', REQUEST)
  const operatorToken = checkOperatorToken(options.operatorToken)
  if (operatorToken !== undefined && peers.length === 0) {
    throw new InvalidArgumentError('operatorToken needs peers: name the node that the token belongs to as the first one')
  }
  const { accessToken } = options
  if (accessToken !== undefined && (typeof accessToken !== 'string' || operatorToken !== undefined)) {
    throw new InvalidArgumentError('accessToken must be the text of an access token, and cannot be used together with operatorToken')
  }
  if (accessToken?.trim() === '') throw new InvalidArgumentError('accessToken is empty: check that its variable or setting is set')
  // If a peer is cut off but its connection is still open, an attempt gets no response. It must leave time for another peer.
  const attempt = Math.max(1, Math.min(requestMs, Math.floor(requestMs / 3)))
  return {
    peers,
    findPeers: findPeers === undefined ? undefined : async limit => checkClientPeers(await findPeers(limit)),
    clusterId: options.clusterId === undefined ? undefined : checkClusterId(options.clusterId),
    ...hooksIn(options),
    trust,
    requestMs,
    restAfterMs: options[REST_AFTER],
    operatorToken,
    accessToken,
    ...(FOR_POOL in options && options[FOR_POOL] === true ? { isForPool: true } : {}),
    keys: resolveKeyRing(options.encryptionKey),
    attemptMs: checkDuration(options.timeouts?.attempt, attempt, 'timeouts.attempt', REQUEST)
  }
}

function checkClientPeers (peers: unknown): Array<PeerId | Multiaddr> {
  if (!Array.isArray(peers)) {
    throw new InvalidArgumentError(`peers must be an array of peer ids and multiaddrs, got ${describeAddress(peers)}`)
  }
  return peers.map((peer: unknown) => checkPeerOrAddress(peer, 'peers', 'An entry of peers'))
}

/**
 * Returns a peer id, or an address that ends in one. Both may be given as strings. `option` and `what` name it in error messages.
 *
 * @throws InvalidArgumentError
 */
export function checkPeerOrAddress (peer: unknown, option: string, what = option): PeerId | Multiaddr {
  if (!isMultiaddr(peer) && !(typeof peer === 'string' && /[/:]/.test(peer))) return checkPeer(peer, what)
  const address = checkAddress(peer, option)
  const id = address.getComponents().findLast(part => part.name === 'p2p')
  if (id === undefined) {
    throw new InvalidArgumentError(`The address ${peer.toString()} in ${option} names no peer id: add /p2p/<peer id>, ` +
      'or pass the address as bootstrap to createNode')
  }
  checkPeer(id.value, what)
  return address
}

/** @throws EncryptionKeyError for a key that is too short or not base64 */
export function resolveKeyRing (own: JoinOptions['encryptionKey']): KeyRing | undefined {
  if (own === undefined || own instanceof KeyRing) return own
  if (typeof own !== 'string' && !isBytes(own)) {
    if (typeof own !== 'object' || own === null || Array.isArray(own) || isPromise(own)) {
      throw new InvalidArgumentError(`encryptionKey must be bytes, base64 text, { keys } or a KeyRing, got ${notAKey(own)}`)
    }
    checkOptions(own, ['keys', 'current'], 'encryptionKey')
    if (!Array.isArray(own.keys)) {
      // `describe` would print a key.
      const got = isPromise(own.keys) ? notAKey(own.keys) : `${typeof own.keys}: pass { keys: [key] }`
      throw new InvalidArgumentError(`encryptionKey.keys must be an array of keys, got ${got}`)
    }
    for (const key of own.keys as unknown[]) {
      if (typeof key === 'string' || isBytes(key)) continue
      throw new InvalidArgumentError(`encryptionKey.keys must hold bytes or base64, got ${notAKey(key)}`)
    }
  }
  return new KeyRing(own)
}

/** Key of an option of `raft` and `createNode` for tests. Its value is a {@link SpaceOverrides}. */
export const SPACE_OVERRIDES = Symbol('space overrides')

export interface SpaceOverrides {
  /** Measures the disk in place of the operating system. */
  readonly diskSize?: ((path: string) => Promise<DiskSize | undefined>) | undefined
  /** Time between two rounds that free disk space. */
  readonly roundMs?: number | undefined
}

/** The checked options of `raft`, with all defaults. */
export interface ResolvedInit extends Pick<RaftInit, 'dataDir' | 'store' | 'entryPoints' | 'operatorToken' | 'name' | 'logger'> {
  readonly advertise: number
  readonly balanceLeaders: boolean
  readonly patchLibp2p: boolean
  readonly limits: NodeLimits
  readonly diskReserve: number | undefined
  readonly [SPACE_OVERRIDES]?: SpaceOverrides
}

/** @throws InvalidArgumentError */
export function resolveInit (init: RaftInit = {}): ResolvedInit {
  checkOptions(init, [
    'dataDir', 'store', 'advertise', 'balanceLeaders', 'patchLibp2p', 'limits', 'entryPoints', 'operatorToken', 'name', 'logger',
    'diskReserve'
  ], 'the options of raft')
  checkOperatorToken(init.operatorToken)
  if (init.dataDir !== undefined && init.store !== undefined) throw new InvalidArgumentError('raft takes dataDir or store, not both')
  if (init.dataDir !== undefined && (typeof init.dataDir !== 'string' || init.dataDir === '')) {
    throw new InvalidArgumentError(`dataDir must be a path, got ${describe(init.dataDir)}`)
  }
  const advertise = checkNumber(init.advertise, 8, 'advertise', { min: 0, max: 256, integer: true })
  const balanceLeaders = checkBoolean(init.balanceLeaders, true, 'balanceLeaders')
  const [patchLibp2p, diskReserve] = [resolvePatchLibp2p(init.patchLibp2p), checkDiskReserve(init.diskReserve)]
  return { ...init, advertise, balanceLeaders, patchLibp2p, diskReserve, limits: resolveNodeLimits(init.limits) }
}

/** @throws InvalidArgumentError */
export function checkDiskReserve (given: RaftInit['diskReserve']): number | undefined {
  return given === undefined ? undefined : checkSize(given, 0, 'diskReserve', { min: 0, max: 2 ** 50, integer: true })
}

/**
 * Returns the option `patchLibp2p`. Its default comes from the environment, so that an operator can turn the patches off in any program.
 *
 * @throws InvalidArgumentError
 */
export function resolvePatchLibp2p (given: boolean | undefined): boolean {
  const text = process.env['RAFTMESH_PATCH_LIBP2P'] ?? ''
  if (given !== undefined || text === '') return checkBoolean(given, true, 'patchLibp2p')
  const isOn = parseSwitch(text)
  if (isOn === undefined) throw new InvalidArgumentError(`RAFTMESH_PATCH_LIBP2P must be ${FORMS.switch}, got ${describe(text)}`)
  return isOn
}

/** Minimum length of an operator token, so that nobody can guess it. */
const TOKEN_LENGTH = 32

/** @throws InvalidArgumentError */
export function checkOperatorToken (token: unknown): string | undefined {
  if (token !== undefined && (typeof token !== 'string' || token.length < TOKEN_LENGTH)) {
    throw new InvalidArgumentError(`operatorToken must be a secret of at least ${TOKEN_LENGTH} characters`)
  }
  if (token?.trim() === '') throw new InvalidArgumentError('operatorToken has only white space: make one with "raftmesh keygen"')
  rememberSecret(token)
  return token
}

function presetTimeouts (preset: Preset | undefined): typeof presets[Preset] {
  return presets[checkOneOf(preset, Object.keys(presets) as Preset[], DEFAULT_PRESET, 'preset')]
}

function resolveTimeouts (preset: Preset | undefined, own: TimeoutOptions | undefined): InNumbers<TimeoutOptions> {
  checkOptions(own, ['heartbeat', 'election', 'request'], 'timeouts')
  const base = presetTimeouts(preset)
  const heartbeat = checkDuration(own?.heartbeat, base.heartbeat, 'timeouts.heartbeat', { min: 5, max: 60_000 })
  const election = checkDuration(own?.election, Math.max(base.election, heartbeat * 5), 'timeouts.election', { min: 20, max: 600_000 })
  if (election < heartbeat * 3) {
    throw new InvalidArgumentError(`timeouts.election (${election} ms) must be at least 3 × timeouts.heartbeat (${heartbeat} ms): ` +
      'otherwise one lost heartbeat starts an election')
  }
  return { heartbeat, election, request: checkDuration(own?.request, base.request, 'timeouts.request', REQUEST) }
}

function resolveBootstrap (own: BootstrapOptions = {}): ResolvedJoinOptions['bootstrap'] {
  checkOptions(own, ['timeout', 'threshold', 'mode', 'expect', 'founders', 'waitForAddresses'], 'bootstrap')
  const mode = checkOneOf(own.mode, ['auto', 'expect', 'join', 'force', 'founders'], 'auto', 'bootstrap.mode')
  if ((mode === 'expect') !== (own.expect !== undefined)) {
    throw new InvalidArgumentError('bootstrap.mode "expect" needs bootstrap.expect (--expect), the number of founders, ' +
      'and no other mode takes it')
  }
  if ((mode === 'founders') !== (own.founders !== undefined)) {
    throw new InvalidArgumentError('bootstrap.mode "founders" needs bootstrap.founders (--founder), their peer ids, ' +
      'and no other mode takes it')
  }
  const waitForAddresses = checkBoolean(own.waitForAddresses, true, 'bootstrap.waitForAddresses')
  if (!waitForAddresses && mode !== 'expect') {
    throw new InvalidArgumentError('bootstrap.waitForAddresses can be false only with bootstrap.mode "expect" (--expect)')
  }
  const bootstrap = {
    ...(waitForAddresses ? {} : { waitForAddresses }),
    timeout: checkDuration(own.timeout, DEFAULT_BOOTSTRAP_MS, 'bootstrap.timeout (--bootstrap-timeout)', { min: 50, max: DAY }),
    threshold: checkNumber(own.threshold, 0.8, 'bootstrap.threshold', { min: 0.05, max: 1 }),
    mode
  }
  if (mode === 'expect') {
    return { ...bootstrap, expect: checkNumber(own.expect, 0, 'bootstrap.expect (--expect)', { min: 1, max: 9, integer: true }) }
  }
  if (mode === 'founders') return { ...bootstrap, founders: checkFounders(own.founders) }
  return bootstrap
}

function checkFounders (founders: unknown): string[] {
  if (!Array.isArray(founders) || founders.length === 0 || founders.length > 9) {
    throw new InvalidArgumentError(`bootstrap.founders (--founder) must list 1 to 9 peer ids, got ${describe(founders)}`)
  }
  const ids = founders.map(founder => checkPeer(founder, 'bootstrap.founders (--founder)').toString()).sort()
  if (new Set(ids).size !== ids.length) throw new InvalidArgumentError('bootstrap.founders (--founder) names a peer twice')
  return ids
}

/**
 * Returns the peer id, which may be given as a string. `what`: name of the argument, for the error message.
 *
 * @throws InvalidArgumentError
 */
export function checkPeer (peer: unknown, what: string): PeerId {
  if (typeof peer === 'object' && peer !== null && typeof (peer as PeerId).toMultihash === 'function') return peer as PeerId
  if (typeof peer === 'string') {
    try {
      return peerIdFromString(peer)
    } catch {
      throw new InvalidArgumentError(`${what}: ${describeAddress(peer)} is not a peer id such as 12D3KooW…`)
    }
  }
  throw new InvalidArgumentError(`${what} must be a peer id, got ${describe(peer)}`)
}

function resolveSnapshots (own: SnapshotOptions | undefined): SnapshotPolicy {
  checkOptions(own, ['interval', 'threshold', 'trailing', 'retain'], 'snapshots')
  return {
    intervalMs: checkDuration(own?.interval, 120_000, 'snapshots.interval', { min: 10, max: DAY }),
    threshold: checkNumber(own?.threshold, 8_192, 'snapshots.threshold', { min: 1, max: 1e9, integer: true }),
    trailing: checkNumber(own?.trailing, 10_240, 'snapshots.trailing', { min: 0, max: 1e9, integer: true }),
    retain: checkNumber(own?.retain, 3, 'snapshots.retain', { min: 1, max: 100, integer: true })
  }
}

function resolveHistory (own: HistoryOptions | undefined): HistoryPolicy {
  checkOptions(own, ['revisions', 'age', 'bytes'], 'history')
  return {
    revisions: checkNumber(own?.revisions, 100_000, 'history.revisions', { min: 1, max: 1e9, integer: true }),
    age: own?.age === undefined ? Infinity : checkDuration(own.age, 0, 'history.age', { min: 1_000, max: 365 * DAY }),
    bytes: checkSize(own?.bytes, 64 << 20, 'history.bytes', { min: 1_024, max: 2 ** 36 })
  }
}

function resolveLimits (own: LimitOptions | undefined): InNumbers<LimitOptions> {
  checkOptions(own, ['key', 'value', 'command', 'batch', 'uncommitted', 'append'], 'limits')
  const key = checkSize(own?.key, defaultLimits.key, 'limits.key', { min: 1, max: MAX_KEY_BYTES, integer: true })
  const value = checkSize(own?.value, defaultLimits.value, 'limits.value', { min: 0, max: MAX_VALUE_BYTES, integer: true })
  const needed = Math.max(defaultLimits.command, key + value + 1_024)
  const command = checkSize(own?.command, needed, 'limits.command', { min: 1, max: MAX_COMMAND_BYTES, integer: true })
  return {
    key,
    value,
    command,
    batch: checkNumber(own?.batch, defaultLimits.batch, 'limits.batch', { min: 1, max: MAX_BATCH_OPERATIONS, integer: true }),
    append: checkSize(own?.append, defaultLimits.append, 'limits.append', { min: 1_024, max: 4 << 20, integer: true }),
    uncommitted: checkSize(own?.uncommitted, defaultLimits.uncommitted, 'limits.uncommitted', { min: 1_024, max: 2 ** 31, integer: true })
  }
}

function checkQuery ({ query, machine }: JoinOptions): JoinOptions['query'] {
  if (query === undefined || (typeof query === 'function' && machine !== undefined)) return query
  throw new InvalidArgumentError('query must be a function, and goes with a state machine of your own')
}

function checkMachine (machine: unknown): StateMachine | undefined {
  if (machine === undefined) return undefined
  const candidate = machine as Partial<StateMachine> | null
  for (const method of ['apply', 'snapshot', 'restore'] as const) {
    if (typeof candidate?.[method] !== 'function') {
      throw new InvalidArgumentError(`machine must be a StateMachine, but it has no method ${method}()`)
    }
  }
  return machine as StateMachine
}
