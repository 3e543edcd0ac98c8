import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { InvalidArgumentError, NamespaceDeletedError, NotAuthorizedError } from '../../src/index.js'
import { testMesh } from '../../src/testing/index.js'
import type { Cluster } from '../../src/index.js'
import type { TestMesh } from '../../src/testing/index.js'

const whenDeleted = async (cluster: Cluster): Promise<void> => {
  await new Promise(resolve => { cluster.addEventListener('deleted', resolve) })
}

describe('destroy', () => {
  let mesh: TestMesh

  beforeAll(async () => { mesh = await testMesh({ nodes: 3 }) })
  afterAll(async () => { await mesh.close() })

  it('closes all members, ends the calls that wait, and keeps the name closed until it is asked for', async () => {
    const namespace = '/raft/once'
    const clusters = await mesh.join(namespace)
    const { clusterId } = clusters[0]
    const client = mesh.at(0).node.client(namespace, { peers: mesh.nodes.map(({ node }) => node.peerId) })
    await client.set('key', 'old')
    const watches = await Promise.all([client, ...clusters].map(async handle => await handle.watch({ prefix: 'quiet/' })))
    const waits = watches.map(async watch => await watch.nextBatch().catch((error: unknown) => error))
    const deleted = Promise.all(clusters.map(whenDeleted))
    const follower = clusters.find(cluster => !cluster.isLeader()) as Cluster
    await expect(follower.destroy({ force: true } as never)).rejects.toThrow(InvalidArgumentError)

    await follower.destroy()
    await deleted
    for (const error of await Promise.all(waits)) expect(error).toBeInstanceOf(NamespaceDeletedError)
    for (const handle of [client, ...clusters]) {
      await expect(handle.set('key', 'new')).rejects.toThrow(NamespaceDeletedError)
      await expect(handle.get('key', { consistency: 'stale' })).rejects.toThrow(NamespaceDeletedError)
      await handle.destroy()
    }
    const [a, b, c] = mesh.nodes.map(({ node }) => node)
    expect(a.raft.namespaces()).not.toContain(namespace)
    await expect(a.join(namespace)).rejects.toThrow(/was deleted.*dropData/)
    await expect(a.join(namespace, { clusterId })).rejects.toThrow(NamespaceDeletedError)

    const anew = await a.join(namespace, { preset: 'local', bootstrap: { mode: 'force' } })
    expect(await anew.get('key')).toBeUndefined()
    await anew.set('key', 'new')
    const second = await b.join(namespace, { preset: 'local', clusterId: anew.clusterId })
    await c.raft.dropData(namespace)
    const third = await c.join(namespace, { preset: 'local' })
    for (const cluster of [second, third]) expect(Buffer.from(await cluster.get('key') ?? []).toString()).toBe('new')
    await expect(client.get('key')).rejects.toThrow(NamespaceDeletedError)
    await anew.close()
    expect((await a.join(namespace, { preset: 'local' })).clusterId).toBe(second.clusterId)
  })

  it('needs the role admin, and resets a state machine of the program', async () => {
    const namespace = '/raft/own'
    const reset = new Set<number>()
    const clusters = await mesh.join(namespace, index => ({
      machine: {
        apply: commands => commands.map(() => new Uint8Array(0)),
        async * snapshot () { yield Uint8Array.of(0) },
        restore: async () => {},
        reset: async () => { reset.add(index) }
      }
    }))
    const client = await mesh.client({ namespace })
    await expect(client.destroy()).rejects.toThrow(NotAuthorizedError)
    await client.apply(Uint8Array.of(1))
    await clusters[0].setRole('*', 'admin')
    await Promise.all(clusters.map(async cluster => await cluster.barrier()))

    await Promise.all([client.destroy(), ...clusters.map(whenDeleted)])
    await expect(client.apply(Uint8Array.of(1))).rejects.toThrow(NamespaceDeletedError)
    expect(reset.size).toBe(3)
  })
})
