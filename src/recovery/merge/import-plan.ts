import { byteString, equalBytes, fromByteString } from '../../base/bytes.js'
import { QUEUE_KEEP } from '../../kv/commands/queue-options.js'
import { decodeExpiry, expiryKey } from '../../kv/rules/expiry.js'
import { counterOf } from '../../kv/rules/increment.js'
import { decodeNotes } from '../../kv/rules/queue-extras.js'
import { decodeKeep, keepsItems } from '../../kv/rules/queue-finished-rows.js'
import { encodeLink } from '../../kv/rules/queue-link-rows.js'
import { decodeItem, QUEUE_ROWS, queueKeys, queueOfRow, sequenceOf } from '../../kv/rules/queue-rows.js'
import { decodeTimeline, NO_TIMELINE } from '../../kv/rules/queue-timeline.js'
import { isProgramKey, isSameValue, QUARANTINE } from '../../recipes/quarantine.js'
import { ownPrefix } from '../../recipes/shared/names.js'
import { decodeRetention, NO_LIMIT, RETENTION_ROW } from '../../recipes/shared/retention.js'
import { isUnchanged, Reappends } from './other-appends.js'
import { outdatedProgress, withoutWorker } from './other-jobs.js'
import { encodeIndex } from '../../recipes/event-log/event-log-rows.js'
import type { AreTwins } from './other-appends.js'
import type { IdPage } from './other-ids.js'
import type { ItemTiming } from './other-items.js'
import type { OnSplit } from '../../api/api.js'
import type { Compare, KvCommand, KvRow, OpOf, QueuePush, TxnOp, UsedSequences } from '../../kv/commands/kv-types.js'
import type { RowWithTtl } from '../../requests/protocol/queries.js'
import type { Ties } from '../../kv/rules/queue-link-rows.js'
import type { Timeline } from '../../kv/rules/queue-timeline.js'

/** A page of the other group's rows, and what is needed to import it. */
export interface ImportPart {
  /** Cluster id of the other group, hex. */
  readonly source: string
  readonly rows: readonly RowWithTtl[]
  readonly more: boolean
  /** The row of this group that holds the progress of the import. */
  readonly progress: Progress
  /** Names of the queues that are full in this group. Their items go to quarantine. */
  readonly fullQueues: ReadonlySet<string>
  readonly areTwins: AreTwins
  /** Keys of this group that were written only once, until the import gave them a new version. */
  readonly seeds?: ReadonlySet<string>
  /** The priorities and delays of the rows that are items of queues. */
  readonly timings?: ReadonlyMap<KvRow, ItemTiming>
  /** The keys and pending ids of the rows that are items of queues. */
  readonly ties?: ReadonlyMap<KvRow, Ties>
}

type Progress = Pick<KvRow, 'value'> | undefined
type ReadOwn = (key: Uint8Array) => Promise<KvRow | undefined>
type Import = Extract<KvCommand, { type: 'import' }>

const DONE = 1
const MORE = 0
/** All rows are imported, and ids are left. They come last, because an item whose id is known would not be pushed. */
const IDS = 2
const LOCKS = /^\0(?:lock|sem|election|barrier\/all|merging|reserved)\//
const QUEUE_ROW = /^\0queue\/([^\0]+)\/\0(.)/s
const LOG_ROW = /^(\0log\/[^\0]+\0)(.)/s
const CONFIG_HISTORY = /^\0config\/[^\0]+\0h/
const TRIMMED = /^\0(?:config|log)\/[^\0]+\0/
const RETENTION = new RegExp(`${TRIMMED.source}${RETENTION_ROW}$`)
const CLOCK = /^\0clock\//
const CRON_STATE = /^\0cron\/(?:progress|run)\//

/** Prefix of the values of another group that lost a conflict: `\0merged/<cluster id>\0`, followed by the key. */
export function quarantinePrefix (source: string): Uint8Array { return new TextEncoder().encode(`${QUARANTINE}${source}\0`) }

/** Key under which a row of another group is kept in quarantine. */
export function quarantineKey (source: string, key: Uint8Array): Uint8Array { return Buffer.concat([quarantinePrefix(source), key]) }

