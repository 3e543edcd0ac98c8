import { createHash } from 'node:crypto'
import { cp, open as openFile, readdir, readFile, rm, stat, truncate, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Key } from 'interface-datastore'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { prefixRange } from '../../src/base/bytes.js'
import { writeStopMark } from '../../src/storage/node/level-files/stop-mark.js'
import { StoreCorruptError } from '../../src/errors.js'
import { deleteRange } from '../../src/storage/delete-range.js'
import { Journal } from '../../src/storage/node/journal/journal.js'
import { encodeOps } from '../../src/storage/node/journal/record.js'
import { checkLevelFiles, currentManifest } from '../../src/storage/node/level-files/check.js'
import { readLogFile } from '../../src/storage/node/level-files/log-file.js'
import { loadNodeKey } from '../../src/storage/node/node-key.js'
import { NodeStore, openNodeStore } from '../../src/storage/node/node-store.js'
import { bytes, closeAfterTest, collect, filesOf, filesWith, put, temporaryDirectory, text } from './support.js'
import type { FileHandle } from 'node:fs/promises'

const ROWS = 300
const keyOf = (namespace: string, row: number): string => `g/raft/${namespace}\0data/${String(row).padStart(4, '0')}`
/** Half of a value can be compressed, so that the blocks are. */
const valueOf = (namespace: string, row: number): string => createHash('sha256').update(keyOf(namespace, row)).digest('hex') + '.'.repeat(64)
const rowsOf = (namespace: string): { gte: Uint8Array, lt: Uint8Array } => prefixRange(bytes(`g/raft/${namespace}\0data/`))

async function open (path: string): Promise<NodeStore> {
  const node = await openNodeStore(path)
  closeAfterTest(async () => { await node.close() })
  return node
}

/** Returns an open store with the rows of two namespaces in a table, and newer batches in the `.log` file and the journal. */
async function filledStore (): Promise<NodeStore> {
  const path = await temporaryDirectory()
  const first = await open(path)
  await first.datastore.put(new Key('/pkcs8/self'), bytes('the private key'))
  const rows = ['a', 'b'].flatMap(name => Array.from({ length: ROWS }, (_, row) => put(keyOf(name, row), valueOf(name, row))))
  await first.store.batch(rows, { sync: true })
  await first.close()
  const node = await open(path)
  for (const n of [1, 2]) {
    await node.store.batch([put(`g/raft/a\0log/${n}`, `entry ${n}`)], { sync: true })
    await node.store.batch([put(`n/record ${n}`, `value ${n}`)], { sync: true })
  }
  return node
}

async function stoppedDirectory (): Promise<string> {
  const node = await filledStore()
  await node.close()
  return node.dataDir
}

/** Returns the files of a store as a killed process leaves them. */
async function crashedDirectory (): Promise<string> {
  const copy = await temporaryDirectory()
  await cp((await filledStore()).dataDir, copy, { recursive: true })
  return copy
}

async function fileOf (path: string, pattern: RegExp): Promise<string> {
  return join(path, (await readdir(path)).find(name => pattern.test(name)) ?? 'none')
}

const flipped = (contents: Buffer, bit: number): Buffer => {
  const copy = Buffer.from(contents)
  copy[bit >>> 3] ^= 1 << (bit & 7)
  return copy
}

/** Changes a file in place, so that a LevelDB that has it open sees the change. */
async function change (file: string, edit: (contents: Buffer) => Buffer): Promise<void> {
  await writeFile(file, edit(await readFile(file)), { flag: 'r+' })
}

const offsetOf = (table: Buffer, namespace: string, row: number): number => table.indexOf(valueOf(namespace, row).slice(8, 24))

