/** Work that overloads a replica: blocking handlers, hashing, floods of writes, and waiting callers. */
import { pbkdf2 } from 'node:crypto'
import { setTimeout as pause } from 'node:timers/promises'
import { promisify } from 'node:util'
import type { Cluster } from 'raftmesh'
import type { Outcomes } from './types.js'

type Handle = Pick<Cluster, 'json' | 'set' | 'watch'>

let blockMs = 0

/** Makes the next handler block the event loop. */
export function askToBlock (ms: number): void { blockMs = ms }

export function blockIfAsked (): void {
  const endsAt = performance.now() + blockMs
  blockMs = 0
  while (performance.now() < endsAt) { /* It renders a large PDF. */ }
}

/** Keeps all of libuv's threads busy, with more tasks waiting. */
export async function hashPasswords (ms: number, closing: AbortSignal): Promise<void> {
  const endsAt = performance.now() + ms
  await Promise.all(Array.from({ length: 16 }, async () => {
    while (performance.now() < endsAt && !closing.aborted) await promisify(pbkdf2)('password', 'salt', 300_000, 64, 'sha512')
  }))
}

/** Writes a whole table at once, again and again. */
export async function importPrices (shop: Handle, count: number, ms: number, closing: AbortSignal): Promise<Outcomes> {
  const outcomes = noOutcomes()
  const endsAt = performance.now() + ms
  while (performance.now() < endsAt && !closing.aborted) {
    add(outcomes, await Promise.allSettled(Array.from({ length: count }, async (_, i) => await shop.set(`prices/${i % 10_000}`, `${i}`.padStart(100)))))
  }
  return outcomes
}

/** Lets `count` callers watch a key each, and as many wait for one result. All are served after `ms`. */
export async function waitForSale (shop: Handle, count: number, ms: number, closing: AbortSignal): Promise<Outcomes> {
  const sale = `sale-${process.pid}-${Date.now()}`
  const orders = shop.json().queue<string>('orders')
  const { sequence } = await orders.push({ id: `${sale}/0`, customer: sale, workMs: 0 }, { delay: ms })
  const signal = AbortSignal.any([closing, AbortSignal.timeout(ms + 45_000)])
  const revision = (await shop.set('carts', 'open')).revision
  const waits = Promise.allSettled(Array.from({ length: count }).flatMap((_, i) => [
    orders.result(sequence, { signal }),
    (async () => { for await (const _event of await shop.watch({ key: `carts/${i}`, revision, signal })) return })()
  ]))
  await pause(ms)
  await shop.json().batch(Array.from({ length: count }, (_, i) => ({ type: 'set', key: `carts/${i}`, value: sale })))
  return add(noOutcomes(), await waits)
}

const noOutcomes = (): Outcomes => ({ ok: 0, refused: 0, unknown: 0, errors: {} })

function add (outcomes: Outcomes, results: ReadonlyArray<PromiseSettledResult<unknown>>): Outcomes {
  for (const result of results) {
    if (result.status === 'fulfilled') { outcomes.ok++; continue }
    const error = result.reason as Error & { outcome?: string }
    outcomes[error.outcome === 'unknown' ? 'unknown' : 'refused']++
    outcomes.errors[error.name] ??= error.message
  }
  return outcomes
}
