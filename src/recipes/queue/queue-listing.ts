import { parseExactly } from '../../base/json.js'
import { decodeExtras, decodeNotes } from '../../kv/rules/queue-extras.js'
import { decodeHolder } from '../../kv/rules/queue-holder.js'
import { decodeLink, decodeLinkCounts } from '../../kv/rules/queue-link-rows.js'
import { decodeItem, MAX_QUEUE_ITEMS, MAX_TAKE_BYTES, sequenceOf } from '../../kv/rules/queue-rows.js'
import { timelineOf } from '../../kv/rules/queue-timeline.js'
import { withStack } from './queue-failures.js'
import { bySequence, collect, inPortions } from './queue-pages.js'
import type { DropReason, KvRow } from '../../kv/commands/kv-types.js'
import type { QueueKeys } from '../../kv/rules/queue-rows.js'
import type { Timeline } from '../../kv/rules/queue-timeline.js'
import type { QueueFailure } from './queue-failures.js'
import type { QueueEntry } from './queue-item.js'
import type { PeekOptions } from './queue-pages.js'
import type { Row } from '../key-value.js'
import type { RecipeContext } from '../shared/context.js'

/** Where an item is: waiting to be taken, waiting for its time or its key, held by a consumer, or among the dead letters. */
export type QueueState = 'ready' | 'delayed' | 'taken' | 'dead'

/** An item with everything that the group knows about it. */
export interface QueueEntryDetails extends QueueEntry {
  readonly state: QueueState
  readonly priority: number
  /** The last failures, the oldest first. */
  readonly errors: readonly QueueFailure[]
  readonly key?: string | undefined
  /** Missing once the item was taken. */
  readonly pendingId?: string | undefined
  /** Sequence of the item with the same key that this delayed item waits for. */
  readonly behind?: number | undefined
  /**
   * Time in ms until a delayed item is ready. It is an estimate, by the time of day of this machine and of the leader. Undefined if the
   * item waits only for its key.
   */
  readonly dueIn: number | undefined
  /** Name of the consumer that holds a taken item: its `worker`, or its peer id. */
  readonly holder?: string | undefined
  /** Time in ms since a taken item was taken, by the time of day of this machine and of the leader. */
  readonly age?: number | undefined
  /** The last progress that the holder of a taken item has reported in this attempt. */
  readonly progress?: unknown
  /** Time of the push in ms since 1970, by the leader's clock. Missing if a member ran 0.1.0 then, or in a merged group. */
  readonly pushedAt?: number | undefined
  /** Time at which it last became ready: at its push, or after a delay, a failure or the item before it. */
  readonly readyAt?: number | undefined
  /** Time at which its last attempt began. */
  readonly startedAt?: number | undefined
  /** Time at which it became a dead letter. */
  readonly diedAt?: number | undefined
}

/** An item in any state. A finished one has the state `done`, its last `holder`, and no priority. */
export interface QueueItemStatus extends Omit<QueueEntryDetails, 'state'> {
  readonly state: QueueState | 'done'
  /** The result of a finished item. Missing if the handler returned nothing, or if the result was dropped. */
  readonly result?: Uint8Array | undefined
  /** Why the result was not stored: its size, the quota, a short disk, or a value that cannot be stored. */
  readonly dropped?: DropReason | undefined
  /** Time in ms since 1970 at which the item was acknowledged, by the leader's clock. */
  readonly finishedAt?: number | undefined
  /** Position in the order in which the items have finished. Only a list with `newest` sets it. */
  readonly place?: number | undefined
}

/** Returns the items of a state in the order of their sequences. */
export async function listEntries (
  context: RecipeContext, keys: QueueKeys, state: QueueState, options: PeekOptions = {}
): Promise<QueueEntry[]> {
  return (await readRows(context, keys, state, options)).map(toEntry)
}

async function readRows (context: RecipeContext, keys: QueueKeys, state: QueueState, options: PeekOptions): Promise<readonly Row[]> {
  return await collect(bySequence(context, sequence => keys.item(state, sequence), options), options)
}

/** Yields the sequences of the items that are dead now, in batches that one command can retry, while any are `missing`. */
export async function * deadBatches (
  context: RecipeContext, keys: QueueKeys, missing: () => number, signal: AbortSignal | undefined
): AsyncGenerator<number[]> {
  const start = (await context.kv.read(keys.counters, { signal })).row?.modRevision ?? 0
  if (missing() <= 0) return
  for await (const rows of bySequence(context, sequence => keys.item('dead', sequence), { limit: MAX_QUEUE_ITEMS, signal })) {
    const batch: number[] = []
    let bytes = 0
    for (const { key, value } of rows.filter(({ modRevision }) => modRevision <= start).slice(0, missing())) {
      if (batch.length > 0 && bytes + value.length > MAX_TAKE_BYTES) {
        yield batch.splice(0)
        bytes = 0
      }
      bytes += value.length
      batch.push(sequenceOf(key) ?? 0)
    }
    if (batch.length > 0) yield batch
    if (missing() <= 0) return
  }
}

