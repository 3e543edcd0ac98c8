import { peerIdFromString } from '@libp2p/peer-id'
import { mebibytes } from '../../base/values.js'
import { Repeater } from '../../base/async/repeater.js'
import { nextLeaders } from '../../engine/index.js'
import { DiskFullError, messageOf, NotAuthorizedError, SHORT_OF_SPACE } from '../../errors.js'
import { peerOf } from '../../wire/index.js'
import { LAST_PART } from './disk-gauge.js'
import { nodeRequest } from '../../requests/protocol/requests.js'
import type { Clock } from '../../base/async/clock.js'
import type { Shortage } from '../../base/group-safety.js'
import type { Log } from '../../base/log.js'
import type { Engine, GroupHandle } from '../../engine/index.js'
import type { MemberId } from '../../raft/types.js'
import type { DiskReport } from '../../wire/index.js'
import type { CommandPort } from '../../requests/protocol/requests.js'
import type { DiskGauge } from './disk-gauge.js'

export interface SpaceReportsInit {
  /** This node's peer id. */
  readonly self: string
  readonly clock: Clock
  readonly log: Log
  readonly port: CommandPort
  readonly engine: Pick<Engine, 'facts' | 'ledGroups' | 'neighbours'>
  readonly gauge: Pick<DiskGauge, 'reserveBytes' | 'state' | 'usableBytes'>
  readonly isLinked: (peer: string) => boolean
  /** Returns whether a peer has reported that its disk does not finish its writes. */
  readonly isStalled: (peer: string) => boolean
  /** Returns the name of a node for people. */
  readonly describe: (peer: string) => string
  /** Called when `shortages` may have changed, except when a report expires. */
  readonly onChange?: () => void
}

/** A node that is short of space repeats its report after this time, for peers that have started or joined since. */
const REPEAT_MS = 1_000
/** A report ends after this time, because its node may have come back with room, or with a version that reports nothing. */
const VALID_MS = 10_000
const REQUEST_MS = 2_000
/** Number of groups that are handed over at a time. */
const HAND_OVERS = 16

/**
 * Tells the nodes that share a group with this one that it is short of space, and knows which of them are. A node that has reported nothing
 * counts as having room, so nodes with room send nothing.
 */
export class SpaceReports {
  readonly #short = new Map<string, DiskReport & { readonly until: number }>()
  readonly #repeater: Repeater
  /** The peers that have not answered the last report yet. */
  readonly #unanswered = new Set<string>()
  #isHandingOver = false

