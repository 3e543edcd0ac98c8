import { checkOneOf, checkOptions, describe } from '../../../base/arguments.js'
import { InvalidArgumentError } from '../../../errors.js'
import { checkClusterId, resolveKeyRing } from '../../../api/options.js'
import { checkNamespace } from '../../../api/validate.js'
import { checkReport } from './report.js'
import { dataPath } from '../../../storage/directory/data-path.js'
import { checkProtections } from '../../../api/protections.js'
import type { MigrationReport } from './report.js'
import type { Advance, MachineKind, MigrationProgress } from './types.js'
import type { AbortOptions } from '../../../base/async/signals.js'
import type { KeyRing } from '../../../crypto/index.js'
import type { JoinOptions } from '../../../api/api.js'

export interface MigrationReportOptions extends AbortOptions {
  /** Data directory of a node that is not running. */
  readonly dataDir: string
  /** Keys of the namespaces that are encrypted at rest: see the option of `join`. */
  readonly encryptionKey?: JoinOptions['encryptionKey']
}

export interface MigrateOptions extends MigrationReportOptions {
  /** Namespaces whose data on this node becomes a new group. Keep each namespace on one node only. */
  readonly keep?: readonly string[] | undefined
  /** Reports of other voters. With this node, they must be a majority for each namespace in `keep`. */
  readonly reports?: readonly MigrationReport[] | undefined
  /** Namespaces that another node has kept, each with the cluster id of its new group. */
  readonly follow?: Readonly<Record<string, string>> | undefined
  /** State machine of a kept namespace whose data fits both kinds. Only needed if an error asks for it. */
  readonly machine?: MachineKind | undefined
  readonly onProgress?: ((progress: MigrationProgress) => void) | undefined
}

/** The checked options of a migration. */
export interface Request {
  readonly dataDir: string
  readonly keys: KeyRing | undefined
  readonly keep: readonly string[]
  readonly reports: readonly MigrationReport[]
  readonly follow: ReadonlyMap<string, string>
  readonly machine: MachineKind | undefined
  readonly signal: AbortSignal
  readonly advance: Advance
}

const REPORT_OPTIONS = ['dataDir', 'encryptionKey', 'signal']

/** @throws InvalidArgumentError, EncryptionKeyError */
export function resolveReportOptions (options: MigrationReportOptions): Request {
  checkOptions(options, REPORT_OPTIONS, 'the options of migrationReport')
  return resolve(options)
}

/** @throws InvalidArgumentError, InvalidNamespaceError, EncryptionKeyError */
export function resolveMigrateOptions (options: MigrateOptions): Request {
  checkOptions(options, [...REPORT_OPTIONS, 'keep', 'reports', 'follow', 'machine', 'onProgress'], 'the options of migrateNode')
  const request = resolve(options)
  const { keep, follow } = request
  if (keep.length === 0 && follow.size === 0) throw new InvalidArgumentError('There is nothing to migrate: set keep or follow')
  const both = keep.find(namespace => follow.has(namespace))
  if (both !== undefined) throw new InvalidArgumentError(`Cannot both keep and follow ${both}: choose one of the two for this node`)
  return request
}

function resolve (options: Partial<MigrateOptions> = {}): Request {
  checkProtections(options)
  const { dataDir, keep = [], reports = [], follow = {}, machine, onProgress, signal = new AbortController().signal } = options
  const wrong = (name: string, expected: string, value: unknown): Error =>
    new InvalidArgumentError(`${name} must be ${expected}, got ${describe(value)}`)
  if (typeof dataDir !== 'string' || dataDir === '') throw wrong('dataDir', 'the path of a data directory', dataDir)
  if (!Array.isArray(keep)) throw wrong('keep', 'an array of namespaces', keep)
  if (!Array.isArray(reports)) throw wrong('reports', 'an array of reports', reports)
  if (typeof follow !== 'object' || follow === null || Symbol.iterator in follow) {
    throw wrong('follow', 'an object with a cluster id for each namespace', follow)
  }
  if (onProgress !== undefined && typeof onProgress !== 'function') throw wrong('onProgress', 'a function', onProgress)
  for (const namespace of [...keep, ...Object.keys(follow)]) checkNamespace(namespace)
  return {
    dataDir: dataPath(dataDir),
    keys: resolveKeyRing(options.encryptionKey),
    keep: [...new Set<string>(keep)],
    reports: reports.map((report, i) => checkReport(report, `reports[${i}]`)),
    follow: new Map(Object.entries(follow).map(([namespace, clusterId]) => [namespace, checkClusterId(clusterId)])),
    machine: machine === undefined ? undefined : checkOneOf(machine, ['built-in', 'own'], undefined, 'machine'),
    signal,
    advance: progress => {
      onProgress?.(progress)
      signal.throwIfAborted()
    }
  }
}