describe('damage to the files of a node', () => {
  it('is told from a torn write for every bit of a .log file, and every cut of the file counts as torn', async () => {
    const log = await readFile(await fileOf(await crashedDirectory(), /\.log$/))
    const records = [...readLogFile(log, false)]
    for (let bit = 0; bit < 8 * log.length; bit++) expect(() => [...readLogFile(flipped(log, bit), true)], `bit ${bit}`).toThrow('cannot be read')
    for (let size = 0; size < log.length; size++) {
      expect([...readLogFile(log.subarray(0, size), true)].length).toBeLessThan(records.length)
    }
    expect([...readLogFile(Buffer.concat([log, Buffer.alloc(4096)]), true)]).toEqual(records)
  })

  it('is told from a torn write for every byte of the journal, also in its header and its last record', async () => {
    const path = await temporaryDirectory()
    const journal = await Journal.open(path)
    await journal.write([encodeOps([put('g/raft/a\0stable/raft/hard-state', 'the only vote')])])
    await journal.close()
    const file = join(path, 'journal-0')
    const intact = (await readFile(file)).subarray(0, 512)
    for (let byte = 0; byte < intact.indexOf('vote') + 4; byte++) {
      await writeFile(file, flipped(intact, 8 * byte + byte % 8))
      await expect(Journal.open(path), `byte ${byte}`).rejects.toThrow(StoreCorruptError)
    }
  })

  it.each<[string, RegExp, (file: string) => Promise<void>]>([
    ['a shortened .log file', /\.log$/, async file => { await truncate(file, (await stat(file)).size - 1) }],
    ['an emptied .log file', /\.log$/, truncate],
    ['a missing .log file', /\.log$/, rm],
    ['a shortened MANIFEST', /^MANIFEST/, async file => { await truncate(file, (await stat(file)).size - 1) }],
    ['a changed CURRENT', /^CURRENT/, async file => { await change(file, contents => flipped(contents, 8 * 10)) }],
    ['a shortened table', /\.ldb$/, async file => { await truncate(file, 5_000) }],
    ['a changed private key', /\.ldb$/, async file => { await change(file, table => flipped(table, 8 * table.indexOf('private'))) }],
    ['a lost last record of the journal', /^journal/, async file => {
      await change(file, journal => journal.fill(0, journal.indexOf('entry 1') + 16))
    }]
  ])('refuses the start with %s, changes no data, and advises to move the directory aside', async (_, pattern, damage) => {
    const path = await stoppedDirectory()
    await damage(await fileOf(path, pattern))
    const data = async (): Promise<unknown> => (await filesOf(path)).filter(([name]) => pattern.test(name))
    const before = await data()
    for (let start = 0; start < 2; start++) {
      await expect(openNodeStore(path)).rejects.toMatchObject({ name: 'StoreCorruptError', message: expect.stringContaining('Move the directory aside') })
    }
    expect(await data()).toEqual(before)
  })

  it('is found in the Bloom filter, the index and the footer of a table', async () => {
    const path = await stoppedDirectory()
    const file = await fileOf(path, /\.ldb$/)
    const intact = await readFile(file)
    const found = new Set<string>()
    for (let back = 1; back < 1_200; back += 23) {
      await writeFile(file, flipped(intact, 8 * (intact.length - back)))
      await checkLevelFiles(path).catch((error: Error) => { found.add(/the (Bloom filter|index|footer)/.exec(error.message)?.[1] ?? 'other') })
    }
    expect([...found]).toEqual(expect.arrayContaining(['Bloom filter', 'index', 'footer']))
  })

  it('is reported for a private key that cannot be decoded, although its block has a valid checksum', async () => {
    await expect(loadNodeKey(await filledStore())).rejects.toMatchObject({ name: 'StoreCorruptError', message: expect.stringContaining('private key') })
  })

  it('is not seen in the files of a killed process, or in a changed mark of the last stop', async () => {
    const stopped = await stoppedDirectory()
    await change(join(stopped, 'STOPPED'), mark => flipped(mark, 100))
    for (const path of [stopped, await crashedDirectory()]) {
      const { store } = await open(path)
      expect([await store.get(bytes('n/record 2')), await store.get(bytes('g/raft/a\0log/2'))].map(text)).toEqual(['value 2', 'entry 2'])
    }
  })

  it('is not seen in a mark that the last owner has written after the next one had opened the directory', async () => {
    const path = await stoppedDirectory()
    const manifest = await currentManifest(path)
    const { store } = await open(path)
    await writeStopMark(path, manifest)
    await store.batch([put('n/later', 'value')], { sync: true })
    expect(await checkLevelFiles(path)).toEqual([])
  })
})

