/**
 * All changes that raftmesh makes to the internals of libp2p and its modules, behind one switch: the option `patchLibp2p`. Workarounds
 * that a mesh depends on, such as the limit of frames, the signs of life and the repeated identify, stay on.
 */
import { yamux } from '@chainsafe/libp2p-yamux'
import { gateConnections } from './connection-gate.js'
import { GuardedMuxerFactory, guardMuxers } from './guarded-muxers.js'
import { filterNewPeers, setRefreshInterval } from './kad.js'
import { portableNoise } from './noise-crypto.js'
import { onOwnKey } from './own-key.js'
import { tunedNoise, tunedYamux } from './tuning.js'
import type { Libp2p } from '@libp2p/interface'

export interface Libp2pPatches {
  readonly noise: typeof tunedNoise
  readonly yamux: typeof tunedYamux
  readonly guardMuxers: typeof guardMuxers
  /** Absent without the patches: libp2p then decides alone which connections it accepts. */
  readonly gateConnections?: typeof gateConnections
  /** Absent without the patches: a node then takes every process with its key for itself. */
  readonly onOwnKey?: typeof onOwnKey
  readonly endAddressTimer: typeof endAddressTimer
  readonly filterNewPeers: typeof filterNewPeers
  readonly setRefreshInterval: typeof setRefreshInterval
}

const patched: Libp2pPatches = {
  noise: tunedNoise, yamux: tunedYamux, guardMuxers, gateConnections, onOwnKey, endAddressTimer, filterNewPeers, setRefreshInterval
}
const stock: Libp2pPatches = {
  noise: portableNoise,
  yamux: init => () => new GuardedMuxerFactory(yamux(init)()),
  guardMuxers: () => {},
  endAddressTimer: () => {},
  filterNewPeers: () => {},
  setRefreshInterval: () => {}
}

/** Returns the patches, or replacements that leave the libraries as they are. */
export function libp2pPatches (isOn: boolean): Libp2pPatches { return isOn ? patched : stock }

/**
 * Ends a timer of libp2p that keeps the process alive for a second after the node has stopped: the address manager waits that long before
 * it stores new addresses, and by then the store is closed. libp2p has no method for this. A version without such a timer is left as it is.
 */
function endAddressTimer (libp2p: Libp2p): void {
  const { components } = libp2p as { components?: { addressManager?: { _updatePeerStoreAddresses?: { stop?: () => void } } } }
  components?.addressManager?._updatePeerStoreAddresses?.stop?.()
}
