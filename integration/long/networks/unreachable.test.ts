import { describe, expect, it } from 'vitest'
import { PORT, RoutedNetwork } from '../../support/routed-network.js'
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
