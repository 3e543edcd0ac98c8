/** A small shop, written as docs/guide/deploying.md says. The run copies this folder beside an installed package, so it imports nothing else. */
import { createServer } from 'node:http'
import { spawnNode } from 'raftmesh/spawn'
import { logger, note, noteStalls } from './notes.js'
import { routes } from './routes.js'
import { work } from './work.js'
import type { JoinOptions } from 'raftmesh'
import type { Settings } from './types.js'

const settings = JSON.parse(process.env.SHOP ?? '') as Settings
const { name, dataDir, listen, announce, peers, namespace, key, backups, found, reviews } = settings

function optionsOf (joined: string): Pick<JoinOptions, 'encryptionKey' | 'bootstrap'> {
  return { encryptionKey: key, bootstrap: found.includes(joined) ? { mode: 'expect', expect: 3 } : { mode: 'join' } }
}

process.on('disconnect', () => process.exit(1)) // The run has ended.
noteStalls()
const node = await spawnNode({ name, dataDir, listen: [listen], announce: [announce], bootstrap: [...peers], logger })
const { url } = await node.serveHttp({ metricsOnly: true })
note({ type: 'started', nodePid: node.pid })

const closing = new AbortController()
const probes = createServer((request, response) => {
  if (request.url !== '/metrics') response.writeHead(node.isReady() && !closing.signal.aborted ? 200 : 503).end()
  // The run cannot reach the ports of this network namespace.
  else void fetch(`${url}/metrics`).then(async metrics => await metrics.text()).then(text => response.end(text), () => response.writeHead(502).end())
}).listen(settings.probeSocket)

const [cluster, reviewsCluster] = await Promise.all([
  node.join(namespace, { ...optionsOf(namespace), backups }),
  reviews === undefined ? undefined : node.join(reviews, { ...optionsOf(reviews), optional: true })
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
node.addEventListener('failed', ({ detail: error }) => {
  console.error(error)
  process.exit(1)
})

await work(cluster, closing.signal).catch((error: unknown) => { if (!closing.signal.aborted && node.raft.failure === undefined) throw error })
