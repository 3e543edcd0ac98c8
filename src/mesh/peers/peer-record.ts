import { peerIdFromPrivateKey, peerIdFromPublicKey } from '@libp2p/peer-id'
import { PeerRecord, RecordEnvelope } from '@libp2p/peer-record'
import { CODE_P2P } from '@multiformats/multiaddr'
import { mostUseful } from './addresses.js'
import type { PeerId, PrivateKey } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'

/** Maximum bytes of a signed peer record. Longer ones are ignored. */
export const MAX_RECORD_BYTES = 4_096
/** Maximum number of addresses kept of one peer. libp2p dials no more than this. */
export const MAX_ADDRESSES = 25

/** Addresses of a peer that it has signed itself. */
export interface SignedAddresses {
  /** Wall time of the signature in ms, by the peer's own clock. A record replaces those with a lower number. */
  readonly seq: bigint
  readonly addresses: readonly Multiaddr[]
  /** Checks the signature. This costs much more than reading the record. */
  readonly isValid: () => Promise<boolean>
}

/** Signs a libp2p peer record, as libp2p's identify service does. */
export async function signRecord (privateKey: PrivateKey, addresses: readonly Multiaddr[], seq: bigint): Promise<Uint8Array> {
  const multiaddrs = mostUseful(addresses, MAX_ADDRESSES).map(address => address.decapsulateCode(CODE_P2P))
  const record = new PeerRecord({ peerId: peerIdFromPrivateKey(privateKey), multiaddrs, seqNumber: seq })
  const envelope = await RecordEnvelope.seal(record, privateKey)
  return envelope.marshal()
}

/** Reads a signed peer record. Returns undefined if it is damaged, too long, or of another peer. */
export function readRecord (peer: PeerId, bytes: Uint8Array): SignedAddresses | undefined {
  if (bytes.byteLength === 0 || bytes.byteLength > MAX_RECORD_BYTES) return undefined
  try {
    const envelope = RecordEnvelope.createFromProtobuf(bytes)
    const record = PeerRecord.createFromProtobuf(envelope.payload)
    if (!record.peerId.equals(peer) || !peerIdFromPublicKey(envelope.publicKey).equals(peer)) return undefined
    return {
      seq: record.seqNumber,
      addresses: mostUseful(record.multiaddrs, MAX_ADDRESSES),
      // `validate` throws for a malformed signature, for example one with a wrong length.
      isValid: async () => await envelope.validate(PeerRecord.DOMAIN).catch(() => false)
    }
  } catch {
    return undefined
  }
}
