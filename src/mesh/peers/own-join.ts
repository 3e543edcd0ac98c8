import { InvalidArgumentError } from '../../errors.js'
import { signJoin } from '../../formation/index.js'
import { mostUseful } from './addresses.js'
import { MAX_ADDRESSES } from './peer-record.js'
import type { RaftComponents } from './raft-components.js'
import type { ResolvedJoinOptions } from '../../api/options.js'
import type { JoinClaim } from '../../formation/index.js'
import type { Join } from '../../wire/index.js'

/** The group that a request to join is for, and its present configuration. */
export interface CurrentGroup { readonly clusterId: Uint8Array, readonly configurationIndex: number }

interface JoiningNode { readonly components: Pick<RaftComponents, 'addressManager' | 'privateKey'>, readonly commandSet: number }

/** Returns the addresses that this node names in a request to join. */
export function addressesForJoin (addressManager: RaftComponents['addressManager']): string[] {
  return mostUseful(addressManager.getAddresses(), MAX_ADDRESSES).map(String)
}

type MachineOptions = Pick<ResolvedJoinOptions, 'machine' | 'machineVersion'>

/** Returns what a node tells a group about its state machine. */
export function machineOf ({ machine, machineVersion }: MachineOptions): Pick<JoinClaim, 'isBuiltIn' | 'machineVersion'> {
  return { isBuiltIn: machine === undefined, machineVersion }
}

/**
 * Signs this node's own request for a vote. `incarnation`: that of the storage with which it hosts the namespace.
 *
 * @throws InvalidArgumentError if it hosts none
 */
export async function signOwnJoin (
  node: JoiningNode, namespace: string, group: CurrentGroup, incarnation: string | undefined, options?: MachineOptions
): Promise<Join> {
  if (incarnation === undefined) {
    throw new InvalidArgumentError(`This node does not host ${namespace}, so it cannot become a voter: call join('${namespace}') instead`)
  }
  const { privateKey, addressManager } = node.components
  const addresses = addressesForJoin(addressManager)
  const known = { commandSet: node.commandSet, ...options && machineOf(options) }
  return await signJoin(privateKey, { namespace, ...group, incarnation, voter: true, addresses, byHand: true, ...known }) as Join
}
