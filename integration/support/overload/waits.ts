import type { Client, Cluster } from '../../../src/index.js'

type Handle = Client | Cluster

interface Waits {
  /** Resolves once the wait cannot miss its event. `ended` resolves with that event. */
  readonly begin: (n: number) => Promise<{ ended: Promise<unknown> }>
  readonly cause: (numbers: readonly number[]) => Promise<unknown>
}

const range = (from: number, count: number): number[] => Array.from({ length: count }, (_, i) => from + i)
/** The writes are paced, so that only the waits load the group. */
const each = <T>(call: (n: number) => Promise<T>) => async (numbers: readonly number[]): Promise<T[]> => {
  const results: T[] = []
  for (let i = 0; i < numbers.length; i += 250) results.push(...await Promise.all(numbers.slice(i, i + 250).map(call)))
  return results
}

const kinds = {
  keys: async handle => ({
    begin: async n => ({ ended: (await handle.watch({ key: `key/${n}` })).next() }),
    cause: each(n => handle.set(`key/${n}`, 'v'))
  }),
  prefixes: async handle => ({
    begin: async n => ({ ended: (await handle.watch({ prefix: `prefix/${n}/` })).next() }),
    cause: each(n => handle.set(`prefix/${n}/key`, 'v'))
  }),
  results: async (handle, count) => {
    const queue = handle.queue('awaited')
    await queue.configure({ keep: { count } })
    const pushed = await each(n => queue.push(String(n)))(range(0, count))
    const sequences = pushed.map(({ sequence }) => sequence).sort((a, b) => a - b)
    return {
      begin: async n => ({ ended: queue.result(sequences[n]) }),
      cause: async ({ length }) => {
        for (let left = length; left > 0;) {
          const items = await queue.pop({ limit: Math.min(left, 50) })
          await Promise.all(items.map(item => item.ack()))
          left -= items.length
        }
      }
    }
  },
  barriers: async (handle, count) => {
    await each(n => handle.namedBarrier(`gate-${n}`).hold())(range(0, count))
    return {
      begin: async n => ({ ended: handle.namedBarrier(`gate-${n}`).wait() }),
      cause: each(n => handle.namedBarrier(`gate-${n}`).release())
    }
  },
  locks: async (handle, count) => {
    const held = await each(n => handle.lock(`lock-${n}`))(range(0, count))
    return { begin: async n => ({ ended: handle.lock(`lock-${n}`) }), cause: each(n => held[n].release()) }
  },
  configs: async handle => ({
    begin: async n => ({ ended: (await handle.config(`project-${n}`).watch()).next() }),
    cause: each(n => handle.config(`project-${n}`).create('key', 'v'))
  }),
  logs: async handle => ({
    begin: async n => ({ ended: handle.eventLog(`log-${n}`).follow({ after: 0 }).next() }),
    cause: each(n => handle.eventLog(`log-${n}`).append('v'))
  }),
  // A client can listen to 500 topics.
  topics: async handle => ({
    begin: async n => ({ ended: (await handle.subscribe(`topic-${n % 400}`)).next() }),
    cause: async numbers => await each(n => handle.publish(`topic-${n % 400}`, 'v'))(numbers.slice(0, 400))
  }),
  consumers: async handle => ({
    begin: async n => ({ ended: handle.queue(`queue-${n}`).pop({ wait: Infinity }).then(([item]) => item.ack()) }),
    cause: each(n => handle.queue(`queue-${n}`).push('v'))
  })
} satisfies Record<string, (handle: Handle, count: number) => Promise<Waits>>

export type WaitKind = keyof typeof kinds
export const waitKinds = Object.keys(kinds) as WaitKind[]

/** Starts `count` waits at once. The returned function causes the events of the next so many, and resolves when all have arrived. */
export async function startWaits (handle: Handle, kind: WaitKind, count: number): Promise<(count: number) => Promise<void>> {
  const { begin, cause }: Waits = await kinds[kind](handle, count)
  const waits = await Promise.all(range(0, count).map(begin))
  // The returned function reports their errors.
  void Promise.allSettled(waits.map(({ ended }) => ended))
  let next = 0
  return async count => {
    const numbers = range(next, count)
    next += count
    await Promise.all([cause(numbers), ...numbers.map(n => waits[n].ended)])
  }
}
