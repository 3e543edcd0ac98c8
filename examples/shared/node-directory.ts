import { keepTrying } from './keep-trying.js'
import type { PeerId } from '@libp2p/interface'
import type { Cluster } from 'raftmesh'

/**
 * One text for each node of a group, such as the URL of its HTTP server. The texts are stored in the group, so that every node knows those of
 * all others.
 */
export class NodeDirectory {
  /** `text`: for this node, whose peer id is `self`. */
  constructor (readonly cluster: Cluster, readonly self: PeerId, readonly text: string) {}

  /** Tells the others the text of this node, which may have changed since its last start. Resolves when the group has it. */
  async publish (signal: AbortSignal): Promise<void> {
    await keepTrying('publish the address of this node', async () => {
      await this.cluster.waitForLeader({ signal })
      if (await this.cluster.getText(keyOf(this.self), { signal }) !== this.text) await this.cluster.set(keyOf(this.self), this.text, { signal })
    }, signal)
  }

  /** Returns the text of a node, undefined if this node does not know it yet. */
  async find (peer: PeerId): Promise<string | undefined> {
    if (peer.equals(this.self)) return this.text
    // While a group is forming, reads would wait.
    return this.cluster.clusterId === undefined ? undefined : await this.cluster.getText(keyOf(peer), { consistency: 'stale' })
  }
}

function keyOf (peer: PeerId): string { return `nodes/${peer.toString()}` }
