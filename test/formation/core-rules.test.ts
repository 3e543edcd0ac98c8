import { beforeEach, describe, expect, it } from 'vitest'
import { FormationCore } from '../../src/formation/pure/core.js'
import { clusterIdOf } from '../../src/formation/pure/proposal.js'
import { timingsOf } from '../../src/formation/pure/timings.js'
import type { Absence, CoreOptions, Effects } from '../../src/formation/pure/core-types.js'
import type { EntryPoint } from '../../src/formation/pure/entries.js'
import type { FormationRecord, Proposal } from '../../src/formation/pure/proposal.js'
import type { PeerView } from '../../src/formation/pure/view.js'

const NAMESPACE = '/raft/test'
const EXPECT = 'expect:3'
const trio = ['A.a', 'B.b', 'C.c']
const P1: Proposal = { attempt: 1, policy: EXPECT, founders: trio }
const TIMING = { timeout: 10_000, threshold: 0.8, ...timingsOf(10_000), entries: () => [], random: () => 0.5, load: () => 1 }

let now: number
beforeEach(() => { now = 0 })

function core (options: Partial<CoreOptions> = {}): FormationCore {
  const made = new FormationCore({ namespace: NAMESPACE, self: 'B', record: { incarnation: 'b', floor: 0 }, policy: EXPECT, expect: 3, ...TIMING, ...options }, now)
  made.activate(now)
  return made
}
function auto (record: FormationRecord = { incarnation: 'b', floor: 0 }): FormationCore { return core({ policy: 'auto', expect: undefined, record }) }

function view (incarnation: string, record: Partial<FormationRecord> = {}, more: Partial<PeerView> = {}): PeerView {
  return { record: { incarnation, floor: record.promise?.attempt ?? 0, ...record }, policy: EXPECT, contacts: [], readyMs: 0, ...more }
}
/** Ticks as often as the driver does. Longer gaps would look like a suspended process. */
function pass (node: FormationCore, ms: number, each: () => void = () => {}): void {
  for (const until = now + ms; now < until; now += 100) {
    node.tick(now)
    each()
  }
}

describe('promises', () => {
  it('are made to the proposal of a founder, and saved before the other founders hear of them', () => {
    const node = core()
    const effects = node.receive(now, 'A', view('a', { promise: P1 }))
    expect(effects.save).toBe(true)
    // A gets the promise with the response.
    expect(effects.send).toEqual(['C'])
    expect(node.record).toEqual({ incarnation: 'b', floor: 1, promise: P1 })
    expect(node.view(now).record).toBe(node.record)
  })

  it('are made to one proposal at a time, and the refusal of another one is saved before it is sent', () => {
    const node = core()
    node.receive(now, 'A', view('a', { promise: P1 }))
    const other: Proposal = { attempt: 2, policy: EXPECT, founders: ['B.b', 'C.c', 'D.d'] }
    const effects = node.receive(now, 'D', view('d', { promise: other }))
    expect(effects.save).toBe(true)
    expect(node.record).toEqual({ incarnation: 'b', floor: 2, promise: P1 })
    expect(node.receive(now, 'D', view('d', { promise: other })).save).toBe(false)
  })

  it.each<[string, string, Partial<Proposal>]>([
    ['with another policy', 'A', { policy: 'expect:2' }],
    ['with another number of founders', 'A', { founders: ['A.a', 'B.b'] }]
  ])('are permanently refused to a proposal %s', (_what, from, change) => {
    const node = core()
    expect(node.receive(now, from, view('a', { promise: { ...P1, ...change } })).save).toBe(true)
    expect(node.record).toEqual({ incarnation: 'b', floor: 1 })
    node.receive(now, 'A', view('a', { promise: P1 })) // attempt 1 stays refused, although this proposal is valid
    expect(node.record.promise).toBeUndefined()
    node.receive(now, 'A', view('a', { promise: { ...P1, attempt: 2 } }))
    expect(node.record.promise?.attempt).toBe(2)
  })

  it('are not made to a proposal of a peer that is not a founder, or with another incarnation of a founder', () => {
    const node = core()
    expect(node.receive(now, 'D', view('d', { promise: P1 })).save).toBe(false)
    expect(node.receive(now, 'A', view('a', { promise: { ...P1, founders: ['A.a', 'B.old', 'C.c'] } })).save).toBe(false)
    expect(node.receive(now, 'A', view('other', { promise: P1 })).save).toBe(false)
    expect(node.record).toEqual({ incarnation: 'b', floor: 0 })
  })

  it('end when a founder has permanently refused the proposal, which is then refused here too', () => {
    const node = core()
    node.receive(now, 'A', view('a', { promise: P1 }))
    expect(node.receive(now, 'C', view('c', { floor: 1 })).save).toBe(true)
    expect(node.record).toEqual({ incarnation: 'b', floor: 1 })
    node.receive(now, 'A', view('a', { promise: P1 }))
    expect(node.record.promise).toBeUndefined()
  })

  it('do not end because of a founder that is undecided, another incarnation of a founder, or a peer that is not a founder', () => {
    const node = core()
    node.receive(now, 'A', view('a', { promise: P1 }))
    node.receive(now, 'C', view('c', { floor: 0 }))
    node.receive(now, 'C', view('wiped', { floor: 7 }))
    node.receive(now, 'D', view('d', { floor: 7 }))
    expect(node.record.promise).toEqual(P1)
  })

  it('end by a vote if not all founders have promised in time, and the progress says what to do', () => {
    const node = core()
    node.receive(now, 'A', view('a', { promise: P1 }))
    const said: string[] = []
    for (let i = 0; i < 1_000; i++) {
      now += 100
      said.push(...node.tick(now).progress.map(([phase, detail]) => `${phase}: ${detail}`))
    }
    // One vote of three decides nothing, because the two others may still found the group.
    expect(node.record).toEqual({ incarnation: 'b', floor: 1, promise: P1, vote: 'abandon' })
    expect(said.filter(line => line.startsWith('waiting')).join('\n')).toMatch(/out of reach: A, C\): start them again, or, if they are lost for good, delete/)
    node.receive(now, 'A', view('a', { promise: P1, vote: 'abandon' }))
    expect(node.record).toEqual({ incarnation: 'b', floor: 1 })
  })
})

