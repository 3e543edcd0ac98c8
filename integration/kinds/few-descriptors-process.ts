/** Runs a node of the kind in its first argument, with a gateway and a port for metrics, and prints their URLs. It ends with its input. */
import { once } from 'node:events'
import { createNode } from '../../src/index.js'
import { spawnNode } from '../../src/spawn/index.js'

const [kind, dataDir] = process.argv.slice(2)
await using node = await (kind === 'spawnNode' ? spawnNode : createNode)({ dataDir })
await (await node.join('/raft/shop', { bootstrap: { mode: 'force' } })).ready()
const servers = [await node.serveHttp({ secret: false }), await node.serveHttp({ secret: false }), await node.serveHttp({ metricsOnly: true })]
process.stdout.write(`${servers.map(({ url }) => url).join(' ')}\n`)
await once(process.stdin.resume(), 'end')
