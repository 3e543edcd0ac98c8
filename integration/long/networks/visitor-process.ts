// A client that knows only a bootstrap node. It prints the value of a key.
import { createNode } from '../../../src/index.js'

const [bootstrap, namespace, key] = process.argv.slice(2)
await using node = await createNode({ bootstrap: [bootstrap] })
process.stdout.write(`${await node.client(namespace, { timeouts: { request: 30_000 } }).getText(key)}\n`)
