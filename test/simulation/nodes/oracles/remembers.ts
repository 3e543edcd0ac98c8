import { NodeOracle } from '../oracle.js'
import type { SimNode } from '../sim-node.js'
import type { NamespaceHost } from '../../../../src/member/namespace-host.js'

/** Checks that an incarnation does not go on if it can detect the loss of its log or vote. Otherwise it could vote twice. */
export class Remembers extends NodeOracle {
  readonly name = 'nobody goes on without its memory'

  override opened (node: SimNode, { namespace, incarnation }: NamespaceHost): void {
    if (incarnation === undefined || node.forgets.get(namespace) !== incarnation) return
    this.fail(`${node.name} opened ${namespace} though part of its log or vote is gone`)
  }
}
