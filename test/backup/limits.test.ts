import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { openBackup } from '../../src/backup/backup-file.js'
import { concatAll } from '../../src/base/bytes.js'
import { BackupError } from '../../src/errors.js'
import { decodeKvSnapshot, encodeKvSnapshot, MAX_CHANGE_BYTES, MAX_CHANGE_EVENTS, MAX_ROW_BYTES } from '../../src/kv/store/kv-snapshot.js'
import { MAX_LEASES } from '../../src/kv/commands/kv-types.js'
import { restoreGroup } from '../../src/recovery/offline/restore.js'
import { CHUNK_BYTES } from '../../src/storage/group/chunks.js'
import { u64 } from '../../src/base/codec.js'
import { collect, stream } from '../storage/support.js'
import { backupOf, changeHeader, putHeader, rowHeader, snapshotOf } from './crafted.js'
import type { KvItem } from '../../src/kv/store/kv-snapshot.js'
import type { KvEvent } from '../../src/kv/commands/kv-types.js'
import type { Part } from './crafted.js'

const HUGE = 250 << 20
const head: KvItem = { type: 'head', compacted: 0, revision: 1 }
const encode = (items: KvItem[]): AsyncIterable<Uint8Array> => encodeKvSnapshot((async function * () { yield [head, ...items] })())

describe('a snapshot', () => {
  it.each<[string, Part[], string]>([
    ['a row', [rowHeader(HUGE), HUGE], `at most ${MAX_ROW_BYTES}`],
    ['a value in the history', [changeHeader(HUGE + 34, 1), putHeader(HUGE), HUGE], `at most ${MAX_ROW_BYTES}`],
    ['a change', [changeHeader(MAX_CHANGE_BYTES, 1), MAX_CHANGE_BYTES], `at most ${MAX_CHANGE_BYTES}`],
    ['a number of events', [changeHeader(HUGE, HUGE / 5), HUGE], `at most ${MAX_CHANGE_EVENTS}`],
    ['a change with nothing after its events', [changeHeader(HUGE, 1), HUGE], 'follow the events'],
    ['an event for its change', [changeHeader(1 << 20, 1), putHeader(2 << 20), HUGE], 'longer than the item']
  ])('is refused at its first bytes if %s is too large', async (_, item, message) => {
    let read = 0
    const counted = async function * (): AsyncGenerator<Uint8Array> {
      for await (const piece of snapshotOf(...item)) {
        read += piece.length
        yield piece
      }
    }
    await expect(collect(decodeKvSnapshot(counted()))).rejects.toThrow(message)
    expect(read).toBeLessThan(CHUNK_BYTES)
  })

  it('may have a row of the largest size', async () => {
    const size = MAX_ROW_BYTES - rowHeader(0).length
    const [, item] = (await collect(decodeKvSnapshot(snapshotOf(rowHeader(size), size)))).flat()
    expect(item.type === 'row' && item.row.value.length).toBe(size)
  })

  it('keeps a long change, in pieces of any size', async () => {
    const events = Array.from({ length: 300 }, (_, i): KvEvent => {
      const row = { key: u64(i), value: new Uint8Array(3 * i).fill(i), createRevision: 1, modRevision: 1, version: i, lease: 0 }
      return i % 3 === 0 ? { type: 'delete', key: row.key } : { type: 'put', row: { ...row, modTime: i % 3 === 1 ? i : undefined } }
    })
    const items: KvItem[] = [{ type: 'change', change: { revision: 1, events } }, { type: 'change', change: { revision: 2, events: [events[0]] } }]
    const all = concatAll(await collect(encode(items)))
    for (const size of [1, 7, 4_096]) {
      const pieces = async function * (): AsyncGenerator<Uint8Array> { for (let at = 0; at < all.length; at += size) yield all.subarray(at, at + size) }
      expect((await collect(decodeKvSnapshot(pieces()))).flat()).toEqual([head, ...items])
    }
  })

  it('may have as many leases as a namespace, and no more', async () => {
    const leases = Array.from({ length: MAX_LEASES + 1 }, (_, i): KvItem => ({ type: 'record', table: 'lease', key: u64(i + 1), value: u64(0) }))
    expect((await collect(decodeKvSnapshot(encode(leases.slice(1))))).flat().length).toBe(1 + MAX_LEASES)
    await expect(collect(decodeKvSnapshot(encode(leases)))).rejects.toThrow(`more than ${MAX_LEASES} leases`)
  })
})

describe('a backup with right checksums', () => {
  const small = (): AsyncIterable<Uint8Array> => snapshotOf(rowHeader(1), 1)
  const deep: unknown = JSON.parse(`${'['.repeat(1_000)}${']'.repeat(1_000)}`)
  const uncut = async function * (source: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> { yield concatAll(await collect(source)) }

  it.each<[string, () => AsyncIterable<Uint8Array>, string]>([
    ['a row that is too large', () => backupOf(snapshotOf(rowHeader(HUGE), 1)), `at most ${MAX_ROW_BYTES}`],
    ['a chunk that expands too far', () => backupOf(snapshotOf(rowHeader(1 << 20), 1 << 20), { bytes: 9 }, uncut), 'cannot be decompressed'],
    ['a wrong size', () => backupOf(small(), { bytes: 9 }), 'its manifest says 9'],
    ['a size that its chunks cannot have', () => backupOf(small(), { bytes: HUGE }), 'do not belong together'],
    ['too many chunks', () => backupOf(small(), { chunks: 2 ** 40 }), 'chunks, and at most'],
    ['a policy that is too long', () => backupOf(small(), { policy: ' '.repeat(100_000) }), 'its policy has 100000 characters'],
    ['nested arrays for a number', () => backupOf(small(), { commandSet: deep }), 'invalid fields'],
    ['no digest', () => backupOf(small(), { digest: null }), 'invalid fields']
  ])('is refused if it has %s, and the directory can take another one', async (_, backup, message) => {
    const dataDir = await mkdtemp(join(tmpdir(), 'raftmesh-backup-limits-'))
    onTestFinished(async () => { await rm(dataDir, { recursive: true, force: true }) })
    const restoring = restoreGroup(backup(), { dataDir, namespace: '/raft/b' })
    await expect(restoring).rejects.toThrow(BackupError)
    await expect(restoring).rejects.toThrow(message)
    expect((await restoreGroup(backupOf(small()), { dataDir, namespace: '/raft/b' })).header.revision).toBe(1)
  })

  it.each(['"key":null', '"revision":"1"'])('is refused if its first line has %s', async field => {
    const line = `{"raftmesh":"backup","version":1,"namespace":"/raft/a","clusterId":"ab","createdAt":"",${field}}\n`
    await expect(openBackup(stream(Buffer.from(line)), undefined)).rejects.toThrow('its first line')
  })
})
