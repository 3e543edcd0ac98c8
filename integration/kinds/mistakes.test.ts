// @module-tag release
/** Each ordinary mistake of a new user names its cause. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { describe, expect, it, vi } from 'vitest'
import { findFreePorts } from '../../examples/shared/free-ports.js'
import { generateEncryptionKey } from '../../src/index.js'
import { childCommand } from '../../src/spawn/child-command.js'
import { spawnNode } from '../../src/spawn/index.js'
import { KINDS } from '../../test/docs/either-kind.js'
import { runCli } from '../support/cli-process.js'
import { ALONE, keepingWarnings, Nodes, WAIT } from './kinds.js'
import type { SpawnedNode } from '../../src/spawn/index.js'

const SHOP = '/raft/shop'
const messageOf = async (call: () => unknown): Promise<string> => {
  return await Promise.resolve().then(call).then(() => 'no error', (error: Error) => error.message)
}
const expecting = (expect: number) => ({ bootstrap: { mode: 'expect', expect } }) as const

it.skipIf(process.platform === 'win32').concurrent('a stop blames a frozen child, and says to keep its disk', { timeout: 180_000 }, async () => {
  const lines: string[] = []
  const node = await spawnNode({ logger: keepingWarnings(lines) })
  process.kill(node.pid, 'SIGSTOP')
  await vi.waitUntil(async () => !(await node.safeToStop()).ok, WAIT)
  expect(await messageOf(async () => await node.shutdown({ grace: 0, leave: true }))).toMatch(/does not respond\. Keep its disk/)
  expect(lines.filter(line => line.includes('The stop of this node'))).toEqual([expect.stringContaining('its child process, which does not respond')])
})

describe.concurrent.each(KINDS)('a node of %s', { timeout: 180_000 }, kind => {
  it.each(['bootstrap', 'peers'])('names a wrong port in the option %s, in a warning and in the error of a client', async option => {
    await using nodes = await Nodes.create()
    const [lines, port] = [[] as string[], await findFreePorts()]
    const addresses = [`/ip4/127.0.0.1/tcp/${port}`]
    const node = await nodes.add(kind, 'a', { dataDir: undefined, bootstrap: option === 'peers' ? [] : addresses, logger: keepingWarnings(lines) })
    const peers = option === 'peers' ? [`${addresses[0]}/p2p/${String(peerIdFromPrivateKey(await generateKeyPair('Ed25519')))}`] : []
    const refusal = new RegExp(`tcp/${port}\\S* could not be dialled: .*ECONNREFUSED`)
    expect(await messageOf(async () => await node.client(SHOP, { peers }).set('a', '1'))).toMatch(refusal)
    expect(lines.filter(line => line.includes('reaches no node'))).toEqual([expect.stringMatching(refusal)])
  })

  it('does not blame the address if its client is connected, and says that it has stopped when a call comes too late', async () => {
    await using nodes = await Nodes.create()
    const [lines, port] = [[] as string[], await findFreePorts()]
    const hub = await nodes.add('createNode', 'hub')
    const node = await nodes.add(kind, 'a', { bootstrap: [...hub.addresses(), `127.0.0.1:${port}`], logger: keepingWarnings(lines) })
    const client = node.client('/raft/none', { timeouts: { request: 3_000 } })
    await vi.waitFor(() => { expect(node.bootstrap()[0].connected).toBe(true) }, WAIT)
    await expect(client.get('a')).rejects.toThrow(/does not serve \/raft\/none.*ECONNREFUSED/)
    expect(lines.join()).not.toContain('reaches no node')

    const [closed, shop] = [node.client(SHOP), await node.join(SHOP, ALONE)]
    const [left, pool] = await Promise.all([node.join('/raft/left', ALONE), node.pool('/raft/pool', { replicas: 1, directory: ALONE })])
    const tenant = await pool.open('t')
    await Promise.all([closed.close(), left.close()])
    expect(await messageOf(async () => await closed.get('a'))).toMatch(/try again with a new client of the node/)
    expect(await messageOf(async () => await left.get('a'))).toMatch(/(join it again, or use another node|is closing)$/)
    await node.stop()
    const late = [() => client.set('a', '1'), () => client.lock('l'), () => shop.set('a', '1'), () => shop.get('a'), () => pool.open('t'),
      () => tenant.set('a', '1'), () => node.client(SHOP), () => node.join(SHOP), () => node.pool('/raft/other')]
    expect(await Promise.all(late.map(messageOf))).toEqual(late.map(() => expect.stringMatching(/node (has stopped|stops)/)))
  })

  it('says which namespaces its dashboard leaves out for their key, and serves none of them', async () => {
    await using nodes = await Nodes.create()
    const lines: string[] = []
    const node = await nodes.add(kind, 'a', { logger: keepingWarnings(lines) })
    const options = { ...ALONE, encryptionKey: generateEncryptionKey() }
    await Promise.all([node.join(SHOP, options), node.join('/raft/mail', options), node.join('/raft/open', ALONE)])
    await (await node.pool('/raft/pool', { replicas: 1, directory: ALONE, encryptionKey: options.encryptionKey })).open('t')
    const shown = async (namespaces?: string[]): Promise<string[]> => {
      const reader = (await (await nodes.mount(node, { namespaces })).call('/v1/mesh')).body!.pipeThrough(new TextDecoderStream()).getReader()
      let text = ''
      while (!/^data: .*\n/m.test(text)) text += (await reader.read()).value
      await reader.cancel()
      return JSON.parse(/^data: (.*)/m.exec(text)![1]).namespaces.map(({ namespace }: { namespace: string }) => namespace)
    }
    const warnings = (): string[] => lines.filter(line => line.includes('leave out'))
    expect([await shown([SHOP]), warnings()]).toEqual([[SHOP], []])
    expect(await shown()).toEqual(['/raft/open'])
    expect(warnings()).toEqual([expect.stringMatching(/out \/raft\/mail, the pool \/raft\/pool, \/raft\/shop, because .*Key.*secret.*namespaces/)])
  })

  it('says what a slow shutdown waits for, and after a lone restart only to start the other voter', async () => {
    await using nodes = await Nodes.create()
    const [ofLast, ofFirst, ofRestart] = [[] as string[], [] as string[], [] as string[]]
    const a = await nodes.add(kind, 'a', { logger: keepingWarnings(ofLast) })
    const b = await nodes.add(kind, 'b', { logger: keepingWarnings(ofFirst) })
    const [shop] = await Promise.all([a, b].map(async node => await node.join(SHOP, expecting(2))))
    await shop.lock('l', { ttl: 60_000 })
    await b.shutdown({ grace: '1m' })
    await Promise.all([a.shutdown({ grace: 0 }), a.shutdown({ grace: 0 })])
    const stops = (lines: string[]): string[] => lines.filter(line => line.includes('The stop of this node'))
    expect([stops(ofLast), stops(ofFirst)]).toEqual([[expect.stringMatching(/release the lock "l" of \/raft\/shop.*another holder may begin/)], []])

    const again = await nodes.add(kind, 'a', { bootstrap: [], logger: keepingWarnings(ofRestart) })
    const waiting = messageOf(async () => await (await again.join(SHOP, expecting(2))).get('a'))
    const warning = await vi.waitUntil(() => ofRestart.find(line => line.includes('Calls wait')), WAIT)
    expect(warning.split(/\. /)).toEqual([expect.stringContaining('start the missing voters'), expect.stringMatching(/lost-majority\.md$/)])
    await again.stop()
    await waiting
  })

  it('does not say that it gives up a lock while the grace of an earlier drain lasts', async () => {
    await using nodes = await Nodes.create()
    const lines: string[] = []
    const node = await nodes.add(kind, 'a', { logger: keepingWarnings(lines) })
    const lock = await (await node.join(SHOP, ALONE)).lock('l')
    const stopping = Promise.all([node.raft.drain({ grace: '1m' }), node.shutdown({ grace: 0 })])
    const warning = await vi.waitUntil(() => lines.find(line => line.includes('The stop of this node')), WAIT)
    expect([warning, lock.signal.aborted]).toEqual([expect.stringMatching(/grace of an earlier call/), false])
    await lock.release()
    await stopping
  })

  it('says that a slow stop waits for the worker of a pool', async () => {
    await using nodes = await Nodes.create()
    const [lines, started, end] = [[] as string[], Promise.withResolvers<void>(), Promise.withResolvers<void>()]
    const node = await nodes.add(kind, 'a', { logger: keepingWarnings(lines) })
    const pool = await node.pool('/raft/pool', { replicas: 1, directory: ALONE })
    await pool.open('t')
    await pool.work('deaf', async () => {
      started.resolve()
      await end.promise
    }, { grace: '1m' })
    await started.promise
    const stopping = node.shutdown({ grace: 0 })
    const warning = await vi.waitUntil(() => lines.find(line => line.includes('The stop of this node')), WAIT)
    end.resolve()
    await stopping
    expect(warning).toContain('workers of its pools')
  })

  it('says that a slow stop waits for its groups to let it leave', async () => {
    await using nodes = await Nodes.create()
    const lines: string[] = []
    const [a, b] = [await nodes.add(kind, 'a', { logger: keepingWarnings(lines) }), await nodes.add(kind, 'b')]
    const [shop] = await Promise.all([a, b].map(async node => await node.join(SHOP, expecting(2))))
    await shop.set('a', '1')
    await b.stop()
    await vi.waitUntil(() => shop.leader() === undefined, WAIT)
    const stopping = messageOf(async () => { await a.stop({ leave: true }) })
    const warning = await vi.waitUntil(() => lines.find(line => line.includes('The stop of this node')), WAIT)
    await (await nodes.add(kind, 'b')).join(SHOP, expecting(2))
    await stopping
    expect(warning).toContain('to let it leave. Keep its disk')
  })

  it('does not blame the program for a lock whose release the group has not confirmed', async () => {
    await using nodes = await Nodes.create()
    const lines: string[] = []
    const [a, b] = [await nodes.add(kind, 'a', { logger: keepingWarnings(lines) }), await nodes.add(kind, 'b')]
    const [shop] = await Promise.all([a, b].map(async node => await node.join(SHOP, expecting(2))))
    const lock = await shop.lock('l', { ttl: 60_000 })
    await b.stop()
    const releasing = messageOf(async () => { await lock.release() })
    await a.shutdown({ grace: 0 })
    await releasing
    expect(lines.filter(line => line.includes('The stop of this node'))).toEqual([expect.stringContaining('to confirm its last acknowledgements and releases')])
  })
})

it('the command line names the refusal of a wrong port', { timeout: 120_000 }, async () => {
  expect((await runCli(['get', SHOP, 'a', '--peer', `127.0.0.1:${await findFreePorts()}`])).err).toContain('ECONNREFUSED')
})

it('names the OOM killer if the child of spawnNode gets SIGKILL, and not for another signal', { timeout: 120_000 }, async () => {
  await using nodes = await Nodes.create()
  const messages = await Promise.all(['SIGKILL', 'SIGSEGV'].map(async signal => {
    const node = await nodes.add('spawnNode', signal, { bootstrap: [], logger: keepingWarnings([]) }) as SpawnedNode
    process.kill(node.pid, signal)
    await once(node, 'failed')
    return node.raft.failure?.message
  }))
  expect(messages).toEqual([expect.stringMatching(/SIGKILL, most likely from the OOM killer.*memory/), expect.stringMatching(/by SIGSEGV\. /)])
})

it('a child whose pipe has never worked does not end as if the OOM killer had ended it', { timeout: 120_000 }, async () => {
  const { args, env } = childCommand()
  const child = spawn(process.execPath, args, { env, stdio: ['ignore', 'ignore', 'ignore', 'pipe'] })
  child.stdio[3]?.destroy()
  expect(await once(child, 'exit')).toEqual([1, null])
})

it.concurrent.each([0, 1])('a founder that starts last is not missed, but %d further address without a node is', { timeout: 180_000 }, async dead => {
  await using nodes = await Nodes.create()
  const lines: string[] = []
  const port = await findFreePorts()
  const bootstrap = Array.from({ length: 3 + dead }, (_, i) => `/ip4/127.0.0.1/tcp/${port + i}`)
  // The lowest peer id proposes the group, and the last node knows every address at once.
  const keys = (await Promise.all([1, 2, 3].map(async () => await generateKeyPair('Ed25519'))))
    .sort((a, b) => String(peerIdFromPrivateKey(a)) < String(peerIdFromPrivateKey(b)) ? -1 : 1)
  const start = async (i: number) => await nodes.add('createNode', `n${i}`, {
    bootstrap, listen: [bootstrap[i]], privateKey: keys[i], logger: keepingWarnings(lines)
  })
  const early = [await start(0), await start(1)]
  const joins = early.map(async node => await node.join(SHOP, expecting(3)))
  const dialsOfLast = () => early[0].bootstrap().find(({ address }) => address === bootstrap[2])!
  await vi.waitUntil(() => dialsOfLast().failures >= 5, WAIT)
  await (await (await start(2)).join(SHOP, expecting(3))).set('a', '1')
  await Promise.all(joins)
  const missed = (): string[] => lines.flatMap(line => /without an answer from the bootstrap address (.*?)\. Its/.exec(line)?.[1] ?? [])
  await vi.waitUntil(() => dialsOfLast().connected && missed().length >= dead, WAIT)
  expect(missed()).toEqual(bootstrap.slice(3))
})
