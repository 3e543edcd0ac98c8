import { randomBytes } from 'node:crypto'
import { systemClock } from '../base/async/clock.js'
import { OutageNotice } from '../base/outage-notice.js'
import { InvalidArgumentError } from '../errors.js'
import { resolveClientOptions } from '../api/options.js'
import { Client } from '../requests/client/client.js'
import { commandLog, commandLogger } from './logger.js'
import { keyOption } from '../api/protections.js'
import type { ClientInit, OneNode } from './reached-node.js'

/** Returns a client that sends all its requests to one node. */
export function oneNodeClient (
  { peerId, port, label, self }: OneNode, namespace: string, { encryptionKey, timeoutMs }: ClientInit
): Client {
  return new Client({
    namespace,
    options: resolveClientOptions({ peers: [peerId], timeouts: { request: timeoutMs, attempt: timeoutMs }, ...keyOption(encryptionKey) }),
    port,
    self,
    followsNode: true,
    clock: systemClock,
    random: Math.random,
    newId: () => randomBytes(8).toString('hex'),
    log: commandLog(),
    outages: new OutageNotice(systemClock, message => { commandLogger().emit('outage', message) }),
    finder: routing => ({
      search: () => { routing.hosts(peerId) },
      report: () => `${label} does not respond`,
      reach: async () => false,
      refresh: () => {},
      close: () => {}
    }),
    signJoin: async () => { throw new InvalidArgumentError('Only a node itself can ask to join: use "raftmesh member add"') }
  })
}
