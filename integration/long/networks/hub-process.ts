// A node without a data directory that others have as their bootstrap node. It prints a line when it listens, and ends with its input.
import { text } from 'node:stream/consumers'
import { createNode } from '../../../src/index.js'
import { spawnNode } from '../../../src/spawn/index.js'
import type { CreateNodeOptions } from '../../../src/index.js'

const [kind, options] = process.argv.slice(2)
const start = kind === 'spawnNode' ? spawnNode : createNode
await using node = await start(JSON.parse(options) as Pick<CreateNodeOptions, 'listen' | 'relay'>)
process.stdout.write(`${node.peerId.toString()}\n`)
await text(process.stdin)
