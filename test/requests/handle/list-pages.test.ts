import { setImmediate } from 'node:timers/promises'
import { beforeEach, describe, expect, it } from 'vitest'
import { UNLIMITED_SHARE } from '../../../src/scheduling/scheduler.js'
import { TaskLimit } from '../../../src/scheduling/task-limit.js'
import { silentLog } from '../../../src/base/log.js'
import { CompactedError } from '../../../src/errors.js'
import { resolveScan } from '../../../src/requests/handle/kv-operations.js'
import { listPages, wholeList } from '../../../src/requests/handle/list-pages.js'
import { MemberQueries } from '../../../src/kv/local/member-queries.js'
import { KvBudgets, KvMachine } from '../../../src/kv/index.js'
import { PollLimit } from '../../../src/mesh/peers/poll-limit.js'
import { VIEW_IDLE_MS } from '../../../src/requests/protocol/list-view.js'
import { MemoryOrderedStore } from '../../../src/storage/index.js'
import { entry, kvDelete, kvPut, ManualTimers } from '../../machine/support.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import { text } from '../../storage/support.js'
import { collectGarbage } from '../../support/collect-garbage.js'
import type { ListInit } from '../../../src/requests/handle/list-pages.js'
import type { MemberQueriesInit } from '../../../src/kv/local/member-queries.js'
import type { KvCommand, KvOp } from '../../../src/kv/commands/kv-types.js'
import type { Answer, Query } from '../../../src/requests/protocol/queries.js'
import type { ScanOptions } from '../../../src/recipes/key-value.js'

const BUDGET = 64 << 20
const KEYS = [...'abcdef']
let clock: ManualClock
let budgets: KvBudgets
let machine: KvMachine
let member: MemberQueries
let sent: Array<Query<'rows'>>
/** Changes a query on its way. */
let onTheWay: (query: Query<'rows'>) => Query<'rows'>
let ids = 0

/** Returns a member with the same state and no views. */
function newMember (clusterId = 1): MemberQueries {
  return new MemberQueries({
    share: UNLIMITED_SHARE,
    member: { namespace: '/raft/t', group: { clusterId: Uint8Array.of(clusterId) } },
    node: { clock, self: 'self', newId: () => String(++ids), scans: new PollLimit(1_000) },
    kv: { state: machine, readable: async () => ({ kv: machine, age: () => 0 }) }
  } as unknown as MemberQueriesInit)
}

async function apply (command: KvCommand): Promise<void> { await machine.apply([entry(machine.appliedIndex + 1, command)]) }
async function write (...then: KvOp[]): Promise<void> { await apply({ type: 'txn', compare: [], then, else: [] }) }

function listOf (options: ScanOptions = {}, total?: number): ListInit {
  const ask = async (query: Query<'rows'>): Promise<Answer<'rows'>> => {
    sent.push(query)
    return await member.ask(onTheWay(query), { timeoutMs: 1_000 }, { by: 'peer', check: () => {} })
  }
  const context = { clock, log: silentLog, signal: new AbortController().signal }
  const query = { type: 'rows', ...resolveScan({ limit: 2, ...options }) } as const
  return { handle: { namespace: '/raft/t', ask }, context, query, options: undefined, total }
}

async function rest (pages: AsyncIterable<Answer<'rows'>>, between?: () => Promise<void>): Promise<string[]> {
  const found: string[] = []
  for await (const { rows } of pages) {
    found.push(...rows.map(({ key, value }) => `${text(key)}${text(value)}`))
    await between?.()
  }
  return found
}

/** Returns a list whose first page was read. */
async function begun (): Promise<AsyncGenerator<Answer<'rows'>>> {
  const pages = listPages(listOf())
  await pages.next()
  return pages
}

async function start (viewBytes: number): Promise<void> {
  clock = new ManualClock()
  budgets = new KvBudgets({ viewBytes })
  sent = []
  onTheWay = query => query
  machine = new KvMachine({ store: new MemoryOrderedStore(), namespace: '/raft/t', clock: new ManualTimers(), budgets })
  await machine.open()
  await write(...KEYS.map(key => kvPut(key, '1')))
  member = newMember()
}

beforeEach(async () => { await start(BUDGET) })

