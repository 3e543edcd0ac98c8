/** An application whose node fails. Arguments: the kind, the data directory, the cause, and where it listens for `failed`. */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { rm } from 'node:fs/promises'
import { setTimeout as pause } from 'node:timers/promises'
import { createNode } from '../../src/index.js'
import { spawnNode } from '../../src/spawn/index.js'
import type { SpawnedNode } from '../../src/spawn/index.js'

const [kind, dataDir, cause, listener] = process.argv.slice(2)
const node = await (kind === 'spawnNode' ? spawnNode : createNode)({ dataDir })
const cluster = await node.join('/raft/shop', { bootstrap: { mode: 'force' } })
await cluster.set('a', '1')
if (listener !== 'nowhere') void once(listener === 'node' ? node : node.raft as EventTarget, 'failed')

if (cause === 'child') process.kill((node as SpawnedNode).pid, 'SIGKILL')
if (cause === 'directory') await rm(dataDir, { recursive: true })
// The test limits the size of files.
if (cause === 'disk') while (await cluster.set('a', randomBytes(500_000)).then(() => true, () => false));
while (node.raft.failure === undefined) await pause(10)
await pause(0)
process.stdout.write('lives on')
process.exit(0)
