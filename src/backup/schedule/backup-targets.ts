import { Backoff } from '../../base/async/backoff.js'
import { Repeater } from '../../base/async/repeater.js'
import { untilSettled } from '../../base/async/signals.js'
import { messageOf } from '../../errors.js'
import { prefixRange } from '../../base/bytes.js'
import { nodeKey } from '../../storage/keys.js'
import { LogLimit } from '../../wire/stream/log-limit.js'
import { hashOf } from './backup-record.js'
import { TargetQueue } from './target-queue.js'
import type { BackupStore } from '../store/index.js'
import type { Clock } from '../../base/async/clock.js'
import type { Log } from '../../base/log.js'
import type { OrderedStore } from '../../storage/index.js'

/** Prefix of the node's keys for markers that are not in their target yet. */
const MARKERS = 'backup-marker '
const RETRY = { minMs: 1_000, maxMs: 60_000 }
/** Longest time for which a node that stops waits for markers that are being written, in ms. */
const STOP_MS = 1_000
/** Shortest time between two warnings about one target, in ms. */
const WARNING_MS = 60_000

export interface BackupTargetsInit {
  readonly store: OrderedStore
  readonly clock: Clock
  readonly random: () => number
  readonly log: Log
  readonly warn: (message: string, kind: 'backup' | 'rival') => void
  /** Opens the target that the option `backups.to` names. */
  readonly openTarget: (to: string) => BackupStore
}

export interface BackupTarget { readonly store: BackupStore, readonly queue: TargetQueue }

interface Marker { readonly to: string, readonly namespace: string, readonly clusterId: string, readonly retiredInto?: string | undefined }

/** The targets in which a node keeps scheduled backups. It also delivers the markers of deleted groups, across restarts. */
export class BackupTargets {
  readonly #targets = new Map<string, BackupTarget>()
  readonly #markers = new Map<string, Marker>()
  readonly #delivery: Repeater
  readonly #backoff: Backoff
  readonly #warnings: LogLimit
  #delivering: Promise<number> | undefined

  constructor (private readonly init: BackupTargetsInit) {
    const { clock, random, log } = init
    this.#backoff = new Backoff(RETRY, random)
    this.#warnings = new LogLimit(clock, WARNING_MS)
    this.#delivery = new Repeater(clock, async ({ signal }) => await (this.#delivering = this.#deliver(signal)), error => {
      log.error('the markers of deleted namespaces were not written: %e', error)
    }, RETRY.maxMs)
  }

  async start (): Promise<void> {
    for await (const page of this.init.store.range(prefixRange(nodeKey(MARKERS)))) {
      for (const [, value] of page) {
        const marker = JSON.parse(new TextDecoder().decode(value)) as Marker
        this.#markers.set(keyOf(marker), marker)
      }
    }
    if (this.#markers.size > 0) this.#delivery.kick()
  }

  async stop (): Promise<void> {
    // A program that deletes a namespace often stops its node right afterwards.
    if (this.#delivering !== undefined) await untilSettled(this.init.clock, STOP_MS, this.#delivering)
    await this.#delivery.stop()
  }

  get (to: string): BackupTarget {
    const known = this.#targets.get(to)
    if (known !== undefined) return known
    const store = this.init.openTarget(to)
    const target = { store, queue: new TargetQueue(this.init.clock, store.location) }
    this.#targets.set(to, target)
    return target
  }

  /** Warns at most once a minute for each target, however many groups fail. */
  warn (to: string, namespace: string, message: string): void {
    this.init.log('the backup of %s has failed: %s', namespace, message)
    const held = this.#warnings.pass(to)
    if (held === undefined) return
    const more = held === 0 ? '' : ` (and ${held} more since the last warning)`
    this.init.warn(`The backup of ${namespace} has failed${more}: ${message}`, 'backup')
  }

  /** The same for groups whose backups a restore would not take. */
  warnOfRivalry (to: string, rivalry: string): void {
    this.init.log('%s', rivalry)
    if (this.#warnings.pass(`rival ${to}`) !== undefined) this.init.warn(rivalry, 'rival')
  }

  /** Resolves once this node's disk has the marker. It reaches the target in the background. */
  async markDeleted ({ to }: { readonly to: string }, namespace: string, clusterId: string, retiredInto?: string): Promise<void> {
    const marker = { to, namespace, clusterId, retiredInto }
    const key = keyOf(marker)
    try {
      await this.init.store.batch([{ type: 'put', key: nodeKey(key), value: Buffer.from(JSON.stringify(marker)) }], { sync: true })
    } catch (error) {
      // A deletion must also work on a full disk.
      this.init.log.error('the deletion of %s is marked among the backups only if this node keeps running: %e', namespace, error)
    }
    this.#markers.set(key, marker)
    this.#delivery.kick()
  }

  async #deliver (stopping: AbortSignal): Promise<number> {
    const failed = new Set<string>()
    for (const [key, { to, namespace, clusterId, retiredInto }] of this.#markers) {
      if (failed.has(to)) continue
      try {
        const { store, queue } = this.get(to)
        // Without a slot, so that it does not wait for a thousand backups.
        await queue.runNow(async ({ signal, onProgress }) => {
          onProgress()
          await store.markDeleted(namespace, clusterId, { signal, retiredInto })
        }, stopping)
        await this.init.store.batch([{ type: 'del', key: nodeKey(key) }], { sync: false })
        this.#markers.delete(key)
      } catch (error) {
        stopping.throwIfAborted()
        failed.add(to)
        this.warn(to, namespace, `its deletion is not recorded among the backups yet: ${messageOf(error)}`)
      }
    }
    if (failed.size > 0) return this.#backoff.next()
    this.#backoff.reset()
    return Infinity
  }
}

const keyOf = ({ to, namespace, clusterId }: Marker): string => MARKERS + hashOf(to, namespace, clusterId)
