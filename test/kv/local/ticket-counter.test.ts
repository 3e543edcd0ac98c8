import { expect, it } from 'vitest'
import { UnavailableError } from '../../../src/errors.js'
import { TicketCounter } from '../../../src/kv/local/ticket-counter.js'
import { numberedKey, semaphorePrefix } from '../../../src/recipes/shared/names.js'
import type { KvEvent, KvRow } from '../../../src/kv/commands/kv-types.js'
import type { KvObserver } from '../../../src/machine/types.js'

const prefix = semaphorePrefix('s')
const ticket = (token: number, of = prefix): KvRow =>
  ({ key: numberedKey(of, token), value: new Uint8Array(0), createRevision: token, modRevision: token, version: 1, lease: token })

/** A store with the tickets 1 to 3, which responds when it is told to. */
function slowStore () {
  const [observers, responds] = [new Set<KvObserver>(), Promise.withResolvers<void>()]
  let reads = 0
  const counter = new TicketCounter({
    rows: async () => {
      reads++
      await responds.promise
      return { rows: [1, 2, 3].map(token => ticket(token)), more: false, revision: 3 }
    },
    observe: observer => {
      observers.add(observer)
      return () => { observers.delete(observer) }
    }
  })
  const change = (revision: number, ...events: KvEvent[]): void => { for (const one of observers) one.changed?.([{ revision, events }]) }
  return { counter, observers, change, respond: () => { responds.resolve() }, reads: () => reads }
}

const ended = (token: number): KvEvent => ({ type: 'delete', key: ticket(token).key })

it('counts the changes during its only read, and stops observing when no ticket is left', async () => {
  const { counter, observers, change, respond, reads } = slowStore()
  const counting = counter.count(prefix, 2)
  change(4, { type: 'put', row: ticket(4) })
  change(5, ended(1))
  change(6, { type: 'put', row: ticket(6, semaphorePrefix('s2')) })
  respond()
  expect(await counting).toEqual({ revision: 5, count: 3, admittedUpTo: 3 })
  change(7, ended(2))
  expect([await counter.count(prefix, 2), reads()]).toEqual([{ revision: 7, count: 2, admittedUpTo: 7 }, 1])
  change(8, ended(3), ended(4))
  expect(observers.size).toBe(0)
})

it('trusts nothing from before a snapshot', async () => {
  const { counter, observers, respond, reads } = slowStore()
  const counting = counter.count(prefix, 2)
  for (const observer of observers) observer.replaced?.()
  respond()
  await expect(counting).rejects.toThrow(UnavailableError)
  expect([(await counter.count(prefix, 2)).count, reads()]).toEqual([3, 2])
})
