import { findingClient } from '../finding-client.js'
import { resolveJoinOptions } from '../../../../src/api/options.js'
import { InvalidArgumentError } from '../../../../src/errors.js'
import { leasesOf } from '../../../../src/member/membership/deleted-name.js'
import { NamespaceHost } from '../../../../src/member/namespace-host.js'
import { NodeAdoptionPorts } from '../../../../src/node/adoption-ports.js'
import { knownDirectories } from '../../../../src/node/pools/known-directories.js'
import { poolMemory } from '../../../../src/node/pool-ports.js'
import type { SimNode } from '../sim-node.js'
import type { World } from '../world.js'
import type { ClientOptions } from '../../../../src/api/api.js'
import type { Client } from '../../../../src/requests/client/client.js'
import type { ClientInit } from '../../../../src/requests/client/client-init.js'
import type { NodeContext } from '../../../../src/member/context/node-context.js'
import type { PoolPorts } from '../../../../src/addons/pool/ports.js'

/** Returns the ports of a pool for the current process of a node. They do what the raft service does. */
export function simulatedPorts (world: World, node: SimNode, pool: string, onHost: (host: NamespaceHost) => void): PoolPorts {
  const { hosts, alive: life } = node
  const context: NodeContext = { ...node.shared, makeGuest: (namespace, clusterId, options, { trusts }) => client(namespace, options, { clusterId, trusts }) }
  const { clock, random, logger, store, deletions } = context
  const log = logger.forComponent('pool')

  function client (namespace: string, given?: ClientOptions, guest?: Pick<ClientInit, 'clusterId' | 'trusts'>): Client {
    return findingClient(node, context, namespace, given, guest)
  }

  /** The promises of a crashed process may still settle. They must not touch the hosts of the next one. */
  const whileAlive = async (): Promise<void> => { if (!life.alive) await new Promise(() => {}) }

  const join: PoolPorts['raft']['join'] = async (namespace, options) => {
    await whileAlive()
    if (hosts.has(namespace)) {
      world.fail('a pool joins a namespace once', `${node.name} hosts ${namespace} already`)
      throw new InvalidArgumentError(`This node hosts ${namespace} already`)
    }
    const host: NamespaceHost = new NamespaceHost(namespace, resolveJoinOptions(options), context, () => { if (hosts.get(namespace) === host) hosts.delete(namespace) })
    hosts.set(namespace, host)
    world.watch.hosted(node, host)
    onHost(host)
    try {
      await host.open({ signal: options?.signal })
    } catch (error) {
      await host.close()
      throw error
    }
    host.formation.openEvents()
    return host.cluster
  }

  const discardData = async (namespace: string): Promise<void> => {
    await whileAlive()
    world.trace(`${node.name} drops ${namespace}`)
    await hosts.get(namespace)?.close()
    await deletions?.discard(namespace)
  }

  return {
    raft: { join, client, get failure () { return context.engine?.failure } },
    adoption: new NodeAdoptionPorts(() => ({ node: context, hosts }), pool),
    leasesOf: async namespace => await leasesOf(namespace, hosts.get(namespace), context),
    discardData,
    self: node.peer,
    nodeName: node.name,
    clock, random, log,
    scheduler: context.scheduler,
    memory: store === undefined ? undefined : poolMemory(store, pool),
    directories: knownDirectories(context, pool),
    isDiskStalled: () => life.alive && node.shared.health?.isStalled === true,
    disk: () => context.space?.stats(),
    isShortOfSpace: peer => context.space?.reports.isShort(peer) === true,
    shutdown: context.work.overdue,
    markDeleted: async (...marker) => await context.backups?.markDeleted(...marker),
    addresses: () => [],
    reach: async peer => {
      await life.sleep(1)
      const other = world.nodeOf(peer)
      return other !== undefined && (other === node || world.mesh.reachable(node, other))
    }
  }
}
