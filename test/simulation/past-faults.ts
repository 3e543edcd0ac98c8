export interface PastFault {
  readonly suite: string
  readonly seed: number
  /** Describes the fault in one sentence. */
  readonly fault: string
}

/**
 * Seeds that have found a fault in the product or in the simulation, and that no test runs. A run with `--minutes` begins with them. A change of
 * the sources can change the events of a seed, so a fault in the product needs a test of its own too.
 */
export const pastFaults: readonly PastFault[] = [
  { suite: 'core', seed: 1_758_920_585, fault: 'An oracle expected a leader to step down while very late replies still reached it' },
  { suite: 'reads', seed: 1_758_919_356, fault: 'An oracle rejected a lease that had begun two configurations earlier' },
  { suite: 'nodes', seed: 75, fault: 'A founder whose store had failed started an election from a timer, which ended the process' },
  { suite: 'nodes', seed: 703, fault: 'A removed member asked only the leader of another group with the same name' },
  { suite: 'nodes', seed: 832, fault: 'A follower that had more entries than its leader knew of was offered a snapshot for ever' },
  { suite: 'nodes', seed: 9_050, fault: 'A member with an abandoned configuration asked for ever whether it had been removed' },
  { suite: 'nodes', seed: 213_091, fault: 'A learner that missed the message that makes its group quiet had no leader until the next write' },
  { suite: 'nodes', seed: 225_581, fault: 'Another learner had no leader after it missed that message' },
  { suite: 'nodes', seed: 243_872, fault: 'The linearizability checker tried only one of two concurrent deletions, and rejected a good history' },
  { suite: 'nodes', seed: 500_244, fault: 'An oracle took a late write of a slow disk for a commit index that had fallen' },
  { suite: 'nodes', seed: 500_556, fault: 'The last checks did not wait for a removal that began before the healing' },
  { suite: 'nodes', seed: 701_058, fault: 'An oracle learned of a change later than reads did, and rejected a valid permit' },
  { suite: 'nodes', seed: 820_216, fault: 'The simulation wiped a disk during the removal of another voter, which no group survives' },
  { suite: 'streams', seed: 1_760_328_378, fault: 'The last check asked a member that was behind for its history, in a loop without a pause' },
  { suite: 'floods', seed: 10, fault: 'An oracle blamed the flood for a transfer by the leader balancer' },
  { suite: 'operator', seed: 142, fault: 'A group stayed in the list of other groups after its merge, so its clients never followed' },
  { suite: 'operator', seed: 171, fault: 'A request that waited while its member gave way was served by the other group, which delivered a finished job again' }
]