describe('a list', () => {
  it.each([false, true])('shows one state while keys change, are stored and are compacted (reverse: %s)', async reverse => {
    let round = 0
    const found = await rest(listPages(listOf({ reverse })), async () => {
      // More cells than a command sets at once.
      const added = Array.from({ length: 200 }, (_, i) => kvPut(`c${round}/${i}`, 'new'))
      await write(...added, ...KEYS.map((key, i) => (i + round) % 2 === 0 ? kvDelete(key) : kvPut(key, '2')))
      if (round++ === 1) await machine.flush()
      await apply({ type: 'compact', revision: machine.revision })
    })
    expect(found).toEqual((reverse ? [...KEYS].reverse() : KEYS).map(key => `${key}1`))
    expect([budgets.views.total, clock.pending]).toEqual([0, 0])
  })

  it('needs one request and keeps no view if it fits one page, or its limit does', async () => {
    await rest(listPages(listOf({ limit: 6 })))
    expect(await rest(listPages(listOf({}, 2)))).toEqual(['a1', 'b1'])
    expect([sent.length, budgets.views.total, clock.pending]).toEqual([2, 0, 0])
  })

  it('shows one state if its limit fits one page, but its bytes do not', async () => {
    await write(kvPut('a', 'x'.repeat(1 << 20)))
    const found = await rest(listPages(listOf({}, 2)), async () => { await write(kvDelete('b')) })
    expect(found.slice(1)).toEqual(['b1'])
  })
})

describe('a view', () => {
  it('lasts for a slow loop', async () => {
    const pages = await begun()
    await write(kvDelete('f'))
    await clock.advance(10 * VIEW_IDLE_MS)
    expect(await rest(pages)).toEqual(['c1', 'd1', 'e1', 'f1'])
  })

  it('serves a page again whose response was lost', async () => {
    const pages = await begun()
    await write(kvDelete('c'))
    const { value: page } = await pages.next()
    expect(await listOf().handle.ask(sent[1])).toEqual(page)
  })

  it('ends when the loop is left', async () => {
    await (await begun()).return(undefined)
    await setImmediate()
    expect([budgets.views.total, clock.pending]).toEqual([0, 0])
  })

  it('ends after its iterator was dropped', async () => {
    await begun()
    await setImmediate()
    collectGarbage()
    expect(budgets.views.total).toBeGreaterThan(0)
    await clock.advance(VIEW_IDLE_MS)
    expect([budgets.views.total, clock.pending]).toEqual([0, 0])
  })

  it('does not grow with the writes behind its reader', async () => {
    const pages = await begun()
    const empty = budgets.views.total
    await write(kvPut('a', '2'), kvPut('b', '2'))
    await pages.next()
    await write(kvPut('a', '3'), kvPut('b', '3'))
    expect(budgets.views.total).toBe(empty)
  })

  it('is closed if it needs more memory than the node allows', async () => {
    await start(300_000)
    await write(kvPut('f', 'x'.repeat(100_000)))
    const pages = await begun()
    await write(kvDelete('f'))
    expect(budgets.views.total).toBe(0)
    await expect(rest(pages)).rejects.toThrow(CompactedError)
  })

  it('is one of at most 128 of a peer, and whole lists beyond that begin again', async () => {
    onTheWay = query => {
      if (query.view !== '') void write(kvPut('f', '2'))
      return query
    }
    const restarts = new TaskLimit(8)
    const lists = await Promise.all(Array.from({ length: 200 }, async () => await wholeList(listOf(), ({ key }) => text(key), () => restarts)))
    expect(new Set(lists.map(keys => keys.join('')))).toEqual(new Set(['abcdef']))
    for (let i = 0; i < 200; i++) await begun()
    expect(budgets.views.total).toBe(128 * 256 * 1024)
  })
})

describe('a list that has lost its view', () => {
  it('goes on in the same state if the remaining keys have not changed', async () => {
    const pages = await begun()
    await write(kvDelete('a'))
    member = newMember()
    expect(await rest(pages, async () => { await write(kvDelete('f')) })).toEqual(['c1', 'd1', 'e1', 'f1'])
  })

  it.each<[string, () => Promise<void>, number]>([
    ['one has changed', async () => { await write(kvDelete('f')) }, 1],
    ['the history is compacted', async () => {
      await write(kvDelete('a'))
      await apply({ type: 'compact', revision: machine.revision })
    }, 1],
    ['another group answers', async () => {}, 2]
  ])('fails if %s', async (_, change, clusterId) => {
    const pages = await begun()
    await change()
    member = newMember(clusterId)
    await expect(rest(pages)).rejects.toThrow(CompactedError)
  })
})