describe('founding a group', () => {
  const contact = (node: FormationCore, peer: string, v: PeerView): void => { node.receive(now, peer, v) }

  it('needs the promises of all founders and the votes of a majority', () => {
    const node = core()
    contact(node, 'A', view('a', { promise: P1 }))
    expect(node.record.vote).toBeUndefined()
    contact(node, 'C', view('c', { promise: { ...P1, attempt: 2 } }))
    expect(node.record.promise?.attempt).toBe(2) // C has moved on to attempt 2, so it has refused attempt 1
    expect(node.record.vote).toBeUndefined() // the last known promise of A is for attempt 1
    contact(node, 'A', view('a', { promise: { ...P1, attempt: 2 } }))
    expect(node.record.vote).toBe('found')
    expect(node.outcome).toBeUndefined()
    contact(node, 'A', view('a', { promise: { ...P1, attempt: 2 }, vote: 'found' }))
    expect(node.outcome).toMatchObject({ kind: 'founded', founders: trio, clusterId: clusterIdOf(NAMESPACE, trio) })
  })

  it('does not happen with promises of only a majority, or with a promise of another incarnation', () => {
    const node = core()
    contact(node, 'A', view('a', { promise: P1 }))
    contact(node, 'C', view('wiped', { promise: P1, vote: 'found' }))
    pass(node, 30_000)
    expect(node.record.vote).toBeUndefined()
    expect(node.outcome).toBeUndefined()
  })

  it('continues without a founder that has promised and then disappeared', () => {
    const node = core()
    contact(node, 'A', view('a', { promise: P1, vote: 'found' })) // A has received the promise of C
    expect(node.outcome).toMatchObject({ kind: 'founded', founders: trio })
  })

  it('is confirmed by a founder that has already finished', () => {
    const node = core()
    contact(node, 'A', view('a', { promise: P1 }))
    contact(node, 'A', view('a', { promise: P1 }, { clusterId: clusterIdOf(NAMESPACE, trio) }))
    expect(node.outcome).toMatchObject({ kind: 'founded', founders: trio })
  })

  it('is reported after storage has the group, to all founders that have not voted for it', () => {
    const node = core()
    contact(node, 'A', view('a', { promise: P1 }))
    contact(node, 'C', view('c', { promise: P1, vote: 'found' }))
    expect(node.outcome?.kind).toBe('founded')
    expect(node.view(now).clusterId).toBeUndefined()
    const clusterId = clusterIdOf(NAMESPACE, trio)
    expect(node.setFormed(now, clusterId).send).toEqual(['A'])
    expect(node.view(now).clusterId).toEqual(clusterId)
    // A member keeps nothing of the peers that it has met while forming.
    expect(node.view(now).contacts).toEqual([])
  })

  it('is final: the node refuses all later proposals, and keeps its promise', () => {
    const node = core()
    contact(node, 'A', view('a', { promise: P1 }))
    contact(node, 'C', view('c', { promise: P1, vote: 'found' }))
    node.setFormed(now, clusterIdOf(NAMESPACE, trio))
    contact(node, 'C', view('c', { floor: 3, promise: { ...P1, attempt: 3 } }))
    expect(node.record).toEqual({ incarnation: 'b', floor: 3, promise: P1, vote: 'found' })
  })
})

