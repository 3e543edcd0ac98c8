import { utf8Bytes } from '../../../base/bytes.js'
import { CELL_TABLES, decodeRow, KvKeys, segmentRange } from '../../../kv/rows/kv-rows.js'
import { OldRows } from '../../../kv/store/old-rows.js'
import { decodeStored } from '../../../storage/damage.js'
import { Reader, verifyChecksum } from '../../../base/codec.js'
import { convertValue } from './config-values.js'
import type { KvItem } from '../../../kv/store/kv-snapshot.js'
import type { GroupStorage, OrderedStore } from '../../../storage/index.js'

const META = 2
const META_CONTEXT = utf8Bytes('kv-meta')

/** The valid generation of the tables, and the last log index whose changes are in them. That index is also the last revision. */
export interface OldKvMeta { readonly generation: number, readonly applied: number }

/** Returns undefined if the key-value store has never written its rows. */
export async function readKvMeta (store: OrderedStore, { namespace, vault }: GroupStorage): Promise<OldKvMeta | undefined> {
  const key = new KvKeys(namespace).meta
  const stored = await store.get(key)
  if (stored === undefined) return undefined
  return decodeStored(namespace, 'its applied index', () => {
    const body = new Reader(verifyChecksum(META, META_CONTEXT, vault.open(key, stored)))
    return { generation: body.u64(), applied: body.u64() }
  })
}

/** Returns the stored state as the items of a snapshot of this version. The history of changes is left out. */
export async function * kvItems (store: OrderedStore, { namespace, vault }: GroupStorage, meta?: OldKvMeta): AsyncGenerator<KvItem[]> {
  const revision = meta?.applied ?? 0
  yield [{ type: 'head', compacted: revision, revision }]
  if (meta === undefined) return
  const rows = new OldRows({ store, namespace, slot: 0, vault }, meta.generation).view()
  for (const table of CELL_TABLES) {
    for await (const page of rows.read(segmentRange({ table, from: new Uint8Array(0) }))) {
      yield page.map(([at, stored]): KvItem => {
        const key = at.subarray(1)
        if (table !== 'row') return { type: 'record', table, key, value: stored }
        const row = decodeRow(key, stored)
        return { type: 'row', row: { ...row, value: convertValue(key, row.value) } }
      })
    }
  }
}
