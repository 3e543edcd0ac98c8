import { setImmediate } from 'node:timers/promises'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { KvBudgets, KvMachine } from '../../../src/kv/index.js'
import { PastRows } from '../../../src/kv/rows/past-rows.js'
import { MemoryOrderedStore } from '../../../src/storage/index.js'
import { entry, kvDelete, kvPut } from '../../machine/support.js'
import { bytes, random, text } from '../../storage/support.js'
import type { KvOp } from '../../../src/kv/commands/kv-types.js'
import type { KeySpan, RowsView } from '../../../src/machine/types.js'
import type { Scheduler } from '../../../src/scheduling/scheduler.js'

const VIEW_BYTES = 256 * 1024
const ALL = { span: { from: bytes('') } }
const PAGE = { ...ALL.span, limit: 1_000, maxBytes: Infinity }

async function open (budgets: KvBudgets, isOver = (): boolean => false): Promise<KvMachine> {
  const share = { get isOver () { return isOver() }, turn: async () => { await setImmediate() } }
  const scheduler = { serving: () => share, applying: () => share, upkeep: () => share } as unknown as Scheduler
  const machine = new KvMachine({ store: new MemoryOrderedStore(), namespace: '/raft/t', scheduler, budgets })
  onTestFinished(async () => { await machine.close() })
  await machine.open()
  return machine
}

async function write (machine: KvMachine, ops: KvOp[]): Promise<void> {
  await machine.apply([entry(machine.appliedIndex + 1, { type: 'batch', ops })])
}

const puts = (count: number, value: string): KvOp[] => Array.from({ length: count }, (_, i) => kvPut(`k${i}`, value))

async function openViews (machine: KvMachine, count: number): Promise<RowsView[]> {
  return await Array.fromAsync({ length: count }, async () => await machine.openView(ALL))
}

describe('views', () => {
  /** The companions sort among the other keys, so a span may overlap its own companions. */
  const COMPANIONS = 'c/'
  const PLAIN = [...'abdefgh'].flatMap(first => [...'012'].map(second => first + second))
  const KEYS = [...PLAIN, ...PLAIN.map(key => COMPANIONS + key)].sort()

  interface Reader {
    readonly view: RowsView
    readonly state: ReadonlyMap<string, string>
    readonly keysOnly: boolean
    readonly hasCompanions: boolean
    from: string
    to: string
  }

  const spanOf = ({ from, to }: Pick<Reader, 'from' | 'to'>): KeySpan => ({ from: bytes(from), to: bytes(to) })

  async function check (reader: Reader, reverse: boolean, limit: number): Promise<void> {
    const { view, state, keysOnly, from, to } = reader
    const keys = KEYS.filter(key => key >= from && key < to)
    const expected = (reverse ? keys.toReversed() : keys).filter(key => state.has(key))
    const { rows, more } = await view.page({ ...spanOf(reader), keysOnly, reverse, limit })
    expect([rows.map(({ key, value }) => `${text(key)}=${text(value)}`), more])
      .toEqual([expected.slice(0, limit).map(key => `${key}=${keysOnly ? '' : state.get(key)}`), expected.length > limit])
    const companions = reader.hasCompanions ? keys.map(key => COMPANIONS + key) : []
    expect(companions.map(key => view.row(bytes(key))).map(row => row && text(row.value))).toEqual(companions.map(key => state.get(key)))
  }

  it.each([1, 2, 3, 4, 5, 6])('show the state of their revision, as a Map does (seed %i)', async seed => {
    const next = random(seed)
    const below = (n: number): number => Math.floor(next() * n)
    const budgets = new KvBudgets()
    const machine = await open(budgets, () => next() < 0.3)
    const state = new Map<string, string>()
    const readers: Reader[] = []
    const within = (from: string, to: string): string[] => {
      const bounds = [from, ...KEYS.filter(key => key > from && key < to), to]
      return [next() < 0.5 ? from : bounds[below(bounds.length)], next() < 0.5 ? to : bounds[below(bounds.length)]].sort()
    }
    const change = async (step: number): Promise<void> => {
      const ops = Array.from({ length: 1 + below(12) }, (_, i) => {
        const key = KEYS[below(KEYS.length)]
        if (next() < 0.3 && state.delete(key)) return kvDelete(key)
        state.set(key, `${step}.${i}`)
        return kvPut(key, `${step}.${i}`)
      })
      // A large command reaches the buffer in steps. These keys are outside of all spans.
      await write(machine, next() < 0.1 ? [...puts(130, ''), ...ops] : ops)
    }
    const begin = async (): Promise<void> => {
      const [[from, to], keysOnly, hasCompanions] = [within('', 'i'), next() < 0.4, next() < 0.5]
      const view = await machine.openView({ span: spanOf({ from, to }), keysOnly, companions: hasCompanions ? bytes(COMPANIONS) : undefined })
      readers.push({ view, state: new Map(state), keysOnly, hasCompanions, from, to })
    }
    for (let step = 0; step < 400; step++) {
      const [dice, reader] = [next(), readers.at(below(readers.length))]
      if (reader === undefined || dice < 0.15) await begin()
      else if (dice < 0.4) await change(step)
      else if (dice < 0.52) readers.splice(readers.indexOf(reader), 1)[0].view.close()
      else if (dice < 0.55) await machine.flush()
      else if (dice < 0.7) {
        [reader.from, reader.to] = within(reader.from, reader.to)
        expect(reader.view.narrow(spanOf(reader))).toBe(true)
      } else {
        const meanwhile = next() < 0.3 ? begin().then(async () => { await change(step) }) : undefined
        await Promise.all([check(reader, next() < 0.5, 1 + below(50)), meanwhile])
      }
    }
    for (const reader of readers) {
      await check(reader, false, KEYS.length)
      reader.view.narrow(spanOf({ from: reader.from, to: reader.from }))
    }
    expect(budgets.views.total).toBe(readers.length * VIEW_BYTES)
  })

  it('keep an old row once, whatever their revisions are', async () => {
    const budgets = new KvBudgets()
    const machine = await open(budgets)
    await write(machine, puts(1, 'x'.repeat(100_000)))
    const views: RowsView[] = []
    for (let i = 0; i < 100; i++) {
      views.push(await machine.openView(ALL))
      await write(machine, [kvPut('other', `${i}`)])
    }
    await write(machine, puts(1, 'new'))
    expect(budgets.views.total - 100 * VIEW_BYTES).toBeLessThan(150_000)
    expect(views.map(view => view.row(bytes('k0'))?.value.length)).toEqual(views.map(() => 100_000))
  })
})