describe('joining a group', () => {
  const clusterId = new Uint8Array(32).fill(9)

  it('has priority over forming one', () => {
    const node = auto()
    const effects = node.receive(now, 'M', view('m', {}, { policy: 'auto', clusterId }))
    expect(effects).toMatchObject({ save: false, outcome: { kind: 'join', clusterId, via: ['M'] } })
  })

  it('waits until an earlier promise is decided, and votes against it, because that group may already exist', () => {
    const node = core()
    node.receive(now, 'A', view('a', { promise: P1 }))
    node.receive(now, 'M', view('m', {}, { clusterId }))
    expect(node.record.vote).toBe('abandon')
    expect(node.outcome).toBeUndefined()
    node.receive(now, 'C', view('c', { floor: 1 }))
    expect(node.outcome).toMatchObject({ kind: 'join', clusterId })
  })

  it('uses the group with the lower cluster id if there are two, and reports both', () => {
    const node = core()
    node.receive(now, 'A', view('a', { promise: P1 }))
    node.receive(now, 'M', view('m', {}, { clusterId }))
    node.receive(now, 'N', view('n', {}, { clusterId: new Uint8Array(32).fill(8) }))
    const effects = node.receive(now, 'C', view('c', { floor: 1 }))
    expect(effects.outcome).toMatchObject({ kind: 'join', clusterId: new Uint8Array(32).fill(8), via: ['N'] })
    expect(effects.progress).toContainEqual(['conflict', 'this namespace has 2 groups: 08080808, 09090909; joining 08080808'])
  })

  it('means that this node is no founder, and its view names the members', () => {
    const node = auto()
    node.receive(now, 'M', view('m', {}, { policy: 'auto', clusterId }))
    expect(node.view(now)).toMatchObject({ policy: 'join', contacts: [{ peer: 'M', incarnation: 'm' }], clusterId: undefined })
  })
})

describe('a suspended process', () => {
  it('does not conclude that all others have failed', () => {
    const node = auto()
    const seeA = (): void => { node.receive(now, 'A', view('a', {}, { policy: 'auto', readyMs: 100 })) }
    pass(node, 7_000, seeA)
    now += 600_000 // the process was suspended
    node.tick(now)
    pass(node, 3_000)
    expect(node.outcome).toBeUndefined()
    expect(node.record.promise).toBeUndefined()
    expect(node.view(now).contacts).toMatchObject([{ peer: 'A' }])
  })

  it('keeps its promise', () => {
    const node = auto()
    const promise: Proposal = { ...P1, policy: 'auto' }
    node.receive(now, 'A', view('a', { promise }, { policy: 'auto' }))
    now += 600_000
    node.tick(now)
    expect(node.record).toEqual({ incarnation: 'b', floor: 1, promise })
  })
})

describe('a node with mode auto among nodes with another policy', () => {
  it('waits for the group that the others form', () => {
    const node = auto()
    pass(node, 60_000, () => { node.receive(now, 'A', view('a')) })
    expect(node.outcome).toBeUndefined()
    node.receive(now, 'A', view('a', {}, { clusterId: new Uint8Array(32) }))
    expect(node.outcome).toMatchObject({ kind: 'join' })
  })
})

