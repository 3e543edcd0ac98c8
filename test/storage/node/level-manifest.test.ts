import { randomBytes } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { currentManifest } from '../../../src/storage/node/level-files/check.js'
import { readLogFile, writeLogFile } from '../../../src/storage/node/level-files/log-file.js'
import { withoutOldNames } from '../../../src/storage/node/level-files/old-names.js'
import { LevelOrderedStore } from '../../../src/storage/node/level-store.js'
import { bytes, del, dump, filesWith, openLevel, put, temporaryDirectory } from '../support.js'

const BLOCK = 32 * 1024
const HEADER = 7

describe('writeLogFile', () => {
  // The first record leaves every number of bytes in its block, from none to a header and two more.
  it.each([0, 1, 3 * BLOCK, ...Array.from({ length: 11 }, (_, left) => BLOCK - HEADER + 1 - left)])(
    'writes records that can be read again, after one of %d bytes', length => {
      const records = [length, 10, 0, BLOCK, 1].map(size => randomBytes(size).toString('hex'))
      const file = Buffer.from(writeLogFile(records.map(record => Buffer.from(record, 'hex'))))
      expect(Array.from(readLogFile(file, false), record => Buffer.from(record).toString('hex'))).toEqual(records)
    })
})

describe('withoutOldNames', () => {
  /** Returns a closed database from which an entry was erased. Its long key spreads the records of the MANIFEST over several blocks. */
  async function erased (prefix: string): Promise<string> {
    const path = await temporaryDirectory()
    const store = new LevelOrderedStore(await openLevel(path))
    const key = `${prefix}secret${'x'.repeat(20_000)}`
    for (const ops of [[put('a', 'kept'), put(key, '1')], [del(key)]]) {
      await store.batch(ops, { sync: true })
      await store.compact({ gte: bytes('a'), lt: bytes('h') }, { signal: new AbortController().signal })
    }
    await store.close()
    return path
  }

  it('removes the name of an erased row that LevelDB would keep, and LevelDB opens the database', async () => {
    const path = await erased('g/raft/a\0data/r\0\0\0\x01k')
    await (await openLevel(path)).close()
    expect(await filesWith(path, 'secret')).toContain(await currentManifest(path))
    const store = new LevelOrderedStore(await withoutOldNames(path, openLevel))
    expect([await dump(store), await filesWith(path, 'secret')]).toEqual([[['a', 'kept']], []])
    await store.batch([put('b', 'new')], { sync: true })
    await store.compact({ gte: bytes('a'), lt: bytes('h') }, { signal: new AbortController().signal })
    expect(await dump(store)).toEqual([['a', 'kept'], ['b', 'new']])
  })

  it('leaves a MANIFEST alone that names no old row', async () => {
    const path = await erased('g/raft/a\0snap/')
    const read = async (): Promise<string> => await readFile(join(path, await currentManifest(path)), 'latin1')
    const before = await read()
    expect(await withoutOldNames(path, read) === before).toBe(true)
  })
})
