import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { describe, expect, it, vi } from 'vitest'
import { programPath } from '../../../test/support/program.js'
import { PORT, RoutedNetwork } from '../../support/routed-network.js'
import type { ClusterStats, RelayedLink } from '../../../src/api/stats.js'
import type { CliNode } from '../../support/cli-process.js'
import type { HomeOptions, Host } from '../../support/routed-network.js'

const NAMESPACE = '/raft/demo'
const OTHER_GROUP = ['--namespace', '/raft/other', '--bootstrap-mode', 'force']
const PATIENCE = { timeout: 90_000, interval: 2_000 }
const missing = await RoutedNetwork.whyMissing()

/** Starts a node in each home. They know only the servers, which are no members. Resolves when they are one group. */
async function formGroup (network: RoutedNetwork, servers: readonly Host[], homes: readonly HomeOptions[]): Promise<{ hosts: Host[], nodes: CliNode[] }> {
  const hosts: Host[] = []
  for (const [i, options] of homes.entries()) hosts.push(await network.home(`home-${i}`, options))
  const args = ['--namespace', NAMESPACE, '--expect', String(homes.length), ...servers.flatMap(({ publicAddress }) => ['--join', `${publicAddress}:${PORT}`])]
  const nodes = hosts.map(host => network.start(host, ...args))
  await Promise.all(nodes.map(async node => await node.until(({ event }) => event === 'leader')))
  return { hosts, nodes }
}

async function expectAgreement (writer: CliNode, reader: CliNode, value: string): Promise<void> {
  const { code, err } = await writer.run('set', NAMESPACE, 'key', value, '--timeout', '40s')
  expect(code, err).toBe(0)
  expect(await reader.run('get', NAMESPACE, 'key', '--timeout', '40s')).toMatchObject({ code: 0, out: value })
}

describe.skipIf(missing !== undefined)(`direct paths between homes${missing === undefined ? '' : ` (skipped: ${missing})`}`, () => {
  it('lead through forwarded ports, for members and for a client, and outlast the bootstrap node', async () => {
    await using network = await RoutedNetwork.open()
    const server = await network.server('server')
    const bootstrap = network.start(server, ...OTHER_GROUP)
    await bootstrap.addresses()
    const { nodes } = await formGroup(network, [server], [{ forward: PORT }, { forward: PORT }, { forward: PORT, subnet: '10.0.0' }])
    await expectAgreement(nodes[0], nodes[1], 'first')
    const visit = [programPath('integration/long/networks/visitor-process.js'), `/ip4/${server.publicAddress}/tcp/${PORT}`, NAMESPACE, 'key']
    expect((await promisify(execFile)((await network.home('visitor')).execPath, visit)).stdout).toBe('first\n')
    await bootstrap.kill()
    await expectAgreement(nodes[1], nodes[2], 'second')
  }, 120_000)

  it('lead from a closed home to one with a forwarded port', async () => {
    await using network = await RoutedNetwork.open()
    const server = await network.server('server')
    await network.start(server, ...OTHER_GROUP).addresses()
    const { nodes } = await formGroup(network, [server], [{ forward: PORT }, { subnet: '10.0.0' }])
    await expectAgreement(nodes[0], nodes[1], 'first')
  }, 120_000)

  it('replace a relay: first by another relay when it freezes, then by a port that is forwarded later', async () => {
    await using network = await RoutedNetwork.open()
    const servers = [await network.server('first'), await network.server('second')]
    const relays = new Map<string, CliNode>()
    for (const relay of servers.map(server => network.start(server, '--relay', '--relay-open'))) relays.set((await relay.addresses())[0].split('/').at(-1) as string, relay)
    const { hosts, nodes } = await formGroup(network, servers, [{}, { subnet: '10.0.0' }])
    const relayed = async (): Promise<readonly RelayedLink[]> => {
      return (JSON.parse((await nodes[0].run('status', NAMESPACE, '--json')).out) as Pick<ClusterStats, 'relayed'>).relayed ?? []
    }
    const { relay } = await vi.waitUntil(async () => (await relayed()).find(({ spares }) => spares.length > 0), PATIENCE)

    await expectAgreement(nodes[0], nodes[1], 'through the first relay')
    // A stopped process closes no connection, like a machine that has lost its power.
    relays.get(relay)?.signal('SIGSTOP')
    expect(await nodes[0].run('get', NAMESPACE, 'key', '--timeout', '40s')).toMatchObject({ code: 0, out: 'through the first relay' })
    // A read needs only the lanes. If both ends have dialled, writes may use another relay, and the node may not have noticed its silence yet.
    const { code, err } = await nodes[0].run('set', NAMESPACE, 'other', 'early', '--timeout', '40s')
    if (code !== 0) expect(err).toContain('it may have happened')
    await expectAgreement(nodes[0], nodes[1], 'through the other relay')

    await network.forward(hosts[0])
    await vi.waitFor(async () => { expect(await relayed()).toEqual([]) }, PATIENCE)
    await Promise.all([...relays.values()].map(async node => { await node.kill() }))
    await expectAgreement(nodes[1], nodes[0], 'without a relay')
  }, 240_000)
})
