/** One node of the score server. README.md lists its options. */
import { scryptSync } from 'node:crypto'
import { parseArgs } from 'node:util'
import { WebSocketServer } from 'ws'
import { createNode, ExactlyOnce } from 'raftmesh'
import { toMultiaddr, toUrl } from '../support/address.js'
import { serveUntilStopped } from '../support/http-server.js'
import { keepTrying } from '../support/keep-trying.js'
import { scoresApi } from './api.js'
import { addClusterApi, describeNodes } from './cluster-api.js'
import { DocumentFiles } from './files.js'
import { nodeId } from './identity.js'
import { Browsers } from './live.js'
import { ScoreMachine } from './score-machine.js'
import { Scores } from './scores.js'

const { values: options } = parseArgs({
  options: {
    // Accepted for completeness: a single node is a cluster, too.
    raft: { type: 'boolean', default: true },
    'raft-secret': { type: 'string', default: process.env['RAFT_SECRET'] ?? '' },
    'raft-bootstrap': { type: 'boolean', default: false },
    'raft-bind': { type: 'string', default: ':8081' },
    'raft-advertise': { type: 'string' },
    'raft-vol': { type: 'string', default: 'data/raft' },
    addr: { type: 'string', default: '127.0.0.1:8080' },
    'cluster-addr': { type: 'string' },
    'cluster-advertise': { type: 'string' },
    data: { type: 'string', default: 'data' },
    encrypt: { type: 'boolean', default: false }
  }
})
const secret = options['raft-secret']
if (secret.trim() === '') {
  console.error('--raft-secret (or the variable RAFT_SECRET) is required: use the same long random text on all nodes')
  process.exit(2)
}
const deriveKey = (purpose: string): Buffer => scryptSync(secret, `scores/${purpose}`, 32)

const files = new DocumentFiles(options.data, options.encrypt ? deriveKey('files') : undefined)
// Read before the cluster writes there.
const existing = options['raft-bootstrap'] ? await files.read() : undefined
const browsers = new Browsers()
const machine = new ScoreMachine(files, {
  document: change => { browsers.send(() => change) },
  nodes: () => { browsers.send(describeCluster) }
})

await using node = await createNode({
  dataDir: options['raft-vol'],
  listen: [toMultiaddr(options['raft-bind'])],
  announce: options['raft-advertise'] === undefined ? [] : [toMultiaddr(options['raft-advertise'])]
})
const cluster = await node.join('/raft/scores', {
  machine: new ExactlyOnce(machine),
  bootstrap: options['raft-bootstrap'] ? { mode: 'founders', founders: [node.peerId], timeout: 1_000 } : { mode: 'join' },
  encryptionKey: deriveKey('cluster'),
  admission: 'allow-list',
  // Long enough for a request to wait until a new node has joined.
  timeouts: { request: 30_000 }
})
const scores = new Scores(cluster)

const clusterAddress = options['cluster-addr'] ?? options.addr
const httpAddr = toUrl(options['cluster-advertise'] ?? clusterAddress)

/** Takes in the files of the first node, and tells the others the address of this one, which may have changed. */
async function settle (signal: AbortSignal): Promise<void> {
  await cluster.waitForLeader({ signal })
  await cluster.barrier({ signal })
  if (existing !== undefined && !machine.hasIngested) await scores.execute({ type: 'ingest', documents: existing })
  const id = nodeId(node.peerId)
  if (machine.nodes[id]?.httpAddr !== httpAddr) await scores.execute({ type: 'register', node: { id, httpAddr } })
}

const app = scoresApi({ scores, machine, tokenKey: deriveKey('tokens').toString('hex') })
addClusterApi(app, { node, cluster, machine, secret })
app.get('/api/live', browsers.route(() => ({ ...describeCluster(), games: Object.values(machine.documents.games) })))
for (const event of ['leader', 'members'] as const) cluster.addEventListener(event, () => { browsers.send(describeCluster) })
for (const event of ['peer:connect', 'peer:disconnect'] as const) node.libp2p.addEventListener(event, () => { browsers.send(describeCluster) })

await serveUntilStopped({
  app,
  addresses: [...new Set([options.addr, clusterAddress])],
  cluster,
  webSockets: new WebSocketServer({ noServer: true }),
  background: async signal => { await keepTrying('register this node', async () => { await settle(signal) }, signal) }
})

function describeCluster (): object { return { nodes: describeNodes({ node, cluster, machine }) } }