describe('the founders with mode expect', () => {
  it('can be bound to another group already: the next nodes must not found a second one without them', () => {
    const others: Proposal = { attempt: 1, policy: EXPECT, founders: trio }
    const node = core({ self: 'D', record: { incarnation: 'd', floor: 0 } })
    const contacts = ['A', 'B', 'C', 'D', 'E', 'F'].map(peer => ({ peer, incarnation: peer.toLowerCase(), ageMs: 0 }))
    pass(node, 5_000, () => {
      for (const peer of ['A', 'B', 'C']) node.receive(now, peer, view(peer.toLowerCase(), { promise: others }, { contacts }))
      for (const peer of ['E', 'F']) node.receive(now, peer, view(peer.toLowerCase(), {}, { contacts }))
    })
    expect(node.record).toEqual({ incarnation: 'd', floor: 0 })
  })

  it('are the peers with the lowest ids that all see each other', () => {
    const node = core({ self: 'A', record: { incarnation: 'a', floor: 0 } })
    const seen = (...peers: string[]): PeerView['contacts'] => peers.map(peer => ({ peer, incarnation: peer.toLowerCase(), ageMs: 0 }))
    // B and C do not see each other, so A and B continue with D.
    const all = (): void => {
      node.receive(now, 'B', view('b', {}, { contacts: seen('A', 'D') }), node.question)
      node.receive(now, 'C', view('c', {}, { contacts: seen('A', 'D') }), node.question)
      node.receive(now, 'D', view('d', {}, { contacts: seen('A', 'B', 'C') }), node.question)
    }
    all()
    pass(node, 1_000, all)
    expect(node.record.promise?.founders).toEqual(['A.a', 'B.b', 'D.d'])
  })
})

