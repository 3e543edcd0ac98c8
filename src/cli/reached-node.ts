import { UnavailableError } from '../errors.js'
import type { Client } from '../api/api.js'
import type { InProcessNode } from '../create-node.js'
import type { KeyRing } from '../crypto/index.js'
import type { ControlGreeting } from '../node/control/control-address.js'
import type { CommandPort } from '../requests/protocol/requests.js'
import type { Request, Response } from '../wire/index.js'
import type { PeerId } from '@libp2p/interface'

/** A node that takes all requests of a client, and forwards them as needed. */
export interface OneNode {
  readonly peerId: PeerId
  readonly port: CommandPort
  /** Names the node in errors. */
  readonly label: string
  /** Peer id under which the command holds locks, items and runs. A command on the control socket has that of the node. */
  readonly self?: string
}

export interface ClientInit { readonly encryptionKey: KeyRing | undefined, readonly timeoutMs: number, readonly signal: AbortSignal }

/** A running node that serves the commands. */
export interface ReachedNode extends AsyncDisposable {
  readonly peerId: PeerId
  /** Namespaces that the node has joined. Only known for a node on this machine. */
  readonly namespaces?: readonly string[]
  /** Other namespaces that the node has a client for, such as the directory of its pool. Only known for a node on this machine. */
  readonly used?: readonly string[]
  /** The node's description of itself at the start of the connection. Only a node on this machine sends it. */
  readonly greeting?: ControlGreeting
  /** The way to the node for requests with its own rights. Undefined if the command is not its operator. */
  readonly asOperator: OneNode | undefined
  /** Returns false if the node is known to be in no pool of this name. */
  mayBeIn: (pool: string) => boolean
  /** @throws UnknownNamespaceError if the node does not host the namespace */
  client: (namespace: string, init: ClientInit) => Promise<Client>
  /** Returns a node of this process that is connected to the running one, to reach others in its mesh. It stops when this is disposed. */
  guest: (init: ClientInit) => Promise<InProcessNode>
  /** Sends a request that is for the node itself, and not for one of its namespaces. */
  ask: (
    body: Pick<Request, 'compact' | 'poolQuestion' | 'safeToStop'>, options: { timeoutMs: number, signal: AbortSignal }
  ) => Promise<Response>
}

/** No node runs on the data directory now. */
export class NotRunningError extends UnavailableError { static override readonly name: string = 'UnavailableError' }
