import { expect, it } from 'vitest'
import { RestingFinder } from '../../../src/requests/client/resting-finder.js'
import { ManualClock } from '../../node/support/manual-clock.js'

function resting (): { clock: ManualClock, finder: RestingFinder, events: string[] } {
  const [clock, events] = [new ManualClock(), [] as string[]]
  const finder = new RestingFinder({
    clock,
    afterMs: 1_000,
    onRest: isResting => { events.push(isResting ? 'rests' : 'wakes') },
    makeFinder: () => {
      events.push('made')
      const note = (what: string) => (): void => { events.push(what) }
      return { reach: async () => true, refresh: note('refresh'), search: note('search'), report: () => '', close: note('closed') }
    }
  })
  return { clock, finder, events }
}

it('stays awake while it is used, rests afterwards, and wakes for the next search', async () => {
  const { clock, finder, events } = resting()
  for (let i = 0; i < 5; i++) {
    finder.used()
    await clock.advance(900)
  }
  expect(events).toEqual(['made'])
  await clock.advance(10_000)
  finder.search()
  await clock.advance(10_000)
  expect(events).toEqual(['made', 'closed', 'rests', 'made', 'wakes', 'search', 'closed', 'rests'])
})

it('does not wake after it is closed', async () => {
  const { clock, finder, events } = resting()
  finder.close()
  finder.used()
  finder.search()
  await clock.advance(10_000)
  expect(events).toEqual(['made', 'closed'])
})
