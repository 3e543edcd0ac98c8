import { emptyRecord } from '../formation/index.js'
import { MAX_POLICY_LENGTH } from '../raft/configuration.js'
import { policyOf } from './policy-edits.js'
import { encodePolicy } from './policy.js'
import type { GroupRecord, StewardPorts } from '../formation/index.js'

/** Stores what a group remembers of its members in its policy, which is replicated with the list of members. */
export const membershipRecords: StewardPorts['records'] = {
  read: configuration => policyOf(configuration).record ?? emptyRecord,
  write: (configuration, record) => {
    const policy = policyOf(configuration)
    // If a long list of rights leaves too little room, the absences are dropped first, because the leader will notice them again.
    const choices: readonly GroupRecord[] = [record, { ...record, absent: {} }, emptyRecord]
    const texts = choices.map(choice => encodePolicy({ ...policy, record: choice }))
    return texts.find(text => text.length <= MAX_POLICY_LENGTH) ?? encodePolicy(policy)
  }
}
