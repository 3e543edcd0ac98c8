/**
 * Counters since the start, over all links. They help to debug raftmesh, and are not for programs.
 *
 * @hidden
 */
export interface LinkCounters {
  /** Number of sends. Each contains one frame or more. */
  sends: number
  framesOut: number
  bytesOut: number
  framesIn: number
  bytesIn: number
  messagesIn: number
  messagesOut: number
  /** Messages dropped because no lane was open or opening. */
  droppedNoLink: number
  /** Messages dropped because a queue was full, or because the message alone was too large for a frame. */
  droppedFull: number
  /** Messages that could not be encoded. If this is not 0, there is a bug. */
  unencodable: number
  /** Received messages of kinds that this version does not know. */
  unknownKinds: number
  /** Streams closed because of an invalid frame. */
  malformed: number
  /** Sealed boxes sent. */
  sealedOut: number
  /** Sealed boxes received and opened. */
  sealedIn: number
  /** Boxes and frames dropped because they were not sealed with a key that this node uses for the group. */
  sealRefused: number
  /** Streams closed because a sealed box could not be opened, or was repeated or out of order. */
  sealBroken: number
  /** Messages of encrypted groups dropped because the peer does not support encryption. */
  droppedUnsealed: number
  /** Streams that this node refused. */
  refusalsOut: number
  /** Streams that peers refused. */
  refusalsIn: number
  lanesOpened: number
  lanesLost: number
  dials: number
  dialFailures: number
  /** How often a peer was declared down because it sent nothing. */
  silences: number
  /** How often the connections to a peer were closed because it sent nothing. */
  abandoned: number
  snapshotsOut: number
  snapshotsIn: number
}

export interface LinkStats extends LinkCounters {
  readonly links: number
  readonly up: number
  readonly queuedBytes: number
}

export function linkCounters (): LinkCounters {
  return {
    sends: 0, framesOut: 0, bytesOut: 0, framesIn: 0, bytesIn: 0, messagesIn: 0, messagesOut: 0,
    droppedNoLink: 0, droppedFull: 0, unencodable: 0, unknownKinds: 0, malformed: 0,
    refusalsOut: 0, refusalsIn: 0, lanesOpened: 0, lanesLost: 0, dials: 0, dialFailures: 0,
    silences: 0, abandoned: 0, snapshotsOut: 0, snapshotsIn: 0, sealedOut: 0, sealedIn: 0, sealRefused: 0, sealBroken: 0, droppedUnsealed: 0
  }
}
