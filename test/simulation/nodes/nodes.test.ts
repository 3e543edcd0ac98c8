import { afterEach, describe, expect, it, vi } from 'vitest'
import { COMMAND_SET } from '../../../src/base/command-set.js'
import { ConfigurationHistory } from '../../../src/raft/configuration-history.js'
import { RaftLog } from '../../../src/raft/log.js'
import { RaftState } from '../../../src/raft/state.js'
import { inMacrotask } from './drain.js'
import { NodeOracle, Violation } from './oracle.js'
import { drawPlan } from './plan.js'
import { runNodes, traceDigest } from './run.js'
import { SimDisk } from './sim-disk.js'
import { hostOf, Triangle } from './triangle.js'
import { World } from './world.js'
import { collectGarbage } from '../../support/collect-garbage.js'
import { Random } from '../random.js'
import type { FaultKind } from './plan.js'
import type { SimNode } from './sim-node.js'
import type { GroupHandle } from '../../../src/engine/index.js'
import type { NamespaceHost } from '../../../src/member/namespace-host.js'

/** Fails when a member has applied more than three entries. */
class AppliesNoMoreThan extends NodeOracle {
  readonly name = 'nobody applies much'
  override applied (node: SimNode, _host: NamespaceHost, _from: number, index: number): void {
    if (index > 3) this.fail(`${node.name} applied ${index}`)
  }
}

describe('whole nodes with faults', () => {
  it('run identically with the same seed', async () => {
    const digests = async (): Promise<number[]> => await Promise.all([1, 6].map(async seed => await inMacrotask(() => traceDigest(seed))))
    const once = await digests()
    expect(await digests()).toEqual(once)
    expect(new Set(once).size).toBe(once.length)
  })

  it('leave nothing in memory, so that a worker can run thousands of seeds', async () => {
    const world = await inMacrotask(() => {
      const ended = new World(6, {})
      ended.run()
      return new WeakRef(ended)
    })
    await expect.poll(() => {
      collectGarbage()
      return world.deref() !== undefined
    }, { timeout: 20_000 }).toBe(false)
  })

  it('that break a promise are reported with their seed and a smaller failing run', async () => {
    const failing = inMacrotask(() => runNodes(1, { oracles: world => [new AppliesNoMoreThan(world)] }))
    await expect(failing).rejects.toThrow(
      /nobody applies much: n\d applied \d+[^]*npm run test:sim -- --suite nodes --seed 1[^]*Made smaller in \d+ runs: \d nodes, 1 groups, 1 clients, 1 keys, \d+ ms of no faults/
    )
  })
})

describe('the oracles for whole nodes', () => {
  afterEach(() => { vi.restoreAllMocks() })

  it('notice a commit index that decreases', async () => {
    vi.spyOn(RaftLog.prototype, 'commitTo').mockImplementation(function (this: RaftLog, index) {
      if (index <= this.lastIndex) this.commit = index
    })
    expect(await isSeen('commit never regresses', {})).toBe(true)
  })

  it('notice a second membership change before the first one is committed', async () => {
    vi.spyOn(RaftState.prototype, 'configurationPending', 'get').mockReturnValue(false)
    expect(await isSeen('configuration safety', { remove: 50, transfer: 100 }, 5)).toBe(true)
  })

  it('notice a member that starts although its disk lost data', async () => {
    vi.spyOn(SimDisk.prototype, 'loseBlock').mockReturnValue({ kept: [], forgets: ['/raft/n1'], lacks: [] })
    expect(await isSeen('nobody goes on without its memory', { lostBlock: 50 })).toBe(true)
  })

  it('notice a configuration that stays in force after its entry was removed', async () => {
    await inMacrotask(loseConfiguration)
    vi.spyOn(ConfigurationHistory.prototype, 'truncate').mockImplementation(() => {})
    await expect(inMacrotask(loseConfiguration)).rejects.toMatchObject({ oracle: 'configuration safety' })
  })
})

/** A leader that is cut off stores a change of the members. The next leader overwrites that entry. */
function loseConfiguration (): void {
  const triangle = new Triangle()
  const { leader, between, cutOff, world } = triangle
  const group = hostOf(leader).group as GroupHandle
  // Otherwise the next leader raises it, and its configuration hides the lost one.
  triangle.until('the group has the newest command set', () => group.status().committedConfiguration.commandSet === COMMAND_SET)
  triangle.await('the leader commits in its term', async () => await hostOf(leader).cluster.set('k', 'old'))
  for (const other of [between, cutOff]) triangle.cut(leader, other, true)
  const change = group.changeMembers([{ op: 'add-learner', member: (hostOf(cutOff).group as GroupHandle).self }]).catch((error: Error) => error)
  triangle.until('the others have a new leader', () => hostOf(between).leading || hostOf(cutOff).leading)
  triangle.await('they write', async () => await triangle.cluster.set('k', 'new'))
  world.mesh.healAll()
  triangle.until('the old leader follows', () => hostOf(leader).state === 'follower' && hostOf(leader).leader !== undefined)
  triangle.await('it catches up', async () => await hostOf(leader).cluster.barrier())
  expect(triangle.await('the change fails', async () => await change)).toBeInstanceOf(Error)
}

/**
 * Returns whether one of a few seeds breaks this promise, with the given rates of faults. Other promises may break first. `first`: a seed that
 * breaks it, to save time. If the code has changed since, the search goes on from there.
 */
async function isSeen (promise: string, faults: Partial<Record<FaultKind, number>>, first = 1): Promise<boolean> {
  for (let seed = first; seed < first + 80; seed++) {
    const broken = await inMacrotask(() => {
      const { every } = drawPlan(new Random(seed))
      try {
        new World(seed, { plan: { every: { ...every, ...faults } } }).run()
        return undefined
      } catch (error) {
        if (error instanceof Violation) return error.oracle
        throw error
      }
    })
    if (broken === promise) return true
  }
  return false
}
