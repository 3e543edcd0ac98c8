import { KvMachine } from '../../../../src/kv/index.js'
import { NodeOracle } from '../oracle.js'
import type { SimNode } from '../sim-node.js'
import type { NamespaceHost } from '../../../../src/member/namespace-host.js'

/** A group has a fingerprint, also after an upgrade, a restore, a recovery, a merge or a move. */
export class AlwaysCompared extends NodeOracle {
  readonly name = 'members compare all the time'

  override applied (node: SimNode, { group, member, kv: { state }, namespace }: NamespaceHost): void {
    if (group === undefined || !member.leading || !(state instanceof KvMachine) || state.fingerprint !== undefined) return
    if (state.appliedIndex < group.status().configurationIndex) return
    this.fail(`${node.name} leads ${namespace} without a fingerprint`)
  }
}
