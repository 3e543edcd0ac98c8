/** Clients must not use up the file descriptors of a node. */
import { spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { multiaddr } from '@multiformats/multiaddr'
import { expect, it, onTestFinished } from 'vitest'
import { createNode } from '../../src/index.js'
import { KINDS } from '../../test/docs/either-kind.js'
import { programPath } from '../../test/support/program.js'
import { Nodes, WAIT } from './kinds.js'
import type { RaftNode } from '../../src/index.js'

const [DESCRIPTORS, CLIENTS] = [96, 63]
const NS = '/raft/shop'

it.runIf(process.platform !== 'win32').each(KINDS)('a node of %s with few descriptors refuses clients, and serves its members', async kind => {
  await using nodes = await Nodes.create()
  // It does not listen, so it has to get in like a client.
  const unstarted = await nodes.add('createNode', 'b', { listen: [] })
  await unstarted.stop()
  const program = [process.execPath, programPath('integration/kinds/crowded-node-process.js'), kind, join(nodes.directory, 'a')]
  const child = spawn('/bin/sh', ['-c', `ulimit -n ${DESCRIPTORS} && exec "$@"`, 'sh', ...program, unstarted.peerId.toString()])
  onTestFinished(() => { child.kill('SIGKILL') })
  let errors = ''
  child.stderr.on('data', data => { errors += String(data) })
  const [line] = await once(createInterface({ input: child.stdout }), 'line') as [string]
  const [address, metrics] = line.split(' ')
  const startMember = async () => {
    const node = await nodes.add('createNode', 'b', { listen: [], bootstrap: [address] })
    const founders = [node.peerId, address.slice(address.lastIndexOf('/') + 1)]
    const cluster = await node.join(NS, { bootstrap: { mode: 'founders', founders } })
    await cluster.ready()
    return { node, cluster }
  }
  await (await startMember()).node.stop()

  const clients = await Promise.all(Array.from({ length: CLIENTS }, async () => await createNode()))
  onTestFinished(async () => { await Promise.all(clients.map(async client => { await client.stop() })) })
  const getsIn = async ({ libp2p }: RaftNode): Promise<boolean> => {
    return await libp2p.dialProtocol(multiaddr(address), '/ipfs/ping/1.0.0').then(async stream => await stream.close().then(() => true), () => false)
  }
  // All at once, and then one by one.
  await Promise.all(clients.map(getsIn))
  const [accepted, refused]: RaftNode[][] = [[], []]
  for (const client of clients) (await getsIn(client) ? accepted : refused).push(client)

  const { cluster } = await startMember()
  // Enough for the store to open new files.
  for (let i = 0; i < 48; i++) await cluster.set(String(i), randomBytes(900_000))
  expect((await fetch(`${metrics}/metrics`)).status).toBe(200)
  expect([accepted.length > 0, refused.length > 0]).toEqual([true, true])

  for (const client of accepted) await client.stop()
  await expect.poll(async () => await getsIn(refused[0]), WAIT).toBe(true)
  child.stdin.end()
  expect(await once(child, 'exit'), errors).toEqual([0, null])
}, 120_000)