describe('a hole in a .log file after a crash', () => {
  async function withHole (isAtEnd: boolean): Promise<string> {
    const node = await filledStore()
    for (let n = 0; n < 40; n++) await node.store.batch([put(keyOf('a', n), valueOf('b', n))], { sync: false })
    const path = await temporaryDirectory()
    await cp(node.dataDir, path, { recursive: true })
    await change(await fileOf(path, /\.log$/), log => log.fill(0, 1024, isAtEnd ? log.length : 1536))
    return path
  }

  it('has all namespaces scrubbed, until a node has stopped in order', async () => {
    const path = await withHole(false)
    await (await NodeStore.open(path)).close()
    const node = await open(path)
    expect(node.store.isSuspect).toBe(true)
    await node.close()
    expect((await open(path)).store.isSuspect).toBe(false)
  })

  it('is no sign of damage at the end of the file', async () => {
    expect((await open(await withHole(true))).store.isSuspect).toBe(false)
  })
})

describe('a directory whose creation a loss of power has interrupted', () => {
  it.each([
    { 'MANIFEST-000001': '' },
    {},
    { 'MANIFEST-000001': '', '000003.log': '', 'MANIFEST-000002': '', '000002.dbtmp': '' }
  ])('opens: %o', async files => {
    const path = await temporaryDirectory()
    for (const [name, contents] of Object.entries({ CURRENT: 'MANIFEST-000001\n', LOCK: '', ...files })) await writeFile(join(path, name), contents)
    const { store } = await open(path)
    await store.batch([put('n/first', 'value')], { sync: true })
    expect(text(await store.get(bytes('n/first')))).toBe('value')
  })

  it('is not assumed if there is data', async () => {
    const path = await stoppedDirectory()
    await writeFile(join(path, 'CURRENT'), 'MANIFEST-000001\n')
    await expect(open(path)).rejects.toThrow(StoreCorruptError)
    expect(await readdir(path)).toContain('CURRENT')
  })
})

