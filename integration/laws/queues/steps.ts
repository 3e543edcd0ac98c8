import * as fc from 'fast-check'
import { step } from '../support/steps.js'
import { checkCounts, settle } from './views.js'
import type { Step } from '../support/steps.js'
import type { World } from '../support/world.js'
import type { Item, Ledger } from './ledger.js'

export type QueueStep = fc.Arbitrary<Step<Ledger>>

/** Returns a generator of steps, after each of which the numbers of items must agree with the ledger. */
export function call<Drawn> (
  name: string, drawn: fc.Arbitrary<Drawn>, run: (ledger: Ledger, world: World, drawn: Drawn) => Promise<unknown>,
  fits?: (ledger: Readonly<Ledger>, drawn: Drawn) => boolean
): QueueStep {
  return step<Ledger, Drawn>(name, drawn, async (ledger, world, value) => {
    await run(ledger, world, value)
    if (world.violations.length > 0) return
    await settle(ledger, world)
    await checkCounts(ledger, world)
  }, fits)
}

/** Draws one of the values, or leaves an option out. Repeat a value to draw it more often. */
export const maybe = <const T>(...values: T[]): fc.Arbitrary<T | undefined> => fc.constantFrom<Array<T | undefined>>(undefined, ...values)
export const rarely = <const T>(...values: T[]): fc.Arbitrary<T | undefined> => fc.oneof(maybe<T>(), maybe(...values))

/** Chooses an item. The recent ones are more likely. */
export const which = fc.oneof(fc.nat(3), fc.nat(200))
export const pick = (items: Item[], index: number): Item => items[items.length - 1 - index % items.length]
export const has = (...states: Array<Item['state']>) => (ledger: Readonly<Ledger>): boolean => ledger.in(...states).length > 0
