import { publicKeyFromRaw } from '@libp2p/crypto/keys'
import { peerIdFromPublicKey } from '@libp2p/peer-id'
import { InvalidArgumentError } from 'raftmesh'
import type { PeerId } from '@libp2p/interface'

/** Length of an Ed25519 public key. */
const KEY_BYTES = 32

/** Returns the Ed25519 public key of a node as base64. Connections prove that a node has the private one. */
export function publicKeyOf (peer: PeerId): string { return Buffer.from(rawKey(peer)).toString('base64') }

/** Returns the id of a node: the first 8 bytes of its public key in hex. */
export function nodeId (peer: PeerId): string { return Buffer.from(rawKey(peer)).toString('hex', 0, 8) }

/** Returns the peer id of the node with this public key. */
export function peerOf (publicKey: string): PeerId {
  const bytes = Buffer.from(publicKey, 'base64')
  if (bytes.length !== KEY_BYTES) throw new InvalidArgumentError(`"${publicKey}" is not the base64 form of an Ed25519 public key`)
  return peerIdFromPublicKey(publicKeyFromRaw(bytes))
}

function rawKey (peer: PeerId): Uint8Array {
  if (peer.publicKey === undefined) throw new InvalidArgumentError(`The peer ${peer.toString()} has no Ed25519 key`)
  return peer.publicKey.raw
}
