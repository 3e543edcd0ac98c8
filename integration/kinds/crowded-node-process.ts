/** Runs a founder of a group of two, and prints its address and its URL. Arguments: the kind, the data directory, the other founder. */
import { once } from 'node:events'
import { createNode } from '../../src/index.js'
import { spawnNode } from '../../src/spawn/index.js'

const [kind, dataDir, other] = process.argv.slice(2)
await using node = await (kind === 'spawnNode' ? spawnNode : createNode)({ dataDir })
await node.join('/raft/shop', { bootstrap: { mode: 'founders', founders: [node.peerId, other] } })
process.stdout.write(`${String(node.addresses()[0])} ${(await node.serveHttp({ metricsOnly: true })).url}\n`)
await once(process.stdin.resume(), 'end')
