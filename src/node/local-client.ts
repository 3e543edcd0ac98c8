import { NotAuthorizedError } from '../errors.js'
import { Client } from '../requests/client/client.js'
import { FailedMemberError } from '../requests/protocol/retry.js'
import { resolveClientOptions } from '../api/options.js'
import { copyResponseBytes } from '../wire/index.js'
import type { ClientInit, PeerFinder } from '../requests/client/client-init.js'
import type { ClientRouting } from '../requests/client/client-routing.js'
import type { RequestSender } from '../requests/member/command-handlers.js'
import type { NodeContext } from '../member/context/node-context.js'
import type { Request, Response } from '../wire/index.js'

export interface LocalClientInit extends Pick<ClientInit, 'namespace' | 'clusterId' | 'counters' | 'onClose'> {
  readonly node: Pick<NodeContext, 'self' | 'clock' | 'random' | 'newId' | 'logger'>
  /** Peer id or token whose rights decide. */
  readonly principal: string
  /** Carries out a request on this node. */
  readonly serve: (request: Omit<Request, 'id'>, sender: RequestSender) => Promise<Omit<Response, 'id'>>
}

/** Longest wait for a response, in ms. There is no other node to try, so an attempt may take the whole time. */
const REQUEST_MS = 10_000

/**
 * Creates a client whose requests are all served by this node, as if `principal` had sent them. The node forwards them like those of a
 * peer, so the leader checks the rights, too.
 */
export function makeLocalClient ({ node, principal, serve, namespace, clusterId, counters, onClose }: LocalClientInit): Client {
  return new Client({
    namespace,
    clusterId,
    counters,
    onClose,
    options: resolveClientOptions({ timeouts: { request: REQUEST_MS, attempt: REQUEST_MS } }),
    port: {
      request: async (_peer, body, { signal }) => {
        try {
          return copyResponseBytes({ id: 0, ...await serve(body, { peer: principal, signal }) })
        } catch (error) {
          // There is no other member to ask.
          throw error instanceof FailedMemberError ? error.cause : error
        }
      }
    },
    self: node.self.toString(),
    isLocal: true,
    followsNode: true,
    clock: node.clock,
    random: node.random,
    newId: node.newId,
    log: node.logger.forComponent(`raft:client:${namespace}`),
    finder: routing => onlyHere(routing, node),
    signJoin: async () => {
      throw new NotAuthorizedError('Only the program of a node can make that node a voter: call joinVoter() of its Cluster')
    }
  })
}

/** Finds no peer except this node. */
function onlyHere (routing: ClientRouting, { self }: Pick<NodeContext, 'self'>): PeerFinder {
  routing.hosts(self)
  return {
    reach: async () => false,
    refresh () {},
    // No rest after a failure: there is no other peer, and this node may serve the next request, such as a stale read without a leader.
    search () { routing.seen(self) },
    report: () => '',
    close () {}
  }
}
