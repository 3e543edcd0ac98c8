import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { createNode, EncryptionKeyError, generateEncryptionKey, KeyRing } from '../../src/index.js'
import { JournaledStore } from '../../src/storage/node/journaled-store.js'
import { filesOf } from '../../test/storage/support.js'
import type { Cluster, JoinOptions } from '../../src/index.js'

const NS = '/raft/at-rest'
const SECRET = 'q7Xw-tr0ub4dor-93Zk'
const [first, second] = [generateEncryptionKey(), generateEncryptionKey()]
const idOf = (key: string): string => new KeyRing(key).current.id
const text = (value: Uint8Array | undefined): string | undefined => value === undefined ? undefined : new TextDecoder().decode(value)

let directory: string
beforeEach(async () => { directory = await mkdtemp(join(tmpdir(), 'raftmesh-at-rest-')) })
afterEach(async () => { await rm(directory, { recursive: true, force: true }) })

/** Runs a node on the data directory, and stops it afterwards. */
async function life (options: JoinOptions, work: (cluster: Cluster) => Promise<void> = async () => {}): Promise<void> {
  const node = await createNode({ dataDir: directory, listen: ['/ip4/127.0.0.1/tcp/0'] })
  try {
    const cluster = await node.join(NS, { preset: 'local', bootstrap: { mode: 'force' }, ...options })
    await cluster.waitForLeader()
    await work(cluster)
  } finally {
    await node.stop()
  }
}

const needsOnly = async (cluster: Cluster, key: string): Promise<void> => {
  await vi.waitFor(() => { expect(cluster.stats().atRest).toMatchObject({ key: idOf(key), needs: [idOf(key)], plain: false }) }, { timeout: 20_000 })
}

/** Returns the files that contain the text. */
async function filesWith (words: string): Promise<string[]> {
  return (await filesOf(directory)).filter(([, bytes]) => bytes.includes(words)).map(([name]) => name)
}

describe('a node with encryption at rest', () => {
  it('is ready only when its disk needs no old key, and reports the progress', async () => {
    await life({ encryptionKey: first }, async cluster => { await cluster.set('key', SECRET) })
    const gate = Promise.withResolvers<void>()
    const { compact } = JournaledStore.prototype
    using held = vi.spyOn(JournaledStore.prototype, 'compact')
    held.mockImplementation(async function (this: JournaledStore, ...args) {
      await gate.promise
      await compact.apply(this, args)
    })
    await life({ encryptionKey: new KeyRing({ keys: [second, first] }) }, async cluster => {
      const progress: string[] = []
      const onProgress = (missing: string): void => {
        progress.push(missing)
        if (missing.includes('being encrypted')) gate.resolve()
      }
      await cluster.ready({ onProgress }).finally(gate.resolve)
      expect(progress.at(-1)).toMatch(new RegExp(`with key ${idOf(second)}: [\\d.]+ MB are done, and a part still needs key ${idOf(first)}`))
    })
    await life({ encryptionKey: second }, async cluster => { expect(text(await cluster.get('key'))).toBe(SECRET) })
  })

  it('is not ready, and says why, if the encryption with a new key has failed', async () => {
    const ring = new KeyRing({ keys: [first, second] })
    using failing = vi.spyOn(JournaledStore.prototype, 'compact')
    failing.mockRejectedValue(new Error('no compaction today'))
    await life({ encryptionKey: ring }, async cluster => {
      ring.use(idOf(second))
      await vi.waitFor(() => { expect(cluster.stats().atRest?.failure).toBeDefined() }, { timeout: 20_000 })
      await expect(cluster.ready({ timeout: 1 })).rejects.toThrow(/has failed \(no compaction today\)/)
    })
  })

  it('encrypts existing data, rotates keys while it runs, and opens only with the keys that its data needs', async () => {
    await life({}, async cluster => {
      for (let i = 0; i < 40; i++) await cluster.set(`key-${i}`, `${SECRET} ${i}`)
    })
    expect((await filesWith(SECRET)).length).toBeGreaterThan(0)

    await life({ encryptionKey: first }, async cluster => {
      expect(text(await cluster.get('key-7'))).toBe(`${SECRET} 7`)
      await needsOnly(cluster, first)
    })
    expect(await filesWith(SECRET)).toEqual([])
    await expect(life({})).rejects.toThrow(new EncryptionKeyError(
      `The data of ${NS} on this node is encrypted with key ${idOf(first)}, but no key was given: pass that key with --key-file FILE, or join with that key as encryptionKey, and with encryptAtRest`
    ))
    await expect(life({ encryptionKey: second })).rejects.toThrow(EncryptionKeyError)
    await expect(life({ encryptionKey: first, encryptAtRest: false })).rejects.toThrow(/encryptAtRest/)

    const ring = new KeyRing({ keys: [first, second] })
    await life({ encryptionKey: ring }, async cluster => {
      let writing = true
      const writes = (async () => {
        for (let i = 0; writing; i++) await cluster.set(`key-${i % 40}`, `${SECRET} later ${i % 40}`)
      })()
      ring.use(idOf(second))
      await needsOnly(cluster, second)
      writing = false
      await writes
      for (let i = 0; i < 40; i++) await cluster.set(`key-${i}`, `${SECRET} last ${i}`)
    })
    await expect(life({ encryptionKey: first })).rejects.toThrow(`is encrypted with key ${idOf(second)}`)
    await life({ encryptionKey: second }, async cluster => {
      for (let i = 0; i < 40; i++) expect(text(await cluster.get(`key-${i}`))).toBe(`${SECRET} last ${i}`)
    })
    expect(await filesWith(SECRET)).toEqual([])
  })
})
