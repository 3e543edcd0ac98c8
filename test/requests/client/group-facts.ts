import type { GroupFacts } from '../../../src/wire/index.js'

/** Returns a peer's response to `readGroupFacts`. */
export function groupFacts (clusterId: Uint8Array | undefined, facts: Partial<GroupFacts> = {}): GroupFacts {
  return {
    clusterId: clusterId ?? new Uint8Array(0), configurationIndex: 1, settled: true, voters: [], provisional: false, willingness: 0, rules: '',
    accepts: [], declines: [], absorbed: [], replaced: [], ancestors: [], majorities: [], lastEntries: [], ...facts
  }
}
