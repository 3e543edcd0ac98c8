import { expect, it, vi } from 'vitest'
import { Mesh } from '../../test/support/mesh.js'
import { TaskLimit } from '../../src/scheduling/task-limit.js'
import { createNode, MembershipError } from '../../src/index.js'
import type { RaftService } from '../../src/node/raft-service.js'

type Node = Awaited<ReturnType<typeof createNode>>

const listen = ['/ip4/127.0.0.1/tcp/0']
const partsOf = (node: Node) => (node.raft as RaftService).parts.node

/** Leaves the node one turn for procedures, which never runs out, and takes it until `release`. */
function takeTurn (node: Node): { procedures: TaskLimit, release: () => void } {
  const [procedures, end] = [new TaskLimit(1), Promise.withResolvers<void>()]
  Object.assign(partsOf(node), { procedures })
  void procedures.run(async () => { await end.promise })
  return { procedures, release: () => { end.resolve(undefined) } }
}

it('procedures wait for a turn on the node that gets them first, and on no other one', async () => {
  await using mesh = await Mesh.create()
  await using first = await createNode({ dataDir: mesh.dataDir('first'), listen })
  const peers = first.addresses().map(String)
  await using second = await createNode({ dataDir: mesh.dataDir('second'), listen, bootstrap: peers })
  await using outsider = await createNode({ listen, bootstrap: peers })
  const [own, other] = await Promise.all(['/raft/own', '/raft/other'].map(async name => await first.join(name, { bootstrap: { mode: 'force' } })))
  await Promise.all([own.waitForLeader(), other.waitForLeader()])
  const learner = await second.join('/raft/own', { bootstrap: { mode: 'join' }, role: 'learner' })
  await learner.ready()
  await other.setRole(partsOf(outsider).self, 'admin')
  const client = outsider.client('/raft/other', { peers })
  const waitsForTurn = async (node: Node, call: () => Promise<unknown>): Promise<void> => {
    const { procedures, release } = takeTurn(node)
    const called = call()
    await vi.waitUntil(() => procedures.hasBacklog, { timeout: 10_000, interval: 5 })
    release()
    await called
  }

  await waitsForTurn(first, async () => { await expect(client.transferLeadership(own.leader())).rejects.toThrow('leads already') })
  await waitsForTurn(first, async () => { await expect(client.leave(partsOf(first).self)).rejects.toThrow(MembershipError) })
  await waitsForTurn(first, async () => { await client.destroy() })

  // The learner holds its only turn while it calls the leader, which has none free.
  const { procedures } = takeTurn(first)
  await waitsForTurn(second, async () => {
    await expect(learner.transferLeadership(own.leader(), { signal: AbortSignal.timeout(4_000) })).rejects.toThrow('leads already')
  })
  expect(procedures.hasBacklog).toBe(false)
  await waitsForTurn(second, async () => { await second.raft.leaveAll() })

  // A forced leave with a signal takes no turn.
  await own.leave({ force: true, signal: new AbortController().signal })
})
