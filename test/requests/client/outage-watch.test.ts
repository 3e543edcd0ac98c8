import { expect, it } from 'vitest'
import { OutageNotice } from '../../../src/base/outage-notice.js'
import { OutageWatch } from '../../../src/requests/client/outage-watch.js'

function node () {
  const lines: string[] = []
  let now = 0
  const clock = { now: () => now }
  const notice = new OutageNotice(clock, message => lines.push(message))
  const log = Object.assign(() => {}, { error: () => {}, info: (line: string) => { lines.push(line) } })
  return {
    lines,
    client: (namespace: string) => new OutageWatch({ namespace, clock, log, notice }),
    each: (seconds: number, step: (now: number) => void) => { for (const end = now + seconds * 1_000; now < end; now += 1_000) step(now) }
  }
}

it('warns once for a thousand clients, reports the end, and warns of a later outage again', () => {
  const { lines, client, each } = node()
  const clients = Array.from({ length: 1_000 }, (_, i) => client(`/raft/${i}`))
  each(200, now => { for (const one of clients) one.failed(now, true, () => 'the cause') })
  for (const one of clients) one.served(true)
  expect(lines).toEqual([expect.stringMatching(/^A client of \/raft\/0 has waited for 11 s.* the cause$/), expect.stringContaining('serves this client again')])
  each(20, now => { clients[7].failed(now, true, () => 'another cause') })
  expect(lines).toHaveLength(3)
})

it('warns of an outage that begins soon after the warning of another one, if it lasts', () => {
  const { lines, client, each } = node()
  const watch = client('/raft/a')
  each(15, now => { watch.failed(now, true, () => 'the first cause') })
  watch.served(true)
  each(200, now => { watch.failed(now, true, () => 'the second cause') })
  expect(lines.slice(2)).toEqual([expect.stringContaining('the second cause')])
})

it('does not warn of calls that fail by themselves, or of failures between successes', () => {
  const { lines, client, each } = node()
  const watch = client('/raft/a')
  each(300, now => { if (now % 30_000 <= 10_000) watch.failed(now, true, () => '') })
  each(30, () => {})
  each(300, now => { if (now % 5_000 === 0) watch.served(true); else watch.failed(now, true, () => '') })
  expect(lines).toEqual([])
})

it('warns although a member without a leader still answers stale reads', () => {
  const { lines, client, each } = node()
  const watch = client('/raft/a')
  each(20, now => {
    watch.failed(now, true, () => 'no leader')
    watch.served(false)
  })
  expect(lines).toEqual([expect.stringContaining('no leader')])
})

it.each([[8, 10, 1], [8, 80, 0]])('warns of a link that stalls for %i s in every %i s, %i times', (stall, period, warnings) => {
  const { lines, client, each } = node()
  const watch = client('/raft/a')
  each(5 * period, now => { if (now / 1_000 % period < stall) watch.failed(now, true, () => 'silent'); else watch.served(true) })
  expect(lines.filter(line => line.includes('outage 2 in a row'))).toHaveLength(warnings)
})
