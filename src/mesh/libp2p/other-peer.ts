/** The messages of `@chainsafe/libp2p-noise`, `@libp2p/noise` and TLS. libp2p keeps only the text of their errors. */
const OTHER_PEER = /does not match expected remote (?:identity key|peer id)|^Unexpected Peer$/

/** Returns whether a dial has failed because a peer with another id has answered. */
export function isOtherPeer ({ name, message }: Error): boolean {
  // libp2p compares the ids itself, because `@chainsafe/libp2p-noise` does not check one without a public key, such as that of an RSA key.
  return name === 'UnexpectedPeerError' || (name === 'EncryptionFailedError' && OTHER_PEER.test(message))
}
