import { describe, expect, it } from 'vitest'
import { Random } from '../../../test/simulation/random.js'
import { parseMetrics } from '../../support/promql.js'
import { parseOptions, UsageError } from '../options.js'
import { Alerts } from './alerts.js'
import { judgeFences, judgeJobs, judgeLevels, judgeLosses, judgeOrders, judgeReviews, judgeTicks, levelsOf } from './judge.js'
import { DEPLOYS, FAILURES, SHOP_KINDS, shopEpisodes } from './plan.js'
import { runShop } from './run.js'
import type { ShopOptions } from '../options.js'
import type { Books, Entry, Note } from './app/types.js'
import type { ShopKind } from './plan.js'

const entry = (at: number, note: Note, pid = 1): Entry => ({ ...note, at, replica: 'a', pid })
const books = (some: Partial<Books>): Books => ({ orders: [], invoices: [], stock: [], ...some })
const lost = { from: 100, to: 200 }

describe('the owner of the shop', () => {
  it('misses an acknowledged review, and accepts one whose outcome was unknown', () => {
    expect(judgeReviews(['1', '2'], ['1'])).toEqual([])
    expect(judgeReviews(['2'], ['1', '2'])).toEqual(['acknowledged reviews are lost (1): 1'])
  })

  it('misses an order, unless it came after the last backup and before the loss', () => {
    const receipts = [50, 150, 250].map(at => ({ id: `anna/${at}`, at, sequence: at }))
    expect(judgeOrders(['anna/50', 'anna/250'], receipts, lost)).toEqual([])
    expect(judgeOrders(['anna/50', 'anna/250'], receipts)).toEqual(['acknowledged orders are lost (1): anna/150'])
    expect(judgeOrders([], receipts, lost)).toEqual(['acknowledged orders are lost (2): anna/50; anna/250'])
  })

  it('wants one invoice and at least one mail for each order, in the order of its customer', () => {
    const orders = ['anna/9', 'anna/10', 'ben/1']
    const invoices = [{ order: 'ben/1', times: 1, revision: 1 }, { order: 'anna/10', times: 1, revision: 3 }, { order: 'anna/9', times: 1, revision: 2 }]
    const mails = [...orders, 'ben/1'].map(order => entry(0, { type: 'mail', order }))
    expect(judgeJobs(books({ orders, invoices }), mails)).toEqual([])
    expect(judgeJobs(books({ orders, invoices: [invoices[1], { order: 'anna/9', times: 2, revision: 4 }] }), mails.slice(1))).toEqual([
      'orders have no invoice (1): ben/1',
      'invoices were written more than once (1): anna/9',
      'orders have no mail (1): anna/9',
      'jobs of one key have changed their order (1): anna/10 before anna/9'
    ])
  })

  it('finds the write of an earlier holder, a lost write, and a token that a restore repeats', () => {
    const stock = [{ token: 5, revision: 6 }, { token: 7, revision: 8 }]
    expect(judgeFences(books({ stock }), [entry(0, { type: 'stock', ...stock[0] }), entry(150, { type: 'stock', token: 9, revision: 10 })], lost)).toEqual([])
    expect(judgeFences(books({ stock: [...stock, { token: 5, revision: 9 }] }), [])).toEqual(['an earlier holder has written after a later one (1): 5 after 7'])
    expect(judgeFences(books({}), [entry(0, { type: 'stock', ...stock[0] })])).toEqual(['acknowledged fenced writes are lost (1): 5 at 6'])
    const twice = [150, 250].map(at => entry(at, { type: 'stock', ...stock[1] }))
    expect(judgeFences(books({ stock }), twice, lost)).toEqual(['tokens have not risen with the restore (1): 7'])
  })

  it('wants each cron tick, and no attempt twice unless a restore lies between', () => {
    const tick = (at: number, second: number, attempt = 1): Entry => entry(at, { type: 'tick', tick: second * 1_000, attempt })
    expect(judgeTicks([tick(1, 0), tick(2, 2), tick(150, 2, 2), tick(250, 2, 2)], lost)).toEqual([])
    expect(judgeTicks([tick(1, 0), tick(2, 4), tick(3, 4)])).toEqual([expect.stringContaining('have not run (1)'), expect.stringContaining('twice (1)')])
  })

  it('accepts a lost lock only after a failure, or a stall or shutdown of its own process', () => {
    const loss = entry(100_000, { type: 'lost', what: 'lock', why: 'expired' })
    const stall: Note = { type: 'stall', ms: 12_000 }
    expect(judgeLosses([loss], () => true)).toEqual([])
    for (const excuse of [entry(100_001, stall), entry(99_000, { type: 'closing' })]) expect(judgeLosses([loss, excuse], () => false)).toEqual([])
    for (const other of [entry(100_000, stall, 2), entry(50_000, stall), entry(99_000, { type: 'stall', ms: 2_500 }), entry(100_001, { type: 'closing' })]) {
      expect(judgeLosses([loss, other], () => false)).toHaveLength(1)
    }
  })

  it('tells a leak from a warm-up', () => {
    const life = (memoryAt: (minute: number) => number): string[] => judgeLevels(levelsOf(Array.from({ length: 60 }, (_, minute) => {
      return { at: minute * 60_000, replica: 'a', pid: 1, memory: memoryAt(minute), descriptors: 50, disk: 0 }
    })))
    expect(life(minute => 200e6 + Math.min(minute, 20) * 10e6)).toEqual([])
    expect(life(minute => 200e6 + minute * 3e6)).toEqual([expect.stringContaining('memory of a')])
  })
})

