import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { NAMESPACE as namespace } from './settings.js'
import { partitionsMissing } from './proxy-network.js'
import { World } from './world.js'
import type { Member } from './member.js'
import type { ClusterStats } from '../../src/index.js'

describe.skipIf(partitionsMissing !== undefined)('a broken connection between two of three nodes', () => {
  let world: World
  beforeAll(async () => { world = await World.create({ network: 'proxy', nodes: 3, clients: 0, print: () => {} }) })
  afterAll(async () => {
    await world[Symbol.asyncDispose]()
    await world.removeFiles()
  })

  it('the node that cannot reach the leader reads and writes through the third node until the connection works again', async () => {
    const leader = world.leader as Member
    const [cutOff, between] = world.members.filter(member => member !== leader)
    const mend = await world.network.cut([{ from: leader.name, to: cutOff.name }, { from: cutOff.name, to: leader.name }])
    const stats = async (): Promise<ClusterStats> => await cutOff.child.call('stats', { namespace })
    await expect.poll(async () => (await stats()).leader, { timeout: 30_000 }).toBeUndefined()
    // Requests time out after two seconds here. A busy machine may need longer to find the third member.
    await expect.poll(async () => await cutOff.child.call('set', { namespace, key: 'k', value: 'v' }).catch((error: Error) => error.message), { timeout: 30_000 }).toHaveProperty('revision')
    expect(await cutOff.child.call('get', { namespace, key: 'k' })).toBe('v')
    expect((await stats()).servedThrough).toBe(between.peer)
    await mend()
    await expect.poll(async () => (await stats()).leader, { timeout: 30_000 }).toBeDefined()
    expect((await stats()).servedThrough).toBeUndefined()
    await expect.poll(async () => await cutOff.child.call('set', { namespace, key: 'k', value: 'w' }).catch((error: Error) => error.message), { timeout: 30_000 }).toHaveProperty('revision')
  })
})