describe('a damaged block with rows of one namespace', () => {
  const damageBlock = async (path: string): Promise<void> => {
    await change(await fileOf(path, /\.ldb$/), table => table.fill(0xff, offsetOf(table, 'a', 150), offsetOf(table, 'a', 150) + 200))
  }

  /** Merges all tables, which fails for good if LevelDB meets a block that it cannot decode. */
  async function expectIsolated ({ store }: NodeStore): Promise<void> {
    await store.compact(rowsOf('b'), { signal: new AbortController().signal })
    await store.batch([put(keyOf('b', ROWS), 'new')], { sync: true })
    expect((await collect(store.range(rowsOf('b')))).flat()).toHaveLength(ROWS + 1)
    await expect(store.get(bytes(keyOf('a', 150)))).rejects.toThrow(/\/raft\/a .*damaged/)
    expect(() => store.getNow(bytes(keyOf('a', 150)))).toThrow(StoreCorruptError)
    for (const reverse of [false, true]) {
      await expect(collect(store.range({ ...rowsOf('a'), reverse }))).rejects.toThrow(StoreCorruptError)
      expect((await collect(store.range({ ...rowsOf('a'), reverse, limit: 10 }))).flat()).toHaveLength(10)
    }
    expect(store.failure).toBeUndefined()
  }

  it('fails only the reads that need it, also after a restart, until its rows are deleted', async () => {
    const path = await stoppedDirectory()
    await damageBlock(path)
    const first = await open(path)
    await expectIsolated(first)
    await first.close()
    const second = await open(path)
    await expectIsolated(second)
    await deleteRange(second.store, rowsOf('a'), { sync: true })
    expect(await collect(second.store.range(rowsOf('a')))).toEqual([])
    expect((await readdir(path)).filter(name => name.startsWith('damaged'))).toEqual([])
  })

  it.each([false, true])('fails a read that ends before its range does, and omits no row silently (reverse: %s)', async reverse => {
    for (const limit of [200, 2_000, undefined]) {
      const node = await filledStore()
      // More rows than a page has, on both sides of the block.
      const more = ['!', '~'].flatMap(side => Array.from({ length: limit === 200 ? 0 : 600 }, (_, n) => put(`g/raft/a\0data/${side}${n}`, 'value')))
      await node.store.batch(more, { sync: true })
      await damageBlock(node.dataDir)
      const firstPage = async (): Promise<unknown> => {
        for await (const page of node.store.range({ ...rowsOf('a'), reverse, limit })) return page.length
      }
      await expect(firstPage(), `limit ${limit}`).rejects.toThrow(/\/raft\/a .*damaged/)
    }
  })

  describe('that the disk cannot read', () => {
    /** Lets each read of a table fail that covers the offset, until the table is replaced. */
    async function failReads (file: string, offset: number): Promise<() => void> {
      const { ino } = await stat(file)
      const handle = await openFile(file)
      const prototype = Object.getPrototypeOf(handle) as FileHandle
      await handle.close()
      const { read, readFile } = prototype
      const check = async (own: FileHandle, from: number, to: number): Promise<void> => {
        if (from > offset || to <= offset || (await own.stat()).ino !== ino) return
        throw Object.assign(new Error('EIO: i/o error, read'), { code: 'EIO', syscall: 'read' })
      }
      const spies = [
        vi.spyOn(prototype, 'read').mockImplementation(async function (this: FileHandle, ...args: never[]) {
          await check(this, args[3], args[3] + args[2])
          return await Reflect.apply(read, this, args)
        } as never),
        vi.spyOn(prototype, 'readFile').mockImplementation(async function (this: FileHandle, ...args: never[]) {
          await check(this, 0, Infinity)
          return await Reflect.apply(readFile, this, args)
        } as never)
      ]
      const mend = (): void => { for (const spy of spies) spy.mockRestore() }
      onTestFinished(mend)
      return mend
    }

    it('is isolated in a copy of its table, and the table is kept', async () => {
      const path = await stoppedDirectory()
      const file = await fileOf(path, /\.ldb$/)
      const table = await readFile(file)
      const mend = await failReads(file, offsetOf(table, 'a', 150))
      await expectIsolated(await open(path))
      mend()
      expect((await readFile(await fileOf(path, /\.block$/))).equals(table)).toBe(true)
    })

    it('refuses the start with the true cause if it is the index, and changes nothing', async () => {
      const path = await stoppedDirectory()
      const file = await fileOf(path, /\.ldb$/)
      const mend = await failReads(file, (await stat(file)).size - 60)
      await expect(open(path)).rejects.toThrow(/is damaged: in its file \d+\.ldb, the disk cannot read the sector/)
      mend()
      expect((await collect((await open(path)).store.range(rowsOf('a')))).flat()).toHaveLength(ROWS)
    })
  })

  it('is isolated in a snapshot, too', async () => {
    const node = await filledStore()
    const chunkKey = (n: number): string => `g/raft/c\0snap/chunk/${1000 + n}`
    await node.store.batch(Array.from({ length: ROWS }, (_, n) => put(chunkKey(n), valueOf('c', n))), { sync: true })
    await node.store.compact(prefixRange(bytes('g/raft/c\0snap/')), { signal: new AbortController().signal })
    await node.close()
    const [name] = await filesWith(node.dataDir, valueOf('c', 150).slice(8, 24))
    await change(join(node.dataDir, name), table => flipped(table, 8 * offsetOf(table, 'c', 150)))
    const { store } = await open(node.dataDir)
    await expect(store.get(bytes(chunkKey(150)))).rejects.toThrow(/\/raft\/c .*damaged/)
    expect(text(await store.get(bytes(keyOf('a', 150))))).toBe(valueOf('a', 150))
  })

  it('is isolated when a read of a running node meets it', async () => {
    const node = await filledStore()
    await damageBlock(node.dataDir)
    await expect(node.store.get(bytes(keyOf('a', 150)))).rejects.toThrow(/\/raft\/a .*damaged/)
    await vi.waitFor(async () => { expect(await checkLevelFiles(node.dataDir)).toEqual([]) }, { timeout: 20_000 })
    await expectIsolated(node)
  })

  it('is isolated by the next start if a compaction meets it first', async () => {
    const node = await filledStore()
    await damageBlock(node.dataDir)
    const compactAndWrite = async (): Promise<void> => {
      await node.store.compact(rowsOf('b'), { signal: new AbortController().signal })
      await node.store.batch([put('n/more', '')], { sync: true })
    }
    await expect(compactAndWrite()).rejects.toThrow(/restart the process, which then looks for the damage/)
    await node.close()
    await expectIsolated(await open(node.dataDir))
  })
})
