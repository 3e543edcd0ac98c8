import { InvalidNamespaceError } from '../errors.js'

/** The protocol of the command service, for all namespaces of a node. */
export const COMMAND_PROTOCOL = '/raft/v1'
const TRANSPORT = '/transport'
/** The protocol of Raft messages and snapshots, for all namespaces of a node. */
export const TRANSPORT_PROTOCOL = COMMAND_PROTOCOL + TRANSPORT

/** Returns the protocol of the command service for one namespace only: `/raft/v1/raft/cron` for `/raft/cron`. */
export function namespaceProtocol (namespace: string): string {
  if (!namespace.startsWith('/')) {
    throw new InvalidNamespaceError(`"${namespace}" is not a namespace: expected /raft/<segment>[/<segment>…]`)
  }
  return COMMAND_PROTOCOL + namespace
}

/** Returns the protocol of Raft messages for one namespace only: `/raft/v1/raft/cron/transport` for `/raft/cron`. */
export function namespaceTransportProtocol (namespace: string): string { return namespaceProtocol(namespace) + TRANSPORT }

/**
 * Returns whether a namespace can have protocols of its own. `/raft/a/transport` cannot, because its command protocol would be the
 * transport protocol of `/raft/a`, on this node or on another. `/raft/transport` can, because `/raft` is no namespace.
 */
export function canAdvertise (namespace: string): boolean {
  return !namespace.endsWith(TRANSPORT) || namespace === `/raft${TRANSPORT}`
}
