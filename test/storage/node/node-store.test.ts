import { chmod, mkdir, open as openFile, readdir, rm, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Key } from 'interface-datastore'
import { Level } from 'level'
import { describe, expect, it, vi } from 'vitest'
import { Journal } from '../../../src/storage/node/journal/journal.js'
import { InvalidArgumentError, StoreCorruptError, StoreIdentityError, StoreInUseError } from '../../../src/errors.js'
import { openNodeStore } from '../../../src/storage/node/node-store.js'
import { LevelOrderedStore } from '../../../src/storage/node/level-store.js'
import { bytes, closeAfterTest, dump, openLevel, put, temporaryDirectory, text } from '../support.js'
import type { NodeStore } from '../../../src/storage/node/node-store.js'

async function open (path: string, peerId?: string): Promise<NodeStore> {
  const node = await openNodeStore(path, { peerId })
  closeAfterTest(async () => { await node.close() })
  return node
}

const failure = async (opening: Promise<unknown>): Promise<Error> => await opening.then(() => { throw new Error('it opened') }, (error: Error) => error)

describe('openNodeStore', () => {
  it('creates the directory, and stores the data of libp2p and raftmesh', async () => {
    const path = join(await temporaryDirectory(), 'deep', 'down')
    const first = await open(path)
    await first.datastore.put(new Key('/peers/x'), bytes('libp2p'))
    await first.store.batch([put('g/raft/a\0log/1', 'raftmesh')], { sync: true })
    await first.close()
    const second = await open(path)
    expect(text(await second.datastore.get(new Key('/peers/x')))).toBe('libp2p')
    expect(text(await second.store.get(bytes('g/raft/a\0log/1')))).toBe('raftmesh')
  })

  it('separates the keys of libp2p and raftmesh', async () => {
    const node = await open(await temporaryDirectory())
    await node.datastore.put(new Key('/g/raft/a'), bytes('libp2p'))
    expect(await node.store.get(bytes('g/raft/a'))).toBeUndefined()
    const keys: string[] = []
    for await (const page of node.store.range({ gte: bytes('!'), lt: bytes('"') })) keys.push(...page.map(([key]) => text(key) ?? ''))
    expect(keys).toEqual(['!libp2p!/g/raft/a'])
  })

  it('closes a file of the journal that it cannot read', async () => {
    const path = await temporaryDirectory()
    await using file = await openFile(join(path, 'journal-0'), 'w')
    using stat = vi.spyOn(Object.getPrototypeOf(file), 'stat').mockRejectedValueOnce(new Error('EIO'))
    await expect(Journal.open(path)).rejects.toThrow('EIO')
    expect(stat.mock.contexts).toMatchObject([{ fd: -1 }])
  })

  it('refuses to open a directory that is in use', async () => {
    const path = await temporaryDirectory()
    const first = await open(path)
    const error = await failure(openNodeStore(path))
    expect(error).toBeInstanceOf(StoreInUseError)
    expect(error.message).toContain(path)
    await first.close()
    await open(path)
  })

  it('belongs to the first peer id that is set', async () => {
    const path = await temporaryDirectory()
    const first = await open(path)
    expect(await first.peerId()).toBeUndefined()
    await first.bindPeerId('12D3KooWalice')
    await first.bindPeerId('12D3KooWalice')
    const error = await failure(first.bindPeerId('12D3KooWbob'))
    expect(error).toBeInstanceOf(StoreIdentityError)
    for (const part of ['12D3KooWalice', '12D3KooWbob', path]) expect(error.message).toContain(part)
    await first.close()
    expect(await failure(openNodeStore(path, { peerId: '12D3KooWbob' }))).toBeInstanceOf(StoreIdentityError)
    // The refused call has closed the directory and changed nothing.
    const again = await open(path, '12D3KooWalice')
    expect(await again.peerId()).toBe('12D3KooWalice')
  })

  it.skipIf(process.platform === 'win32')('creates a directory that only its owner can read, because it has the private key', async () => {
    const parent = await temporaryDirectory()
    const modeOf = async (path: string): Promise<number> => (await stat(path)).mode & 0o777
    // A directory that raftmesh creates, and an empty one that exists.
    for (const name of ['new', 'empty']) {
      const path = join(parent, name)
      if (name === 'empty') await mkdir(path, { mode: 0o755 })
      const node = await open(path)
      expect(await modeOf(path)).toBe(0o700)
      await node.close()
    }
    // A directory with a key that others can read is refused. The error has the command that fixes it.
    const path = join(parent, 'new')
    await chmod(path, 0o750)
    const error = await failure(openNodeStore(path))
    expect(error).toBeInstanceOf(InvalidArgumentError)
    expect(error.message).toContain(`chmod -R go-rwx ${path}`)
    await chmod(path, 0o700)
    await open(path)
  })

  it('refuses the LevelDB of another program, and does not change it', async () => {
    const path = await temporaryDirectory()
    const foreign = new Level<string, string>(path)
    await foreign.put('/peers/x', 'theirs')
    await foreign.close()
    const error = await failure(openNodeStore(path))
    expect(error).toBeInstanceOf(StoreIdentityError)
    expect(error.message).toContain('of another program')
    const again = new Level<string, string>(path)
    expect(await again.iterator().all()).toEqual([['/peers/x', 'theirs']])
    await again.close()
  })

  it('refuses an older, newer or invalid format, and says what to do', async () => {
    for (const [mark, words] of [
      ['raftmesh 1', /format 1, of an older version .*raftmesh migrate --data \//], ['raftmesh 99', /format 99, of a newer version .*run that version again$/],
      ['something', /of another program/]
    ] as const) {
      const path = await temporaryDirectory()
      const node = await open(path)
      await node.store.batch([put('n/format', mark)], { sync: true })
      await node.close()
      const error = await failure(openNodeStore(path))
      expect(error).toBeInstanceOf(StoreIdentityError)
      expect(error.message).toMatch(words)
    }
  })

  it('creates no journal in a directory of format 1, and changes none of its rows', async () => {
    const path = await temporaryDirectory()
    const rows = [['g/raft/a\0log/1', 'entry'], ['n/format', 'raftmesh 1']]
    const old = new LevelOrderedStore(await openLevel(path))
    await old.batch(rows.map(([key, value]) => put(key, value)), { sync: true })
    await old.close()
    using opening = vi.spyOn(Journal, 'open')
    await expect(openNodeStore(path)).rejects.toThrow(`raftmesh migrate --data ${path}`)
    expect(opening).not.toHaveBeenCalled()
    expect(await dump(new LevelOrderedStore(await openLevel(path)))).toEqual(rows)
  })

  it.each([3, 4, 5, 6])('takes over format %i, so that the old version refuses it from then on', async format => {
    const path = await temporaryDirectory()
    const node = await open(path)
    await node.store.batch([put('n/format', `raftmesh ${format}`)], { sync: true })
    await node.close()
    expect(await dump((await open(path)).store)).toEqual([['n/format', 'raftmesh 7']])
  })

  it('moves the logs of format 2 from LevelDB into the journal, also after a crash', async () => {
    const path = await temporaryDirectory()
    const node = await open(path)
    await node.store.batch([put('n/format', 'raftmesh 2'), put('g/raft/a\0data/x', 'row')], { sync: true })
    await node.close()
    const level = async (work: (store: LevelOrderedStore) => Promise<void>): Promise<void> => {
      const store = new LevelOrderedStore(await openLevel(path))
      await work(store)
      await store.close()
    }
    const [vote, logRecord] = [put('g/raft/a\0stable/raft/hard-state', 'vote'), put('g/raft/a\0log/\0\0\0\0\0\0\0\x01', 'entry')]
    await level(async store => { await store.batch([vote, logRecord], { sync: true }) })
    using write = vi.spyOn(Journal.prototype, 'write')
    write.mockRejectedValueOnce(new Error('the disk is full'))
    await expect(open(path)).rejects.toThrow('the disk is full')
    // The old version must refuse the directory from the first change on.
    await level(async store => { expect(await dump(store)).toContainEqual(['n/format', 'raftmesh 7']) })
    for (const crashed of [true, false]) {
      const converted = await open(path)
      expect((await dump(converted.store)).filter(([key]) => key !== 'n/split-batch')).toEqual([['g/raft/a\0data/x', 'row'], ['g/raft/a\0log/\0\0\0\0\0\0\0\x01', 'entry'],
        ['g/raft/a\0stable/raft/hard-state', 'vote'], ['n/format', 'raftmesh 7']])
      await converted.close()
      await level(async store => {
        expect(await store.get(logRecord.key)).toBeUndefined()
        if (crashed) await store.batch([put('n/converting', 'raftmesh 2'), logRecord], { sync: true })
      })
    }
  })

  it('refuses a directory with other files, a file, and a directory that cannot be created', async () => {
    const path = await temporaryDirectory()
    await writeFile(join(path, 'thesis.txt'), 'mine')
    const error = await failure(openNodeStore(path))
    expect(error).toBeInstanceOf(StoreIdentityError)
    expect(error.message).toContain('thesis.txt')
    expect(await readdir(path)).toEqual(['thesis.txt'])
    expect(await failure(openNodeStore(join(path, 'thesis.txt')))).toBeInstanceOf(InvalidArgumentError)
    expect(await failure(openNodeStore(join(path, 'thesis.txt', 'below')))).toBeInstanceOf(InvalidArgumentError)
  })

  it('refuses a database without its file CURRENT, which LevelDB would replace by an empty database', async () => {
    const path = await temporaryDirectory()
    await (await open(path)).close()
    await rm(join(path, 'CURRENT'))
    const before = await readdir(path)
    const error = await failure(openNodeStore(path))
    expect(error).toBeInstanceOf(StoreCorruptError)
    expect(error.message).toContain('CURRENT')
    expect(await readdir(path)).toEqual(before)
  })

  it('refuses a damaged database', async () => {
    const path = await temporaryDirectory()
    await (await open(path)).close()
    const manifest = (await readdir(path)).find(name => name.startsWith('MANIFEST')) ?? ''
    await writeFile(join(path, manifest), 'garbage, and more than a few bytes of it')
    expect(await failure(openNodeStore(path))).toBeInstanceOf(StoreCorruptError)
  })

  it('opens after an aborted open', async () => {
    const path = await temporaryDirectory()
    await expect(openNodeStore(path, { signal: AbortSignal.abort(new Error('stop')) })).rejects.toThrow('stop')
    await open(path)
  })

  it('can be closed twice, and with await using', async () => {
    const path = await temporaryDirectory()
    {
      await using node = await openNodeStore(path)
      await node.close()
    }
    await open(path)
  })
})
