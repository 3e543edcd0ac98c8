import { KvMachine } from '../../src/kv/kv-machine.js'
import { KeyRing } from '../../src/crypto/index.js'
import { openGroupStorage } from '../../src/storage/group/group-storage.js'
import { MemoryOrderedStore } from '../../src/storage/node/memory-store.js'
import { contents as rowsOf, entry, kvPut, ManualTimers } from '../machine/support.js'
import { bytes, collect, commands, config, identity, metaAt, NAMESPACE, store, stream, text, write } from './support.js'
import type { GroupStorage, OrderedStore, StoreOp } from '../../src/storage/types.js'
import type { Log } from '../../src/base/log.js'

export const OLD = new Uint8Array(32).fill(1)
export const NEW = new Uint8Array(32).fill(2)
export const OTHER = new Uint8Array(32).fill(3)

export const ring = (...keys: Uint8Array[]): KeyRing => new KeyRing({ keys })
export const idOf = (key: Uint8Array): string => ring(key).current.id

/** Returns a generator of ids and salts. They are the same in every run, and different within one. */
export function ids (seed: number): () => string {
  let next = seed * 1_000_000
  return () => (next++).toString(16).padStart(16, '0')
}

export class Lines {
  readonly all: string[] = []
  readonly log: Log = Object.assign((format: string, ...values: unknown[]) => { this.#add(format, values) }, { error: (format: string, ...values: unknown[]) => {
    this.#add(`error: ${format}`, values)
  } })
  #add (format: string, values: unknown[]): void { this.all.push(values.reduce<string>((line, value) => line.replace(/%[sd]/, String(value)), format)) }
}

/** `atStart`: the state of the encryption before any work in the background. */
export interface Opened { readonly group: GroupStorage, readonly kv: KvMachine, readonly atStart: GroupStorage['atRest'] }

let seeds = 0

export async function open (on: OrderedStore, keys?: KeyRing, log?: Log): Promise<Opened> {
  const group = await openGroupStorage(on, NAMESPACE, { randomId: ids(++seeds), log, ...(keys !== undefined ? { keys } : {}) })
  const kv = new KvMachine({ store: on, namespace: NAMESPACE, vault: group.vault, slot: group.slot, clock: new ManualTimers() })
  const atStart = group.atRest
  await kv.open()
  return { group, kv, atStart }
}

/** Waits until all records are sealed again in the background. */
export async function rewritten ({ group }: Pick<Opened, 'group'>): Promise<void> {
  await (group.vault as unknown as { settled: () => Promise<void> }).settled()
}

/** Writes at least one record of every kind. Those with data of the program contain `secret`. */
export async function populate (on: OrderedStore, keys: KeyRing | undefined, secret = 'secret'): Promise<Opened> {
  const opened = await open(on, keys)
  const { group, kv } = opened
  await group.create(identity, config(1, 1, 'a', 'b'))
  const entries = commands(2, 9, 1).map(({ index }) => ({ ...entry(index, kvPut(`k${index}`, `${secret} ${index}`)), time: index * 10 }))
  await store(group, on, write(entries.slice(0, 4), { term: 1, vote: 'a', commit: 5 }))
  await store(group, on, write(entries.slice(4), { term: 1, vote: 'a', commit: 9 }))
  await kv.apply([config(1, 1, 'a', 'b'), ...entries])
  await kv.flush()
  await group.saveSnapshot(metaAt(5, 1), stream(`${secret} of the snapshot`), { retain: 2 })
  const ops: StoreOp[] = []
  group.compact(ops, 3, 1)
  group.putStable(ops, 'promise', bytes(`${secret} promise`))
  await on.batch(ops, { sync: true })
  await stageOne(group, secret)
  return opened
}

/** Starts to receive a snapshot, and writes its first chunk. */
async function stageOne (group: GroupStorage, secret: string): Promise<void> {
  const sender = await openGroupStorage(new MemoryOrderedStore(), NAMESPACE, { randomId: ids(999) })
  const manifest = await sender.saveSnapshot(metaAt(20, 1), stream(`${secret} that comes`, 'x'.repeat(300_000)), { retain: 1 })
  const [first] = await collect(sender.chunks(manifest, 0))
  await (await group.stage(manifest)).write(first)
}

export async function copyOf (on: OrderedStore): Promise<MemoryOrderedStore> {
  const copy = MemoryOrderedStore.replay([{ sync: true, ops: (await dumpRows(on)).map(([key, value]) => ({ type: 'put', key, value })) }])
  if (on instanceof MemoryOrderedStore) copy.files.takeOver(on.files, true)
  return copy
}

/** Returns all data of a group and its state machine after a restart, for comparison. */
export async function held (on: OrderedStore, keys?: KeyRing): Promise<unknown> {
  const opened = await open(await copyOf(on), keys)
  const found = await contents(opened)
  await opened.group.close()
  return found
}

async function contents ({ group, kv }: Opened): Promise<unknown> {
  const { hardState, ...initial } = await group.initial(group.snapshots()[0]?.meta.index ?? 0)
  const snapshots = await Promise.all(group.snapshots().map(async manifest => text(Buffer.concat(await collect(group.openSnapshot(manifest))))))
  return {
    identity: group.identity, hardState, initial, snapshots, promise: text(await group.getStable('promise')), rows: await rowsOf(kv),
    history: await kv.changes({ span: { from: new Uint8Array(0) }, from: 1, maxBytes: 1e6 }), applied: kv.appliedIndex
  }
}

export async function dumpRows (on: OrderedStore): Promise<Array<[Uint8Array, Uint8Array]>> {
  return (await collect(on.range({ gte: bytes('g'), lt: bytes('h') }))).flat()
}
