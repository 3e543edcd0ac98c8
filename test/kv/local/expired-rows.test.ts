import { expect, it } from 'vitest'
import { isWithin } from '../../../src/base/bytes.js'
import { readExpiredRows } from '../../../src/kv/local/expired-rows.js'
import { decodeExpiry, expiryKey } from '../../../src/kv/rules/expiry.js'
import { toSpan } from '../../../src/requests/protocol/spans.js'
import { World } from '../../recipes/support/world.js'
import type { RowsOptions } from '../../../src/machine/types.js'

const MASS = 2_500
const HOUR = 3_600_000

it.each([['few/', MASS, 1, 500], ['mass/', MASS, MASS, Infinity], ['', MASS, MASS + 1, Infinity], ['few/', 10, 1, 20]])(
  'finds the expired keys of "%s" beside %i others, and a small span reads few rows', async (prefix, others, count, mostRead) => {
    const world = new World()
    const set = (key: string, ttl?: number) => ({ type: 'set', key, value: '', ttl }) as const
    const mass = Array.from({ length: others }, (_, i) => set(`mass/${i}`, HOUR))
    await world.run(world.client().batch([...mass, set('few/ends', HOUR), set('few/later', 3 * HOUR), set('few/stays')]))
    const all = world.group.kv.rows({ from: new Uint8Array(0) })
    const byKey = new Map(all.map(row => [row.key.toHex(), row]))
    const time = decodeExpiry(byKey.get(expiryKey(Buffer.from('few/ends')).toHex())?.value as Uint8Array).due
    world.close()
    let read = 0
    const state = {
      revision: 1,
      rowNow: (key: Uint8Array) => byKey.get(key.toHex()),
      rows: async ({ limit, skips, ...span }: RowsOptions) => {
        const rows = all.values().filter(row => isWithin(row.key, span) && ++read > 0 && skips?.(row) !== true).take(limit + 1).toArray()
        return { rows: rows.slice(0, limit), more: rows.length > limit, revision: 1 }
      }
    }
    const found = new Set<string>()
    for (let page = { next: new Uint8Array(0) as Uint8Array, more: true }; page.more;) {
      const { rows } = page = await readExpiredRows(state, toSpan({ prefix }), page.next, time, { isOver: false } as never)
      for (const { key } of rows) found.add(Buffer.from(key).toString())
    }
    expect([found.size, found.has('few/later')]).toEqual([count, false])
    expect(read).toBeLessThan(mostRead)
  })
