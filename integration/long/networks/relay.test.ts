import { describe, expect, it, vi } from 'vitest'
import { runCli } from '../../support/cli-process.js'
import { PORT, RoutedNetwork } from '../../support/routed-network.js'
import type { CliNode, CliResult } from '../../support/cli-process.js'
import type { Host } from '../../support/routed-network.js'

const NAMESPACE = '/raft/demo'
const missing = await RoutedNetwork.whyMissing()

const joining = (...servers: Host[]): string[] => servers.flatMap(({ publicAddress }) => ['--join', `${publicAddress}:${PORT}`])

async function homes (network: RoutedNetwork, count: number): Promise<Host[]> {
  const hosts: Host[] = []
  for (let i = 0; i < count; i++) hosts.push(await network.home(`home-${i}`))
  return hosts
}

/** Resolves when all nodes follow the same leader. */
async function oneGroup (nodes: readonly CliNode[]): Promise<void> {
  const leaders = (): unknown[] => [...new Set(nodes.map(({ told }) => told.findLast(({ event }) => event === 'leader')?.leader))]
  await expect.poll(leaders, { timeout: 90_000 }).toEqual([expect.any(String)])
}

/** Resolves when a write on one node can be read on another. */
async function agree (writer: CliNode, reader: CliNode, value: string): Promise<void> {
  expect(await writer.run('set', NAMESPACE, 'key', value, '--timeout', '40s')).toMatchObject({ code: 0, err: '' })
  expect(await reader.run('get', NAMESPACE, 'key', '--timeout', '40s')).toMatchObject({ code: 0, out: value, err: '' })
}

/**
 * Resolves when a node reaches its group again after its connections have gone silent. The node needs seconds to notice the silence. A write
 * that it forwards in that time has an unknown outcome, whereas a read is retried.
 */
async function recovered (node: CliNode, lastValue: string): Promise<void> {
  expect(await node.run('get', NAMESPACE, 'key', '--timeout', '40s')).toMatchObject({ code: 0, out: lastValue, err: '' })
}

describe.skipIf(missing !== undefined)(`nodes behind routers, with a relay${missing === undefined ? '' : ` (skipped: ${missing})`}`, () => {
  it('form one group of three homes, which serves a client and outlasts a restart of the relay and a change of network', async () => {
    await using network = await RoutedNetwork.open()
    const server = await network.server('server')
    const hosts = await homes(network, 3)
    const relay = network.start(server, '--relay', '--relay-open')
    await relay.addresses()
    const nodes = hosts.map(host => network.start(host, '--namespace', NAMESPACE, ...joining(server)))
    await oneGroup(nodes)
    await agree(nodes[0], nodes[1], 'first')
    const visitor = await network.home('visitor')
    const get = async (peer: string): Promise<CliResult> => await runCli(['get', NAMESPACE, 'key', '--peer', peer], visitor)
    const [, advised = ''] = /--peer (\S+)<peer id/.exec((await get(`${server.publicAddress}:${PORT}`)).err) ?? []
    const { peer } = await nodes[0].until(({ event }) => event === 'node')
    expect(await get(`${advised}${String(peer)}`)).toMatchObject({ out: 'first' })

    await relay.kill()
    await network.start(server, '--relay', '--relay-open').addresses()
    await agree(nodes[1], nodes[2], 'after the restart')

    await network.move(hosts[0], { subnet: '10.0.0' })
    await recovered(nodes[0], 'after the restart')
    await agree(nodes[0], nodes[2], 'after the move')
    expect(nodes.map(({ errors }) => errors).join()).not.toContain('relay')
  }, 180_000)

  it.each([
    ['expects three founders', ['--expect', '3'], ['--expect', '3']],
    ['founds the group', ['--bootstrap-mode', 'force'], ['--bootstrap-mode', 'join']]
  ])('form one group with a relay that is a member and %s', async (_, ofServer, ofHomes) => {
    await using network = await RoutedNetwork.open()
    const server = await network.server('server')
    const hosts = await homes(network, 2)
    const key = ['--key-file', `${network.directory}/key`]
    await runCli(['keygen', '--out', key[1]])
    const relay = network.start(server, '--relay', '--namespace', NAMESPACE, ...key, ...ofServer)
    await relay.addresses()
    const nodes = hosts.map(host => network.start(host, '--namespace', NAMESPACE, ...key, ...joining(server), ...ofHomes))
    await oneGroup([relay, ...nodes])
    expect(await nodes[0].run('set', NAMESPACE, 'key', 'value', ...key)).toMatchObject({ code: 0, err: '' })
    expect([relay, ...nodes].map(({ errors }) => errors).join()).not.toContain('relay')
  }, 120_000)

  it('keep their group when either of two relays is lost, although they were given only one', async () => {
    await using network = await RoutedNetwork.open()
    const servers = [await network.server('first'), await network.server('second')]
    const hosts = await homes(network, 3)
    const relays = [network.start(servers[0], '--relay', '--relay-open'), network.start(servers[1], '--relay', '--relay-open', ...joining(servers[0]))]
    await Promise.all(relays.map(async relay => await relay.addresses()))
    const nodes = hosts.map(host => network.start(host, '--namespace', NAMESPACE, '--expect', '3', ...joining(servers[0])))
    await oneGroup(nodes)
    await vi.waitFor(async () => {
      const { out } = await nodes[0].run('members', NAMESPACE, '--json')
      expect(out.split(`/ip4/${servers[1].publicAddress}/`).length - 1).toBeGreaterThanOrEqual(3)
    }, { timeout: 30_000, interval: 1_000 })

    await relays[0].kill()
    await agree(nodes[0], nodes[1], 'without the first')
    await network.start(servers[0], '--relay', '--relay-open').addresses()
    // A stopped process closes no connection, like a machine that has lost its power.
    relays[1].signal('SIGSTOP')
    await recovered(nodes[1], 'without the first')
    await agree(nodes[1], nodes[2], 'without the second')
  }, 180_000)
})