describe('a full budget of views', () => {
  it('costs the namespace that takes most its idle views, and a neighbour nothing', async () => {
    const budgets = new KvBudgets()
    const [tenant, neighbour] = [await open(budgets), await open(budgets)]
    await write(neighbour, puts(10, 'old'))
    const [largest, busy] = [await neighbour.openView(ALL), await tenant.openView(ALL)]
    await write(neighbour, puts(10, 'new'))
    const dropped: RowsView[] = []
    for (let i = 0; i < 6; i++) {
      dropped.push(...await openViews(tenant, 100))
      await busy.page(PAGE)
    }
    expect([largest, busy, dropped[0], dropped[599]].map(({ isOpen }) => isOpen)).toEqual([true, true, false, true])
    expect(budgets.views.total).toBeLessThanOrEqual(budgets.views.limit)
  })

  it('closes only as many views as needed if each namespace has one', async () => {
    const budgets = new KvBudgets({ viewBytes: 16 * VIEW_BYTES })
    const views = await Array.fromAsync({ length: 17 }, async () => await (await open(budgets)).openView(ALL))
    expect(views.filter(({ isOpen }) => isOpen)).toHaveLength(15)
  })

  it('does not pass the same rows through all views that it closes', async () => {
    const budgets = new KvBudgets({ viewBytes: 80 * VIEW_BYTES })
    const machine = await open(budgets)
    await write(machine, puts(100, 'x'.repeat(VIEW_BYTES / 2)))
    const views = await openViews(machine, 28)
    for (const view of views.toReversed()) await view.page({ ...PAGE, limit: 1 })
    await write(machine, puts(100, ''))
    using keep = vi.spyOn(PastRows.prototype, 'keep')
    await openViews(machine, 6)
    expect(views.filter(({ isOpen }) => !isOpen).length).toBeGreaterThanOrEqual(5)
    expect(keep.mock.calls.length).toBeLessThanOrEqual(400)
  })
})
