const REJOIN = 'run "raftmesh leave --force" on this node and restart it: its data is set aside, and it joins as a new member'
const UNPROVEN = 'This member believes no peer that it does not know, and no member that it knows can confirm that. ' +
  'They may have been replaced while this node was away.'

/** Texts for people, about a member that cannot get back to its group by itself. */
export const STRANDED = {
  removed: 'The voters that this member knows are gone. ' +
    `Other peers say that the group continues without this member, but none of them can prove it. If it is true, ${REJOIN}`,

  unknownLeader: (peer: string): string => `This member reaches node ${peer}, which says that it leads the group. ${UNPROVEN} ` +
    `If that node is yours, ${REJOIN}. Do not use "raftmesh recover" while the group runs`,

  // The group may need this member's vote, and only a leader could admit it again.
  unknownMember: (peer: string): string => `This member reaches node ${peer}, which says that it is a new member of the group. ` +
    `${UNPROVEN} No leader responds, so keep the data of this node. If that node is yours, run "raftmesh status" there, and start the ` +
    'voters that it misses',

  silentLeader: (peer: string): string => `The leader, node ${peer}, responds to requests, but this member does not follow it. ` +
    'Check the logs and disks of both nodes, and restart this one'
}
