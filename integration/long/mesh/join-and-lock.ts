import { MINUTE } from '../../support/mesh/clock.js'
import type { Raft } from '../../../src/index.js'

export interface Joined {
  readonly groups: number
  readonly lockHolders: number
}

/** Lets nodes join one namespace at the same time, and try to take one lock. */
export async function joinAndLock (nodes: ReadonlyArray<Pick<Raft, 'join'>>): Promise<Joined> {
  const signal = AbortSignal.timeout(5 * MINUTE)
  const members = await Promise.all(nodes.map(async node => {
    const cluster = await node.join('/raft/orders')
    const lock = await cluster.tryLock('invoice', { signal })
    return { clusterId: cluster.clusterId, lock }
  }))
  return { groups: new Set(members.map(({ clusterId }) => clusterId)).size, lockHolders: members.filter(({ lock }) => lock !== undefined).length }
}