/** Key of the row that holds the progress of an import. */
export function progressKey (source: string): Uint8Array { return ownPrefix('merging', source) }

/** A member reports 1 ms for a key whose time is over. */
const hasExpired = ({ ttl }: RowWithTtl): boolean => ttl === 1

/** Returns whether the import of a row would drop a program's value, or rename its key. Keys with a lease end in any case. */
export async function isConflict (row: RowWithTtl, own: ReadOwn, areTwins: AreTwins): Promise<boolean> {
  const here = row.lease === 0 && !hasExpired(row) && isProgramKey(row.key) ? await own(row.key) : undefined
  return here !== undefined && (areTwins(here, row) || !await standsFor(here, row, row.ttl, own))
}

/**
 * Returns whether this group's row makes the other group's needless: it has the same value, and does not end if that one is permanent.
 * Two counters that were both changed after their creation have counted different things, whatever their values are.
 */
async function standsFor (here: KvRow, row: KvRow, ttl: number | undefined, own: ReadOwn, isSeed = isUnchanged(here)): Promise<boolean> {
  if (!isSeed && !isUnchanged(row) && row.key[0] !== 0 && counterOf(row) !== undefined) return false
  if (!isSameValue(row.key, here.value, row.value) || here.lease !== 0) return false
  const expiry = ttl === undefined ? await own(expiryKey(here.key)) : undefined
  return expiry === undefined || decodeExpiry(expiry.value).modRevision !== here.modRevision
}

/** Returns the last key that was imported, whether only ids are left, and whether the import is complete. */
export function readProgress (row: Progress): { after: Uint8Array | undefined, atIds: boolean, done: boolean } {
  return { after: row?.value.subarray(1), atIds: row?.value[0] === IDS, done: row?.value[0] === DONE }
}

const progressIs = (key: Uint8Array, progress: Progress): Compare => progress === undefined
  ? { target: 'version', key, relation: '=', operand: 0 }
  : { target: 'value', key, relation: '=', operand: progress.value }

const putProgress = (key: Uint8Array, state: number, last: Uint8Array): OpOf<'put'> => ({
  type: 'put', key, value: Buffer.concat([Uint8Array.of(state), last])
})

/** Returns the command that imports one page of ids. Like a page of rows, it takes effect once. */
export function planIds (source: string, progress: Progress, { ids, last, more }: IdPage): Import {
  const key = progressKey(source)
  const then = [putProgress(key, more ? IDS : DONE, last)]
  return { type: 'import', pushes: [], ids, txn: { type: 'txn', compare: [progressIs(key, progress)], then, else: [] } }
}

/** Returns the command that makes this group's queues skip the sequences of the other group's. It may take effect more than once. */
export function planSequences (source: string, progress: Progress, sequences: readonly UsedSequences[]): Import {
  const compare = [progressIs(progressKey(source), progress)]
  return { type: 'import', pushes: [], sequences, txn: { type: 'txn', compare, then: [], else: [] } }
}

/**
 * Returns the commands that import one page. Each event ends one of them, because its index is the revision of its command, and a reader
 * goes on behind an index. Each takes effect only after the one before it.
 */
export async function planPage (page: ImportPart, own: ReadOwn, onSplit: OnSplit): Promise<Import[]> {
  const commands: Import[] = []
  let [first, { progress }] = [0, page]
  for (const [i, row] of page.rows.slice(0, -1).entries()) {
    if (LOG_ROW.exec(byteString(row.key))?.[2] !== 'e') continue
    commands.push(await planImport({ ...page, rows: page.rows.slice(first, i + 1), more: true, progress }, own, onSplit))
    first = i + 1
    progress = putProgress(progressKey(page.source), MORE, row.key)
  }
  return [...commands, await planImport({ ...page, rows: page.rows.slice(first), progress }, own, onSplit)]
}

/**
 * Returns the command that imports some rows of another group. It takes effect once, even if several leaders propose it: it compares
 * the progress of the import, and each row of this group that a decision depends on. All decisions are made here, and not when the command
 * is applied, so that every member gets the same state.
 *
 * A lease ends with its group, and so do the keys that it holds: locks, elections and claims. Items of queues are pushed again, including
 * those that a worker had taken, and events of logs are appended again, because their positions in the other group mean nothing in this
 * one. A cron job gets the progress and the runs that this group lacks.
 */
