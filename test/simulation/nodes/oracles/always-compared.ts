import { commandSetOf, NEEDED_SETS } from '../../../../src/base/command-set.js'
import { KvMachine } from '../../../../src/machine/index.js'
import { NodeOracle } from '../oracle.js'
import type { SimNode } from '../sim-node.js'
import type { NamespaceHost } from '../../../../src/member/namespace-host.js'

/** A group that has the command set for fingerprints has one, also after an upgrade, a restore, a recovery, a merge or a move. */
export class AlwaysCompared extends NodeOracle {
  readonly name = 'members compare all the time'

  override applied (node: SimNode, { group, member, kv: { state }, namespace }: NamespaceHost): void {
    if (group === undefined || !member.leading || !(state instanceof KvMachine) || state.fingerprint !== undefined) return
    const { configuration, configurationIndex } = group.status()
    if (commandSetOf(configuration) < NEEDED_SETS.fingerprints || state.appliedIndex < configurationIndex) return
    this.fail(`${node.name} leads ${namespace} without a fingerprint`)
  }
}
