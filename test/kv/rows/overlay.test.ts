import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { cellName, isDeleted, Overlay, pendingCells } from '../../../src/kv/rows/overlay.js'
import { MAX_PACKED_VALUE } from '../../../src/kv/rows/packed-row.js'
import { RowCache } from '../../../src/kv/rows/row-cache.js'
import { hex } from '../../../src/base/bytes.js'
import { bytes } from '../../storage/support.js'
import type { KvRow } from '../../../src/kv/commands/kv-types.js'
import type { Cell } from '../../../src/kv/rows/overlay.js'

const number = fc.maxSafeNat()
const key = fc.constantFrom(0, 1, 0x7f, 0x80, 0xff).map(byte => Uint8Array.of(byte))
const value = fc.tuple(fc.constantFrom(0, 1, 40, 600, MAX_PACKED_VALUE, MAX_PACKED_VALUE + 1), fc.nat(255))
  .map(([length, byte]) => new Uint8Array(length).fill(byte))
const row = fc.record({ key, value, createRevision: number, modRevision: number, version: number, lease: number, modTime: fc.option(number, { nil: undefined }) })
const cells = fc.array(fc.oneof(row.map((row): Cell => ({ table: 'row', key: row.key, row })), key.map((key): Cell => ({ table: 'row', key }))))

const nameOf = (cell: Cell): string => cellName(cell.table, cell.key)
/** Comparing long arrays with `toEqual` is slow. */
const shown = (cell: Cell | undefined): unknown => [cell?.key, cell?.row === undefined ? 'deleted' : { ...cell.row, value: hex(cell.row.value) }]
const rowOf = (version: number): KvRow => ({ key: bytes('k'), value: bytes(`value ${version % 10}`), createRevision: 1, modRevision: version, version, lease: 0 })

it('an overlay returns cells that stay the same when their keys are written again', async () => {
  await fc.assert(fc.property(fc.array(cells), rounds => {
    const returned: Array<Cell | undefined> = []
    for (const round of rounds) {
      const overlay = new Overlay()
      for (const cell of round) {
        overlay.set(nameOf(cell), cell)
        returned.push(overlay.get(nameOf(cell)))
      }
      expect([...overlay].map(([, cell]) => shown(cell))).toEqual([...new Map(round.map(cell => [nameOf(cell), shown(cell)])).values()])
    }
    expect(returned.map(shown)).toEqual(rounds.flat().map(shown))
  }))
})

it('an overlay gives the room of a forgotten row to one new row that fits', () => {
  const overlay = new Overlay()
  const set = (name: string, value: string): void => { overlay.set(name, { table: 'row', key: bytes(name), row: { ...rowOf(1), value: bytes(value) } }) }
  for (const name of ['a', 'b', 'c']) set(name, name.repeat(4))
  const size = overlay.bytes
  overlay.forget('a')
  set('d', 'ddd')
  expect(overlay.bytes).toBe(size)
  set('e', 'eeee')
  overlay.forget('b')
  set('f', 'f'.repeat(60))
  expect([...overlay].map(([, { row }]) => row?.value)).toEqual(['cccc', 'ddd', 'eeee', 'f'.repeat(60)].map(value => bytes(value)))
})

it('an overlay does not grow when a key is overwritten', () => {
  const overlay = new Overlay()
  const sizes = new Set<number>()
  for (let version = 1; version < 100; version++) {
    overlay.set('k', { table: 'row', key: bytes('k'), row: rowOf(version) })
    sizes.add(overlay.bytes)
  }
  expect(sizes.size).toBe(1)
})

it('a deleted key does not keep the buffer that it was read from', () => {
  const overlay = new Overlay()
  overlay.set('k', { table: 'row', key: bytes('k'.repeat(1_000)).subarray(0, 1) })
  expect(overlay.get('k')?.key.buffer.byteLength).toBe(1)
})

it('deleted cells do not count for the limit of pending cells', async () => {
  await fc.assert(fc.property(fc.tuple(cells, cells), fc.integer({ min: 1, max: 5 }), fc.boolean(), (written, limit, reverse) => {
    const layers = written.map(cells => {
      const layer = new Overlay()
      for (const cell of cells) layer.set(nameOf(cell), cell)
      return layer
    })
    const all = [...new Map([...layers[0], ...layers[1]]).values()].sort((a, b) => (a.key[0] - b.key[0]) * (reverse ? -1 : 1))
    const last = all.filter(cell => !isDeleted(cell)).at(limit - 1)
    const found = pendingCells(layers, { table: 'row', from: bytes(''), limit, reverse })
    expect(found.map(({ cell }) => shown(cell))).toEqual(all.slice(0, last === undefined ? undefined : all.indexOf(last) + 1).map(shown))
  }))
})

it('pending cells are in order, whether few or many are added and forgotten between two reads', async () => {
  const name = fc.nat(2_000).map(String)
  const added = fc.oneof(fc.array(name), fc.array(name, { minLength: 300 }))
  const step = fc.record({ added, forgotten: added, from: name, to: name, reverse: fc.boolean() })
  await fc.assert(fc.property(fc.array(step), steps => {
    const [overlay, model] = [new Overlay(), new Set<string>()]
    for (const { added, forgotten, from, to, reverse } of steps) {
      for (const name of added) {
        overlay.set(name, { table: 'row', key: bytes(name) })
        model.add(name)
      }
      for (const name of forgotten) {
        overlay.forget(name)
        model.delete(name)
      }
      const expected = [...model].filter(name => name >= from && name < to).sort()
      const found = pendingCells([overlay], { table: 'row', from: bytes(from), to: bytes(to), reverse })
      expect(found.map(({ name }) => name)).toEqual(reverse ? expected.reverse() : expected)
    }
  }))
})

it('the row cache has the newest version of a row or none, while its halves are used again', () => {
  const cache = new RowCache()
  cache.read('hot', rowOf(1))
  cache.read('cold', rowOf(1))
  for (let version = 2; version < 8; version++) {
    cache.read('changed', rowOf(version))
    for (let i = 0; i < 10_000; i++) cache.written(`${version} ${i}`, rowOf(i))
    expect(cache.whole('hot', bytes('k'))?.row).toEqual(rowOf(1))
    cache.written('changed', rowOf(version + 1))
    expect([cache.whole('changed', bytes('k')), cache.metadata('changed')?.row?.version]).toEqual([undefined, version + 1])
  }
  expect(cache.metadata('cold')).toBeUndefined()
})