async function planImport (part: ImportPart, own: ReadOwn, onSplit: OnSplit): Promise<Import> {
  const { source, rows, more, progress } = part
  const key = progressKey(source)
  const compare = [progressIs(key, progress)]
  const then: TxnOp[] = []
  const pushes: QueuePush[] = []
  /** The keys of the progress of jobs that this page deletes. */
  const deleted = new Set<string>()
  const reappends = new Reappends(key, own, part.areTwins)
  then.push(...await liftedRetentions(part, own, compare))
  for (const row of rows) {
    if (hasExpired(row)) continue
    const { ttl } = row
    const kind = kindOf(row, part)
    if (kind.type === 'push') pushes.push(kind.push)
    else if (kind.type === 'operation') then.push(await withFreePendingId(kind.op, own, compare))
    else if (kind.type === 'event') then.push(...appended(kind, row))
    else if (kind.type === 'quarantine') then.push(quarantined(source, row), ...quarantinedTies(source, row, part.ties?.get(row)))
    else if (kind.type === 'retention') then.push(...await largerRetention(row, own, compare))
    else if (kind.type === 'trimmed') then.push(...await markedAsTrimmed(row, own, compare))
    else if (kind.type === 'cron-state') {
      if (!deleted.has(byteString(row.key))) {
        if (await own(row.key) !== undefined) continue
        compare.push({ target: 'version', key: row.key, relation: '=', operand: 0 })
      }
      then.push({ type: 'put', key: row.key, value: withoutWorker(row) })
    } else if (kind.type === 'row' || kind.type === 'keep') {
      const here = await own(row.key)
      const anew = await reappends.plan(here, row, ttl)
      if (anew.length > 0) {
        then.push(...anew)
        continue
      }
      if (here !== undefined && await standsFor(here, row, ttl, own, isUnchanged(here) || part.seeds?.has(byteString(row.key)))) continue
      // A queue that has only seen a progress has this row too, without a setting.
      const isUnset = here === undefined || (kind.type === 'keep' && !isKeeping(here))
      const { ops, holdsForLaterWrites } = isUnset ? takenOver(row, ttl) : await settle(source, here, row, onSplit, ttl)
      // If a later write does not change the decision, it must not stop the import, or a key that is written all the time would block it.
      if (holdsForLaterWrites) compare.push({ target: 'version', key: row.key, relation: '>', operand: 0 })
      else compare.push({ target: 'mod', key: row.key, relation: '=', operand: here?.modRevision ?? 0 })
      then.push(...ops)
      // The other group's progress belongs to the new schedule. It comes later, maybe in another page.
      const outdated = here === undefined ? undefined : outdatedProgress(here, ops)
      if (outdated === undefined) continue
      deleted.add(byteString(outdated))
      then.push({ type: 'delete', key: outdated })
    }
  }
  const last = rows.at(-1)?.key ?? progress?.value.subarray(1) ?? new Uint8Array(0)
  then.push(more ? putProgress(key, MORE, last) : putProgress(key, IDS, QUEUE_ROWS))
  return { type: 'import', pushes, txn: { type: 'txn', compare, then, else: [] } }
}

/**
 * Returns a push without its pending id if an item of this group has that id. The other group has confirmed the item as fresh, and its
 * value may differ, so it must not be dropped.
 */
async function withFreePendingId (push: OpOf<'push'>, own: ReadOwn, compare: Compare[]): Promise<OpOf<'push'>> {
  if (push.pendingId === undefined) return push
  const key = queueKeys(push.queue).pending(push.pendingId)
  if (await own(key) !== undefined) return { ...push, pendingId: undefined }
  compare.push({ target: 'version', key, relation: '=', operand: 0 })
  return push
}

