/**
 * S3 cannot rename an object. So small objects `<path>.<kind>` tell whether a file has passed its check. Each is written once, and stays as
 * long as its file: a copy of the bucket may have taken `started` already, and would hide the file for ever without `checked`.
 */
import type { TargetFile } from './target.js'

/**
 * - `started` precedes the file, and hides it. It is empty if the folder had no backup then.
 * - `progress-<n>` shows that the writer is alive. It has the id of an upload in parts, with which anybody can abort that.
 * - `checked` makes the file count.
 * - `pending` hides a damaged file, also from the release 264c26f. That release writes it before each file, with the id of the upload.
 */
export type MarkerKind = 'started' | `progress-${number}` | 'checked' | 'pending'

const MARKER = /^(.+)\.(started|progress-\d+|checked|pending)$/
/** The release 264c26f overwrites `pending` with one byte after the check. No upload has so short an id. */
const PASSED_BYTES = 1

/** The objects that one write has left. */
export interface Written {
  readonly path: string
  file?: TargetFile
  readonly markers: Map<MarkerKind, TargetFile>
}

export const markerOf = (path: string, kind: MarkerKind): string => `${path}.${kind}`
export const parentOf = (path: string): string => path.slice(0, path.lastIndexOf('/') + 1)
export const isBackup = ({ path }: { readonly path: string }): boolean => path.endsWith('.backup')

/** Puts each file of a listing together with its markers. */
export function writesOf (objects: readonly TargetFile[]): Written[] {
  const writes = new Map<string, Written>()
  for (const object of objects) {
    const [, path = object.path, kind] = MARKER.exec(object.path) ?? []
    const written: Written = writes.get(path) ?? { path, markers: new Map() }
    writes.set(path, written)
    if (kind === undefined) written.file = object
    else written.markers.set(kind as MarkerKind, object)
  }
  return [...writes.values()]
}

/** Returns the files that count, out of all writes under `prefix`. */
export function countedFiles (writes: readonly Written[], prefix: string): TargetFile[] {
  const isPending = ({ markers }: Written): boolean => markers.has('pending') && markers.get('pending')?.bytes !== PASSED_BYTES
  const present = writes.filter(written => written.file !== undefined && !isPending(written))
  const isChecked = ({ markers }: Written): boolean => markers.has('checked') || !markers.has('started')
  const backedUp = new Set(present.filter(written => isBackup(written) && isChecked(written)).map(({ path }) => parentOf(path)))
  // The release 264c26f does not know `started`. It may verify the backup of a dead writer, and then prune all others.
  const isLastLeft = ({ path, markers }: Written): boolean => {
    return markers.get('started')?.bytes !== 0 && parentOf(path).startsWith(prefix) && !backedUp.has(parentOf(path))
  }
  return present.filter(written => isChecked(written) || isLastLeft(written)).flatMap(({ file }) => file ?? [])
}

/** Returns a marker that has the id of the write's upload in parts. */
export function uploadMarkerOf ({ markers }: Written): TargetFile | undefined {
  return [...markers.values()].find(({ bytes }) => bytes > PASSED_BYTES)
}
