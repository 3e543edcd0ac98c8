import { describe, expect, it } from 'vitest'
import { concat } from '../../../src/base/bytes.js'
import { NEEDED_SETS } from '../../../src/base/command-set.js'
import { MalformedFrameError, StoreCorruptError } from '../../../src/errors.js'
import { encodeRow, KvKeys, segmentKey } from '../../../src/kv/rows/kv-rows.js'
import { decodeKvSnapshot, KvSnapshotWriter, splitKvSnapshot } from '../../../src/kv/store/kv-snapshot.js'
import { finishSteps } from '../../../src/scheduling/steps.js'
import { checkSegment, GENERATION_PARTS } from '../../../src/storage/index.js'
import { sizeOfRow, writeRow } from '../../../src/storage/segments/page.js'
import { SegmentBuilder } from '../../../src/storage/segments/segment-builder.js'
import { entry, kvDelete, kvPut, metaAt, pieces } from '../../machine/support.js'
import { NEVER, TINY, tinyStore } from '../../storage/segments/support.js'
import { bytes, collect, NAMESPACE } from '../../storage/support.js'
import { factsOf, openMachine, restore, rowsLog } from './support.js'
import type { KvOp } from '../../../src/kv/definitions/kv-command.js'
import type { KvMachine } from '../../../src/kv/index.js'
import type { WholeSegment } from '../../../src/storage/index.js'

async function streamOf (machine: KvMachine): Promise<string> {
  const { source, close } = await machine.snapshot({ isStreamed: true })
  return Buffer.concat(await collect(source).finally(close)).toString('latin1')
}

async function segmentsIn (state: string): Promise<WholeSegment[]> {
  return (await collect(splitKvSnapshot(pieces(state, 700)))).flat().flatMap(item => item.type === 'segment' ? [item.segment] : [])
}

const apply = async (machine: KvMachine, ops: KvOp[]): Promise<unknown> => await machine.apply([entry(machine.appliedIndex + 1, { type: 'batch', ops })])

async function filled () {
  const store = tinyStore()
  const machine = await openMachine(store)
  await apply(machine, Array.from({ length: 100 }, (_, i) => kvPut(`key${100 + i}`, `value ${100 + i}`)))
  await machine.flush()
  return { store, machine }
}

