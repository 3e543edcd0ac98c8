import { setTimeout as pause } from 'node:timers/promises'
import { NAMESPACE } from './settings.js'
import type { Member } from './member.js'
import type { Outsider } from './outsider.js'

interface Participants {
  readonly members: readonly Member[]
  readonly outsiders: readonly Outsider[]
}

/** Limit for the group to work again when all processes run and all connections are possible. */
export const SERVING_MS = 60_000

export class NotServing extends Error {
  constructor (message: string, options?: ErrorOptions) {
    super(message, options)
    this.name = 'NotServing'
  }
}

/** Resolves when every node has completed a barrier and a write, and every client a write. Returns how long it took, in ms. */
export async function untilServing (world: Participants, limitMs = SERVING_MS): Promise<number> {
  const began = performance.now()
  const asks: Array<readonly [who: string, ask: () => Promise<unknown>]> = [
    ...world.members.flatMap(({ name, child }) => [
      [name, async () => await child.call('barrier', { namespace: NAMESPACE })],
      [name, async () => await child.call('set', { namespace: NAMESPACE, key: 'probe', value: name })]
    ] as const),
    ...world.outsiders.map(({ name, target }) => [name, async () => await target.set('probe', name)] as const)
  ]
  await Promise.all(asks.map(async ([who, ask]) => { await untilItWorks(who, ask, limitMs) }))
  return performance.now() - began
}

/** Repeats a request until it succeeds. Each try has the timeout of a request. */
async function untilItWorks (who: string, ask: () => Promise<unknown>, limitMs: number): Promise<void> {
  const endsAt = performance.now() + limitMs
  for (;;) {
    try {
      await ask()
      return
    } catch (cause) {
      if (performance.now() >= endsAt) throw new NotServing(`${who} does not serve, ${limitMs} ms after the last fault was over: ${String(cause)}`, { cause })
      await pause(20)
    }
  }
}
