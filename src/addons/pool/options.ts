import { InvalidArgumentError } from '../../errors.js'
import { checkBoolean, checkDuration, checkOneOf, checkOptions, describe, quote } from '../../base/arguments.js'
import { resolveBackupOptions } from '../../api/backup-options.js'
import { checkClusterId, resolveJoinOptions, resolveKeyRing } from '../../api/options.js'
import { checkQuota } from '../../api/validate.js'
import { checkProtections, keyOption } from '../../api/protections.js'
import type { ResolvedJoinOptions } from '../../api/options.js'
import type { JoinOptions, PoolNamespaceOptions, PoolNamespaceSettings, PoolOptions } from '../../api/api.js'
import type { ResolvedBackupOptions } from '../../api/backup-options.js'

export const DEFAULT_REPLICAS = 3
/** Number of nodes that are members of the directory. */
export const DIRECTORY_SIZE = 5
const REPAIR_AFTER = { min: 1_000, max: 30 * 24 * 60 * 60_000 }
const NAMESPACE_OPTIONS = ['quota', 'preset', 'timeouts', 'snapshots', 'limits', 'history', 'leaseReads', 'encryptionKey', 'encryptAtRest']

interface NamespaceOptions { readonly quota: PoolNamespaceOptions['quota'], readonly join: JoinOptions }

/** The checked options of `pool`. */
export interface ResolvedPoolOptions {
  /** Undefined if the program has not set it. */
  readonly replicas: number | undefined
  readonly zone: string | undefined
  readonly repairMs: number
  readonly hosts: boolean
  /** Whether this node hosts the pool only for its machine, because the pool has no key, and the program has chosen no admission. */
  readonly isLocalOnly: boolean
  readonly directory: JoinOptions
  readonly backups: ResolvedBackupOptions | undefined
  /** The encryption keys of the directory. */
  readonly keys: ResolvedJoinOptions['keys']
  /** The directory that the operator has chosen. */
  readonly clusterId: string | undefined
  /** @throws InvalidArgumentError if the program's function returns a wrong option */
  readonly optionsOf: (name: string) => NamespaceOptions
}

/** @throws InvalidArgumentError, EncryptionKeyError */
export function resolvePoolOptions (options: PoolOptions, hasDisk: boolean): ResolvedPoolOptions {
  const known = ['replicas', 'zone', 'repairAfter', 'hosts', 'encryptionKey', 'directory', 'namespaces', 'backups', 'optional', 'signal']
  refuseMachine(options)
  refuseMachine(options?.directory)
  checkOptions(options, known, 'the options of pool')
  checkProtections(options)
  checkOptions(options.directory, ['bootstrap', 'admission', 'preset', 'timeouts', 'clusterId'], 'the option directory')
  checkProtections(options.directory)
  // A function would only keep a node from being a member. As a client of the directory, it could still host and create.
  checkOneOf(options.directory?.admission, ['open', 'key', 'allow-list'], 'open', 'directory.admission')
  const { replicas, zone, namespaces = {} } = options
  if (replicas !== undefined && ![1, 3, 5, 7, 9].includes(replicas)) {
    throw new InvalidArgumentError(`replicas must be 1, 3, 5, 7 or 9, got ${describe(replicas)}`)
  }
  if (zone !== undefined && (typeof zone !== 'string' || !/^[\w.:/-]{1,64}$/.test(zone))) {
    throw new InvalidArgumentError(`zone must be 1 to 64 letters, digits and ".:/_-", got ${quote(zone)}`)
  }
  const hosts = checkBoolean(options.hosts, hasDisk, 'hosts')
  if (hosts && !hasDisk) throw new InvalidArgumentError('This node has no dataDir, so it can host nothing: give it one, or leave out hosts')
  const repairMs = checkDuration(options.repairAfter, 300_000, 'repairAfter', REPAIR_AFTER)
  const encryptionKey = resolveKeyRing(options.encryptionKey)
  const chosen = options.directory?.clusterId
  const clusterId = chosen === undefined ? undefined : checkClusterId(chosen)
  const directory = {
    ...options.directory, clusterId: undefined, ...keyOption(encryptionKey), maxVoters: DIRECTORY_SIZE, optional: options.optional
  }
  const isLocalOnly = resolveJoinOptions(directory).isLocalOnly === true && hosts

  const complete = (own: PoolNamespaceOptions): NamespaceOptions => {
    refuseMachine(own)
    checkOptions(own, NAMESPACE_OPTIONS, 'the option namespaces')
    checkProtections(own)
    const { quota, ...join } = { ...own, ...keyOption(own?.encryptionKey ?? encryptionKey) }
    checkSettings({ quota })
    resolveJoinOptions(join)
    return { quota, join }
  }
  const common = complete(typeof namespaces === 'function' ? {} : namespaces)
  const optionsOf = (name: string): NamespaceOptions => typeof namespaces === 'function' ? complete(namespaces(name)) : common
  const backups = options.backups === undefined ? undefined : resolveBackupOptions(options.backups)
  return { replicas, zone, repairMs, hosts, isLocalOnly, backups, directory, keys: encryptionKey, clusterId, optionsOf }
}

/** Says why the option `machine` of `join` is missing, which the list of known options would not. */
export function refuseMachine (options: unknown): void {
  if (typeof options !== 'object' || options === null || !('machine' in options)) return
  throw new InvalidArgumentError('The namespaces of a pool are key-value stores, and cannot have a state machine of your own: ' +
    'leave out the option machine, or join that namespace outside the pool')
}

/** Checks settings before they enter the directory, where a wrong one would stop the founder. */
export function checkSettings ({ quota, preset }: PoolNamespaceSettings): PoolNamespaceSettings {
  if (preset !== undefined) resolveJoinOptions({ preset })
  if (quota !== undefined) checkQuota(quota)
  return { quota, preset }
}
