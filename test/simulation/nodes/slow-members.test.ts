import { describe, expect, it } from 'vitest'
import { inMacrotask } from './drain.js'
import { runStory } from './everyday/run.js'
import { IDLE_MS } from './platform/deployment.js'
import type { People } from './everyday/people.js'
import type { SimNode } from './sim-node.js'

/** Runs `check` while the responses to a heartbeat take longer than an election timeout. */
async function whileOverloaded (nodes: number, eventMs: number, check: (people: People) => Promise<void>): Promise<void> {
  const run = async (people: People): Promise<void> => {
    await people.start(people.all)
    await people.ready(...people.all)
    const rest = people.overload(people.all, eventMs, eventMs)
    await people.sleep(10_000)
    await check(people)
    rest()
  }
  await inMacrotask(() => runStory({ name: 'an overloaded machine', setting: { nodes, thinkMs: IDLE_MS }, run }, 2))
}

describe('a group on an overloaded machine', () => {
  it('is ready although its members respond late', async () => {
    await whileOverloaded(6, 25, async people => { await people.ready(...people.all) })
  })

  it('is not ready while a voter is paused', async () => {
    let outcome = ''
    await whileOverloaded(3, 25, async people => {
      const leader = people.leader() as SimNode
      const paused = people.all.find(node => node !== leader) as SimNode
      people.pause(paused)
      outcome = await people.handle(leader).ready({ timeout: 30_000 }).then(() => 'ready', (error: Error) => error.message)
      people.resume(paused)
    })
    expect(outcome).toMatch(/no voter may fail now: node \S+( \S+)? does not answer$/)
  })
})