  constructor (private readonly init: SpaceReportsInit) {
    this.#repeater = new Repeater(init.clock, async ({ signal }) => {
      for (const peer of init.engine.neighbours) void this.#tell(peer, signal)
      if (init.gauge.state === 'ok') return Infinity
      void this.#handOver(signal)
      return REPEAT_MS
    }, error => { init.log.error('could not report the free disk space: %s', messageOf(error)) })
  }

  /** Call it when the state of this node's disk has changed. */
  changed (): void {
    this.#unanswered.clear()
    this.#repeater.kick()
    this.init.onChange?.()
  }

  async stop (): Promise<void> { await this.#repeater.stop() }

  /** @throws NotAuthorizedError if the peer shares no group with this node */
  heard (peer: string, { freeBytes, reserveBytes }: DiskReport): void {
    const { clock, engine } = this.init
    if (!engine.neighbours.has(peer)) throw new NotAuthorizedError('This node shares no group with you')
    if (freeBytes >= reserveBytes) this.#short.delete(peer)
    else this.#short.set(peer, { freeBytes, reserveBytes, until: clock.now() + VALID_MS })
    this.init.onChange?.()
  }

  /** The nodes that are below their reserve, this one included. */
  get shortages (): ReadonlyMap<string, Shortage> {
    const shortages = new Map<string, Shortage>()
    for (const peer of [this.init.self, ...this.#short.keys()]) {
      const report = this.#shortage(peer)
      if (report !== undefined) shortages.set(peer, report.freeBytes < report.reserveBytes * LAST_PART ? 'full' : 'short')
    }
    return shortages
  }

  /** Returns whether this node or a peer is below its reserve. */
  readonly isShort = (peer: string): boolean => this.#shortage(peer) !== undefined

  /** Returns the error for writes that make the state of a group grow. Undefined if they may go on. This node must lead the group. */
  refusal (group: Pick<GroupHandle, 'namespace' | 'status'>): DiskFullError | undefined {
    const { self, gauge, describe } = this.init
    if (this.#short.size === 0 && gauge.state === 'ok') return undefined
    const { voters, outgoing } = group.status().configuration
    const lacksMajority = (members: readonly MemberId[]): boolean => members.map(peerOf).filter(this.#helps).length <= members.length / 2
    const needed = new Set([voters, outgoing].filter(lacksMajority).flat().map(peerOf))
    // A leader has to write each entry, even if the others have room.
    if (gauge.state === 'full') needed.add(self)
    const nodes = [...needed].flatMap(peer => {
      const report = this.#shortage(peer)
      return report === undefined ? [] : `node ${describe(peer)} has ${describeShortage(report)}`
    })
    if (nodes.length === 0) return undefined
    return new DiskFullError(`${SHORT_OF_SPACE}${group.namespace} refuses writes that need more, because ${nodes.join(', and ')}. ` +
      'Nothing was written. Delete data, or enlarge the disk')
  }

  /** Returns whether a node takes entries that need room. One that is down or stalled takes none, however much room it has. */
  readonly #helps = (peer: string): boolean => {
    const { self, isLinked, isStalled } = this.init
    return !this.isShort(peer) && (peer === self || (isLinked(peer) && !isStalled(peer)))
  }

  #shortage (peer: string): DiskReport | undefined {
    const { self, clock, gauge } = this.init
    if (peer === self) return gauge.state === 'ok' ? undefined : this.#own
    const report = this.#short.get(peer)
    if (report === undefined || report.until > clock.now()) return report
    this.#short.delete(peer)
    return undefined
  }

  get #own (): DiskReport {
    const { usableBytes, reserveBytes } = this.init.gauge
    return { freeBytes: usableBytes ?? reserveBytes, reserveBytes }
  }

  async #tell (peer: string, signal: AbortSignal): Promise<void> {
    const { port, log } = this.init
    if (this.#unanswered.has(peer)) return
    this.#unanswered.add(peer)
    try {
      const body = nodeRequest(REQUEST_MS, { diskReport: this.#own })
      await port.request(peerIdFromString(peer), body, { timeoutMs: REQUEST_MS, signal })
    } catch (error) {
      // The peer is down.
      log('%s did not take the report of free disk space: %s', peer, messageOf(error))
    } finally {
      this.#unanswered.delete(peer)
    }
  }

  /** Hands leadership to voters with room. A follower may fall behind until it has space again, but a leader cannot. */
  async #handOver (signal: AbortSignal): Promise<void> {
    const { engine, gauge, log } = this.init
    if (this.#isHandingOver) return
    this.#isHandingOver = true
    const groups = [...engine.neighbours].every(this.isShort) ? [] : engine.ledGroups()
    for (let i = 0; i < groups.length && gauge.state !== 'ok' && !signal.aborted; i += HAND_OVERS) {
      await Promise.all(groups.slice(i, i + HAND_OVERS).map(async group => {
        try {
          const nextLeader = this.#nextLeaderOf(group)
          if (nextLeader !== undefined) await group.transfer(nextLeader, { signal })
        } catch (error) {
          log('%s: could not hand leadership to a node with more disk space: %s', group.namespace, messageOf(error))
        }
      }))
    }
    this.#isHandingOver = false
  }

  #nextLeaderOf (group: GroupHandle): MemberId | undefined {
    // Without a majority that has room, no other leader could do better.
    if (this.refusal(group) !== undefined && this.init.gauge.state !== 'full') return undefined
    // The facts of the engine follow a report only after a moment.
    const ranked = nextLeaders(group.clusterId, group.status(), this.init.engine.facts)
    return ranked.find(({ member, isFit }) => isFit && this.#helps(peerOf(member)))?.member
  }
}

export const describeShortage = ({ freeBytes, reserveBytes }: DiskReport): string => {
  return `${mebibytes(freeBytes)} free, less than its reserve of ${mebibytes(reserveBytes)}`
}
