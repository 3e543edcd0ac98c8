import { Image, namespaceOf } from './image.js'
import { CommittedLog, hex } from './oracle.js'
import { LogReplay } from './replay.js'
import { nodeOracles, plannedGroupOracles } from './oracles/index.js'
import type { Stored } from './image.js'
import type { NodeOracle, OracleWorld } from './oracle.js'
import type { SimNode } from './sim-node.js'
import type { NamespaceHost } from '../../../src/member/namespace-host.js'
import type { RecordedBatch } from '../../../src/storage/index.js'
import type { GroupFrame } from '../../../src/wire/index.js'

export interface WatchOptions {
  /** Additional oracles for this run. */
  readonly oracles?: (world: OracleWorld) => NodeOracle[]
  /** If true, the plan has no names for groups, so their cluster ids are used. */
  readonly freeGroups?: boolean
  /** If true, programs write the same value more than once, so a value does not identify its write. */
  readonly repeatsValues?: boolean
  /** If true, no oracle runs, and no entry is replayed. */
  readonly unchecked?: boolean
}

/** Maximum number of entries before the beginning of a log that are looked up after a snapshot. */
const MAX_SKIPPED = 10_000

/** Notifies the oracles of all events, separately for each group. */
export class Watch implements OracleWorld {
  readonly committed = new CommittedLog()
  readonly oracles: readonly NodeOracle[]
  private readonly images = new Map<SimNode, Map<string, Image>>()
  /** The replays, by the name of the group in the plan or by its cluster id. */
  private readonly replays = new Map<string, LogReplay>()
  /** The namespace of each known cluster id. */
  private readonly seen = new Map<string, string>()

  constructor (
    readonly nodes: readonly SimNode[], readonly namespaces: readonly string[], readonly fail: (oracle: string, detail: string) => void,
    private readonly now: () => number, private readonly options: WatchOptions = {}
  ) {
    this.oracles = options.unchecked === true
      ? []
      : [...nodeOracles(this, options.repeatsValues), ...options.freeGroups === true ? [] : plannedGroupOracles(this), ...options.oracles?.(this) ?? []]
  }

  imageOf (node: SimNode, namespace: string): Image {
    let images = this.images.get(node)
    if (images === undefined) this.images.set(node, images = new Map())
    let image = images.get(namespace)
    if (image === undefined) images.set(namespace, image = new Image(namespace))
    return image
  }

  /** Reloads the images of a node from its disk, because a crash may have lost data. Skips groups whose data cannot be read. */
  started (node: SimNode): void {
    const rows = node.disk.rows()
    for (const namespace of this.namespaces) {
      try {
        const image = this.imageOf(node, namespace)
        image.load(rows)
        if (image.identity !== undefined) this.seen.set(hex(image.identity.clusterId), namespace)
      } catch {
        // A bit was flipped. The node itself must notice this, and the operator then deletes its data.
        this.images.get(node)?.delete(namespace)
      }
    }
    for (const oracle of this.oracles) oracle.started(node)
  }

  landed (node: SimNode, { ops, sync }: RecordedBatch): void {
    for (const namespace of new Set(ops.map(({ key }) => namespaceOf(key)))) {
      if (namespace === undefined || !this.namespaces.includes(namespace)) continue
      const image = this.imageOf(node, namespace)
      const entries = image.apply(ops)
      if (image.identity !== undefined) this.seen.set(hex(image.identity.clusterId), namespace)
      for (const oracle of this.oracles) oracle.landed(node, namespace, image, entries, sync)
    }
  }

  sent (node: SimNode, frame: GroupFrame): void {
    const namespace = this.seen.get(hex(frame.clusterId))
    if (namespace === undefined) {
      this.fail('frames are of groups that exist', `${node.name} sent a frame of the unknown group ${hex(frame.clusterId)}`)
      return
    }
    for (const oracle of this.oracles) oracle.sent(node, namespace, frame)
  }

  /** Follows a namespace host and its changing groups. */
  hosted (node: SimNode, host: NamespaceHost): void {
    if (this.options.unchecked === true) return
    const { life } = node
    let group: NamespaceHost['group']
    let last = 0
    const look = (): void => {
      if (node.life !== life || host.group === undefined || host.group === group) return
      const current = host.group
      group = current
      last = current.status().applied
      // Reads see a change at once. The event comes later if the machine has to wait for the store.
      host.kv.state?.observe({
        changed: changes => { if (node.life === life) this.replayAt(node, host, hex(current.clusterId)).applied.note(changes[changes.length - 1].revision) }
      })
      current.addEventListener('applied', ({ detail: index }) => {
        if (node.life !== life || index <= last) return
        // The log of a restored group begins at a very high index.
        const from = Math.max(last, Math.min(index, this.imageOf(node, host.namespace).start) - MAX_SKIPPED) + 1
        last = index
        this.applied(node, host, from, index)
      })
    }
    host.cluster.addEventListener('leader', look)
    host.cluster.addEventListener('state', look)
    host.cluster.addEventListener('state', () => {
      const { damage } = host.member
      if (node.life === life && damage !== undefined && !node.damaged) this.fail('damage never spreads', `the disk of ${node.name} is intact, and it says: ${damage}`)
    })
  }

  opened (node: SimNode, host: NamespaceHost): void {
    for (const oracle of this.oracles) oracle.opened(node, host)
  }

  replayOf (group: string): LogReplay {
    let replay = this.replays.get(group)
    if (replay === undefined) this.replays.set(group, replay = new LogReplay(this.now))
    return replay
  }

  finished (): void {
    for (const oracle of this.oracles) oracle.finished()
  }

  private applied (node: SimNode, host: NamespaceHost, from: number, index: number): void {
    for (const oracle of this.oracles) oracle.applied(node, host, from, index)
    if (host.group === undefined) return
    const cluster = hex(host.group.clusterId)
    const committed = this.committed.of(cluster)
    const { entries } = this.imageOf(node, host.namespace)
    for (let i = from; i <= index; i++) {
      const stored = entries.get(i)
      if (stored === undefined || committed.has(i)) continue
      committed.set(i, stored)
      for (const oracle of this.oracles) oracle.committed(cluster, stored)
    }
    this.replay(this.replayAt(node, host, cluster), index, host.kv.revision ?? 0, at => committed.get(at) ?? entries.get(at))
  }

  private replayAt (node: SimNode, { namespace }: NamespaceHost, cluster: string): LogReplay {
    return this.replayOf(this.options.freeGroups === true ? cluster : node.wanted.get(namespace)?.group ?? namespace)
  }

  /** Replays entries up to `index`. Entries that are not on the leader's disk yet are replayed when another member applies them. */
  private replay (replay: LogReplay, index: number, revision: number, entryAt: (index: number) => Stored | undefined): void {
    replay.applied.note(revision)
    while (replay.index < index) {
      const stored = entryAt(replay.index + 1)
      if (stored === undefined) return
      replay.run(stored.entry, step => { for (const oracle of this.oracles) oracle.executed(replay, step) })
      // `revision` is 0 if the member is closing its handle while it still applies entries.
      replay.applied.note(replay.revision)
    }
  }
}
