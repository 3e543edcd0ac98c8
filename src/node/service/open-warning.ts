import { emitWarning } from '../../base/warn.js'
import { isLoopback } from '../../net/peers/addresses.js'
import type { ResolvedJoinOptions } from '../../api/options.js'
import type { Multiaddr } from '@multiformats/multiaddr'

/** Warns once for each node if everybody who can connect to it may join, read and write one of its namespaces. */
export class OpenWarning {
  #warned = false

  constructor (private readonly warn: (message: string) => void = emit) {}

  /** Call this when a namespace is joined. `listening`: addresses that the node listens on. */
  check (namespace: string, { keys, admission }: Pick<ResolvedJoinOptions, 'keys' | 'admission'>, listening: readonly Multiaddr[]): void {
    const reachable = listening.find(address => !isLoopback(address))
    if (this.#warned || keys !== undefined || admission !== 'open' || reachable === undefined) return
    this.#warned = true
    this.warn(`Everybody who can connect to ${reachable.toString()} may join, read and write ${namespace}. Outside a closed network, ` +
      'give all of its members and clients an encryptionKey or a --key-file ("raftmesh keygen" makes one), ' +
      'or set admission or --admission to "allow-list", together with bootstrap.mode "founders" or --founder')
  }
}

function emit (message: string): void { emitWarning(message, 'RAFTMESH_OPEN', 'SecurityWarning') }
