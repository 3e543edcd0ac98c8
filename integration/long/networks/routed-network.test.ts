import { describe, expect, it } from 'vitest'
import { runCli } from '../../support/cli-process.js'
import { PORT, RoutedNetwork } from '../../support/routed-network.js'

const missing = await RoutedNetwork.whyMissing()

describe.skipIf(missing !== undefined)(`the routed network${missing === undefined ? '' : ` (skipped: ${missing})`}`, () => {
  it('lets a home dial a server and a forwarded port, but no other home', async () => {
    await using network = await RoutedNetwork.open()
    const hosts = [await network.server('server'), await network.home('open', { forward: PORT }), await network.home('closed')]
    const nodes = hosts.map(host => network.start(host, '--namespace', '/raft/demo', '--bootstrap-mode', 'force'))
    await Promise.all(nodes.map(async node => await node.until(({ event }) => event === 'leader')))
    const visitor = await network.home('visitor')
    const answers = async (): Promise<boolean[]> => await Promise.all(hosts.map(async ({ publicAddress }) => {
      return (await runCli(['keys', '/raft/demo', '--peer', `${publicAddress}:${PORT}`, '--timeout', '10s'], visitor)).code === 0
    }))
    expect(await answers()).toEqual([true, true, false])
    await network.move(visitor, { subnet: '10.0.0' })
    expect(await answers()).toEqual([true, true, false])
  })
})
