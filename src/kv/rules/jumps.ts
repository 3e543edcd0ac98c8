/** A restore, a recovery or a merge. Programs may hold numbers from another group, which mean nothing in this one. */
export interface Jump {
  /** Revision of the command that has made the jump. */
  readonly from: number
  /** Revision after that command. In a merge, it equals `from`. */
  readonly to: number
  /** No version of the other group has reached this number. */
  readonly floor: number
}