/** Takes the other group's `history` or `retain` if it is the larger one, whatever `onSplit` says. */
async function largerRetention ({ key, value }: Pick<KvRow, 'key' | 'value'>, own: ReadOwn, compare: Compare[]): Promise<TxnOp[]> {
  const here = await own(key)
  const log = LOG_ROW.exec(byteString(key))?.[1]
  const isNewLog = here === undefined && log !== undefined && await own(fromByteString(`${log}n`)) === undefined
  if (limitOf(value) <= (isNewLog ? 0 : limitOf(here?.value))) return []
  compare.push({ target: 'mod', key, relation: '=', operand: here?.modRevision ?? 0 })
  return [{ type: 'put', key, value }]
}

/** Lets a reader from the start of a log notice that the other group has trimmed events. Their indexes mean nothing in this group. */
async function markedAsTrimmed ({ key }: KvRow, own: ReadOwn, compare: Compare[]): Promise<TxnOp[]> {
  if (await own(key) !== undefined) return []
  compare.push({ target: 'version', key, relation: '=', operand: 0 })
  return [{ type: 'put', key, value: encodeIndex(1) }]
}

/** Without a number, all entries are kept. */
const limitOf = (retention: Uint8Array | undefined): number => decodeRetention(retention) ?? Infinity

/** Ends the trimming of the logs and configurations that have no number in the other group. That row would be their first one. */
async function liftedRetentions ({ rows, progress }: ImportPart, own: ReadOwn, compare: Compare[]): Promise<TxnOp[]> {
  const ops: TxnOp[] = []
  let before = byteString(readProgress(progress).after ?? new Uint8Array(0))
  for (const row of rows) {
    const text = row.key[0] === 0 ? byteString(row.key) : ''
    const [prefix] = TRIMMED.exec(text) ?? []
    if (prefix !== undefined && !before.startsWith(prefix) && !RETENTION.test(text)) {
      const key = fromByteString(prefix + RETENTION_ROW)
      if (await own(key) !== undefined) ops.push(...await largerRetention({ key, value: fromByteString(NO_LIMIT) }, own, compare))
    }
    before = text
  }
  return ops
}

/** Returns the operation that puts the link of an item next to that item in quarantine, if it has one. */
function quarantinedTies (source: string, { key }: KvRow, ties: Ties | undefined): TxnOp[] {
  const link = ties === undefined ? undefined : queueOfRow(key)?.link(sequenceOf(key) ?? 0)
  return link === undefined ? [] : [quarantined(source, { key: link, value: encodeLink({ ...ties, before: 0, after: 0 }) })]
}

const hasErrors = ({ stack, failures }: Timeline): boolean => stack !== '' || failures.length > 0

const isKeeping = ({ value }: KvRow): boolean => keepsItems(decodeKeep(value) ?? QUEUE_KEEP.defaults)

const appended = ({ prefix, count }: Extract<Kind, { type: 'event' }>, { value }: KvRow): TxnOp[] => [
  { type: 'append', prefix, value }, { type: 'put', key: count, value: new Uint8Array(0) }
]

/**
 * The operations for one key. `holdsForLaterWrites`: this stays right if a client of this group writes the key again before the import
 * commits.
 */
interface Settled { readonly ops: readonly TxnOp[], readonly holdsForLaterWrites: boolean }

const takenOver = ({ key, value }: KvRow, ttl: number | undefined): Settled => ({
  ops: [{ type: 'put', key, value, ...(ttl === undefined ? {} : { ttl }) }], holdsForLaterWrites: false
})

/** Decides what happens to a key that has different values in the two groups. */
async function settle (source: string, own: KvRow, other: KvRow, onSplit: OnSplit, ttl: number | undefined): Promise<Settled> {
  if (typeof onSplit === 'function') {
    const value = await onSplit({ key: new Uint8Array(other.key), own: new Uint8Array(own.value), other: new Uint8Array(other.value) })
    if (value === undefined) return { ops: [], holdsForLaterWrites: false }
    // The row of a recipe has a form that the function does not know, so it can only choose one of the two.
    const isValid = isProgramKey(other.key) || [own, other].some(row => equalBytes(row.value, value))
    if (!isValid) return await settle(source, own, other, 'keep-both', ttl)
    const keepsEnd = ttl !== undefined || own.lease !== 0
    return { ops: [{ type: keepsEnd ? 'replace' : 'put', key: other.key, value: new Uint8Array(value) }], holdsForLaterWrites: false }
  }
  switch (onSplit === 'last-writer' ? lastWriter(own, other) : onSplit) {
    case 'keep-both': return { ops: [quarantined(source, other)], holdsForLaterWrites: true }
    case 'winner': return { ops: [], holdsForLaterWrites: true }
    case 'loser': return takenOver(other, ttl)
  }
}