describe('a snapshot with whole segments', () => {
  it.each([1, 2, 3])('gives the receiver the state of the sender, whatever is folded, overlapped or unwritten (seed %d)', async seed => {
    const store = tinyStore()
    const sender = await openMachine(store)
    let whole = 0
    for (const next of rowsLog(seed, 16)) {
      await sender.apply([next])
      if (next.index % 3 !== 0) await sender.flush()
      if (next.index % 3 === 2) await store.segments.foldAll(NEVER, () => {})
      const [state, facts, other] = [await streamOf(sender), await factsOf(sender), tinyStore()]
      const receiver = await openMachine(other)
      await restore(receiver, other, { ...facts, state })
      await receiver.close()
      expect(await factsOf(await openMachine(other))).toEqual(facts)
      const itemsOf = async (text: string): Promise<string> => JSON.stringify((await collect(decodeKvSnapshot(pieces(text, 700)))).flat())
      expect(await itemsOf(state) === await itemsOf(facts.state)).toBe(true)
      whole += (await segmentsIn(state)).length
    }
    expect(whole).toBeGreaterThan(3)
  })

  it.each([true, false])('has no value that was deleted or replaced (written: %s)', async isWritten => {
    const { machine } = await filled()
    await apply(machine, [kvDelete('key110'), kvPut('key180', 'new')])
    if (isWritten) await machine.flush()
    const values: string[] = []
    for (const segment of await segmentsIn(await streamOf(machine))) {
      finishSteps(checkSegment(segment, (_, value) => { values.push(Buffer.from(value).toString('latin1')) }))
    }
    expect(values.length).toBeGreaterThan(30)
    expect(values.filter(value => /value (110|180)/.test(value))).toEqual([])
  })

  it('is made only for a stream, and only if all members know it', async () => {
    const { machine } = await filled()
    expect(await segmentsIn((await factsOf(machine)).state)).toEqual([])
    machine.setCommandSet(NEEDED_SETS.wholeSegments - 1)
    expect(await streamOf(machine) === (await factsOf(machine)).state).toBe(true)
  })

  it('never ends if a segment of the sender is damaged', async () => {
    const { store, machine } = await filled()
    const [, file] = [...store.files.contents][2]
    file[200] ^= 1
    await expect(streamOf(machine)).rejects.toThrow(StoreCorruptError)
  })

  const row = (value: string): Uint8Array[] => encodeRow({ key: bytes(''), value: bytes(value), createRevision: 1, modRevision: 1, version: 1, lease: 0 })
  type Rows = Array<[string, Uint8Array[] | undefined]>
  const GOOD: Rows = ['a', 'b', 'c', 'd', 'e'].map(key => [key, row('x'.repeat(40))])

  function build (rows: Rows): WholeSegment {
    const builder = new SegmentBuilder(TINY)
    for (const [name, value] of rows) {
      const key = segmentKey('row', bytes(name))
      const at = builder.reserve(sizeOfRow(key, value))
      writeRow(builder.bytes, at, key, value)
      builder.added()
    }
    const { facts, stored } = finishSteps(builder.finish(new Uint8Array(32), bytes('')))
    return { ...facts, stored: stored.slice() }
  }

  async function receive (...segments: WholeSegment[]): Promise<void> {
    const out = new KvSnapshotWriter(true)
    out.add({ type: 'head', compacted: 1, revision: 1 })
    for (const segment of segments) out.addSegment(segment)
    await (await openMachine(tinyStore())).prepareRestore(pieces(Buffer.concat(out.end()).toString('latin1'), 99), metaAt(1))
  }

  it('is refused if a segment is not what a member would have written', async () => {
    const good = build(GOOD)
    await receive(good)
    const wrong: WholeSegment[][] = [
      ...Array.from(good.stored, (byte, at) => [{ ...good, stored: good.stored.with(at, byte ^ 1) }]).filter((_, at) => at % 7 === 0),
      ...[0, good.pages - 1, good.pages + 1, 2 ** 32 - 1].map(pages => [{ ...good, pages }]),
      [{ ...good, footerAt: good.footerAt - 1 }], [{ ...good, stored: good.stored.subarray(0, -1) }],
      [{ ...good, first: segmentKey('row', bytes('b')) }], [{ ...good, last: segmentKey('row', bytes('z')) }],
      [{ ...good, last: segmentKey('lease', bytes('e')) }],
      [build([...GOOD, ['f', undefined]])], [build([...GOOD, ['f', [bytes('short')]]])],
      [build([...GOOD, ['f', [Uint8Array.of(32), new Uint8Array(32).fill(255)]]])],
      [build([GOOD[0], GOOD[2], GOOD[1], GOOD[3]])], [build([GOOD[0], GOOD[0]])],
      [good, build(GOOD.slice(-1))]
    ]
    for (const [i, segments] of wrong.entries()) await expect(receive(...segments), `case ${i}`).rejects.toThrow(MalformedFrameError)
  })
})

it.each(['missing', 'older'])('a scrub finds a list of segments that is %s, before a restart needs it', async damage => {
  const { store, machine } = await filled()
  const key = concat(new KvKeys(NAMESPACE).generation(1), GENERATION_PARTS.record)
  const value = store.getNow(key) as Uint8Array
  await apply(machine, [kvPut('later', 'value')])
  await machine.flush()
  await machine.scrub()
  await store.batch([damage === 'missing' ? { type: 'del', key } : { type: 'put', key, value }], { sync: true })
  await expect(machine.scrub()).rejects.toThrow(StoreCorruptError)
})
