/** How far a member has come that is far behind its group. */
export interface CatchUpProgress {
  /**
   * - `waiting`: it needs a snapshot, and the leader has not begun to build or send it
   * - `building`: the leader builds the snapshot. `done` counts bytes before compression
   * - `receiving`: `done` and `total` count the chunks of the snapshot. For the key-value store, `total` may be an estimate
   * - `reading`: its state machine reads the snapshot. `done` and `total` count bytes before compression
   * - `applying`: it applies the log. `done` and `total` are log indexes
   */
  readonly phase: 'waiting' | 'building' | 'receiving' | 'reading' | 'applying'
  /** The work that is done in this phase. 0 if that is not known. */
  readonly done: number
  /** The value of `done` at the end of this phase. Absent if it is not known. */
  readonly total?: number | undefined
  /** Set while it waits because the snapshot does not fit on its disk. Only the member itself knows that. */
  readonly lacksRoom?: boolean | undefined
}

/** The reason that probes and `ready()` give for a new member whose disk is full. */
export const NO_ROOM_TO_JOIN = 'this node cannot join, because its disk is full'

/** Describes the progress for people. The text names no peer and no namespace, so that every probe may show it. */
export function describeCatchUp ({ phase, done, total, lacksRoom }: CatchUpProgress): string {
  if (lacksRoom === true) return 'the snapshot does not fit on its disk, which needs its reserve plus twice the data: enlarge the disk'
  const part = total === undefined || total === 0 ? '' : `: ${Math.floor(100 * done / total)} %`
  switch (phase) {
    case 'waiting': return 'waiting for a snapshot'
    case 'building': return `the leader is building a snapshot: ${Math.floor(done / 1e6)} MB so far`
    case 'receiving': return `receiving a snapshot${part}`
    case 'reading': return `reading the snapshot${part}`
    case 'applying': return `applying the log: ${done} of ${total} entries`
    // The command line may ask a node of a newer version.
    default: return phase
  }
}

/** Adds the progress, if there is any, to the reason for a wait. */
export function withCatchUp (why: string, progress: CatchUpProgress | undefined): string {
  return progress === undefined ? why : `${why} (${describeCatchUp(progress)})`
}
