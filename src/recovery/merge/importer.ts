import { hasSet, NEEDED_SETS } from '../../base/command-set.js'
import { byteString, equalBytes } from '../../base/bytes.js'
import { decodeKvResult, encodeKvCommand } from '../../kv/index.js'
import { hasUniqueVersions } from '../../kv/rules/key-floors.js'
import { isConfigHead } from '../../recipes/config/config-rows.js'
import { isConflict, planIds, planPage, planSequences, progressKey, quarantineKey, readProgress } from './import-plan.js'
import { isUnchanged, twinsIn } from './other-appends.js'
import { readOtherClock } from './other-clock.js'
import { readIds } from './other-ids.js'
import { readItemTies, readItemTimings, usedSequences } from './other-items.js'
import type { AreTwins } from './other-appends.js'
import type { ReadRows } from './other-clock.js'
import type { OnSplit } from '../../api/api.js'
import type { KvCommand, KvResult, KvRow, QuotaLimits } from '../../kv/commands/kv-types.js'

export interface ImporterPorts {
  /** Command set of this group. */
  readonly commandSet: number
  /** Cluster id of the other group, hex. */
  readonly source: string
  readonly read: ReadRows
  /** Reads a row of this group as this leader has applied it. */
  readonly own: (key: Uint8Array) => Promise<KvRow | undefined>
  /** Appends commands to this group's log. Resolves with their results once they are applied. Rejects if this member no longer leads. */
  readonly propose: (commands: readonly Uint8Array[]) => Promise<ReadonlyArray<{ readonly index: number, readonly result: Uint8Array }>>
}

/** Maximum number of rows in one command. */
const MAX_ROWS = 500

/** Returns the first key of a program that has different values in the two groups, or that each has appended or counted in. */
export async function findConflict ({ read, own }: Pick<ImporterPorts, 'own' | 'read'>): Promise<Uint8Array | undefined> {
  for (let after: Uint8Array | undefined; ;) {
    const { rows, more } = await read(after)
    const areTwins = await twinsIn(rows, own)
    for (const row of rows) if (await isConflict(row, own, areTwins)) return row.key
    if (!more) return undefined
    after = rows.at(-1)?.key
  }
}

/** Imports the whole state of another group, page by page. Goes on where an earlier leader has stopped. */
export async function importState (ports: ImporterPorts, onSplit: OnSplit): Promise<void> {
  const { source, read, own, propose } = ports
  const now = await readOtherClock(read)
  const isQuarantined = async (key: Uint8Array): Promise<boolean> => await own(quarantineKey(source, key)) !== undefined
  const fullQueues = new Set<string>()
  const seeds = new Set<string>()
  let maxRows = MAX_ROWS
  for (;;) {
    const progress = await own(progressKey(source))
    const { after, atIds, done } = readProgress(progress)
    if (done) return
    if (atIds && after !== undefined) {
      const result = await run(propose, planIds(source, progress, await readIds(read, after, isQuarantined)))
      if (!result.ok) throw refused(source, result.reason)
      continue
    }
    const page = await read(after)
    const rows = page.rows.slice(0, maxRows)
    const more = page.more || rows.length < page.rows.length
    // The counters of a queue come before its items, so the items get sequences that the other group has never used.
    const sequences = usedSequences(rows)
    if (sequences.length > 0) {
      const result = await run(propose, planSequences(source, progress, sequences))
      if (!result.ok) throw refused(source, result.reason)
    }
    const areTwins = await twinsIn(page.rows, own)
    if (hasSet(ports, NEEDED_SETS.keyFloors)) await rewriteAmbiguous(ports, rows, areTwins, seeds)
    const timings = await readItemTimings(read, rows, now ?? 0)
    const ties = await readItemTies(read, rows)
    const part = { source, rows, more, progress, fullQueues, timings, ties, areTwins, seeds }
    const commands = await planPage(part, own, onSplit)
    const results = (await propose(commands.map(encodeKvCommand))).map(({ result }) => decodeKvResult(result))
    const [command, result] = [commands[commands.length - 1], results.find(({ ok }) => !ok) ?? results[results.length - 1]]
    if (!result.ok && result.reason !== 'queue-full') throw refused(source, result.reason)
    // The refusal names no queue. So the page shrinks until it has only the item that finds no room.
    const pushes = [...command.pushes, ...command.txn.then.filter(op => op.type === 'push')]
    if (!result.ok && pushes.length === 1) fullQueues.add(pushes[0].queue)
    // If a client has written one of these keys meanwhile, nothing was imported. A smaller page takes less time, so it is less likely to
    // fail again.
    const isDone = result.ok && result.type === 'counted' && result.count === 1
    if (isDone) for (const { key } of rows) seeds.delete(byteString(key))
    maxRows = isDone ? MAX_ROWS : Math.max(1, Math.floor(rows.length / 2))
  }
}

/** Makes the next version of each key higher than `above`. Call it before the import, whose keys must not repeat their old versions. */
export async function jumpVersions ({ propose }: Pick<ImporterPorts, 'propose'>, above: number): Promise<void> {
  await run(propose, { type: 'jump-versions', above })
}

/**
 * Gives a key of this group its next version, if the other group has had the present one for a value that may differ. Adds it to `seeds`
 * if it was unchanged until then.
 */
async function rewriteAmbiguous (
  { own, propose, commandSet }: ImporterPorts, rows: readonly KvRow[], areTwins: AreTwins, seeds: Set<string>
): Promise<void> {
  const commands: Uint8Array[] = []
  for (const row of rows) {
    const { key, value, version } = row
    const isVersioned = hasUniqueVersions(key) || (hasSet({ commandSet }, NEEDED_SETS.notedJumps) && isConfigHead(key))
    const here = isVersioned ? await own(key) : undefined
    if (here === undefined || here.version > version || (here.version === version && equalBytes(here.value, value))) continue
    // Some twins are known only while both are unchanged.
    if (areTwins(here, row) && !areTwins({ ...here, modRevision: Infinity }, row)) continue
    if (isUnchanged(here)) seeds.add(byteString(key))
    commands.push(encodeKvCommand({ type: 'rewrite', key }))
  }
  if (commands.length > 0) await propose(commands)
}

/**
 * Raises the revision of this group above the last one of the other group, so that no fencing token is used twice. It also compacts history
 * up to there. A watch of the other group then gets a CompactedError and reads the state again, because its revision means nothing in this
 * group.
 */
export async function raiseRevision ({ propose }: Pick<ImporterPorts, 'propose'>, above: number): Promise<void> {
  await run(propose, { type: 'raise', revision: above + 1, absorbed: true })
}

/** Gives this group the limits of the other one. */
export async function adoptQuota ({ propose }: Pick<ImporterPorts, 'propose'>, limits: QuotaLimits): Promise<void> {
  await run(propose, { type: 'quota-set', limits })
}

function refused (source: string, reason: string): Error {
  return new Error(`this group refused to import a part of the state of cluster ${source}: ${reason}`)
}

async function run (propose: ImporterPorts['propose'], command: KvCommand): Promise<KvResult> {
  const [{ result }] = await propose([encodeKvCommand(command)])
  return decodeKvResult(result)
}