export function toEntry ({ key, value: stored }: Pick<Row, 'key' | 'value'>): QueueEntry {
  const { id, value, attempts } = decodeItem(stored)
  return { sequence: sequenceOf(key) ?? 0, id: idText(id), value, attempts }
}

/** Like {@link listEntries}, with the notes and the holder of each item. */
export async function listDetails (
  context: RecipeContext, keys: QueueKeys, state: QueueState, options: PeekOptions = {}
): Promise<QueueEntryDetails[]> {
  const rows = await readRows(context, keys, state, options)
  return await inPortions(rows, async portion => await withDetails(context, keys, state, portion, options.signal))
}

/** Returns the items of rows of one state, with their notes, holders and progress. */
export async function withDetails (
  context: RecipeContext, keys: QueueKeys, state: QueueState, rows: readonly KvRow[], signal: AbortSignal | undefined
): Promise<QueueEntryDetails[]> {
  if (rows.length === 0) return []
  const [extras, counts] = await Promise.all([keys.extras, keys.linkCounts].map(async key => await context.kv.get(key, { signal })))
  const [hasNotes, hasLinks] = [decodeExtras(extras).notes > 0, decodeLinkCounts(counts).links > 0]
  const leases = state === 'taken' ? [...new Set(rows.map(({ lease }) => lease))] : []
  const holders = new Map(await Promise.all(leases.map(async lease => [lease, await readHolder(context, keys, lease, signal)] as const)))
  return await Promise.all(rows.map(async row => {
    const entry = toEntry(row)
    const [stored, notes, ties] = await Promise.all([
      hasNotes ? context.kv.get(keys.timeline(entry.sequence), { signal }) : undefined,
      hasNotes ? context.kv.get(keys.notes(entry.sequence), { signal }) : undefined,
      hasLinks ? readLink(context, keys, entry.sequence, signal) : undefined
    ])
    const { priority, failures, dueWall } = decodeNotes(notes)
    const progress = state === 'taken' ? readProgress(await context.kv.get(keys.progress(entry.sequence), { signal })) : {}
    const waitsForTime = state === 'delayed' && (ties?.behind === undefined || dueWall > 0)
    const dueIn = waitsForTime ? Math.max(0, dueWall - context.clock.wall()) : undefined
    const { takenAt, ...holder } = holders.get(row.lease) ?? {}
    const timeline = timelineOf({ table: state, row, takenAt }, stored)
    const end = state === 'dead' ? { diedAt: row.modTime || undefined } : {}
    return { ...entry, state, priority, ...timelineDetails({ ...timeline, failures }), ...end, dueIn, ...ties, ...holder, ...progress }
  }))
}

export function timelineDetails (
  { pushedAt, readyAt, startedAt, failures, stack }: Timeline
): Pick<QueueEntryDetails, 'errors' | 'pushedAt' | 'readyAt' | 'startedAt'> {
  return {
    errors: withStack(failures, stack), pushedAt: pushedAt || undefined, readyAt: readyAt || undefined, startedAt: startedAt || undefined
  }
}

async function readLink (
  { kv }: RecipeContext, keys: QueueKeys, sequence: number, signal: AbortSignal | undefined
): Promise<Pick<QueueEntryDetails, 'key' | 'pendingId' | 'behind'>> {
  const link = decodeLink(await kv.get(keys.link(sequence), { signal }))
  if (link === undefined) return {}
  return { key: idText(link.key), pendingId: idText(link.pendingId), behind: link.before === 0 ? undefined : link.before }
}

function readProgress (stored: Uint8Array | undefined): Pick<QueueEntryDetails, 'progress'> {
  if (stored === undefined) return {}
  const text = new TextDecoder().decode(stored)
  try {
    return { progress: parseExactly(text) }
  } catch {
    // A client in another language may have reported plain text, or a number that would be rounded.
    return { progress: text }
  }
}

async function readHolder (
  { kv, clock }: RecipeContext, keys: QueueKeys, lease: number, signal: AbortSignal | undefined
): Promise<Pick<QueueEntryDetails, 'holder' | 'age'> & { takenAt: number }> {
  const { worker = '', since = 0 } = decodeHolder(await kv.get(keys.holder(lease), { signal })) ?? {}
  return { holder: worker === '' ? undefined : worker, age: since === 0 ? undefined : Math.max(0, clock.wall() - since), takenAt: since }
}

/** Searches the waiting items for this id. It reads them all. A group forgot the ids of waiting items before set 15. */
export async function searchId (
  context: RecipeContext, keys: QueueKeys, id: string, signal: AbortSignal | undefined
): Promise<number | undefined> {
  // The delayed ones first, because they become ready meanwhile.
  for (const state of ['delayed', 'ready'] as const) {
    for await (const rows of bySequence(context, sequence => keys.item(state, sequence), { signal })) {
      const found = rows.map(toEntry).find(entry => entry.id === id)
      if (found !== undefined) return found.sequence
    }
  }
  return undefined
}

export function idText (id: Uint8Array | undefined): string | undefined {
  return id === undefined ? undefined : new TextDecoder('utf-8', { ignoreBOM: true }).decode(id)
}
