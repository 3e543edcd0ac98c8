import type { AbortOptions, MessageStream, PeerId, Upgrader } from '@libp2p/interface'

export interface EncryptingComponents {
  readonly peerId: PeerId
  readonly upgrader: Pick<Upgrader, 'getConnectionEncrypters'>
}

/**
 * Calls `meet` with the encrypted stream of each handshake in which the other end has proved this node's own key. libp2p refuses such a
 * connection afterwards, and does not tell whether it has led to this node or to another one. An error of `meet` fails the handshake.
 */
export function onOwnKey (
  { peerId, upgrader }: EncryptingComponents, meet: (stream: MessageStream, options: AbortOptions) => Promise<void>
): void {
  for (const encrypter of upgrader.getConnectionEncrypters().values()) {
    for (const method of ['secureInbound', 'secureOutbound'] as const) {
      const secure = encrypter[method].bind(encrypter)
      encrypter[method] = async (connection, options) => {
        const secured = await secure(connection, options)
        if (secured.remotePeer.equals(peerId)) await meet(secured.connection, { signal: options?.signal })
        return secured
      }
    }
  }
}
