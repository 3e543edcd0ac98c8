import { afterEach, describe, expect, it, vi } from 'vitest'
import { Cluster } from '../../../../src/member/cluster.js'
import { whyNotServing } from '../../../../src/node/readiness/node-readiness.js'
import { inMacrotask } from '../drain.js'
import { runStory } from '../everyday/run.js'
import { FREE } from '../sim-storage.js'
import { IDLE_MS } from './deployment.js'
import { storyOfDeployment } from './platform.js'
import type { Deployment, Step } from './deployment.js'
import type { People } from '../everyday/people.js'
import type { SimNode } from '../sim-node.js'

const pace = { probeMs: 100, gapMs: 0, downMs: 0, restMs: 0 }

async function deploy (nodes: number, steps: readonly Step[], more: Partial<Deployment> = {}, seed = 1): Promise<void> {
  await inMacrotask(() => runStory(storyOfDeployment({ nodes, thinkMs: IDLE_MS, pace, steps, ...more }), seed))
}

describe('a member with a frozen disk', () => {
  it('does not repeat the number of a leader that has stepped down', async () => {
    let claims: unknown[] = []
    const run = async (people: People): Promise<void> => {
      await people.start(people.all)
      await people.ready(...people.all)
      const leader = people.leader() as SimNode
      const frozen = [leader, people.all.find(node => node !== leader) as SimNode]
      for (const { disk } of frozen) disk.stall(60_000)
      await people.sleep(12_000)
      claims = people.all.map(node => people.handle(node).stats().faultTolerance)
      for (const { disk } of frozen) disk.heal()
    }
    await inMacrotask(() => runStory({ name: 'two disks freeze', setting: { nodes: 3, founded: [[0, 1, 2]] }, run }, 1))
    expect(claims).toEqual([-1, -1, -1])
  })
})

describe('an orderly stop', () => {
  async function stop (nodes: number, run: (people: People, leader: SimNode, others: SimNode[]) => Promise<void>, seed = 1, later = 0): Promise<void> {
    const setting = { nodes, founded: [Array.from({ length: nodes }, (_, i) => i)], thinkMs: IDLE_MS, later }
    await inMacrotask(() => runStory({
      name: 'a node stops',
      setting,
      run: async people => {
        await people.start(people.all)
        await people.ready(...people.all)
        const leader = people.leader() as SimNode
        await run(people, leader, people.all.filter(node => node !== leader))
      }
    }, seed))
  }

  it.each(['leader', 'follower'])('of a %s gives its vote to a replacement that starts later, so that a crash may follow', async role => {
    let voters = 0
    await stop(3, async (people, leader, [follower, other]) => {
      const [stopping, crashing] = role === 'leader' ? [leader, follower] : [follower, leader]
      await people.stop(stopping)
      await people.sleep(2_000)
      const replacement = people.newcomer()
      people.introduce(replacement, other)
      await people.start(replacement)
      await people.until('the probe passes', 5_000, () => whyNotServing(people.handle(replacement)) === undefined)
      await people.sleep(1_000)
      voters = [crashing, other, replacement].filter(node => people.isVoter(node)).length
      await people.kill(crashing)
      await people.writeAtLast(replacement, 10_000)
      await people.start([stopping, crashing])
    }, 1, 1)
    expect(voters).toBe(3)
  })

  it.each([1, 2, 3, 4])('of a leader passes over the voters whose disks are short or full (seed %i)', async seed => {
    const leaders: Array<string | undefined> = []
    let roomy: string[] = []
    await stop(5, async (people, leader, others) => {
      const [full, short, ...rest] = people.random.shuffle(others)
      roomy = rest.map(({ name }) => name)
      full.freeBytes = FREE.full
      short.freeBytes = FREE.short
      await people.sleep(7_000)
      for (const node of others) people.handle(node).addEventListener('leader', () => { if (people.handle(node).isLeader()) leaders.push(node.name) })
      await people.stop(leader)
      full.freeBytes = short.freeBytes = FREE.ok
      await people.start(leader)
    }, seed)
    expect(roomy).toContain(leaders[0])
  })

  it('of a leader does not wait for a successor whose voters stop too', async () => {
    const steps: Step[] = [{ what: 'scale', to: 3, reuses: true }, { what: 'blue-green' }, { what: 'restart of all', startGapMs: 500 }]
    // The platform fails the run if a stop takes too long. With this seed, the last voter stops during the election.
    await expect(deploy(7, steps, { thinkMs: 500, pace: { ...pace, probeMs: 5, gapMs: 50 } }, 200_775)).resolves.toBeUndefined()
  })

  it('waits for the response to a write that the member has forwarded', async () => {
    let outcome = 'none'
    await stop(3, async (people, leader, [stopping, other]) => {
      for (const { disk } of [leader, other]) disk.stall(300)
      people.writeOnce(stopping).then(() => { outcome = 'written' }, (error: Error) => { outcome = error.name })
      await people.sleep(50)
      await people.stop(stopping)
      await people.start(stopping)
    })
    expect(outcome).toBe('written')
  })
})

describe('the number of voters that may fail', () => {
  it('is right on all members although two reports of the leader overtake each other', async () => {
    const steps: Step[] = [{ what: 'scale', to: 3, reuses: true }, { what: 'scale', to: 5, reuses: true }]
    await deploy(5, steps, { thinkMs: 3_000, pace: { ...pace, probeMs: 5 } }, 6_098)
  })

  it('is right on all members while a change of the voters cannot commit', async () => {
    const steps: Step[] = [{ what: 'scale', to: 4, reuses: true }, { what: 'trial', causes: ['cut pair', 'pause', 'frozen disk'], kills: true }]
    await deploy(6, steps, { thinkMs: 3_000, pace: { ...pace, gapMs: 1_000, restMs: 4_000 } }, 6_138)
  })
})

describe('the checks of a platform', () => {
  afterEach(() => { vi.restoreAllMocks() })

  /** Makes all members say the same number, whatever happens. */
  function claim (faultTolerance: number): void {
    const { stats } = Cluster.prototype
    vi.spyOn(Cluster.prototype, 'stats').mockImplementation(function (this: Cluster) { return { ...stats.call(this), faultTolerance } })
  }

  it('notice a group that promises too much', async () => {
    claim(1)
    await expect(deploy(3, [{ what: 'trial', causes: ['cut pair'], kills: true }])).rejects.toThrow('as many may fail as the group says')
  })

  it('notice an alarm without a cause', async () => {
    claim(0)
    await expect(deploy(3, [])).rejects.toThrow('an alarm ends with its cause')
  })
})
