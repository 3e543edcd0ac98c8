/** One worker. See README.md for its settings. */
import { z } from 'zod'
import { createNode } from 'raftmesh'
import { toMultiaddr } from '../shared/address.js'
import { apiToken } from '../shared/http-app.js'
import { serveUntilStopped } from '../shared/http-server.js'
import { NodeDirectory } from '../shared/node-directory.js'
import { readSettings } from '../shared/settings.js'
import { gameApi } from './api.js'

const RAFT_PORT = 5_000

const settings = readSettings({
  HTTP_ADDR: z.string().default('127.0.0.1:8080'),
  RAFT_ADDR: z.string().default(`0.0.0.0:${RAFT_PORT}`),
  MASTER_URL: z.url({ hostname: /./, error: 'must be the URL of a worker, such as tcp://10.0.0.1:5000' }).optional(),
  WORKER_ID: z.string().max(100).optional(),
  DATA_DIR: z.string().default('./data'),
  HEARTBEAT_INTERVAL: z.coerce.number().default(500),
  ELECTION_TIMEOUT: z.coerce.number().default(1_500),
  MAX_BATCH_BYTES: z.coerce.number().default(1 << 20),
  API_TOKEN: apiToken,
  CLUSTER_KEY: z.string().min(32).optional()
})

const masterUrl = settings.MASTER_URL === undefined ? undefined : new URL(settings.MASTER_URL)
const master = masterUrl === undefined ? undefined : toMultiaddr(`${masterUrl.hostname}:${masterUrl.port || RAFT_PORT}`)
await using node = await createNode({
  dataDir: settings.DATA_DIR,
  listen: [toMultiaddr(settings.RAFT_ADDR)],
  bootstrap: master === undefined ? [] : [master]
})
const cluster = await node.join('/raft/game', {
  // The first worker founds the group. The others join it as learners, and get a vote when they have caught up.
  bootstrap: master === undefined ? { mode: 'auto', timeout: 250 } : { mode: 'join' },
  timeouts: { heartbeat: settings.HEARTBEAT_INTERVAL, election: settings.ELECTION_TIMEOUT },
  limits: { append: settings.MAX_BATCH_BYTES },
  snapshots: { trailing: 1_000 },
  ...(settings.CLUSTER_KEY === undefined ? {} : { encryptionKey: settings.CLUSTER_KEY })
})
const directory = new NodeDirectory(cluster, node.peerId, settings.WORKER_ID ?? node.peerId.toString())
const app = gameApi({ cluster, directory, token: settings.API_TOKEN })
await serveUntilStopped({ app, addresses: [settings.HTTP_ADDR], cluster, background: async signal => { await directory.publish(signal) } })
