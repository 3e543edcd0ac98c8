import type { Setting, Story } from './story.js'
import type { People } from './people.js'
import type { SimNode } from '../sim-node.js'

/** How the first nodes start. */
export interface Opening {
  readonly order: 'at once' | 'one by one' | 'in two phases' | 'the first one last'
  /** Time between two starts or two phases, in ms. */
  readonly pauseMs: number
  /** Mean time that each event takes on a busy machine that all nodes share, in ms. 0 means that no node is busy. */
  readonly load: number
}

/** An action of people after all nodes are ready. They wait for `ready` wherever the documentation tells them to. */
export type Step =
  /** All nodes are redeployed one by one. */
  | { readonly what: 'redeploy', readonly keeps: 'disk' | 'key' | 'nothing', readonly byForce: boolean }
  /** More nodes join for a while. Nobody waits until they are ready. */
  | { readonly what: 'visit', readonly visitors: number, readonly stayMs: number, readonly byForce: boolean }
  /** Another node starts while its entry node is away, and stays. */
  | { readonly what: 'newcomer', readonly entry: 'restarts' | 'is paused', readonly awayMs: number }
  | { readonly what: 'overload', readonly all: boolean, readonly load: number, readonly forMs: number }
  /** All nodes stop, and start again in another order. */
  | { readonly what: 'night', readonly forMs: number, readonly pauseMs: number }

export type Entries = 'all' | 'the first' | 'the first two' | 'the one before'

/** A story as plain data, so that parts of it can be removed. */
export interface Script {
  readonly nodes: number
  readonly entries: Entries
  /** Whether one DNS name stands for all entries of a node. */
  readonly byName?: boolean
  readonly expect: boolean
  readonly opening: Opening
  readonly steps: readonly Step[]
}

export function storyOf ({ nodes, entries, byName = false, expect, opening, steps }: Script): Story {
  const setting: Setting = {
    nodes,
    later: steps.reduce((sum, step) => sum + (step.what === 'redeploy' && step.keeps === 'nothing' ? nodes + steps.length : step.what === 'visit' ? step.visitors : 1), 0),
    entries: machine => entriesOf(entries, nodes, machine),
    byName,
    ...(expect ? { join: { bootstrap: { mode: 'expect', expect: nodes } } } : {})
  }
  return {
    name: 'ordinary life',
    setting,
    run: async people => {
      const crew = [...people.all]
      await open(people, opening)
      await people.ready(...crew)
      for (const step of steps) {
        people.note(JSON.stringify(step))
        // A group with one or two voters can lose none.
        people.expectsService = crew.length >= 3 && step.what !== 'night'
        await take(people, crew, step)
        await people.ready(...crew)
      }
    }
  }
}

function entriesOf (entries: Entries, nodes: number, machine: number): number[] {
  switch (entries) {
    case 'all': return Array.from({ length: nodes }, (_, i) => i)
    case 'the first': return [0]
    case 'the first two': return nodes === 1 ? [0] : [0, 1]
    case 'the one before': return machine === 0 ? [] : [Math.min(machine, nodes) - 1]
  }
}

async function open (people: People, { order, pauseMs, load }: Opening): Promise<void> {
  const { all } = people
  const half = Math.ceil(all.length / 2)
  const phases = {
    'at once': [all],
    'one by one': all.map(node => [node]),
    'in two phases': [all.slice(0, half), all.slice(half)],
    'the first one last': [all.slice(1), all.slice(0, 1)]
  }[order]
  const rest = load > 0 ? people.overload(all, load, 1_000) : () => {}
  for (const phase of phases) {
    await people.start(phase)
    await people.sleep(pauseMs)
  }
  if (load > 0) await people.sleep(60_000)
  rest()
}

async function take (people: People, crew: SimNode[], step: Step): Promise<void> {
  switch (step.what) {
    case 'redeploy': {
      for (const [i, old] of crew.entries()) {
        if (step.byForce) await people.kill(old)
        else await people.stop(old)
        if (step.keeps === 'key') await people.wipe(old)
        const node = step.keeps === 'nothing' ? people.successorOf(old) : old
        crew[i] = node
        await people.start(node)
        await people.ready(node)
      }
      break
    }
    case 'visit': {
      const visitors = Array.from({ length: step.visitors }, () => people.newcomer())
      await Promise.all(visitors.map(async (visitor, i) => {
        await people.sleep(i * step.stayMs / 4)
        await people.start(visitor)
        await people.sleep(step.stayMs)
        if (step.byForce) await people.kill(visitor)
        else await people.stop(visitor)
      }))
      break
    }
    case 'newcomer': {
      const [entry] = crew
      if (step.entry === 'restarts') await people.stop(entry)
      else people.pause(entry)
      const newcomer = people.newcomer()
      await people.start(newcomer)
      crew.push(newcomer)
      await people.sleep(step.awayMs)
      if (step.entry === 'restarts') await people.start(entry)
      else people.resume(entry)
      break
    }
    case 'overload': {
      const rest = people.overload(step.all ? crew : [people.leader() ?? crew[0]], step.load, 1_000)
      await people.sleep(step.forMs)
      rest()
      break
    }
    case 'night': {
      await Promise.all(crew.map(async node => { await people.stop(node) }))
      await people.sleep(step.forMs)
      for (const node of [...crew].reverse()) {
        await people.start(node)
        await people.sleep(step.pauseMs)
      }
      break
    }
  }
}
