/** One node of the control plane, with an HTTP API. See README.md for its settings. */
import { z } from 'zod'
import { InvalidArgumentError } from 'raftmesh'
import { apiToken, createApp } from '../shared/http-app.js'
import { serveUntilStopped } from '../shared/http-server.js'
import { readSettings } from '../shared/settings.js'
import { Node } from './node.js'
import { mutation, Tenants } from './tenants.js'

const settings = readSettings({
  NODE_ID: z.string().optional(),
  RAFT_ADDR: z.string().default('127.0.0.1:7000'),
  RAFT_DIR: z.string().default('./raft'),
  // <id>=<host:port>, separated by commas
  PEERS: z.string().default('')
    .transform(list => list.split(',').filter(Boolean).map(peer => peer.split('=').map(part => part.trim())))
    .refine(peers => peers.every(peer => peer.length === 2 && /:\d+$/.test(peer[1])), 'must look like node-1=10.0.0.1:7000,node-2=10.0.0.2:7000')
    .refine(peers => new Set(peers.map(([id]) => id)).size === peers.length, 'must name each id once')
    .transform(peers => Object.fromEntries(peers) as Record<string, string>),
  DISABLE_BOOTSTRAP: z.stringbool().default(false),
  BOOTSTRAP_PREFERRED: z.stringbool().default(false),
  RAFT_TLS_ENABLE: z.stringbool().default(false),
  RAFT_TLS_CERT_FILE: z.string().optional(),
  RAFT_TLS_KEY_FILE: z.string().optional(),
  RAFT_TLS_CA_FILE: z.string().optional(),
  HTTP_ADDR: z.string().default('127.0.0.1:8080'),
  API_TOKEN: apiToken
})

if (!settings.RAFT_TLS_ENABLE && (settings.RAFT_TLS_CERT_FILE ?? settings.RAFT_TLS_CA_FILE) !== undefined) {
  console.warn('Warning: certificates are not checked, although their files are named. Set RAFT_TLS_ENABLE=true')
}

const tenants = new Tenants()
await using node = await Node.start({
  nodeId: settings.NODE_ID,
  raftAddr: settings.RAFT_ADDR,
  raftDir: settings.RAFT_DIR,
  fsm: tenants,
  peers: settings.PEERS,
  disableBootstrap: settings.DISABLE_BOOTSTRAP,
  bootstrapPreferred: settings.BOOTSTRAP_PREFERRED,
  raftTlsEnable: settings.RAFT_TLS_ENABLE,
  raftTlsCertFile: settings.RAFT_TLS_CERT_FILE,
  raftTlsKeyFile: settings.RAFT_TLS_KEY_FILE,
  raftTlsCaFile: settings.RAFT_TLS_CA_FILE
}).catch((error: unknown) => {
  if (!(error instanceof InvalidArgumentError)) throw error
  console.error(error.message)
  process.exit(2)
})

const address = z.string().regex(/^[\w.:[\]-]+:\d+$/, 'addr must look like 10.0.0.4:7000').optional()
const app = createApp({ token: settings.API_TOKEN })
app.post('/apply', async c => c.json({ index: await node.apply(mutation.parse(await c.req.json())) }))
app.get('/tenants', async c => {
  await node.barrier()
  return c.json({ tenants: tenants.list() })
})
app.get('/id', c => c.text(node.nodeId()))
app.get('/stats', c => c.json({ nodeId: node.nodeId(), isLeader: node.isLeader(), leaderId: node.leaderId(), ...node.stats() }))
app.get('/metrics', async c => c.body(await node.metrics.metrics(), 200, { 'Content-Type': node.metrics.contentType }))

app.get('/servers', async c => c.json({ servers: await node.getConfiguration() }))
app.put('/servers/:id', async c => {
  await node.addVoter(c.req.param('id'), address.parse(c.req.query('addr')))
  return c.json({ servers: await node.getConfiguration() })
})
app.delete('/servers/:id', async c => {
  await node.removeServer(c.req.param('id'), { force: c.req.query('force') === 'true' })
  return c.json({ servers: await node.getConfiguration() })
})
await serveUntilStopped({ app, addresses: [settings.HTTP_ADDR], cluster: node.cluster })
