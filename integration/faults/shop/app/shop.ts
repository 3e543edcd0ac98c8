/** A small shop, written as docs/guide/deploying.md says. The run copies this folder beside an installed package, so it imports nothing else. */
import { createServer } from 'node:http'
import { logger, note, noteStalls } from './notes.js'
import { routes } from './routes.js'
import { work } from './work.js'
import type { JoinOptions, RaftNode } from 'raftmesh'
import type { SpawnedNode } from 'raftmesh/spawn'
import type { Settings } from './types.js'

const settings = JSON.parse(process.env.SHOP ?? '') as Settings
const { name, dataDir, listen, announce, peers, namespace, key, backups, found, reviews } = settings
const namespaces = reviews === undefined ? [namespace] : [namespace, reviews]
const secret = 'the secret of the gateway of the shop'

/** Releases without `spawnNode` embed the node, as their own guide says. */
async function start (): Promise<{ node: RaftNode | SpawnedNode, url: string }> {
  const options = { name, dataDir, listen: [listen], announce: [announce], bootstrap: [...peers], logger }
  if (settings.isSpawned) {
    const node = await (await import('raftmesh/spawn')).spawnNode(options)
    return { node, url: (await node.serveHttp({ namespaces, secret })).url }
  }
  const node = await (await import('raftmesh')).createNode(options)
  return { node, url: (await (await import('raftmesh/gateway')).serveHttp(node, { namespaces, secret })).url }
}

function optionsOf (joined: string): Pick<JoinOptions, 'encryptionKey' | 'bootstrap'> {
  return { encryptionKey: key, bootstrap: found.includes(joined) ? { mode: 'expect', expect: 3 } : { mode: 'join' } }
}

process.on('disconnect', () => process.exit(1)) // The run has ended.
noteStalls()
const { node, url } = await start()
const scrape = async (): Promise<Response> => await fetch(`${url}/metrics`, { headers: { authorization: `Bearer ${secret}` } })
note({ type: 'started', nodePid: 'pid' in node ? node.pid : process.pid })

const closing = new AbortController()
const probes = createServer((request, response) => {
  if (request.url !== '/metrics') response.writeHead(node.isReady() && !closing.signal.aborted ? 200 : 503).end()
  // The run cannot reach the ports of this network namespace.
  else void scrape().then(async metrics => await metrics.text()).then(text => response.end(text), () => response.writeHead(502).end())
}).listen(settings.probeSocket)

const [cluster, reviewsCluster] = await Promise.all([
  node.join(namespace, { ...optionsOf(namespace), backups }),
  reviews === undefined ? undefined : node.join(reviews, { ...optionsOf(reviews), ...settings.hasOptional ? { optional: true } : {} })
])

const server = createServer(routes(cluster, reviewsCluster, closing.signal)).listen(settings.socket)

async function shutDown (): Promise<void> {
  note({ type: 'closing' })
  closing.abort()
  setTimeout(() => { server.closeAllConnections() }, 5_000)
  await new Promise(resolve => server.close(resolve))
  await node.shutdown({ grace: '10s' })
  probes.close()
  process.exit(0)
}
process.on('SIGTERM', shutDown)
const events: Pick<RaftNode, 'addEventListener'> = node
events.addEventListener('failed', ({ detail: error }) => {
  console.error(error)
  process.exit(1)
})

await work(cluster, closing.signal).catch((error: unknown) => { if (!closing.signal.aborted && node.raft.failure === undefined) throw error })
