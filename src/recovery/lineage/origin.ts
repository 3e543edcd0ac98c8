/** An earlier group of the same name. */
export interface Predecessor {
  /** In hex. */
  readonly clusterId: string
  /** Its last log index that the restored group knows. Absent if a pool has ended the group, so that it cannot have gone on. */
  readonly index?: number | undefined
  /** Time of that entry in ms since 1970, by its leader's clock. Only a recovery records it, from command set 12 on. */
  readonly time?: number | undefined
}

/** Says where a restored or recovered group came from. It is in the group's policy, and in the manifest of its backups. */
export interface GroupOrigin {
  /** `copy`: a restore under another name. */
  readonly kind: 'restore' | 'recovery' | 'copy'
  /** Cluster id of the group whose data it got. */
  readonly from: string
  /** Time of the restore or recovery in ms since 1970. Only the founder may compare it with its clock. */
  readonly at: number
  /** Peer id of the node whose disk was recovered. Absent for the other kinds, and before command set 11. */
  readonly founder?: string | undefined
  /** The most recent one first. */
  readonly predecessors: readonly Predecessor[]
}

const MAX_PREDECESSORS = 8

/** The data from which a restored group is made: its group, its last log index, and that group's own origin. */
export interface OriginSource extends Predecessor { readonly index: number, readonly origin?: GroupOrigin | undefined }

/** Returns the origin of a new group. `ended`: the groups that its pool has ended, the most recent one last. */
export function newOrigin (kind: GroupOrigin['kind'], source: OriginSource, at: number, ended: readonly string[] = []): GroupOrigin {
  const { clusterId: from, index, time, origin } = source
  const last = { clusterId: from, index, ...kind === 'recovery' ? { time } : {} }
  const ancestors = kind === 'copy' ? [] : [last, ...origin?.predecessors ?? []]
  const all = [...ended.toReversed().map(clusterId => ({ clusterId })), ...ancestors.filter(({ clusterId }) => !ended.includes(clusterId))]
  return { kind, from, at, predecessors: all.slice(0, MAX_PREDECESSORS) }
}

export function isGroupOrigin (value: unknown): value is GroupOrigin {
  const { kind, from, at, founder = '', predecessors } = Object(value) as Record<string, unknown>
  const isKind = kind === 'restore' || kind === 'recovery' || kind === 'copy'
  return isKind && isClusterId(from) && Number.isFinite(at) && typeof founder === 'string' &&
    Array.isArray(predecessors) && predecessors.length <= MAX_PREDECESSORS && predecessors.every(isPredecessor)
}

export const isClusterId = (value: unknown): value is string => typeof value === 'string' && /^[0-9a-f]{1,128}$/.test(value)

function isPredecessor (value: unknown): boolean {
  const { clusterId, index = 0, time = 0 } = Object(value) as Record<string, unknown>
  return isClusterId(clusterId) && [index, time].every(number => Number.isSafeInteger(number) && (number as number) >= 0)
}
