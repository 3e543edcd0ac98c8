import { isMajority } from './majority.js'
import { peerOf } from '../../../../src/wire/index.js'
import { hex, NodeOracle } from '../oracle.js'
import type { SimNode } from '../sim-node.js'
import type { GroupHandle } from '../../../../src/engine/index.js'
import type { NamespaceHost } from '../../../../src/member/namespace-host.js'
import type { Configuration, MemberId } from '../../../../src/raft/types.js'

export interface KnownGroup {
  readonly cluster: string
  readonly namespace: string
  index: number
  configuration: Configuration
}

/** Tracks the last committed configuration of each group, even if its members are down. */
export class CommittedVoters extends NodeOracle {
  readonly name = 'committed voters'
  readonly groups = new Map<string, KnownGroup>()
  /** Called when a group is seen for the first time, and when its configuration changes. */
  onChange: (group: KnownGroup) => void = () => {}

  override applied (_node: SimNode, { group }: NamespaceHost): void { if (group !== undefined) this.note(group) }

  note (group: GroupHandle): void {
    const { configuration, configurationIndex, commit } = group.status()
    if (configurationIndex > commit || configuration.voters.length === 0) return
    const cluster = hex(group.clusterId)
    const known = this.groups.get(cluster)
    if (known !== undefined && known.index >= configurationIndex) return
    const now = known ?? { cluster, namespace: group.namespace, index: 0, configuration }
    now.index = configurationIndex
    now.configuration = configuration
    this.groups.set(cluster, now)
    this.onChange(now)
  }

  /** Returns whether a majority of the voters is healthy and can reach each other. */
  hasMajority ({ configuration: { voters, outgoing } }: KnownGroup, isWell: (member: MemberId) => boolean, reach: (a: SimNode, b: SimNode) => boolean): boolean {
    const nodeOf = (member: MemberId): SimNode | undefined => this.world.nodes.find(({ peer }) => peer === peerOf(member))
    const reachEachOther = (a: MemberId, b: MemberId): boolean => {
      const [one, other] = [nodeOf(a), nodeOf(b)]
      return one !== undefined && other !== undefined && reach(one, other)
    }
    return isMajority([voters, outgoing], isWell, reachEachOther)
  }
}
