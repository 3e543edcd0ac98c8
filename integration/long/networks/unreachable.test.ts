import { spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { programPath } from '../../../test/support/program.js'
import { PORT, RoutedNetwork } from '../../support/routed-network.js'
import type { CreateNodeOptions } from '../../../src/index.js'
import type { CliEvent, CliNode } from '../../support/cli-process.js'

const missing = await RoutedNetwork.whyMissing()
const NAMESPACE = '/raft/demo'
const REMEDY = /--relay.*forward a port.*--announce/

const says = (...parts: string[]) => ({ event, detail }: CliEvent): boolean =>
  event === 'formation' && parts.every(part => String(detail).includes(part))
const peerOf = async (node: CliNode): Promise<string> => (await node.addresses())[0].split('/p2p/')[1]

/** Starts a server, and homes that know only its address. */
async function start (network: RoutedNetwork, count: number, serverArgs: string[], homeArgs: string[]): Promise<CliNode[]> {
  const host = await network.server('server')
  const nodes = [network.start(host, ...serverArgs)]
  const homes = []
  for (let i = 1; i <= count; i++) homes.push(await network.home(`home${i}`, { subnet: `192.168.${i}` }))
  await nodes[0].addresses()
  return [...nodes, ...homes.map(home => network.start(home, '--join', `${host.publicAddress}:${PORT}`, '--namespace', NAMESPACE, ...homeArgs))]
}

describe.skipIf(missing !== undefined)(`homes without a relay${missing === undefined ? '' : ` (skipped: ${missing})`}`, () => {
  it('found no group with the defaults, say whom they cannot reach, and go on when the others are gone', async () => {
    await using network = await RoutedNetwork.open()
    const [, ...homes] = await start(network, 3, ['--namespace', '/raft/other'], [])
    const peers = await Promise.all(homes.map(peerOf))
    for (const [i, home] of homes.entries()) {
      const others = peers.flatMap((peer, j) => j === i ? [] : [peer, `/ip4/192.168.${j + 1}.2/tcp/${PORT}`])
      expect((await home.until(says('cannot reach', ...others))).detail).toMatch(REMEDY)
    }
    expect((await homes[0].run('status', NAMESPACE)).err).toMatch(REMEDY)
    // A node would give up on a silent peer after 70 s.
    const { code, err } = await homes[0].run('ready', NAMESPACE, '--timeout', '80s')
    expect([code === 0, err]).toEqual([false, expect.stringMatching(REMEDY)])
    expect(homes.flatMap(({ told }) => told.filter(({ phase }) => phase === 'founded'))).toEqual([])

    await Promise.all(homes.slice(1).map(async home => { await home.kill() }))
    await homes[0].until(({ event }) => event === 'leader')
  }, 240_000)

  it('and their server say what keeps the three expected nodes apart', async () => {
    await using network = await RoutedNetwork.open()
    const [server, ...homes] = await start(network, 2, ['--namespace', NAMESPACE, '--expect', '3'], ['--expect', '3'])
    const peers = await Promise.all(homes.map(peerOf))
    const told = [
      await homes[0].until(says('cannot reach', peers[1], `/ip4/192.168.2.2/tcp/${PORT}`)),
      await homes[1].until(says('cannot reach', peers[0], `/ip4/192.168.1.2/tcp/${PORT}`)),
      await server.until(says('cannot reach each other', ...peers, `/ip4/192.168.1.2/tcp/${PORT}`, `/ip4/192.168.2.2/tcp/${PORT}`))
    ]
    for (const { detail } of told) expect(detail).toMatch(REMEDY)
    expect((await server.run('ready', NAMESPACE, '--timeout', '15s')).err).toMatch(REMEDY)
  }, 120_000)
})

/** Starts a hub without a data directory, and two homes that know only its address. Disposing stops the hub. */
async function startWithoutDisk (
  network: RoutedNetwork, kind: 'createNode' | 'spawnNode', options: CreateNodeOptions, homeArgs: string[]
): Promise<AsyncDisposable & { homes: CliNode[] }> {
  const host = await network.server('hub')
  const hosts = [await network.home('home1'), await network.home('home2', { subnet: '192.168.2' })]
  const args = [programPath('integration/long/networks/hub-process.js'), kind, JSON.stringify({ listen: [`0.0.0.0:${PORT}`], ...options })]
  const hub = spawn(host.execPath, args, { stdio: ['pipe', 'pipe', 'inherit'] })
  const closed = once(hub, 'close')
  await Promise.race([once(hub.stdout, 'data'), closed.then(() => { throw new Error('the hub has ended') })])
  return {
    homes: hosts.map(home => network.start(home, '--join', `${host.publicAddress}:${PORT}`, '--namespace', NAMESPACE, ...homeArgs)),
    [Symbol.asyncDispose]: async () => {
      hub.stdin.end()
      await closed
    }
  }
}

describe.skipIf(missing !== undefined)(`two homes whose hub has no data directory${missing === undefined ? '' : ` (skipped: ${missing})`}`, () => {
  const key = randomBytes(32).toString('base64')
  const keyArgs = async ({ directory }: RoutedNetwork): Promise<string[]> => {
    await writeFile(join(directory, 'key'), key, { mode: 0o600 })
    return ['--key-file', join(directory, 'key')]
  }
  const expectReasons = async (homes: CliNode[]): Promise<void> => {
    for (const [i, home] of homes.entries()) expect((await home.until(says('cannot reach', await peerOf(homes[1 - i])))).detail).toMatch(REMEDY)
  }

  it('found no group, and say why', async () => {
    await using network = await RoutedNetwork.open()
    await using mesh = await startWithoutDisk(network, 'createNode', {}, [])
    const { homes } = mesh
    await homes[0].addresses()
    // A node would give up on a silent peer after 70 s.
    const { code } = await homes[0].run('ready', NAMESPACE, '--timeout', '80s')
    expect(homes.flatMap(({ told }) => told.filter(({ phase }) => phase === 'founded'))).toEqual([])
    expect(code).not.toBe(0)
    await expectReasons(homes)

    await homes[1].kill()
    await homes[0].until(({ event }) => event === 'leader')
  }, 240_000)

  it('say why with a key and the mode expect, if the hub has a process of its own', async () => {
    await using network = await RoutedNetwork.open()
    await using mesh = await startWithoutDisk(network, 'spawnNode', {}, ['--expect', '2', ...await keyArgs(network)])
    await expectReasons(mesh.homes)
  }, 120_000)

  it('found one group if the hub is a relay', async () => {
    await using network = await RoutedNetwork.open()
    const args = await keyArgs(network)
    await using mesh = await startWithoutDisk(network, 'createNode', { relay: { encryptionKey: key } }, args)
    await Promise.all(mesh.homes.map(async home => await home.until(({ event }) => event === 'leader')))
    expect(await mesh.homes[0].run('set', NAMESPACE, 'k', 'v', '--timeout', '40s', ...args)).toMatchObject({ code: 0 })
    expect(await mesh.homes[1].run('get', NAMESPACE, 'k', '--timeout', '40s', ...args)).toMatchObject({ code: 0, out: 'v' })
  }, 180_000)
})
