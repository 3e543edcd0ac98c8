import { makeLocalClient } from '../../../src/node/local-client.js'
import { serve } from '../../../src/requests/member/command-handlers.js'
import type { SimNode } from './sim-node.js'
import type { Client } from '../../../src/requests/client/client.js'

/** Returns the client through which the gateway of a node serves `principal`. */
export function gatewayClient (node: SimNode, namespace: string, principal = node.peer): Client {
  return makeLocalClient({
    node: node.shared, namespace, principal,
    clusterId: node.hosts.get(namespace)?.member.groupId,
    serve: async (request, sender) => await serve(node.hosts, node.shared, request, sender)
  })
}
