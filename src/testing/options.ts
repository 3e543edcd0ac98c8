import { checkDuration, checkNumber, checkOptions, describe } from '../base/arguments.js'
import { isPromise } from '../base/realms.js'
import { InvalidArgumentError } from '../errors.js'
import { resolveJoinOptions } from '../api/options.js'
import { checkNamespace } from '../api/validate.js'
import type { JoinOptions } from '../api/api.js'
import type { TestJoinOptions, TestMeshOptions, TestNodeOptions } from './types.js'

/** A group has at most nine founders. */
const MAX_NODES = 9
/** More than half of any round trip on earth. */
const MAX_DELAY_MS = 200
const SET_BY_MESH = ['dataDir', 'listen', 'announce', 'bootstrap', 'mdns', 'privateKey', 'libp2p', 'signal']

export interface ResolvedMeshOptions {
  readonly nodes: number, readonly namespace: string, readonly node: TestNodeOptions, readonly delayMs: number
}

/** Checks the options of `testMesh`, except `join`. `createNode` checks the values in `node`. */
export function resolveMeshOptions (options: TestMeshOptions): ResolvedMeshOptions {
  checkOptions(options, ['nodes', 'namespace', 'join', 'node', 'delay', 'signal'], 'the options of testMesh')
  const { namespace = '/raft/test', node = {} } = options
  checkNamespace(namespace)
  if (typeof node !== 'object' || node === null || Array.isArray(node)) {
    throw new InvalidArgumentError(`node must be an object with options of createNode, got ${describe(node)}. ` +
      'The number of nodes is the option "nodes"')
  }
  const taken = SET_BY_MESH.find(name => name in node)
  if (taken !== undefined) throw new InvalidArgumentError(`testMesh sets node.${taken} itself: leave it out`)
  const delayMs = checkDuration(options.delay, 0, 'delay', { min: 0, max: MAX_DELAY_MS })
  return { nodes: checkNumber(options.nodes, 3, 'nodes', { min: 1, max: MAX_NODES, integer: true }), namespace, node, delayMs }
}

/** Returns the checked options of `join` for one node. */
export function joinOptionsOf (options: TestJoinOptions, index: number): JoinOptions {
  const own = typeof options === 'function' ? options(index) : options
  if (typeof options === 'function' && (own === undefined || isPromise(own))) {
    throw new InvalidArgumentError(`The function for join returned ${own === undefined ? 'nothing' : 'a promise'}: ` +
      'return the options, as in () => ({ machine: new Ledger() })')
  }
  resolveJoinOptions(own)
  if (typeof options !== 'function' && own.machine !== undefined) {
    throw new InvalidArgumentError('Each node needs a state machine of its own, and a new one at each start: ' +
      'pass the options of join as a function, as in () => ({ machine: new Ledger() })')
  }
  return own
}
