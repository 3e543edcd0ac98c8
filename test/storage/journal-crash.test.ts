import { mkdir, readFile, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { KeyLayout } from '../../src/storage/keys.js'
import { Journal } from '../../src/storage/node/journal/journal.js'
import { JournalFile } from '../../src/storage/node/journal/journal-file.js'
import { encodeOps } from '../../src/storage/node/journal/record.js'
import { byteString } from '../../src/base/bytes.js'
import { random, temporaryDirectory } from './support.js'
import type { StoreOp } from '../../src/storage/types.js'

/** Tiny files, so that each run fills, clears and reuses many. */
const FILE_BYTES = 600
const STEPS = 120

class PowerCut extends Error {}
type State = ReadonlyMap<string, string>

/**
 * Returns a file as a power cut during a write may leave it. The disk has a beginning of what was written, or any of its sectors, or nothing.
 * Sectors are tiny here, like the records.
 */
function torn (before: Buffer, after: Buffer, next: () => number): Buffer {
  const kind = Math.floor(next() * 3)
  const cut = Math.floor(next() * after.length)
  const left = Buffer.from(after)
  for (let at = 0; at < after.length; at += 64) {
    const isWritten = kind === 0 ? at < cut : kind === 1 && next() < 0.5
    if (!isWritten) Buffer.concat([before.subarray(at, at + 64), Buffer.alloc(64)]).copy(left, at, 0, 64)
  }
  return left
}

/** Writes, erases and restarts at random, with power cuts during writes. Checks after each step that no acknowledged batch is lost. */
async function run (seed: number, directory: string): Promise<{ cuts: number }> {
  const next = random(seed)
  const pick = (n: number): number => Math.floor(next() * n)
  const groups = ['/raft/a', '/raft/b'].map(name => new KeyLayout(name))
  const append = JournalFile.prototype.append
  let danger = 0
  let cuts = 0
  vi.spyOn(JournalFile.prototype, 'append').mockImplementation(async function (this: JournalFile, ...args) {
    const path = join(directory, `journal-${this.number}`)
    const before = await readFile(path)
    await append.apply(this, args)
    if (next() >= danger) return
    await writeFile(path, torn(before, await readFile(path), next))
    cuts++
    throw new PowerCut()
  })
  let journal = await Journal.open(directory, { fileBytes: FILE_BYTES })
  let state: State = new Map()
  for (let step = 0; step < STEPS; step++) {
    const ops = Array.from({ length: 1 + pick(4) }, (): StoreOp => {
      const group = groups[pick(2)]
      const key = [group.logRecord(1 + pick(12)), group.hardState, group.logStart][pick(3)]
      return next() < 0.4 ? { type: 'del', key } : { type: 'put', key, value: new Uint8Array(pick(next() < 0.05 ? 2_500 : 150)).fill(step) }
    })
    const isErase = next() < 0.05
    const after = new Map(state)
    for (const op of isErase ? [] : ops) {
      if (op.type === 'put') after.set(byteString(op.key), byteString(op.value))
      else after.delete(byteString(op.key))
    }
    danger = next() < 0.5 ? 0.2 : 0
    const work = async (): Promise<void> => {
      if (!isErase) return await journal.write([encodeOps(ops)])
      const life = await journal.beginErasing()
      while (!await journal.erase(life)) { /* The next part. */ }
    }
    const isCut = await work().then(() => false, (error: unknown) => {
      if (!(error instanceof PowerCut)) throw error
      return true
    })
    if (isCut || next() < 0.1) {
      await journal.close()
      journal = await Journal.open(directory, { fileBytes: FILE_BYTES })
    }
    const found = new Map(journal.keys(Uint8Array.of(0), Uint8Array.of(0xff), Infinity).map(key => [byteString(key), byteString(journal.get(key) ?? key)]))
    // The batch that was cut off was not acknowledged: it is there as a whole, or not at all.
    const expected = isCut && found.size === state.size && [...state].every(([key, value]) => found.get(key) === value) ? state : after
    expect(found, `seed ${seed}, step ${step}`).toEqual(expected)
    state = expected
  }
  await journal.close()
  return { cuts }
}

afterEach(() => { vi.restoreAllMocks() })

describe('the journal', () => {
  it('keeps every acknowledged batch in random power cuts', async () => {
    const directory = await temporaryDirectory()
    let cuts = 0
    for (let seed = 1; seed <= 8; seed++) {
      const own = join(directory, String(seed))
      await mkdir(own)
      cuts += (await run(seed, own)).cuts
      vi.restoreAllMocks()
    }
    expect(cuts).toBeGreaterThan(40)
  })
})

it('a large record gets no zeros behind it, and the journal continues after it', async () => {
  const directory = await temporaryDirectory()
  const values = [2_000_000, 300_000, 10].map((size, i) => new Uint8Array(size).fill(i + 1))
  const keys = values.map((_, i) => Uint8Array.of(1, i))
  const journal = await Journal.open(directory)
  for (const [i, key] of keys.entries()) {
    if (i === 2) expect((await stat(join(directory, 'journal-0'))).size).toBeLessThan(2_301_000)
    await journal.write([encodeOps([{ type: 'put', key, value: values[i] }])])
  }
  await journal.close()
  const again = await Journal.open(directory)
  expect(keys.map((key, i) => Buffer.compare(again.get(key) as Uint8Array, values[i]))).toEqual([0, 0, 0])
  await again.close()
})
