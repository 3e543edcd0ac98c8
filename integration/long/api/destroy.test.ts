import { describe, expect, it } from 'vitest'
import { NamespaceDeletedError } from '../../../src/index.js'
import { testMesh } from '../../../src/testing/index.js'
import { keyOption } from '../../../src/api/protections.js'

describe.each([
  ['without a key', undefined], ['with a key', new Uint8Array(32).fill(7)]
])('a deleted namespace %s', (_name, encryptionKey) => {
  it('is erased by a member that was away, and refused to a client that was idle', async () => {
    await using mesh = await testMesh({ nodes: 3, join: { ...keyOption(encryptionKey) } })
    const [a, b, away] = mesh.nodes
    const client = await mesh.client()
    await client.set('key', 'value')
    await away.stop()
    const deleted = new Promise(resolve => { b.cluster.addEventListener('deleted', resolve) })
    await mesh.leader()
    await a.cluster.destroy()
    await deleted

    await expect(client.get('key')).rejects.toThrow(NamespaceDeletedError)
    if (encryptionKey === undefined) await expect((await mesh.client()).get('key')).rejects.toThrow(NamespaceDeletedError)
    // Another group has the name by now.
    await a.node.join(mesh.namespace, { ...keyOption(encryptionKey), bootstrap: { mode: 'force' } })
    await away.start()
    const { cluster } = away
    await new Promise(resolve => { cluster.addEventListener('deleted', resolve) })
    await expect(cluster.get('key', { consistency: 'stale' })).rejects.toThrow(NamespaceDeletedError)
    await expect(away.restart()).rejects.toThrow(NamespaceDeletedError)
  })
})
