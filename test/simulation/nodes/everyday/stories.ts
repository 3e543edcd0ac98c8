import { BOTH_SERVE } from './encounter.js'
import type { Story } from './story.js'

/** Stories of problems that occurred with real processes. */
export const stories: readonly Story[] = [
  {
    name: 'two nodes know only a third one, which starts 15 s later',
    setting: { nodes: 3, entries: () => [2] },
    run: async people => {
      const [a, b, entry] = people.all
      await people.start(a)
      await people.start(b)
      await people.sleep(15_000)
      await people.start(entry)
      await people.ready(a, b, entry)
    }
  },
  {
    name: 'the entry node of a healthy group restarts slowly while a fourth node starts',
    setting: { nodes: 4, entries: () => [0], founded: [[0, 1, 2]] },
    run: async people => {
      const [entry, a, b, newcomer] = people.all
      await people.start([entry, a, b])
      await people.ready(entry, a, b)
      await people.stop(entry)
      await people.start(newcomer)
      await people.sleep(20_000)
      await people.start(entry)
      await people.ready(newcomer)
    }
  },
  {
    name: 'the entry node of a healthy group is paused while a fourth node starts',
    setting: { nodes: 4, entries: () => [0], founded: [[0, 1, 2]] },
    run: async people => {
      const [entry, a, b, newcomer] = people.all
      await people.start([entry, a, b])
      await people.ready(entry, a, b)
      people.pause(entry)
      await people.start(newcomer)
      await people.sleep(20_000)
      people.resume(entry)
      await people.ready(newcomer)
    }
  },
  {
    name: 'a node that joins a group without a majority meets another group of the same name',
    setting: { nodes: 7, entries: machine => machine >= 3 && machine < 6 ? [3, 4, 5] : [0, 1, 2], founded: [[0, 1, 2], [3, 4, 5]], join: BOTH_SERVE },
    groupsInTheEnd: 2,
    run: async people => {
      const [a, b, c, d, e, f, joiner] = people.all
      await people.start([a, b, c, d, e, f])
      await people.ready(a, b, c, d, e, f)
      await people.kill(a)
      await people.kill(b)
      await people.start(joiner)
      await people.sleep(5_000)
      people.introduce(joiner, d)
      await people.sleep(2_000)
      const written = people.writeAtLast(joiner, 60_000)
      await people.sleep(15_000)
      await people.start(a)
      await people.start(b)
      await written
      await people.ready(joiner)
    }
  },
  {
    name: 'three nodes are redeployed one by one with new keys and fresh disks',
    setting: { nodes: 3, later: 3 },
    run: async people => {
      await people.start(people.all)
      await people.ready(...people.all)
      people.expectsService = true
      for (const old of people.all) {
        await people.stop(old)
        const node = people.successorOf(old)
        await people.start(node)
        await people.ready(node)
        await people.sleep(5_000)
      }
    }
  },
  {
    name: 'three nodes are redeployed one by one with their keys and fresh disks',
    setting: { nodes: 3 },
    run: async people => {
      await people.start(people.all)
      await people.ready(...people.all)
      people.expectsService = true
      for (const node of people.all) {
        await people.kill(node)
        await people.wipe(node)
        await people.start(node)
        await people.ready(node)
      }
    }
  },
  {
    name: 'a fourth node joins and is stopped, and then one of the three dies',
    setting: { nodes: 4, founded: [[0, 1, 2]] },
    run: async people => {
      const [a, b, c, fourth] = people.all
      await people.start([a, b, c])
      await people.ready(a, b, c)
      await people.start(fourth)
      await people.ready(fourth)
      people.expectsService = true
      await people.sleep(60_000)
      await people.stop(fourth)
      await people.sleep(30_000)
      await people.kill(a)
      await people.sleep(30_000)
    }
  },
  {
    name: 'two of three voters die 30 s apart beside two healthy learners',
    setting: { nodes: 5, founded: [[0, 1, 2]], join: { maxVoters: 3 } },
    run: async people => {
      const [a, b, c, d, e] = people.all
      await people.start(people.all)
      await people.ready(a, b, c, d, e)
      await people.sleep(10_000)
      people.expectsService = true
      await people.kill(a)
      await people.sleep(30_000)
      await people.kill(b)
      await people.sleep(60_000)
    }
  },
  {
    name: 'two nodes expect three founders and a third one is set to auto',
    setting: { nodes: 3 },
    run: async people => {
      const [a, b, c] = people.all
      await people.start(a, { bootstrap: { mode: 'expect', expect: 3 } })
      await people.start(b, { bootstrap: { mode: 'expect', expect: 3 } })
      await people.start(c)
      await people.ready(a, b, c)
    }
  },
  {
    name: 'twenty nodes start one after the other on a busy machine',
    setting: { nodes: 20 },
    isSlow: true,
    run: async people => {
      const rest = people.overload(people.all, 0.8, 1_000)
      for (const node of people.all) {
        await people.start(node)
        await people.sleep(1_000)
      }
      await people.sleep(60_000)
      rest()
      await people.ready(...people.all)
    }
  },
  {
    name: 'a node joins forty namespaces of another one',
    setting: { nodes: 2, namespaces: 40 },
    run: async people => {
      const [first, second] = people.all
      await people.start(first)
      await people.sleep(30_000)
      await people.start(second)
      await people.ready(first, second)
    }
  },
  {
    name: 'a member that reaches the other follower, but not the leader, writes',
    setting: { nodes: 3, founded: [[0, 1, 2]] },
    run: async people => {
      await people.start(people.all)
      await people.ready(...people.all)
      const leader = people.leader()
      const [writer] = people.all.filter(node => node !== leader)
      if (leader === undefined) throw new Error('nobody leads')
      people.cut(leader, writer)
      // The outcome of a request is unknown if it is sent before the cut is noticed.
      await people.sleep(5_000)
      await people.write(writer, 10_000)
      await people.sleep(20_000)
      await people.write(writer, 10_000)
      people.heal(leader, writer)
    }
  },
  {
    name: 'a program writes as soon as join has returned',
    setting: { nodes: 3, join: { preset: 'local' } },
    run: async people => {
      await people.start(people.all)
      await people.sleep(100)
      await Promise.all(people.all.map(async node => { await people.write(node, 60_000) }))
    }
  },
  {
    name: 'a running node that an operator removed stays out',
    setting: { nodes: 4, founded: [[0, 1, 2, 3]] },
    run: async people => {
      const [a, b, c, removed] = people.all
      await people.start(people.all)
      await people.ready(a, b, c, removed)
      await people.inTime('the removal is committed', 10_000, async () => { await people.handle(a).removeServer(removed.peer) })
      people.outsiders.add(removed)
      await people.sleep(30_000)
      await people.inTime('a removed node stays out', 0, async () => {
        if (people.handle(a).members().some(({ peer }) => peer.toString() === removed.peer)) throw new Error(`${removed.name} is a member again`)
      })
    }
  },
  {
    name: 'one of three members is down, and an operator removes the other follower',
    setting: { nodes: 3, founded: [[0, 1, 2]] },
    run: async people => {
      await people.start(people.all)
      await people.ready(...people.all)
      const leader = people.leader()
      if (leader === undefined) throw new Error('nobody leads')
      const [down, other] = people.all.filter(node => node !== leader)
      people.expectsService = true
      await people.kill(down)
      await people.sleep(3_000)
      people.handle(leader).removeServer(other.peer).catch(() => { /* refused, as expected */ })
      await people.sleep(40_000)
      await people.start(down)
      await people.ready(down)
    }
  },
  {
    name: 'the leader is lost before its removal of the other follower is committed, and the third member returns',
    setting: { nodes: 3, founded: [[0, 1, 2]] },
    run: async people => {
      await people.start(people.all)
      await people.ready(...people.all)
      const leader = people.leader()
      if (leader === undefined) throw new Error('nobody leads')
      const [down, other] = people.all.filter(node => node !== leader)
      await people.kill(down)
      await people.sleep(3_000)
      people.handle(leader).removeServer(other.peer).catch(() => { /* refused, or lost with the leader */ })
      await people.sleep(50)
      await people.kill(leader)
      await people.start(down)
      await people.sleep(30_000)
      await people.start(leader)
      await people.ready(...people.all)
    }
  },
  {
    name: 'a removed node is added again with its old incarnation',
    setting: { nodes: 4, founded: [[0, 1, 2, 3]] },
    run: async people => {
      const [a, b, c, removed] = people.all
      await people.start(people.all)
      await people.ready(a, b, c, removed)
      const before = people.handle(a).members().find(({ peer }) => peer.toString() === removed.peer)?.incarnation ?? 'none'
      await people.inTime('the removal is committed', 10_000, async () => { await people.handle(a).removeServer(removed.peer) })
      await people.sleep(2_000)
      people.handle(a).addVoter(removed.peer, before).catch(() => { /* refused, because that incarnation was removed */ })
      await people.sleep(60_000)
      await people.inTime('each peer is a member once at most', 0, async () => {
        const peers = people.handle(a).members().map(({ peer }) => peer.toString())
        if (new Set(peers).size < peers.length) throw new Error('a peer is listed with two incarnations')
      })
      people.outsiders.add(removed)
    }
  },
  {
    name: 'a fourth voter that an operator added outlasts outages, a lost disk and a restart of all',
    setting: { nodes: 4, founded: [[0, 1, 2]] },
    run: async people => {
      const [a, , , fourth] = people.all
      const allVote = async (): Promise<void> => {
        await people.ready(...people.all)
        await people.sleep(20_000)
        await people.until('all four nodes vote', 0, () => people.all.every(node => people.isVoter(node)))
      }
      await people.start(people.all)
      await people.ready(...people.all)
      await people.inTime('the vote is given', 20_000, async () => { await people.handle(a).addVoter(fourth.peer) })
      await allVote()
      for (const down of [people.leader() ?? a, fourth]) {
        await people.kill(down)
        await people.sleep(30_000)
        await people.start(down)
        await allVote()
      }
      await people.kill(fourth)
      await people.wipe(fourth)
      await people.start(fourth)
      await allVote()
      for (const node of people.all) await people.kill(node)
      await people.start(people.all)
      await allVote()
    }
  },
  {
    name: 'two groups that were founded apart meet, and both report the other one',
    setting: { nodes: 6, entries: machine => machine < 3 ? [0, 1, 2] : [3, 4, 5], founded: [[0, 1, 2], [3, 4, 5]], join: BOTH_SERVE },
    groupsInTheEnd: 2,
    run: async people => {
      await people.start(people.all)
      await people.ready(...people.all)
      people.introduce(people.node(0), people.node(3))
      await people.until('every member reports the other group', 30_000, () => people.all.every(node => people.handle(node).stats().otherGroups.length === 1))
    }
  },
  {
    name: 'two lone nodes that each founded a group meet, and one group is left',
    setting: { nodes: 2, entries: machine => [machine], groups: 2, join: { onSplit: 'keep-both' } },
    run: async people => {
      const [a, b] = people.all
      await people.start(a)
      await people.start(b)
      await people.ready(a, b)
      people.introduce(a, b)
    }
  },
  {
    name: 'a member that was gone for longer than removeAfter is removed, and returns as a new member',
    setting: { nodes: 4, founded: [[0, 1, 2, 3]], join: { removeAfter: 120_000 } },
    run: async people => {
      const [a, b, c, away] = people.all
      const incarnation = (): string | undefined => people.handle(a).members().find(({ peer }) => peer.toString() === away.peer)?.incarnation
      await people.start(people.all)
      await people.ready(a, b, c, away)
      people.expectsService = true
      const before = incarnation()
      await people.kill(away)
      // A quiet leader records the absence within 120 s after it has noticed it, and looks again 60 s later.
      await people.until('the member is removed', 200_000, () => incarnation() === undefined)
      await people.start(away)
      await people.ready(away)
      await people.until('the member is there with a new incarnation', 10_000, () => incarnation() !== undefined && incarnation() !== before)
    }
  },
  {
    name: 'a program writes while the only address that its node knows is down, and the write waits for the group',
    setting: { nodes: 2, entries: () => [1] },
    run: async people => {
      const [waiting, entry] = people.all
      await people.start(waiting)
      let outcome: string | undefined
      void people.handle(waiting).set('k', 'v').then(() => { outcome = 'it was written' }, (error: Error) => { outcome = error.message })
      await people.sleep(120_000)
      if (outcome !== undefined) throw new Error(`The write ended without a group: ${outcome}`)
      await people.start(entry)
      await people.until('the write ends', 120_000, () => outcome !== undefined)
      if (outcome !== 'it was written') throw new Error(outcome)
      await people.ready(waiting, entry)
    }
  },
  {
    name: 'three nodes know one name with all their addresses, and two of them swap addresses',
    setting: { nodes: 3, byName: true },
    run: async people => {
      const [a, b, c] = people.all
      await people.start(people.all)
      await people.ready(a, b, c)
      await people.kill(a)
      await people.kill(b)
      people.swapMachines(a, b)
      await people.start([a, b])
      await people.ready(a, b, c)
    }
  },
  {
    name: 'a name has only the own address of each node, and gets the others just before they would found alone',
    setting: { nodes: 3, byName: true },
    run: async people => {
      people.setName(machine => [machine])
      await people.start(people.all)
      await people.sleep(9_500)
      people.setName(() => [0, 1, 2])
      await people.ready(...people.all)
    }
  },
  {
    name: 'a name does not exist at first, and then has the address of a node that starts a minute late',
    setting: { nodes: 3, byName: true },
    run: async people => {
      const [a, b, late] = people.all
      people.setName(() => [])
      await people.start([a, b])
      await people.sleep(30_000)
      people.setName(() => [0, 1, 2])
      await people.sleep(30_000)
      await people.start(late)
      await people.ready(a, b, late)
    }
  }
]
