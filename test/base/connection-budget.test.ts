import { expect, it, vi } from 'vitest'
import { ConnectionBudget } from '../../src/base/connection-budget.js'

const budgetWith = (counts: Partial<ConnectionBudget>): ConnectionBudget => Object.assign(new ConnectionBudget(32), counts)

it('takes so few handshakes beside its clients that probes still get in', () => {
  expect(budgetWith({ count: 23, handshakes: 23 }).takesHandshake).toBe(true)
  expect(budgetWith({ count: 24, handshakes: 24 }).takesHandshake).toBe(false)
  expect(budgetWith({ count: 27, busy: 24, handshakes: 3 }).takesHandshake).toBe(true)
  expect(budgetWith({ count: 28, busy: 24, handshakes: 4 }).takesHandshake).toBe(false)
})

it('takes members when HTTP has filled it, but not without end', () => {
  expect(budgetWith({ count: 32, busy: 32 })).toMatchObject({ takesHandshake: true, takesMember: true })
  expect(budgetWith({ count: 36, busy: 36 })).toMatchObject({ takesHandshake: false, takesMember: false })
})

it('lets a peer have the place of an idle connection', () => {
  const budget = budgetWith({ count: 36, busy: 35 })
  const idle = { destroyed: false, destroy: vi.fn() }
  budget.idle.add(idle)
  expect([budget.takesMember, budget.closeIdle(), budget.closeIdle()]).toEqual([true, true, false])
  expect(idle.destroy).toHaveBeenCalledOnce()
})

it('refuses nothing without a limit', () => {
  const budget = Object.assign(new ConnectionBudget(Infinity), { count: 1e6, busy: 1e6 })
  expect(budget).toMatchObject({ takesHandshake: true, takesMember: true, isCrowded: false, mostForClients: Infinity })
})
