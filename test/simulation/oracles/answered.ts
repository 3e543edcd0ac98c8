import type { MemberId, Message } from '../../../src/raft/types.js'
import { Oracle } from '../oracle.js'
import { TICK_MS } from '../plan.js'
import type { NodeView, Read } from '../oracle.js'

/**
 * Each read is answered or refused within a few election timeouts of its node, whatever the state of the network. A leader without a quorum
 * must have stepped down by then. A new leader may delay reads until its disk has written the first entry of its term. So may a leader that
 * still gets very late replies, which look like a slow link. After healing, all reads must be answered.
 */
export class Answered extends Oracle {
  readonly name = 'callers are answered'
  private readonly waiting = new Map<MemberId, Map<number, Read>>()
  /** The last tick at which each leader did not know the commit index yet, or got a very late reply. */
  private readonly unready = new Map<MemberId, number>()
  private readonly bound = 80
  private readonly repliedAt = new WeakMap<Message, number>()

  override sent (_node: NodeView, message: Message): void {
    if (message.type === 'append-reply' || message.type === 'heartbeat-reply') this.repliedAt.set(message, this.world.now)
  }

  override received (node: NodeView, message: Message): void {
    const isLate = this.world.now - (this.repliedAt.get(message) ?? Infinity) > this.bound / 2 * TICK_MS
    if (isLate && node.raft.role === 'leader') this.unready.set(node.id, node.ticks)
  }

  override crashed (node: NodeView): void {
    this.waiting.delete(node.id)
    this.unready.delete(node.id)
  }

  override readBegan (node: NodeView, read: Read): void {
    let reads = this.waiting.get(node.id)
    if (reads === undefined) this.waiting.set(node.id, reads = new Map())
    reads.set(read.context, read)
  }

  override readAnswered (node: NodeView, read: Read): void {
    if (this.waiting.get(node.id)?.delete(read.context) !== true) this.fail(`the read ${read.context} on ${node.id} was answered twice, or never asked`)
  }

  override ticked (node: NodeView): void {
    const oldest = this.waiting.get(node.id)?.values().next().value
    if (oldest === undefined || node.raft.quiesced) return
    if (node.raft.role === 'leader' && !node.raft.status().termCommitted) this.unready.set(node.id, node.ticks)
    const since = Math.max(oldest.beganTick, this.unready.get(node.id) ?? 0)
    if (node.ticks - since > this.bound) this.fail(`the read ${oldest.context} on ${node.id} has not been answered in ${this.bound} ticks`)
  }
}
