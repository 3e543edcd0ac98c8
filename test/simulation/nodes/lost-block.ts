import { Image } from './image.js'
import { byteString } from '../../../src/base/bytes.js'
import type { GroupPlaces } from './image.js'
import type { RecordedBatch } from '../../../src/storage/index.js'
import type { Random } from '../random.js'

/** Maximum number of batches in a lost block of 32 KiB, and after it, in runs with few writes. */
const LOST = 8
const BEHIND = 12
const TRIES = 8

export interface Loss {
  readonly kept: readonly RecordedBatch[]
  /** Namespaces whose vote or log has changed. Storage must refuse to open them. */
  readonly forgets: readonly string[]
  /** Namespaces whose snapshots have changed. Storage may refuse to open them. */
  readonly lacks: readonly string[]
}

/**
 * Simulates what LevelDB does with a damaged record in its log: it silently skips the rest of that block, including synced batches, and
 * continues with the next one. This function creates only losses that a group can detect with its checksums, hard state or terms. It
 * excludes losses that no group can detect: all of the newest batches, because an older store is also valid, and rows of a state machine.
 */
export function loseBlock (written: readonly RecordedBatch[], namespaces: readonly string[], random: Random): Loss | undefined {
  const all = rowsOf(written)
  const groups = namespaces.map(namespace => ({ namespace, places: imageOf(namespace, written).places }))
  for (let tries = 0; tries < TRIES && written.length > 2; tries++) {
    const behind = random.int(1, Math.min(BEHIND, written.length - 2))
    const lost = random.int(1, Math.min(LOST, written.length - 1 - behind))
    const from = written.length - behind - lost
    const kept = [...written.slice(0, from), ...written.slice(from + lost)]
    const changed = differing(all, rowsOf(kept))
    if (changed.length === 0) continue
    const touched = groups.filter(({ places }) => changed.some(key => key.startsWith(places.all)))
    if (!changed.every(key => touched.some(({ places }) => isCheckable(places, key)))) continue
    const verdicts = touched.map(({ namespace, places }) => ({ namespace, places, memory: compare(namespace, places, written, kept, written.slice(from + lost)) }))
    if (verdicts.some(({ memory }) => memory === 'unseen')) continue
    return {
      kept,
      forgets: verdicts.filter(({ memory }) => memory === 'seen').map(({ namespace }) => namespace),
      lacks: verdicts.filter(({ places }) => changed.some(key => key.startsWith(places.snapshots) || key.startsWith(places.staged))).map(({ namespace }) => namespace)
    }
  }
  return undefined
}

const isCheckable = ({ log, logStart, hardState, snapshots, staged }: GroupPlaces, key: string): boolean =>
  key.startsWith(log) || key === logStart || key === hardState || key.startsWith(snapshots) || key.startsWith(staged)

/** Returns whether vote and log are unchanged, and if not, whether the remaining data shows the loss. */
function compare (namespace: string, places: GroupPlaces, written: readonly RecordedBatch[], kept: readonly RecordedBatch[], behind: readonly RecordedBatch[]): 'same' | 'seen' | 'unseen' {
  const [before, after] = [imageOf(namespace, written), imageOf(namespace, kept)]
  if (before.hard === undefined || after.hard === undefined) return before.hard === after.hard ? 'same' : 'unseen'
  const { term, vote } = before.hard
  const forgetsLog = [...before.entries].some(([index, { term, sum }]) => {
    const known = after.entries.get(index)
    return index > after.start && (known?.term !== term || known.sum !== sum)
  })
  // Each log record contains the checksum of the previous one, and each hard state the end of the log. So any later record shows the loss.
  if (forgetsLog) return behind.some(({ ops }) => ops.some(({ type, key }) => type === 'put' && isLogOrVote(places, byteString(key)))) ? 'seen' : 'unseen'
  if (after.hard.term === term && after.hard.vote === vote) return 'same'
  const { term: remembered } = after.hard
  return [...after.entries.values()].some(({ term }) => term > remembered) ? 'seen' : 'unseen'
}

const isLogOrVote = ({ log, hardState }: GroupPlaces, key: string): boolean => key.startsWith(log) || key === hardState

function imageOf (namespace: string, batches: readonly RecordedBatch[]): Image {
  const image = new Image(namespace)
  for (const { ops } of batches) image.apply(ops)
  return image
}

function rowsOf (batches: readonly RecordedBatch[]): Map<string, Uint8Array> {
  const rows = new Map<string, Uint8Array>()
  for (const { ops } of batches) {
    for (const op of ops) {
      if (op.type === 'put') rows.set(byteString(op.key), op.value)
      else rows.delete(byteString(op.key))
    }
  }
  return rows
}

function differing (a: ReadonlyMap<string, Uint8Array>, b: ReadonlyMap<string, Uint8Array>): string[] {
  const differs = (key: string): boolean => {
    const [one, other] = [a.get(key), b.get(key)]
    return one === undefined || other === undefined || Buffer.compare(one, other) !== 0
  }
  return [...new Set([...a.keys(), ...b.keys()])].filter(differs)
}
