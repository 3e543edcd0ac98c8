import * as fc from 'fast-check'
import { often, someOf, step } from '../support/steps.js'
import { plainRow, text } from './ledger.js'
import { rowOf, within } from './model.js'
import { key, limit, prefix, program, range, routeOf } from './writes.js'
import type { ReadOptions, Row, ScanOptions } from '../../../src/index.js'
import type { World } from '../support/world.js'
import type { Ledger } from './ledger.js'

/** The options of a read that promises the present state. */
const current = fc.tuple(
  fc.constantFrom<ReadOptions[]>({}, {}, { consistency: 'linearizable' }, { consistency: 'lease' }, { consistency: 'stale', barrier: true }),
  someOf({ signal: fc.boolean(), peer: fc.nat(2) })
)
const optionsOf = (world: World, [freshness, route]: [ReadOptions, object]): ReadOptions => ({ ...freshness, ...routeOf(world, route) })
const listed = fc.tuple(
  fc.oneof(range, fc.constant({})), someOf({ after: key, limit, keysOnly: fc.boolean(), reverse: fc.boolean(), ttls: fc.boolean() })
).map(([keys, options]): ScanOptions => ({ ...keys, ...options }))

function expectedKeys (ledger: Ledger, options: ScanOptions): string[] {
  const { after, reverse } = options
  const keys = within(ledger.keys, options).filter(key => after === undefined || (reverse === true ? key < after : key > after))
  return reverse === true ? keys.reverse() : keys
}

async function checkList (ledger: Ledger, what: string, options: ScanOptions, list: () => Promise<Row[]>): Promise<void> {
  await ledger.read('whole', what, async () => {
    const rows = await list()
    for (const row of rows) ledger.noteRow(row, options.ttls)
    return rows.map(plainRow)
  }, () => expectedKeys(ledger, options).map(key => rowOf(ledger.keys, key, options.keysOnly)))
}

/** Reads all keys, and then the views that may be behind. None may be, because the group has seen this read and has had no later write. */
export async function checkAll (ledger: Ledger, world: World): Promise<void> {
  const kv = world.handle()
  await ledger.read('nothing vanishes', 'keys', async () => await kv.keys(), () => within(ledger.keys, {}))
  const viewsOf = async (): Promise<unknown[]> => {
    await kv.keys()
    await kv.barrier()
    const copy = ledger.mirror && [...ledger.mirror].map(([key, value]) => [key, text(value)])
    // A client sends a stale read to any member.
    const asked = world.way === 'client' ? world.members[0] : kv
    await asked.barrier()
    return [copy, await asked.keys({ consistency: 'stale' }), await asked.keys({ consistency: 'bounded', maxAge: 500 })]
  }
  await ledger.read('whole', 'a mirror, a stale list and a bounded one', viewsOf, () => {
    const keys = within(ledger.keys, {})
    return [ledger.mirror && keys.map(key => [key, ledger.keys.get(key)?.value]), keys, keys]
  })
}

export const readSteps = [
  ...often(4, step('read', fc.record({ program, keys: fc.array(key, { minLength: 1, maxLength: 20 }), current, ttls: fc.boolean() }), async (ledger: Ledger, world, drawn) => {
    const [kv, options] = [world.handle(drawn.program), optionsOf(world, drawn.current)]
    const read = async (key: string): Promise<unknown[]> => {
      const [{ row }, value, asText] = await Promise.all([kv.read(key, { ...options, ttls: drawn.ttls }), kv.get(key, options), kv.getText(key, options)])
      if (row !== undefined) ledger.noteRow(row, drawn.ttls)
      return [plainRow(row), value && text(value), asText]
    }
    await ledger.read('same value', 'read, get and getText', async () => await Promise.all(drawn.keys.map(read)),
      () => drawn.keys.map(key => [rowOf(ledger.keys, key), ledger.keys.get(key)?.value, ledger.keys.get(key)?.value]))
  })),
  step('keys', fc.record({ program, wanted: someOf({ prefix, after: key, limit }), current }), async (ledger: Ledger, world, { program, wanted, current }) => {
    await ledger.read('whole', 'keys', async () => await world.handle(program).keys({ ...wanted, ...optionsOf(world, current) }),
      () => expectedKeys(ledger, wanted).slice(0, wanted.limit))
  }),
  ...often(2, step('rows or scan', fc.record({ program, listed, current, isScan: fc.boolean() }), async (ledger: Ledger, world, drawn) => {
    const kv = world.handle(drawn.program)
    // Tiny pages of a long list would only cost time.
    const limit = ledger.keys.size > 100 && (drawn.listed.limit ?? Infinity) < 100 ? 100 : drawn.listed.limit
    const options = { ...drawn.listed, limit, ...optionsOf(world, drawn.current) }
    if (!drawn.isScan) return await checkList(ledger, 'rows', options, async () => await Array.fromAsync(kv.rows(options)))
    await checkList(ledger, 'the pages of scan', options, async () => {
      const pages = [await kv.scan(options)]
      for (let after; (after = pages.at(-1)?.next) !== undefined;) pages.push(await kv.scan({ ...options, after }))
      return pages.flatMap(({ rows }) => rows)
    })
  })),
  ...often(2, step('mirror', fc.constant(null), async (ledger: Ledger, world) => { ledger.mirror ??= await world.handle().mirror() })),
  step('read all', fc.constant(null), checkAll)
]
