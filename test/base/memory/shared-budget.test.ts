import { expect, it } from 'vitest'
import { SharedBudget } from '../../../src/base/memory/shared-budget.js'

function budgetOf (limit: number): { budget: SharedBudget<string>, asked: string[] } {
  const asked: string[] = []
  return { budget: new SharedBudget<string>(limit, user => { asked.push(user) }), asked }
}

it('asks the largest users to release their part, and only as many as needed', () => {
  const { budget, asked } = budgetOf(160)
  for (const [user, amount] of Object.entries({ a: 20, b: 45, c: 50, d: 5, e: 40 })) budget.set(user, amount)
  expect([budget.total, asked]).toEqual([160, []])
  budget.set('f', 42)
  expect(asked).toEqual(['c', 'b'])
  budget.set('c', 0)
  budget.set('b', 1)
  expect([budget.total, asked.length]).toEqual([108, 2])
})

it('asks a slow user again only after the total has grown noticeably', () => {
  const { budget, asked } = budgetOf(160)
  for (let amount = 161; amount <= 170; amount++) budget.set('slow', amount)
  expect(asked).toHaveLength(1)
  budget.set('slow', 171)
  expect(asked).toHaveLength(2)
})
