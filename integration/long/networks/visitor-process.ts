// A client that knows only a bootstrap node. It prints the value of a key.
import { loadRaftmesh } from '../../support/mesh/checkout.js'
import { keyOption } from '../../../src/api/protections.js'

const { createNode } = await loadRaftmesh()
const [bootstrap, namespace, key, encryptionKey] = process.argv.slice(2)
await using node = await createNode({ bootstrap: [bootstrap] })
process.stdout.write(`${await node.client(namespace, keyOption(encryptionKey)).getText(key)}\n`)
