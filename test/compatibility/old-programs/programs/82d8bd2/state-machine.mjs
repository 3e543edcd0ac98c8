// A state machine of the program's own applies each command once, and has its state again after a restart.
import assert from 'node:assert/strict'
import { createNode, ExactlyOnce, once } from 'raftmesh'
import { ALONE, listen, text } from '../support.mjs'

const bytes = value => new TextEncoder().encode(String(value))

class Sum {
  total = 0
  apply (commands) { return commands.map(({ data }) => bytes(this.total += Number(text(data)))) }
  snapshot () { return (async function * (state) { yield state })(bytes(this.total)) }
  async restore (source) { for await (const chunk of source) this.total = Number(text(chunk)) }
}

for (const expected of [5, 10]) {
  const node = await createNode({ dataDir: 'data', listen })
  const sum = new Sum()
  const cluster = await node.join('/raft/sum', { ...ALONE, machine: new ExactlyOnce(sum) })
  await cluster.waitForLeader()
  const session = await once(cluster)
  assert.equal(text(await session.apply(bytes(5))), String(expected))
  await cluster.barrier()
  assert.equal(sum.total, expected)
  await node.stop()
}
