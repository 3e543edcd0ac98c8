import { resolveClientOptions } from '../../../src/api/options.js'
import { Client } from '../../../src/requests/client/client.js'
import { ClientFinder } from '../../../src/requests/client/client-finder.js'
import { TrackingPace } from '../../../src/requests/client/member-tracker.js'
import { signOwnJoin } from '../../../src/mesh/peers/own-join.js'
import type { SimNode } from './sim-node.js'
import type { ClientOptions } from '../../../src/api/api.js'
import type { ClientInit } from '../../../src/requests/client/client-init.js'
import type { NodeContext } from '../../../src/member/context/node-context.js'

/** Creates a client that finds its peers as a real one does. With `guest`, it begins in that group, and does not use its own node. */
export function findingClient (
  node: SimNode, context: NodeContext, namespace: string, given?: ClientOptions, guest?: Pick<ClientInit, 'clusterId' | 'trusts'>
): Client {
  const { clock, random, newId, port, logger } = context
  const options = resolveClientOptions(given)
  return new Client({
    namespace, ...guest, options, port, clock, random, newId,
    log: logger.forComponent('raft:client'),
    self: node.peer,
    finder: (routing, group) => {
      const finder = new ClientFinder(namespace, options.peers, context, routing, group, () => undefined, () => guest === undefined && node.hosts.has(namespace))
      if (node.isClient) finder.trackMembers(new TrackingPace(clock, () => 1))
      return finder
    },
    signJoin: async (group, incarnation) => await signOwnJoin(context, namespace, group, incarnation)
  })
}
