import { Oracle } from '../oracle.js'
import type { NodeView, Read } from '../oracle.js'

/** A read returns everything that any node knew to be committed before it began (Raft §8, Ongaro §6.4). */
export class LinearizableReads extends Oracle {
  readonly name = 'linearizable reads'
  private highestCommit = 0

  /** An index that is not committed may never be reached, because the next leader's log may be shorter. */
  override readAnswered (node: NodeView, _read: Read, index: number | undefined): void {
    if (index !== undefined && index > this.highestCommit) this.fail(`a read on ${node.id} got the index ${index}, which nobody has committed`)
  }

  override ready (node: NodeView): void { this.highestCommit = Math.max(this.highestCommit, node.raft.commit) }

  override readDone (node: NodeView, read: Read, index: number | undefined): void {
    if (index === undefined) return
    if (index < read.floor) this.fail(`a ${read.lease ? 'lease ' : ''}read on ${node.id} that began at ${read.beganAt} was served at index ${index}, but ${read.floor} had been committed before`)
    if (node.applied < index) this.fail(`a read at ${index} was answered by ${node.id}, which has applied ${node.applied} only`)
  }
}
