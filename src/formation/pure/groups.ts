import { hex } from '../../base/bytes.js'
import type { Contact } from './contacts.js'
import type { Proposal } from './proposal.js'
import type { MemberId } from '../../raft/types.js'

/** An existing group, and peers that are its members. */
export type Group = readonly [clusterId: Uint8Array, via: readonly string[]]

/** Returns the groups that these contacts are members of, sorted by cluster id. */
export function groupsOf (contacts: readonly Contact[]): Group[] {
  const groups = new Map<string, string[]>()
  for (const { peer, view: { clusterId } } of contacts) {
    if (clusterId === undefined) continue
    const id = hex(clusterId)
    groups.set(id, [...groups.get(id) ?? [], peer])
  }
  return [...groups].sort(([a], [b]) => a < b ? -1 : 1).map(([id, via]) => [new Uint8Array(Buffer.from(id, 'hex')), via])
}

/** Returns the founder sets without this node that others have promised and that are not founded yet. */
export function rivalSets (self: MemberId, contacts: readonly Contact[]): Proposal[] {
  return contacts.flatMap(({ view: { clusterId, record: { promise } } }) => {
    return clusterId === undefined && promise !== undefined && !promise.founders.includes(self) ? [promise] : []
  })
}

export function sameBytes (a: Uint8Array | undefined, b: Uint8Array): boolean { return a !== undefined && Buffer.compare(a, b) === 0 }
