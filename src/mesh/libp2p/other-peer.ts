/** The messages of Noise and of TLS. libp2p keeps only the text of their errors. */
const OTHER_PEER = /does not match expected remote identity key|^Unexpected Peer$/

/** Returns whether a dial has failed because a peer with another id has answered. */
export function isOtherPeer (error: Error): boolean { return error.name === 'EncryptionFailedError' && OTHER_PEER.test(error.message) }
