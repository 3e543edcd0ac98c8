import { expect, it } from 'vitest'
import { Cpu, MAX_BACKLOG_MS } from './cpu.js'
import { Life } from './life.js'
import { Thread } from './thread.js'
import { Scheduler } from '../scheduler.js'

it.each([[500, 500], [10 * MAX_BACKLOG_MS, MAX_BACKLOG_MS]])('a backlog of %d ms is excused for %d ms', (backlogMs, excusedMs) => {
  const cpu = new Cpu(() => backlogMs)
  cpu.waitFor(0)
  cpu.rest(0)
  expect(cpu.waitFor(0)).toBe(backlogMs)
  expect([cpu.isOverloaded(excusedMs - 1), cpu.isOverloaded(excusedMs)]).toEqual([true, false])
})

it('work advances the clock of its process, and events that arrive meanwhile come before the next turn', () => {
  const scheduler = new Scheduler()
  const life = new Life(scheduler, 1, () => 0)
  let work = 0
  const thread = life.thread = new Thread(scheduler, () => work)
  const start = life.clock.now()
  const seen: string[] = []
  const spend = (name: string, ms: number): void => {
    work += ms
    seen.push(`${name} until ${life.clock.now() - start}`)
  }
  life.after(1, () => {
    spend('first', 10)
    life.clock.setImmediate(() => { spend('next turn', 1) })
  })
  life.after(2, () => { spend('message', 5) })
  while (scheduler.step()) thread.endEvent()
  expect(seen).toEqual(['first until 11', 'message until 16', 'next turn until 17'])
})
