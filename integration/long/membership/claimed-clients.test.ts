import { expect, it, onTestFinished, vi } from 'vitest'
import { generateEncryptionKey } from '../../../src/index.js'
import { listen } from '../../support/site.js'
import { needlessRecovery, NS, Scene, SOON } from './claimed-clients.js'

it.each([
  ['without a key', undefined],
  ['with a key', generateEncryptionKey()]
])('clients stay with their working group when a node that was recovered needlessly returns, %s', async (_, encryptionKey) => {
  await needlessRecovery({ encryptionKey })
})

it('clients follow a needed recovery within one call, although a lone old member still responds', async () => {
  await using scene = await Scene.open({ encryptionKey: generateEncryptionKey() })
  await scene.found()
  const clients = [await scene.client('pinned', 'a'), await scene.client('open', 'a', { trust: 'any' })]
  await clients[0].set('key', 'kept')
  await scene.cluster('c').barrier()
  await scene.cutOff('a', 'b', 'c')
  await scene.stop('b')
  const recovered = await scene.recover('c')
  const { clusterId } = scene.cluster('a')
  // The clients reach both, but a does not hear of the new group.
  await scene.network.partition([[scene.id('a')], [scene.id('c')]])

  await Promise.all(clients.map(async (client, i) => { await client.set(`after/${i}`, await client.getText('key') ?? 'lost') }))
  expect([await recovered.getText('after/0'), await recovered.getText('after/1')]).toEqual(['kept', 'kept'])
  expect(scene.cluster('a').clusterId).toBe(clusterId)
})

it('a client whose group has declined stays through an outage, and follows when the operator moves most members', async () => {
  await using scene = await Scene.open()
  await scene.found()
  const { clusterId } = scene.cluster('a')
  const client = await scene.client('client', 'c')
  await scene.cutOff('c')
  const recovered = await scene.recover('c')
  const said = listen(scene.cluster('a'))
  await scene.network.partition([])
  await vi.waitFor(() => { expect(said()).toContain('has declined to give way') }, SOON)
  await expect(client.stats({ member: scene.id('c') })).rejects.toThrow(/claims to replace/)
  expect(client.clusterId).toBe(clusterId)

  await Promise.all([scene.stop('a'), scene.stop('b')])
  await expect(client.set('key', 'lost')).rejects.toMatchObject({ outcome: expect.any(String) })
  expect([client.clusterId, await recovered.get('key', { consistency: 'stale' })]).toEqual([clusterId, undefined])

  await scene.join('a', { clusterId: recovered.clusterId })
  await vi.waitFor(() => { expect(client.clusterId).toBe(recovered.clusterId) }, SOON)
  await client.set('key', 'new')
  expect(await recovered.getText('key')).toBe('new')
})

it('consumers say what to do when the group that has declined is replaced with empty nodes, and a new client works', async () => {
  await using scene = await Scene.open()
  await scene.found()
  const { clusterId } = scene.cluster('a')
  const clients = [await scene.client('pinned', 'c'), await scene.client('open', 'c', { trust: 'any' })]
  await scene.cutOff('c')
  const recovered = await scene.recover('c')
  const said = listen(scene.cluster('a'))
  await scene.network.partition([])
  await vi.waitFor(() => { expect(said()).toContain('has declined to give way') }, SOON)
  const warnings: string[] = []
  const onWarning = ({ code, message }: Error & { code?: string }): void => {
    if (code === 'RAFTMESH_SPLIT' && message.startsWith('A client')) warnings.push(message)
  }
  process.on('warning', onWarning)
  onTestFinished(() => { process.off('warning', onWarning) })
  await Promise.all(clients.map(async client => { await expect(client.stats({ member: scene.id('c') })).rejects.toThrow(/claims to replace/) }))
  const done = new AbortController()
  const consuming = clients.map(async client => { await client.queue('q').consume(() => {}, { signal: done.signal }) })
  expect(warnings).toEqual([])

  await Promise.all([scene.stop('a'), scene.stop('b')])
  for (const name of ['d', 'e']) await scene.join(name, { bootstrap: { mode: 'join' } })
  await vi.waitFor(() => { expect(warnings).toHaveLength(2) }, SOON)
  for (const warning of warnings) expect(warning).toMatch(new RegExp(`${recovered.clusterId}.*make a new client`))
  // The recovered group waits for the old one, until that has been gone for a minute.
  await vi.waitFor(async () => { await recovered.barrier() }, { timeout: 120_000 })
  await recovered.queue('q').push('job')
  expect(clients.map(client => client.clusterId)).toEqual([clusterId, clusterId])
  expect(await scene.node('open').client(NS).queue('q').pop()).toMatchObject([{ attempts: 1 }])
  done.abort()
  await Promise.all([...consuming, ...clients.map(async client => { await client.close() })])
})

it('the clients of both groups go on after a merge, and no call fails', async () => {
  await using scene = await Scene.open()
  const names = ['a', 'b']
  await scene.cutOff(...names)
  const members = await Promise.all(names.map(async name => await scene.join(name, { bootstrap: { mode: 'force' }, onSplit: 'keep-both' })))
  const clients = await Promise.all(names.map(async name => await scene.client(`client of ${name}`, name)))
  expect(clients[0].clusterId).not.toBe(clients[1].clusterId)

  await scene.network.partition([])
  const written: string[] = []
  const limit = AbortSignal.timeout(SOON.timeout)
  while (clients[0].clusterId !== clients[1].clusterId) {
    limit.throwIfAborted()
    for (const client of clients) {
      await client.set(`key/${written.length}`, 'value')
      written.push(`key/${written.length}`)
    }
  }
  expect(await members[0].keys({ prefix: 'key/' })).toEqual(written.sort())
})
