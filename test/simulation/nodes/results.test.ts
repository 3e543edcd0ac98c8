import { afterEach, expect, it, vi } from 'vitest'
import { FinishedItems } from '../../../src/kv/rules/queue-finished.js'
import { inMacrotask } from './drain.js'
import { REPORTS } from './programs/reporters.js'
import { hostOf, namespace, Triangle } from './triangle.js'

afterEach(() => { vi.restoreAllMocks() })

it('results and progress reach a member in a snapshot, and it goes on pruning by the setting', async () => {
  await inMacrotask(() => {
    const triangle = new Triangle({ namespaces: [{ ...namespace, trailing: 0 }] })
    const { leader, cutOff } = triangle
    const { cluster } = hostOf(leader)
    triangle.await('keep is set', async () => { await triangle.cluster.queue(REPORTS).configure({ keep: { count: 2 } }) })
    cutOff.crash()
    const held = triangle.await('two of three jobs are done', async () => {
      const queue = cluster.queue(REPORTS)
      await queue.pushMany([...'abc'].map(value => ({ value })))
      const [a, b, c] = await queue.pop({ limit: 3, visibility: '1h' })
      await a.ack({ result: 'A' })
      await b.ack({ result: 'B' })
      await queue.taken.progress(c.token, c.sequence, 50)
      await hostOf(leader).group?.snapshot()
      return c
    })
    cutOff.start()
    triangle.until('it has installed the snapshot', () => (hostOf(cutOff)?.group?.stats().snapshotsInstalled ?? 0) > 0)
    const seen = triangle.await('it reads them', async () => {
      const queue = triangle.cluster.queue(REPORTS)
      const before = [await queue.result(1), (await queue.get(3))?.progress]
      await held.ack({ result: 'C' })
      return [...before, (await queue.finished.list()).map(({ sequence }) => sequence)]
    })
    expect(seen).toEqual([new TextEncoder().encode('A'), 50, [2, 3]])
  })
})

it('the oracle notices a result that is not the one of its ack', async () => {
  const { add } = FinishedItems.prototype
  vi.spyOn(FinishedItems.prototype, 'add').mockImplementation(function (this: FinishedItems, sequence, taken, end, timeline) {
    add.call(this, sequence, taken, { ...end, result: undefined }, timeline)
  })
  await expect(inMacrotask(() => {
    const triangle = new Triangle()
    const queue = triangle.cluster.queue(REPORTS)
    triangle.await('a job is done', async () => {
      await queue.configure({ keep: { count: 1 } })
      await queue.push('a')
      await (await queue.pop())[0].ack({ result: 'A' })
    })
  })).rejects.toThrow(/item 1 gets the result \(none\), and its ack has A/)
})
