import { afterEach, describe, expect, it, vi } from 'vitest'
import { storyOf } from './run.js'
import { inMacrotask } from '../drain.js'
import { EverydayWorld } from '../everyday/everyday-world.js'
import { runStory } from '../everyday/run.js'
import { Routers } from '../routers.js'
import { identities } from '../sim-components.js'
import { PeerExchange } from '../../../../src/mesh/peers/peer-exchange.js'
import type { Neighbourhood } from './neighbourhood.js'
import type { People } from '../everyday/people.js'
import type { Story } from '../everyday/story.js'

const together = (...nodes: number[]): Neighbourhood['homes'] => nodes.map(node => ({ node, startMs: 0 }))
const three: Neighbourhood = { server: 0, homes: together(1, 2, 3), serverHosts: false, expects: false, timeoutMs: 1_500, relayAtOnce: false, trials: 0 }
const tell = async (story: Story): Promise<unknown> => await inMacrotask(() => runStory(story, 1))
const failing = async (drawn: Neighbourhood): Promise<unknown> => await inMacrotask(() => new EverydayWorld(1, storyOf(drawn)).run())

describe('homes that cannot dial each other', () => {
  afterEach(() => { vi.restoreAllMocks() })

  it('wait, say why, and form one group when their bootstrap node becomes a relay', async () => { await tell(storyOf(three)) })

  it('form one group with a public member, although a home has the lowest peer id', async () => {
    const server = identities[0].peerId.toString() > identities[1].peerId.toString() ? 0 : 1
    await tell(storyOf({ ...three, server, homes: together(1 - server, 2), serverHosts: true }))
  })

  it.each<[string, (people: People) => Promise<void>]>([
    ['disconnects', async people => { await people.kill(people.node(2)) }],
    ['leaves the namespace', async people => {
      await people.handle(people.node(2)).close()
      people.outsiders.add(people.node(2))
    }]
  ])('wait for a peer only until it %s', async (name, goAway) => {
    await tell({
      name,
      setting: { nodes: 3, entries: machine => machine === 0 ? [] : [0], homes: [1, 2], plain: [0], join: { bootstrap: { timeout: 1_000 } } },
      run: async people => {
        await people.start(people.all)
        await people.sleep(10_000)
        expect(people.leader()).toBeUndefined()
        await goAway(people)
        await people.until('the other one founds a group', 5_000, () => people.leader() === people.node(1))
      }
    })
  })

  it('found several groups if their bootstrap node names nobody, and the oracle notices', async () => {
    vi.spyOn(PeerExchange.prototype, 'witness').mockResolvedValue([])
    await expect(failing(three)).rejects.toThrow('no group is founded by accident')
  })

  it('are noticed if they promise more than their only relay allows', async () => {
    vi.spyOn(Routers.prototype, 'hasPath').mockReturnValue(true)
    vi.spyOn(Routers.prototype, 'relayOf').mockReturnValue(undefined)
    await expect(failing({ ...three, relayAtOnce: true })).rejects.toThrow('a path through a relay dies with it')
  })
})
