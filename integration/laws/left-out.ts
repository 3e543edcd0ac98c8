/** The methods and options that no step of the laws draws, by the reason. */
export const LEFT_OUT: Record<string, readonly string[]> = {
  'They change or show the members. The simulation draws those changes beside its workloads.': [
    'MemberOperations', 'Client.exchangePeers', 'Client.joinVoter', 'Client.leave', 'Client.members', 'Client.peers', 'Cluster.joinVoter',
    'Cluster.leave'
  ],
  'They report on the group or wait for it, and touch no data of a program.': [
    'Client.ready', 'Client.stats', 'Cluster.ready(onProgress)', 'Cluster.state', 'Cluster.stats', 'Cluster.waitForLeader', 'VerifyOperations'
  ],
  'They decide which calls are refused, and not what a call does. The tests of rights and of quotas walk all commands.': [
    'PolicyOperations', 'Client.policy', 'Cluster.policy', 'QuotaOperations', 'Cluster.localQuota'
  ],
  'They need a state machine of the program, whose namespace has no keys or recipes.': [
    'Client.apply', 'Client.query', 'Cluster.apply', 'Cluster.query', 'Cluster.raiseMachineVersion'
  ],
  'They end a handle, as each restart of the laws does, or the data of a whole namespace.': [
    'Client.close', 'Cluster.close', 'Cluster.dropSetAside', 'DeletionOperations'
  ],
  'They choose the route of a write, and no result of a queue depends on it. The writes of keys draw them.': ['(forward)', '(peer)']
}
