import { expect, it, vi } from 'vitest'
import { GroupStage } from './stage.js'
import { inMacrotask } from '../drain.js'
import type { Handle } from './stage.js'
import type { SimNode } from '../sim-node.js'
import type { CommandConnections, RequestBody } from '../../../../src/wire/index.js'

interface Sent { readonly to: string, readonly body: RequestBody }

/** Records the requests of a node from now on. Probes bypass the port's `request`, so it listens at the connections. */
function record (stage: GroupStage, node: SimNode): Sent[] {
  const sent: Sent[] = []
  const { connections } = node.shared.port as unknown as { connections: CommandConnections }
  for (const { peer, name } of stage.members) {
    const connection = connections.opened(peer)!
    const request = connection.request.bind(connection)
    vi.spyOn(connection, 'request').mockImplementation(async (body, limits) => {
      sent.push({ to: name, body })
      return await request(body, limits)
    })
  }
  return sent
}

const writesIn = (sent: Sent[]): string[] => sent.filter(({ body }) => body.propose !== undefined).map(({ to }) => to)
const probesIn = (sent: Sent[]): string[] => sent.filter(({ body }) => body.namespace === '').map(({ to }) => to)

function write (stage: GroupStage, handle: Handle, times: number): void {
  for (let i = 0; i < times; i++) {
    stage.await('a write', async () => await handle.increment('k'))
    stage.pass(300)
  }
}

/** Runs a test with a client and with a follower, which have both found the leader. */
function forCallers (name: string, test: (stage: GroupStage, node: SimNode, handle: Handle, sent: Sent[]) => void): void {
  it.each(['client', 'follower'])(`a %s ${name}`, async kind => {
    await inMacrotask(() => {
      const stage = new GroupStage(1)
      const [node] = kind === 'client' ? stage.outsiders : stage.followers
      const handle = stage.await('the handle opens', async () => await stage.open(node))
      write(stage, handle, 20)
      test(stage, node, handle, record(stage, node))
    })
  })
}

forCallers('sends one request for a normal write', (stage, node, handle, sent) => {
  const beganAt = stage.now
  for (const restMs of [0, 1_500, 30_000]) {
    stage.pass(restMs)
    write(stage, handle, 10)
  }
  expect(writesIn(sent)).toEqual(Array(30).fill(stage.leader.name))
  expect(probesIn(sent)).toEqual([])
  // A client asks for the members every two seconds, whether it writes or not.
  expect(sent.length - 30).toBeLessThanOrEqual(node.isClient ? Math.ceil((stage.now - beganAt) / 2_000) : 0)
})

forCallers('stays at a leader that is slow but answers', (stage, _, handle, sent) => {
  const { leader, now } = stage
  const group = stage.host(leader).group!
  const propose = group.propose.bind(group)
  vi.spyOn(group, 'propose').mockImplementation(async (...args) => await stage.world.sleep(6_000).then(async () => await propose(...args)))
  write(stage, handle, 1)
  expect(stage.now - now).toBeGreaterThan(6_000)
  expect(writesIn(sent)).toEqual([leader.name])
})

forCallers('does not take a pause of its own process for silence', (stage, node, handle, sent) => {
  // The response comes after the overdue timers, as in a real process.
  stage.world.mesh.slowWay(stage.leader, node, 400)
  const written = handle.increment('k')
  stage.pass(20)
  node.alive.pause()
  stage.pass(6_000)
  node.alive.resume(false)
  stage.await('the write', async () => await written)
  expect(writesIn(sent)).toEqual([stage.leader.name])
})

forCallers('avoids a leader that it cannot reach, and returns once that answers', (stage, node, handle, sent) => {
  const { leader } = stage
  stage.cut(leader, [node])
  write(stage, handle, 1)
  sent.length = 0
  write(stage, handle, 150)
  expect(writesIn(sent)).not.toContain(leader.name)
  stage.world.mesh.healAll()
  write(stage, handle, 20)
  expect(writesIn(sent).slice(-3)).toEqual(Array(3).fill(leader.name))
})

it.each([1, 12])('a client that watches %i idle namespaces sends each peer at most a probe a second', async namespaces => {
  await inMacrotask(() => {
    const stage = new GroupStage(1, { namespaces })
    const [node] = stage.outsiders
    stage.await('the watches begin', async () => await Promise.all(stage.world.plan.namespaces.map(async ({ name }) => {
      void (await (await stage.open(node, name)).watch({ key: 'k' })).nextBatch()
    })))
    const sent = record(stage, node)
    stage.pass(20_000)
    expect(probesIn(sent)).not.toEqual([])
    for (const { name } of stage.members) expect(probesIn(sent).filter(to => to === name).length).toBeLessThanOrEqual(20)
  })
})
