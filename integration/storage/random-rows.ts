/** Writes and checks rows with a key-value machine on a bare store. Each round is large enough for a segment file. */
import { randomBytes } from 'node:crypto'
import { utf8Bytes } from '../../src/base/bytes.js'
import { encodeKvCommand, KvMachine } from '../../src/kv/index.js'
import type { OrderedStore } from '../../src/storage/index.js'

const ROWS = 40
const VALUE_BYTES = 8_000

async function withMachine<T> (store: OrderedStore, use: (machine: KvMachine) => Promise<T>): Promise<T> {
  const machine = new KvMachine({ store, namespace: '/raft/rows' })
  await machine.open()
  try {
    return await use(machine)
  } finally {
    await machine.close()
  }
}

/** Replaces all rows. Calls `onStored` when they are durable, and then folds the segments if `folds`. */
export async function writeRound (store: OrderedStore, { folds = false, onStored = (): void => {} } = {}): Promise<void> {
  await withMachine(store, async machine => {
    const index = machine.appliedIndex + 1
    const ops = Array.from({ length: ROWS }, (_, i) => ({ type: 'put', key: utf8Bytes(`key/${i}`), value: randomBytes(VALUE_BYTES) }) as const)
    await machine.apply([{ index, term: 1, kind: 'command', time: index, data: encodeKvCommand({ type: 'batch', ops }) }])
    await machine.flush()
    onStored()
    if (folds) await store.segments.foldAll(new AbortController().signal, () => {})
  })
}

/**
 * Returns the number of rounds that are stored, after a check of all rows.
 *
 * @throws StoreCorruptError
 */
export async function checkedRounds (store: OrderedStore): Promise<number> {
  return await withMachine(store, async machine => {
    await machine.scrub()
    return machine.appliedIndex
  })
}
