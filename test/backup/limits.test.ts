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

describe.each([1, 3])('a backup of format %d with right checksums', version => {
  const crafted = (snapshot: AsyncIterable<Uint8Array>, fields?: object) => backupOf(snapshot, fields, { version })
  const small = (): AsyncIterable<Uint8Array> => snapshotOf(rowHeader(1), 1)
  const deep: unknown = JSON.parse(`${'['.repeat(1_000)}${']'.repeat(1_000)}`)
  const uncut = async function * (source: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> { yield concatAll(await collect(source)) }

  it.each<[string, () => AsyncIterable<Uint8Array>, string]>([
    ['a row that is too large', () => crafted(snapshotOf(rowHeader(HUGE), 1)), `at most ${MAX_ROW_BYTES}`],
    ['a chunk that expands too far', () => backupOf(snapshotOf(rowHeader(1 << 20), 1 << 20), { bytes: 9 }, { cut: uncut, version }), 'cannot be decompressed'],
    ['a wrong size', () => crafted(small(), { bytes: 9 }), 'its manifest says 9'],
    ['a wrong digest', () => crafted(small(), { digest: 'ab'.repeat(32) }), 'do not match its manifest'],
    ['too many chunks', () => crafted(small(), { chunks: 2 ** 40 }), version === 1 ? 'chunks, and at most' : 'do not match its manifest'],
    ['a policy that is too long', () => crafted(small(), { policy: ' '.repeat(100_000) }), 'its policy has 100000 characters'],
    ['nested arrays for a number', () => crafted(small(), { commandSet: deep }), 'invalid fields'],
    ['no digest', () => crafted(small(), { digest: null }), 'invalid fields']
  ])('is refused if it has %s, and the directory can take another one', async (_, backup, message) => {
    const dataDir = await mkdtemp(join(tmpdir(), 'raftmesh-backup-limits-'))
    onTestFinished(async () => { await rm(dataDir, { recursive: true, force: true }) })
    const restoring = restoreGroup(backup(), { dataDir, namespace: '/raft/b' })
    await expect(restoring).rejects.toThrow(BackupError)
    await expect(restoring).rejects.toThrow(message)
    expect((await restoreGroup(crafted(small()), { dataDir, namespace: '/raft/b' })).header.revision).toBe(1)
  })

  it('is restored whatever size it estimates', async () => {
    const dataDir = await mkdtemp(join(tmpdir(), 'raftmesh-backup-limits-'))
    onTestFinished(async () => { await rm(dataDir, { recursive: true, force: true }) })
    await restoreGroup(crafted(small(), version === 3 ? { estimatedBytes: 2 ** 52 } : {}), { dataDir, namespace: '/raft/b' })
  })

  it.each(['"key":null', '"revision":"1"'])('is refused if its first line has %s', async field => {
    const line = `{"raftmesh":"backup","version":1,"namespace":"/raft/a","clusterId":"ab","createdAt":"",${field}}\n`
    await expect(openBackup(stream(Buffer.from(line)), undefined)).rejects.toThrow('its first line')
  })
})
