// A client whose role covers one queue.
import assert from 'node:assert/strict'
import { createNode, NotAuthorizedError } from 'raftmesh'
import { ALONE, hasFields, listen } from '../support.mjs'

const node = await createNode({ dataDir: 'data', listen })
const cluster = await node.join('/raft/shop', { ...ALONE, admission: 'allow-list' })
await cluster.ready()
const worker = await createNode({ bootstrap: node.addresses() })
await cluster.setRole(worker.peerId, 'write', { queue: 'mail' })

const client = worker.client('/raft/shop')
await client.queue('mail').push('Dear Ada')
hasFields(await cluster.queue('mail').counts(), { ready: 1 })
await assert.rejects(client.queue('bills').push('10'), NotAuthorizedError)
await assert.rejects(client.set('color', 'blue'), error => error instanceof NotAuthorizedError && error.stack.includes('roles.mjs'))
await worker.stop()
await node.stop()
