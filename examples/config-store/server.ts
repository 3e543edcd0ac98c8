/** One node of the configuration store. See README.md for its settings. */
import { hostname } from 'node:os'
import { prometheusMetrics } from '@libp2p/prometheus-metrics'
import { register } from 'prom-client'
import { z } from 'zod'
import { createNode } from 'raftmesh'
import { toMultiaddr, toUrl } from '../shared/address.js'
import { apiToken } from '../shared/http-app.js'
import { serveUntilStopped } from '../shared/http-server.js'
import { NodeDirectory } from '../shared/node-directory.js'
import { readSettings, seconds } from '../shared/settings.js'
import { configApi } from './api.js'
import { Projects } from './projects.js'
import type { JoinOptions } from 'raftmesh'

const settings = readSettings({
  RAFT_NODE_ID: z.string().default(hostname()),
  RAFT_BIND_ADDR: z.string().default('127.0.0.1:7000'),
  RAFT_BOOTSTRAP: z.stringbool().default(false),
  RAFT_JOIN_ADDRESSES: z.string().default('').transform(list => list.split(',').map(address => address.trim()).filter(address => address !== '')),
  RAFT_DATA_DIR: z.string().default('./raft-data'),
  RAFT_READ_ONLY: z.stringbool().default(false),
  RAFT_SNAPSHOT_INTERVAL: seconds.default(120),
  RAFT_SNAPSHOT_THRESHOLD: z.coerce.number().default(8_192),
  RAFT_TRAILING_LOGS: z.coerce.number().default(10_240),
  RAFT_SECRET: z.string().min(32).optional(),
  RAFT_HEARTBEAT_TIMEOUT: seconds.optional(),
  RAFT_ELECTION_TIMEOUT: seconds.optional(),
  HTTP_ADDR: z.string().default('127.0.0.1:8080'),
  HTTP_ADVERTISE: z.url().optional(),
  API_TOKEN: apiToken
})

await using node = await createNode({
  dataDir: settings.RAFT_DATA_DIR,
  listen: [toMultiaddr(settings.RAFT_BIND_ADDR)],
  bootstrap: settings.RAFT_JOIN_ADDRESSES.map(toMultiaddr),
  libp2p: { metrics: prometheusMetrics() }
})
// raftmesh has one timeout for a silent leader and for an election.
const election = Math.max(settings.RAFT_HEARTBEAT_TIMEOUT ?? 0, settings.RAFT_ELECTION_TIMEOUT ?? 0) || 1.5
const options: JoinOptions = {
  // A read-only node has all data and answers reads, but never votes or leads.
  role: settings.RAFT_READ_ONLY ? 'learner' : 'voter',
  ...(settings.RAFT_SECRET === undefined ? {} : { encryptionKey: settings.RAFT_SECRET }),
  timeouts: { heartbeat: election * 100, election: election * 1_000 },
  snapshots: {
    interval: settings.RAFT_SNAPSHOT_INTERVAL * 1_000,
    threshold: settings.RAFT_SNAPSHOT_THRESHOLD,
    trailing: settings.RAFT_TRAILING_LOGS
  }
}
const list = await node.join('/raft/config', {
  ...options, bootstrap: settings.RAFT_BOOTSTRAP ? { mode: 'auto', timeout: 250 } : { mode: 'join' }
})
const projects = new Projects(node, list, options)
const directory = new NodeDirectory(list, node.peerId, settings.HTTP_ADVERTISE ?? toUrl(settings.HTTP_ADDR))
const app = configApi({ projects, directory, nodeId: settings.RAFT_NODE_ID, metrics: register, token: settings.API_TOKEN })
await serveUntilStopped({
  app,
  addresses: [settings.HTTP_ADDR],
  cluster: list,
  background: async signal => { await Promise.all([directory.publish(signal), projects.follow(signal)]) }
})