/** Returns which group wrote its value last. `winner` is the group that stays. If that is not known, both values are kept. */
export function lastWriter (own: Pick<KvRow, 'modTime'>, other: Pick<KvRow, 'modTime'>): 'winner' | 'loser' | 'keep-both' {
  if (own.modTime === undefined || other.modTime === undefined || own.modTime === other.modTime) return 'keep-both'
  return own.modTime > other.modTime ? 'winner' : 'loser'
}

type Kind =
  | { readonly type: 'row' | 'keep' | 'retention' | 'trimmed' | 'cron-state' | 'quarantine' | 'ended' }
  | { readonly type: 'push', readonly push: QueuePush }
  | { readonly type: 'operation', readonly op: OpOf<'push'> }
  | { readonly type: 'event', readonly prefix: Uint8Array, readonly count: Uint8Array }

function kindOf (row: KvRow, part: ImportPart): Kind {
  const { key, lease } = row
  if (key[0] !== 0) return { type: lease === 0 ? 'row' : 'ended' }
  const text = Buffer.from(key).toString('latin1')
  const [, queue, table] = QUEUE_ROW.exec(text) ?? []
  if (queue !== undefined) return queueKind(row, Buffer.from(queue, 'latin1').toString(), table, part)
  if (lease !== 0 || LOCKS.test(text) || CLOCK.test(text)) return { type: 'ended' }
  if (CRON_STATE.test(text)) return { type: 'cron-state' }
  if (CONFIG_HISTORY.test(text)) return { type: 'quarantine' }
  if (RETENTION.test(text)) return { type: 'retention' }
  const [, log, letter] = LOG_ROW.exec(text) ?? []
  if (log === undefined) return { type: 'row' }
  if (letter === 't') return { type: 'trimmed' }
  const under = (rest: string): Uint8Array => new Uint8Array(Buffer.from(log + rest, 'latin1'))
  return letter === 'e' ? { type: 'event', prefix: under('e'), count: under('n') } : { type: 'ended' }
}

/** `table` is the letter of the row: see queue-rows.ts. */
function queueKind (row: KvRow, queue: string, table: string, part: ImportPart): Kind {
  const { fullQueues, timings } = part
  if (table === 's' || table === 'l' || table === 'b') return { type: 'row' }
  if (table === 'k') return { type: isKeeping(row) ? 'keep' : 'ended' }
  // The sequence of a finished item means another item in this group.
  if (table === 'f') return { type: 'quarantine' }
  if (table === 'j' || table === 'v') return { type: hasErrors(decodeTimeline(row.value) ?? NO_TIMELINE) ? 'quarantine' : 'ended' }
  if (table === 'd' || (table === 'm' && decodeNotes(row.value).failures.length > 0)) return { type: 'quarantine' }
  if (table !== 'r' && table !== 't' && table !== 'w') return { type: 'ended' }
  if (fullQueues.has(queue)) return { type: 'quarantine' }
  const { id, value } = decodeItem(row.value)
  const item = { queue, value, ...(id === undefined ? {} : { id }) }
  const timing = timings?.get(row) ?? { priority: 0, delay: 0 }
  const ties = part.ties?.get(row) ?? {}
  // Operations run before plain pushes. So all items of a page with ties are operations, and keep their order.
  const isPlain = (part.ties?.size ?? 0) === 0 && timing.priority + timing.delay === 0 && timing.at === undefined
  if (isPlain) return { type: 'push', push: { type: 'queue-push', ...item } }
  return { type: 'operation', op: { type: 'push', ...item, ...timing, ...ties } }
}

const quarantined = (source: string, { key, value }: Pick<KvRow, 'key' | 'value'>): TxnOp =>
  ({ type: 'put', key: quarantineKey(source, key), value })
