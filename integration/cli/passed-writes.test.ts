import { expect, it, onTestFinished, vi } from 'vitest'
import { CommandStreams } from '../../src/mesh/command-port.js'
import { RequestLostError } from '../../src/wire/index.js'
import { POOL, PoolNodes } from '../../test/support/pool-nodes.js'
import { CLI, run } from '../gateway/gateway-processes.js'

it('a command through a node without copies gets its result from another member, if a response is lost', async () => {
  await using nodes = await PoolNodes.start(['a', 'b', 'c'])
  const anna = await nodes.get('a').pool.open('anna')
  await nodes.settled()
  await nodes.add('passing', { hosts: false })

  // The passing node gets no response from the first member that takes a write.
  const receivers: string[] = []
  const { request: send } = CommandStreams.prototype
  const request = vi.spyOn(CommandStreams.prototype, 'request')
  onTestFinished(() => { request.mockRestore() })
  request.mockImplementation(async function (this: CommandStreams, peer, body, options) {
    const response = await send.call(this, peer, body, options)
    if (body.forPool !== true || body.propose === undefined) return response
    receivers.push(peer.toString())
    if (peer.toString() === receivers[0]) throw new RequestLostError('The connection was reset', true)
    return response
  })
  const cli = async (...args: string[]): Promise<unknown> => {
    receivers.length = 0
    const { stdout } = await run(process.execPath, [CLI, ...args, '--json', '--data', nodes.dataDir('passing')])
    expect(new Set(receivers).size).toBeGreaterThan(1)
    return JSON.parse(stdout)
  }

  expect(await cli('queue', 'push', `${POOL}/anna`, 'mail', 'hello')).toMatchObject({ sequence: 1 })
  expect(await anna.queue('mail').counts()).toMatchObject({ ready: 1 })
  // Only an admin may set a quota.
  await cli('quota', `${POOL}/anna`, '--keys', '100')
  expect((await anna.quota()).limits).toEqual({ keys: 100 })
}, 120_000)
