import { afterEach, describe, expect, it, vi } from 'vitest'
import { Raft } from '../../../../src/raft/raft.js'
import { inMacrotask } from '../drain.js'
import { isMajority } from './majority.js'
import { everydayDigest, runStory } from './run.js'
import { stories } from './stories.js'
import type { Story } from './story.js'

const tell = async (story: Story): Promise<unknown> => await inMacrotask(() => runStory(story, 1))

describe('ordinary life', () => {
  for (const story of stories.filter(({ isSlow }) => isSlow !== true)) it(story.name, async () => { await tell(story) })

  it('runs identically with the same seed', async () => {
    for (const seed of [1, 6]) expect(await inMacrotask(() => everydayDigest(seed))).toBe(await inMacrotask(() => everydayDigest(seed)))
  })
})

describe('the checks of ordinary life', () => {
  afterEach(() => { vi.restoreAllMocks() })

  const threeNodes = { setting: { nodes: 3, founded: [[0, 1, 2]] } }

  it('notice a majority of voters that cannot write', async () => {
    const story: Story = {
      ...threeNodes,
      name: 'the leader dies, and nobody stands for election',
      run: async people => {
        await people.start(people.all)
        await people.ready(...people.all)
        vi.spyOn(Raft.prototype, 'tick').mockImplementation(() => {})
        await people.kill(people.leader() ?? people.node(0))
        await people.sleep(30_000)
      }
    }
    await expect(tell(story)).rejects.toThrow('a majority of the voters that is up can always write again')
  })

  it('expect nothing of a minority, unless people have only done what is safe', async () => {
    const story = (isSafe: boolean): Story => ({
      ...threeNodes,
      name: 'two of three nodes are away',
      run: async people => {
        const [a, b] = people.all
        await people.start(people.all)
        await people.ready(...people.all)
        people.expectsService = isSafe
        await people.kill(a)
        await people.kill(b)
        await people.sleep(30_000)
        await people.start([a, b])
      }
    })
    await tell(story(false))
    await expect(tell(story(true))).rejects.toThrow('ordinary life does not stop the group')
  })

  it('notice a second group', async () => {
    const story: Story = {
      name: 'two nodes that were not told of each other',
      setting: { nodes: 2, entries: () => [] },
      run: async people => {
        await people.start(people.all)
        await people.sleep(60_000)
      }
    }
    await expect(tell(story)).rejects.toThrow('no group is founded by accident')
  })
})

describe('a majority', () => {
  const all = (): boolean => true

  it('is more than half of both halves of a joint configuration', () => {
    const up = (...some: number[]) => (voter: number): boolean => some.includes(voter)
    expect(isMajority([[1, 2, 3], []], up(1, 2), all)).toBe(true)
    expect(isMajority([[1, 2, 3, 4], []], up(1, 2), all)).toBe(false)
    expect(isMajority([[1, 2, 3], [3, 4, 5]], up(1, 2, 4), all)).toBe(false)
    expect(isMajority([[1, 2, 3], [3, 4, 5]], up(1, 3, 4), all)).toBe(true)
  })

  it('contains only voters that can reach each other', () => {
    const apart = (...pairs: string[]) => (a: number, b: number): boolean => !pairs.includes([a, b].sort().join('-'))
    expect(isMajority([[1, 2, 3], []], all, apart('1-2'))).toBe(true)
    expect(isMajority([[1, 2, 3], []], all, apart('1-2', '1-3', '2-3'))).toBe(false)
  })
})
