// Three members form a group, serve a client, lose their leader, and take it back.
import assert from 'node:assert/strict'
import { createNode, generateKey } from 'raftmesh'
import { listen, text, until } from '../support.mjs'

const encryptionKey = generateKey()
const options = { encryptionKey, bootstrap: { mode: 'expect', expect: 3 } }
const nodes = [await createNode({ dataDir: 'node-0', listen })]
for (const i of [1, 2]) nodes.push(await createNode({ dataDir: `node-${i}`, listen, bootstrap: nodes[0].addresses() }))
const clusters = await Promise.all(nodes.map(node => node.join('/raft/shop', options)))
await Promise.all(clusters.map(cluster => cluster.waitForLeader()))

for (const [i, cluster] of clusters.entries()) await cluster.set(`seen/${i}`, 'yes')
assert.deepEqual(await clusters[1].keys({ prefix: 'seen/' }), ['seen/0', 'seen/1', 'seen/2'])

const visitor = await createNode({ dataDir: 'visitor', listen, bootstrap: nodes[0].addresses() })
const client = visitor.client('/raft/shop', { encryptionKey })
await client.set('color', 'blue')
assert.equal(text(await client.get('color')), 'blue')
await visitor.stop()

const old = await until(() => clusters.find(cluster => cluster.isLeader())).then(leader => clusters.indexOf(leader))
await nodes[old].stop()
const next = await until(() => clusters.find((cluster, i) => i !== old && cluster.isLeader()))
await next.set('color', 'green')

nodes[old] = await createNode({ dataDir: `node-${old}`, listen, bootstrap: nodes[clusters.indexOf(next)].addresses() })
const returned = await nodes[old].join('/raft/shop', options)
await returned.waitForLeader()
assert.equal(text(await returned.get('color')), 'green')
await Promise.all(nodes.map(node => node.stop()))