describe('before it founds a group, a node', () => {
  const alone = (options: Partial<CoreOptions> = {}): FormationCore => core({ policy: 'auto', expect: undefined, ...options })
  const entry = (peer: string): EntryPoint => ({ address: `/dns4/${peer}/tcp/4001`, peer, tried: true })
  const absence = { dormant: false, peers: [] }
  /** Ticks the node, and answers each of its requests at once. Its entry peers are connected to nobody else. */
  const play = (node: FormationCore, ms: number, answer: (peer: string) => void): void => {
    for (const until = now + ms; now < until; now += 100) {
      const { send, witnesses = [] } = node.tick(now)
      for (const peer of send) answer(peer)
      for (const peer of witnesses) node.witnessed(now, peer, node.question, [])
    }
  }

  it('must reach a majority of itself and its entry points, and names the missing ones', () => {
    const node = alone({ entries: () => [entry('X'), entry('Y'), entry('Z')] })
    play(node, 600_000, peer => { if (peer === 'X') node.absent(now, peer, node.question, absence) })
    expect(node.record.promise).toBeUndefined()
    expect(node.waitingFor).toBe('reached 1 of 3 bootstrap addresses, too few to found a group; waiting for /dns4/Y/tcp/4001, /dns4/Z/tcp/4001')
    play(node, 80_000, peer => { if (peer !== 'Z') node.absent(now, peer, node.question, absence) })
    expect(node.outcome).toMatchObject({ kind: 'founded', founders: ['B.b'] })
  })

  describe('that only joins, and whose entry peer X knows no group', () => {
    /** Returns the time from which its survey finds no group, in whole seconds. All other peers fail. */
    function surveyedAfter (more: EntryPoint[], named: string[] = []): number {
      const node = core({ policy: 'join', expect: undefined, entries: () => [entry('X'), ...more] })
      for (; now < 120_000; now += 100) {
        for (const peer of node.tick(now).send) {
          if (peer === 'X') node.absent(now, peer, node.question, { dormant: false, peers: named })
          else node.failed(now, peer)
        }
        if (node.survey(now)?.findsNoGroup === true) return Math.floor(now / 1_000)
      }
      return Infinity
    }

    it('does not wait for an entry address that is down', () => {
      expect(surveyedAfter([{ address: '/dns4/P/tcp/4001', tried: true }])).toBe(0)
    })

    it('waits for an entry address that accepts connections and is silent, because a blocked node may have a group', () => {
      expect(surveyedAfter([{ address: '/dns4/P/tcp/4001', tried: true, isSilent: true }])).toBe(60)
    })

    it('waits for a silent peer that X has named', () => {
      expect(surveyedAfter([], ['P'])).toBe(60)
    })
  })

  describe('that has tried the peer P in vain for other namespaces', () => {
    const NEVER = { ofPeer: () => 0, ofAddress: () => 0, isReplaced: () => false }
    const LONG = { ...NEVER, ofPeer: () => 60_000 }
    const REPLACED = { ...NEVER, isReplaced: () => true }

    /** Returns a node that needs no other founder. Its entry peer X answers. */
    function founder (silences: CoreOptions['silences'], more: EntryPoint[] = []): FormationCore {
      const node = core({ policy: 'expect:1', expect: 1, silences, entries: () => [entry('X'), ...more] })
      if (more.length === 0) node.candidate(now, 'P')
      return node
    }
    /** Returns the time of the founding, in whole seconds. Infinity if there is none within two minutes. */
    function foundedAfter (node: FormationCore, { fails = true, witnessed = [] as string[], isUp = true } = {}): number {
      const handle = ({ send, witnesses = [] }: Effects): void => {
        for (const peer of send) {
          if (peer === 'X' && isUp) handle(node.absent(now, peer, node.question, absence))
          else if (fails) handle(node.failed(now, peer))
        }
        for (const peer of witnesses) handle(node.witnessed(now, peer, node.question, witnessed.map(named => ({ peer: named }))))
      }
      for (; now < 120_000; now += 100) {
        handle(node.tick(now))
        if (node.outcome?.kind === 'founded') return Math.floor(now / 1_000)
      }
      return Infinity
    }

    it.each([true, false])('gives it one fresh attempt (requests fail: %s)', fails => {
      const node = founder(LONG)
      expect([foundedAfter(node, { fails }), node.givenUp]).toEqual([3, ['P']])
    })

    it('waits for the rest of its patience', () => {
      expect(foundedAfter(founder({ ...NEVER, ofPeer: () => 40_000 + now }))).toBe(20)
    })

    it('joins the group that it names in the fresh attempt', () => {
      const node = founder(LONG)
      play(node, 2_900, peer => { if (peer === 'X') node.absent(now, peer, node.question, absence) })
      node.receive(now, 'P', view('p', {}, { clusterId: new Uint8Array(32) }), node.question)
      expect(node.outcome).toMatchObject({ kind: 'join' })
    })

    it('does not count its own pause as the fresh attempt', () => {
      const node = founder(LONG)
      play(node, 500, peer => { if (peer === 'X') node.absent(now, peer, node.question, absence) })
      now += 30_000
      expect(foundedAfter(node)).toBeGreaterThan(30)
    })

    it('waits in full if an entry peer says that it wants the namespace', () => {
      expect(foundedAfter(founder(LONG), { witnessed: ['P'] })).toBe(60)
    })

    it.each([LONG, REPLACED])('still needs a majority of its entry peers (%#)', silences => {
      expect(foundedAfter(founder(silences), { isUp: false })).toBe(Infinity)
    })

    it.each([LONG, REPLACED])('still founds nothing if it has a group on disk, and its survey says so (%#)', silences => {
      const node = founder(silences)
      node.absent(now, 'P', node.question, { dormant: true, peers: [] })
      expect([foundedAfter(node), node.survey(now)?.findsNoGroup]).toEqual([Infinity, false])
    })

    it('does not wait if other nodes have replaced it, and does not name it in a warning', () => {
      const node = founder(REPLACED)
      expect([foundedAfter(node), node.givenUp]).toEqual([0, []])
    })

    it('takes it for replaced only after a request of the roll call has failed', () => {
      expect(foundedAfter(founder(REPLACED), { fails: false })).toBe(60)
    })

    it.each([[60_000, 3], [0, 60]])('counts the %i ms for which an entry address has been silent', (ms, seconds) => {
      const node = founder({ ...NEVER, ofAddress: () => ms }, [{ address: '/dns4/P/tcp/4001', tried: true, isSilent: true }])
      expect(foundedAfter(node)).toBe(seconds)
    })
  })

  describe('that is connected to the peer U', () => {
    /** Returns a node to which U has given this answer. */
    function beside (answer: Absence): FormationCore {
      const node = alone()
      node.connected(now, 'U')
      node.absent(now, 'U', node.question, answer)
      return node
    }

    it('asks it again only in the roll call, if it has nothing of the namespace', () => {
      const node = beside(absence)
      const askedAt: number[] = []
      play(node, 11_000, peer => {
        askedAt.push(now)
        node.absent(now, peer, node.question, absence)
      })
      expect(askedAt).toEqual([10_000])
      expect(node.outcome).toMatchObject({ kind: 'founded' })
    })

    it('does not wait for it if it has stopped since', () => {
      const node = beside(absence)
      play(node, 11_000, peer => { node.failed(now, peer) })
      expect(node.outcome).toMatchObject({ kind: 'founded' })
    })

    it('waits for its answer in the roll call, which may name a group', () => {
      const node = beside(absence)
      play(node, 30_000, () => {})
      expect(node.outcome).toBeUndefined()
      node.receive(now, 'U', view('u', {}, { clusterId: new Uint8Array(32) }), node.question)
      expect(node.outcome).toMatchObject({ kind: 'join' })
    })

    it('does not take the failure of an earlier request for that of the roll call', () => {
      const node = beside(absence)
      const before = node.question
      play(node, 11_000, () => {})
      node.failed(now, 'U', before)
      play(node, 5_000, () => {})
      expect(node.outcome).toBeUndefined()
    })

    it.each<[string, () => FormationCore]>([
      ['has never answered', () => {
        const node = alone()
        node.connected(now, 'U')
        return node
      }],
      ['has a group on disk', () => beside({ dormant: true, peers: [] })],
      ['has named a peer that is silent too', () => beside({ dormant: false, peers: ['P'] })],
      ['was named for the namespace since', () => {
        const node = beside(absence)
        node.candidate(now, 'U')
        return node
      }],
      ['is in the view of another peer since', () => {
        const node = beside(absence)
        node.receive(now, 'Z', view('z', {}, { policy: 'auto', contacts: [{ peer: 'U', incarnation: 'u', ageMs: 0 }] }))
        return node
      }]
    ])('waits if it stops, and %s', (_, make) => {
      const node = make()
      play(node, 50_000, peer => {
        if (peer === 'Z') node.receive(now, 'Z', view('z', {}, { policy: 'auto', contacts: [{ peer: 'B', incarnation: 'b', ageMs: 0 }] }), node.question)
        else node.failed(now, peer)
      })
      expect(node.record.promise).toBeUndefined()
    })
  })

  it('has the DHT searched once, and asks the peers that this finds', () => {
    const node = alone({ usesDht: true })
    let searches = 0
    for (; now < 30_000; now += 100) searches += Number(node.tick(now).search === true)
    expect([searches, node.record.promise]).toEqual([1, undefined])
    node.candidate(now, 'P')
    node.searched(now)
    play(node, 5_000, () => {})
    expect(node.record.promise).toBeUndefined()
    node.absent(now, 'P', node.question, absence)
    expect(node.outcome).toMatchObject({ kind: 'founded' })
  })

  it('searches in the mode `expect` too, and says so', () => {
    const node = alone({ usesDht: true, policy: 'expect:1', expect: 1 })
    play(node, 5_000, () => {})
    expect([node.record.promise, node.waitingFor]).toEqual([undefined, expect.stringContaining('search of the DHT')])
    node.searched(now)
    expect(node.outcome).toMatchObject({ kind: 'founded' })
  })

  it('waits for a peer that a late search finds, although that has answered the roll call before', () => {
    const node = alone({ usesDht: true })
    node.connected(now, 'P')
    play(node, 65_000, peer => { node.absent(now, peer, node.question, absence) })
    node.candidate(now, 'P')
    node.searched(now)
    play(node, 50_000, () => {})
    expect(node.record.promise).toBeUndefined()
  })

  it('waits for a silent bystander during the search, and not again after it', () => {
    const node = alone({ usesDht: true })
    node.connected(now, 'U')
    node.absent(now, 'U', node.question, absence)
    play(node, 65_000, peer => { node.failed(now, peer) })
    node.searched(now)
    expect(node.outcome).toMatchObject({ kind: 'founded' })
  })

  it('searches again if an entry peer has answered only after the search began', () => {
    const entries = ['X', 'Y'].map(peer => ({ address: `/${peer}`, peer, tried: true }))
    const node = alone({ usesDht: true, entries: () => entries })
    play(node, 15_000, peer => { if (peer === 'X') node.absent(now, peer, node.question, absence) })
    node.absent(now, 'Y', node.question, absence)
    expect([node.searched(now).search, node.record.promise]).toEqual([true, undefined])
    node.searched(now)
    expect(node.outcome).toMatchObject({ kind: 'founded' })
  })

  describe('that cannot reach the peer P', () => {
    /** Plays a node whose entry peer X and other peer Y both name P. Returns the peers that it has asked as witnesses. */
    const among = (node: FormationCore, ms: number, statement: () => Array<{ peer: string }> | undefined, named = ['P']): string[] => {
      const asked: string[] = []
      const carryOut = ({ send, witnesses = [] }: Effects): void => {
        for (const peer of send) carryOut(peer === 'P' ? node.failed(now, peer) : node.absent(now, peer, node.question, { dormant: false, peers: named }))
        asked.push(...witnesses)
        const peers = statement()
        if (peers !== undefined) for (const peer of witnesses) carryOut(node.witnessed(now, peer, node.question, peers))
      }
      carryOut(node.candidate(now, 'Y'))
      for (const until = now + ms; now < until; now += 250) carryOut(node.tick(now))
      return [...new Set(asked)]
    }
    const entries = (): EntryPoint[] => [entry('X')]
    const present = (): Array<{ peer: string }> => [{ peer: 'P' }]

    it('waits for as long as its entry peer names P, and asks no other peer', () => {
      const node = alone({ entries })
      expect(among(node, 5_000, present)).toEqual(['X'])
      expect(node.gap(now)).toEqual({ unreached: [{ peer: 'P' }] })
      among(node, 200_000, present)
      expect(node.outcome).toBeUndefined()
      among(node, 15_000, () => [])
      expect(node.outcome).toMatchObject({ kind: 'founded' })
    })

    it('does not take a failed request to its entry peer for a denial', () => {
      const node = alone({ entries })
      among(node, 200_000, () => undefined)
      expect(node.outcome).toBeUndefined()
    })

    it.each<Partial<CoreOptions>>([
      { policy: 'force' }, { policy: 'expect:1', expect: 1 }, { policy: 'founders:b', founders: ['B'] }
    ])('keeps the rule of $policy', options => {
      const node = alone({ entries, ...options })
      among(node, 80_000, present)
      expect(node.outcome).toMatchObject({ kind: 'founded' })
    })

    it('asks for no statement if nobody names P', () => {
      const node = alone({ entries })
      expect(among(node, 15_000, present, [])).toEqual([])
      expect(node.outcome).toMatchObject({ kind: 'founded' })
    })
  })

  it('counts an entry peer as reached that asks first, and says so in its response', () => {
    const node = core({ entries: () => [{ address: '/a', peer: 'A', tried: true }] })
    expect(node.view(now).readyMs).toBeUndefined()
    node.receive(now, 'A', view('a'))
    expect(node.view(now).readyMs).toBe(0)
  })

  it('counts its own address as reached', () => {
    const node = alone({ entries: () => [entry('A'), entry('B'), entry('C')] })
    play(node, 80_000, peer => { if (peer === 'A') node.absent(now, peer, node.question, absence) })
    expect(node.outcome).toMatchObject({ kind: 'founded' })
  })

  it('searches for a complete phase after its entry peer has returned', () => {
    const node = alone({ entries: () => [entry('X')] })
    play(node, 60_000, peer => { node.failed(now, peer) })
    const back = now
    play(node, 9_000, peer => { node.absent(now, peer, node.question, absence) })
    expect(node.outcome).toBeUndefined()
    play(node, back + 16_000 - now, peer => { node.absent(now, peer, node.question, absence) })
    expect(node.outcome).toMatchObject({ kind: 'founded' })
  })

  it('waits up to a minute for a silent peer that another peer named', () => {
    const node = alone({ entries: () => [entry('X')] })
    play(node, 60_000, peer => { if (peer === 'X') node.absent(now, peer, node.question, { dormant: false, peers: ['S'] }) })
    expect(node.outcome).toBeUndefined()
    expect(node.waitingFor).toMatch(/waiting for S$/)
    play(node, 15_000, peer => { if (peer === 'X') node.absent(now, peer, node.question, { dormant: false, peers: ['S'] }) })
    expect(node.outcome).toMatchObject({ kind: 'founded' })
    expect(node.givenUp).toEqual(['S'])
  })

  it('reports no peer as given up that has answered once', () => {
    const node = alone()
    node.absent(now, 'S', node.question, absence)
    node.candidate(now, 'S')
    play(node, 75_000, () => {})
    expect([node.outcome?.kind, node.givenUp]).toEqual(['founded', []])
  })

  it('does not wait forever if a peer keeps inventing names', () => {
    const node = alone()
    let made = 0
    pass(node, 100_000, () => { node.absent(now, 'S', node.question, { dormant: false, peers: [`made${++made}`] }) })
    expect(node.outcome).toMatchObject({ kind: 'founded' })
  })

  it('does not found a second group if a peer has data of a group on disk', () => {
    const node = alone({ entries: () => [entry('X')] })
    play(node, 600_000, peer => { node.absent(now, peer, node.question, { dormant: true, peers: [] }) })
    expect(node.outcome).toBeUndefined()
    expect(node.waitingFor).toBe('X has data of a group of this namespace on disk, but does not run it: join the namespace there, or delete that data')
  })

  it('is not stopped by a new peer that refuses it temporarily', () => {
    const node = alone()
    play(node, 5_000, () => {})
    node.candidate(now, 'N')
    play(node, 6_000, peer => { node.refused(now, peer, node.question) })
    expect(node.outcome).toBeUndefined() // it founds no group while N refuses it
    play(node, 3_000, peer => { node.absent(now, peer, node.question, absence) })
    expect(node.outcome).toMatchObject({ kind: 'founded' })
  })

  it('ends if all reached peers refuse it for a long time, also without entry points', () => {
    const node = alone()
    node.candidate(now, 'N')
    play(node, 12_000, peer => { node.refused(now, peer, node.question) })
    expect(node.outcome).toEqual({ kind: 'refused', by: ['N'] })
  })

  it('founds nothing while an entry peer that has refused it restarts, and has not joined yet', () => {
    const node = alone({ entries: () => [entry('X'), entry('Y')] })
    const other = (peer: string): void => { node.receive(now, peer, view('y', {}, { policy: 'auto' }), node.question) }
    play(node, 3_000, peer => { if (peer === 'X') node.refused(now, peer, node.question, 'another key'); else other(peer) })
    play(node, 8_000, peer => { if (peer === 'X') node.absent(now, peer, node.question, absence); else other(peer) })
    expect(node.waitingFor).toContain('may have one: another key')
  })

  it('ends if all reached peers refuse it, and continues if one does not', () => {
    const refused = alone({ entries: () => [entry('X')] })
    play(refused, 5_000, peer => { refused.refused(now, peer, refused.question) })
    expect(refused.outcome).toEqual({ kind: 'refused', by: ['X'] })

    const node = alone({ entries: () => [entry('X'), entry('Y')] })
    play(node, 5_000, peer => {
      if (peer === 'X') node.refused(now, peer, node.question)
      else node.receive(now, peer, view('y', {}, { policy: 'auto' }), node.question)
    })
    expect(node.outcome).toBeUndefined()
  })
})

describe('waiting for other nodes', () => {
  it('contacts those that are there less often if many namespaces wait, but never loses touch with them', () => {
    const requests = (load: number, ms = 600_000): number => {
      now = 0
      const node = core({ load: () => load })
      let sent = 0
      const take = ({ send }: Effects): void => {
        sent += send.length
        for (const peer of send) node.receive(now, peer, view('a', {}, { contacts: [{ peer: 'B', incarnation: 'b', ageMs: 0 }] }), node.question)
      }
      node.receive(now, 'A', view('a'))
      for (; now < ms; now += 100) take(node.tick(now))
      expect(node.view(now).contacts).toHaveLength(1)
      return sent
    }
    const alone = requests(1)
    expect(requests(4)).toBeLessThan(alone / 3)
    expect(requests(1_000)).toBeGreaterThan(30)
    // A node that comes late is news for all namespaces at once. Each asks promptly, but only until it hears nothing new.
    expect(requests(30, 500)).toBeGreaterThan(0)
    expect(requests(30, 5_000)).toBeLessThan(requests(1, 5_000) / 2)
  })
})
