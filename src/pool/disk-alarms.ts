import { mebibytes } from '../base/values.js'
import type { NodeRecord, Presence } from '../addons/pool/directory.js'

/** Returns the alarms for the disk and the copies of one node. `presence` is undefined while the node is down. */
export function diskAlarms (peer: string, { name = peer, failure }: NodeRecord, presence: Presence | undefined): string[] {
  if (presence === undefined) {
    if (failure === undefined) return []
    return [`The store of node ${name} has failed (${failure}). Its copies do not count. Mend its disk and restart it, or drain it`]
  }
  const { diskStalled, disk, failed = [], failedCount = 0 } = presence
  const alarms: string[] = []
  if (diskStalled === true) alarms.push(`The disk of node ${name} does not finish its writes, so its copies do not count. Check that disk`)
  if (disk !== undefined && disk.state !== 'ok') {
    alarms.push(`The disk of node ${name} is ${disk.state === 'full' ? 'full' : 'short of space'}: it has ${mebibytes(disk.freeBytes)} ` +
      `free, and its reserve is ${mebibytes(disk.reserveBytes)}. Enlarge it, delete data, or add a node with room`)
  }
  if (failedCount > 0) {
    alarms.push(`${failedCount === 1 ? 'A copy has' : `${failedCount} copies have`} failed on node ${name} ("${failed[0]}": ` +
      `${presence.failure ?? ''}). The pool replaces a copy that does not recover, if another node can take it`)
  }
  return alarms
}
