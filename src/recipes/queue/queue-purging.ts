import type { Queue, QueueItemStatus } from './queue.js'

/** Deletes the items in some states, which may include `done`, and returns their number. Default: the states of `purge`. */
export async function purgeStates (
  queue: Queue, states: ReadonlyArray<QueueItemStatus['state']> | undefined, signal: AbortSignal
): Promise<number> {
  const unfinished = await queue.purge({ ...states && { states: states.filter(state => state !== 'done') }, signal })
  return unfinished + (states?.includes('done') === true ? await queue.finished.purge({ signal }) : 0)
}