it('an alert fires when its expression has held for its time, and begins again after a gap', () => {
  const alerts = new Alerts()
  const scrape = (second: number, hasLeader: number): string[] => [...alerts.add(second * 1_000, parseMetrics(`raft_has_leader{namespace="a"} ${hasLeader}`, {}))]
  expect([scrape(0, 0), scrape(29, 0), scrape(30, 0), scrape(31, 1), scrape(32, 0)]).toEqual([[], [], ['RaftNoLeader'], [], []])
})

it('the changes of leader in a deploy and its rollback call nobody, but changes that go on do', () => {
  const fires = (changesAt: (minute: number) => number): boolean => {
    const alerts = new Alerts()
    return Array.from({ length: 40 }, (_, minute) => minute).some(minute => {
      return alerts.add(minute * 60_000, parseMetrics(`raft_leadership_changes_total{namespace="a"} ${changesAt(minute)}`, {})).size > 0
    })
  }
  expect([fires(minute => Math.min(2 * minute, 8)), fires(minute => minute >> 1)]).toEqual([false, true])
})

it('a seed fixes the episodes, which have every kind and at most one failure beside a deploy', () => {
  const draw = (seed: number): ShopKind[][] => {
    const plan = shopEpisodes(new Random(seed), SHOP_KINDS)
    return Array.from({ length: 160 }, () => plan.next().value?.map(({ kind }) => kind) ?? [])
  }
  expect(draw(1)).toEqual(draw(1))
  expect(draw(1)).not.toEqual(draw(2))
  expect(new Set(draw(1).slice(0, SHOP_KINDS.length - 2).map(([first]) => first)).size).toBe(SHOP_KINDS.length - 2)
  const count = (kinds: readonly ShopKind[], among: readonly ShopKind[]): number => kinds.filter(kind => among.includes(kind)).length
  expect(Math.max(...draw(1).filter(kinds => count(kinds, DEPLOYS) > 0).map(kinds => count(kinds, FAILURES)))).toBe(1)
})

it('the options of the shop and of bare nodes do not mix', () => {
  expect(parseOptions(['--shop', '--only', 'flood,upgrade'])).toMatchObject({ kinds: ['upgrade', 'flood'] })
  for (const argv of [['--shop', '--nodes', '5'], ['--page', 'a.svg'], ['--only', 'flood'], ['--shop', '--only', 'pause'], ['--orders', '5'], ['--shop', '--orders', 'many']]) {
    expect(() => parseOptions(argv)).toThrow(UsageError)
  }
})

it.each([['--page', 'no-such-folder/shop.svg'], ['--release', 'no-such-commit']])('a wrong %s is refused before the run', async (name, value) => {
  const options = parseOptions(['--shop', '--page', 'shop.svg', name, value]) as ShopOptions
  await expect(runShop(options, () => {})).rejects.toThrow(new RegExp(`^${name} `))
})
