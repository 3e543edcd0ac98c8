// On macOS, libuv makes both `sync` and `datasync` of a file handle with F_FULLFSYNC. These tests only pretend to run there.
import { open } from 'node:fs/promises'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { utf8Bytes } from '../../../src/base/bytes.js'
import { StorePoisonedError } from '../../../src/errors.js'
import { nodeKey } from '../../../src/storage/keys.js'
import { openNodeStore } from '../../../src/storage/node/node-store.js'
import { closeAfterTest, temporaryDirectory } from '../support.js'
import type { StoreOp } from '../../../src/storage/types.js'
import type { FileHandle } from 'node:fs/promises'

const put = (key: Uint8Array): StoreOp => ({ type: 'put', key, value: Uint8Array.of(1) })
const [ENTRY, VOTE, ROW] = [utf8Bytes('gshop\0log/1'), utf8Bytes('gshop\0stable/raft/hard-state'), nodeKey('row')].map(put)

async function storeOn (platform: NodeJS.Platform) {
  const path = await temporaryDirectory()
  const real = process.platform
  Object.defineProperty(process, 'platform', { value: platform })
  onTestFinished(() => {
    Object.defineProperty(process, 'platform', { value: real })
    vi.restoreAllMocks()
  })
  const node = await openNodeStore(path)
  closeAfterTest(async () => { await node.close() })
  // The first write creates the journal's file, and the second one leaves a proof of it in LevelDB.
  for (const ops of [[ENTRY], [ENTRY], [ENTRY, ROW]]) await node.store.batch(ops, { sync: true })
  await using file = await open(path, 'r')
  const prototype = Object.getPrototypeOf(file) as FileHandle
  return { store: node.store, sync: vi.spyOn(prototype, 'sync'), datasync: vi.spyOn(prototype, 'datasync') }
}

describe.runIf(process.platform === 'linux')('a store on macOS', () => {
  it.each([
    ['an entry', [ENTRY], 'datasync'], ['a vote', [VOTE], 'datasync'], ['a row', [ROW], 'sync'], ['an entry with a row', [ENTRY, ROW], 'sync']
  ] as const)("confirms %s only when the drive's cache is flushed", async (_what, ops, call) => {
    const { store, [call]: spy } = await storeOn('darwin')
    const [called, flushed, confirmed] = [Promise.withResolvers<void>(), Promise.withResolvers<void>(), vi.fn()]
    spy.mockImplementationOnce(async () => {
      called.resolve()
      await flushed.promise
    })
    const written = store.batch(ops, { sync: true }).then(confirmed)
    await Promise.race([called.promise, written])
    await new Promise(setImmediate)
    expect(confirmed).not.toHaveBeenCalled()
    flushed.resolve()
    await written
  })

  it('fails if the flush fails', async () => {
    const { store, sync } = await storeOn('darwin')
    sync.mockRejectedValueOnce(new Error('EIO'))
    await expect(store.batch([ROW], { sync: true })).rejects.toThrow(StorePoisonedError)
  })

  it.each([['darwin', false], ['linux', true]] as const)('flushes nothing more on %s with sync: %s', async (platform, isSynced) => {
    const { store, sync } = await storeOn(platform)
    await store.batch([ROW], { sync: isSynced })
    expect(sync).not.toHaveBeenCalled()
  })
})
