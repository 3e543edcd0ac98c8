import { describe, expect, it } from 'vitest'
import { concatAll } from '../../../src/base/bytes.js'
import { CodecError } from '../../../src/base/codec.js'
import { MalformedFrameError } from '../../../src/errors.js'
import { completeChunks } from '../../../src/kv/history/history-chunk-builder.js'
import { COUNT_BYTES, decodeChanges, encodeChanges, splitChanges } from '../../../src/kv/history/kv-change.js'
import { encodeRow, ROW_HEADS } from '../../../src/kv/rows/kv-rows.js'
import { encodeKvSnapshot, KvSnapshotWriter, splitKvSnapshot } from '../../../src/kv/store/kv-snapshot.js'
import { bytes, collect, stream } from '../../storage/support.js'
import type { KvChange, KvEvent, KvRow } from '../../../src/kv/commands/kv-types.js'
import type { ReadValue } from '../../../src/kv/history/kv-change.js'
import type { KvItem } from '../../../src/kv/store/kv-snapshot.js'

const entry = { index: 9, data: Uint8Array.from({ length: 70_000 }, (_, i) => i % 251) }
const readValue: ReadValue = (_index, offset, length) => entry.data.subarray(offset, offset + length)

const row = (key: string, value: Uint8Array, modRevision: number, modTime?: number): KvRow =>
  ({ key: bytes(key), value, createRevision: 1, modRevision, version: 3, lease: 2 ** 40, modTime })
const put = (...fields: Parameters<typeof row>): KvEvent => ({ type: 'put', row: row(...fields) })

const head: KvItem = { type: 'head', compacted: 0, revision: 7 }
const rows = [row('', bytes(''), 1), row('a', bytes('1'), 2, 1_000), row('b'.repeat(100), entry.data, 2 ** 40), row('c', bytes(''), 4, 0)]
const changes: KvChange[] = [
  { revision: 2, events: [put('own', bytes('value'), 2)] },
  {
    revision: 3,
    events: [
      put('logged', entry.data.subarray(10, 50), 3), { type: 'delete', key: bytes('gone') },
      put('timed', entry.data.subarray(100, 117), 3, 1_000), put('own', bytes(''), 3, 1_000)
    ]
  },
  { revision: 5, events: [put('long', entry.data, 5)] },
  { revision: 7, events: [{ type: 'delete', key: bytes('long') }] }
]
const complete = changes.map(change => encodeChanges([change]).slice(COUNT_BYTES))

async function snapshotOf (...items: KvItem[]): Promise<Uint8Array> {
  return concatAll(await collect(encodeKvSnapshot((async function * () { yield [head, ...items] })())))
}
const whole = async (): Promise<Uint8Array> => await snapshotOf(
  ...rows.map((row): KvItem => ({ type: 'row', row })), ...changes.map((change): KvItem => ({ type: 'change', change })))

describe('a chunk of history', () => {
  it('is split into the same changes with and without references to the log', () => {
    const logged = encodeChanges(changes, entry)
    expect(logged.length).toBeLessThan(1_000)
    expect(splitChanges(logged, readValue)).toEqual(complete)
    expect(splitChanges(encodeChanges(changes))).toEqual(complete)
  })

  it('is refused if it is incomplete, too long, out of order, or refers to bytes that the log lacks', () => {
    const logged = encodeChanges(changes, entry)
    for (let length = 0; length < logged.length; length++) expect(() => splitChanges(logged.slice(0, length), readValue), `${length} bytes`).toThrow(CodecError)
    expect(() => splitChanges(Uint8Array.of(...logged, 0), readValue)).toThrow('after the end')
    expect(() => splitChanges(encodeChanges([changes[1], changes[0]]))).toThrow('out of order')
    expect(() => splitChanges(logged)).toThrow('unknown type')
    expect(() => splitChanges(logged, () => bytes(''))).toThrow('outside of its log entry')
  })

  it('is made of encoded changes, and names the chunk before it', () => {
    const chunks = completeChunks(complete, 1)
    expect(chunks.map(({ body }) => decodeChanges(body))).toEqual([changes.slice(0, 3), changes.slice(3)])
    expect(chunks.map(({ chunk }) => chunk)).toEqual([
      { after: 1, last: 5, bytes: chunks[0].body.length }, { after: 5, last: 7, bytes: chunks[1].body.length }
    ])
  })
})

describe('a snapshot', () => {
  it('has the same bytes if its rows and changes are copied as they are stored', async () => {
    const writer = new KvSnapshotWriter()
    writer.add(head)
    for (const each of rows) writer.addRow(each.key, concatAll(encodeRow(each)))
    for (const change of complete) writer.addChange(change)
    expect(concatAll(writer.end())).toEqual(await whole())
  })

  it('is split into rows and changes as they are stored', async () => {
    const items = (await collect(splitKvSnapshot(stream(await whole())))).flat()
    expect(items.flatMap(item => item.type === 'row' ? [concatAll([ROW_HEADS[item.numbers.length], item.numbers, item.value])] : []))
      .toEqual(rows.map(each => concatAll(encodeRow(each))))
    expect(items.flatMap(item => item.type === 'change' ? [item.encoded] : [])).toEqual(complete)
  })

  it.each<[string, KvItem, number, number]>([
    ['a number of a row is too large', { type: 'row', row: rows[1] }, 41, 0xff],
    ['a revision is too large', { type: 'change', change: changes[0] }, 5, 0xff],
    ['a number of an event is too large', { type: 'change', change: changes[0] }, 25, 0xff],
    ['an event refers to the log', { type: 'change', change: changes[0] }, 17, 3],
    ['a change has fewer events than it says', { type: 'change', change: changes[0] }, 16, 2],
    ['a change has more events than it says', { type: 'change', change: changes[0] }, 16, 0]
  ])('is refused without being decoded if %s', async (_, item, offset, byte) => {
    const start = (await snapshotOf()).length - 9
    const damaged = (await snapshotOf(item)).with(start + offset, byte)
    await expect(collect(splitKvSnapshot(stream(damaged)))).rejects.toThrow(MalformedFrameError)
  })
})
