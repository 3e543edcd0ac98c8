import { BACKUP_ROWS } from './backup-rows.js'
import { assignmentsOf, nameIn, PLACEMENTS, PLANNED, WORK } from './directory.js'
import type { Placement } from './directory.js'

const PREFIXES = [PLANNED, WORK, BACKUP_ROWS, assignmentsOf('').slice(0, -1)]

/**
 * Returns whether a pool needs to write a row of its directory to get out of a shortage of disk space. This holds for all its rows, except
 * for the placement of a new name.
 */
export function isBookkeeping (key: Uint8Array, value: Uint8Array): boolean {
  const name = nameIn(key, '')
  if (!name.startsWith(PLACEMENTS)) return PREFIXES.some(prefix => name.startsWith(prefix))
  try {
    const { state, id } = JSON.parse(new TextDecoder().decode(value)) as Placement
    return state !== 'creating' || id !== undefined
  } catch {
    // No node of a pool has written this.
    return false
  }
}
