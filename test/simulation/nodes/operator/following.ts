import type { SimNode } from '../sim-node.js'
import type { World } from '../world.js'
import type { NamespaceHost } from '../../../../src/member/namespace-host.js'

const FOLLOW_MS = 15_000

export const runs = (node: SimNode): boolean => node.life?.paused === false && !node.isStopping

/** Checks that a member follows its leader within seconds of reaching it, or says that it needs a person. */
export class Following {
  private since = new Map<NamespaceHost, number>()

  constructor (private readonly world: World) {}

  look (): void {
    const { nodes, mesh, scheduler: { now } } = this.world
    const hosts = nodes.filter(runs).flatMap(node => [...node.hosts.values()].map(host => ({ node, host })))
    const lost = hosts.filter(({ node, host }) => host.leader === undefined && host.state !== 'removed' && hosts.some(other => {
      return other.host.leading && other.host.clusterId === host.clusterId && mesh.reachable(node, other.node) &&
        other.host.cluster.members().some(({ peer }) => peer.toString() === node.peer)
    }) && host.cluster.stats().needsDecision === undefined)
    this.since = new Map(lost.map(({ host }) => [host, this.since.get(host) ?? now]))
    const late = lost.find(({ host }) => now - (this.since.get(host) as number) > FOLLOW_MS)
    if (late === undefined) return
    this.world.fail('a member follows its leader, or says why not', `${late.node.name} is ${late.host.state} in ${late.host.namespace}, ` +
      `and has reached its leader for ${FOLLOW_MS} ms`)
  }
}
