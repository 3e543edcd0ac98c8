import { errorFromWire, InvalidArgumentError, isError, NotAuthorizedError } from '../../errors.js'
import { failureOf } from '../../wire/command/commands.js'
import type { Share } from '../../scheduling/scheduler.js'
import type { Refused } from '../../wire/index.js'

/** An item of a request with many commands or keys that was refused. The others are served. */
export type RefusedItem = Refused

/** The items of a request that passed a check, and the others. */
export interface Partition<T> {
  readonly accepted: readonly T[]
  /** In the order of their positions. */
  readonly refused: readonly RefusedItem[]
}

/**
 * Looks at one item, and returns its refusal, if any. It may also throw an error with which the item would be refused each time. Any other
 * error ends the whole request, because the caller can send that again.
 */
export type Check<T> = (item: T) => Error | undefined | void

/** Checks each item of a request, and leaves out those that are refused. */
export function partition<T> (items: readonly T[], check: Check<T>): Partition<T> {
  const refused: RefusedItem[] = []
  checkItems(items, 0, items.length, check, refused)
  return without(items, refused)
}

/** Number of items between two looks at the clock. A refusal takes some 20 µs. */
const STEP = 64

/**
 * Like {@link partition}, but lets other work run if there is much to check. A frame can contain a million commands, and a peer that may
 * write a single key could stop this node with them. Returns a promise only if it had to wait, so that most requests keep their order.
 */
export function partitionInTurns<T> (
  items: readonly T[], check: Check<T>, share: Share
): Partition<T> | Promise<Partition<T>> {
  const refused: RefusedItem[] = []
  let next = 0
  const isDone = (): boolean => {
    do checkItems(items, next, Math.min(next += STEP, items.length), check, refused)
    while (next < items.length && !share.isOver)
    return next >= items.length
  }
  const rest = async (): Promise<Partition<T>> => {
    do await share.turn()
    while (!isDone())
    return without(items, refused)
  }
  return !share.isOver && isDone() ? without(items, refused) : rest()
}

/** Checks the items from position `from` to `to` (exclusive), and adds those that fail to `refused`. */
function checkItems<T> (items: readonly T[], from: number, to: number, check: Check<T>, refused: RefusedItem[]): void {
  for (let position = from; position < to; position++) {
    try {
      const refusal = check(items[position])
      if (isError(refusal)) refused.push({ position, failure: failureOf(refusal) })
    } catch (error) {
      if (!(error instanceof InvalidArgumentError || error instanceof NotAuthorizedError)) throw error
      refused.push({ position, failure: failureOf(error) })
    }
  }
}

function without<T> (items: readonly T[], refused: readonly RefusedItem[]): Partition<T> {
  if (refused.length === 0) return { accepted: items, refused }
  const out = new Set(refused.map(({ position }) => position))
  return { accepted: items.filter((_, position) => !out.has(position)), refused }
}

/** Combines the refusals of two checks, where the second one got only what the first one had accepted. */
export function bothRefused (first: readonly RefusedItem[], second: readonly RefusedItem[] = []): RefusedItem[] {
  const all = [...first]
  let skipped = 0
  for (const { position, failure } of second) {
    while (skipped < first.length && first[skipped].position <= position + skipped) skipped++
    all.push({ position: position + skipped, failure })
  }
  return all.sort((a, b) => a.position - b.position)
}

/** Returns a result or an error for each item. `results` has those of the items that were not refused, in order. */
export function withRefused<T> (results: readonly T[], refused: readonly RefusedItem[] = []): Array<T | Error> {
  const all: Array<T | Error> = [...results]
  for (const item of refused) all.splice(item.position, 0, errorOf(item))
  return all
}

export const errorOf = ({ failure }: RefusedItem): Error => errorFromWire(failure?.name ?? '', failure?.message ?? '', failure?.leader)
