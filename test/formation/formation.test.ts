import { afterEach, describe, expect, it } from 'vitest'
import { TimedShare } from '../../src/scheduling/timed-share.js'
import { COMMAND_SET } from '../../src/base/command-set.js'
import { BusyError, FormationError, InvalidArgumentError, MalformedFrameError, ProtocolVersionError, UnavailableError, UnknownNamespaceError } from '../../src/errors.js'
import { decodeView, encodeView } from '../../src/formation/codec.js'
import { FormingSlots } from '../../src/formation/forming-slots.js'
import { Formation } from '../../src/formation/formation.js'
import { FormationView } from '../../src/formation/pb/formation.js'
import { decodeConfiguration } from '../../src/raft/configuration.js'
import { ManualClock, quiet } from './clock.js'
import { SlowScheduler } from './slow-scheduler.js'
import { generator } from './world.js'
import type { Absence } from '../../src/formation/pure/core-types.js'
import type { CandidateListener, FormationOptions, FormationOutcome, QuestionOptions } from '../../src/formation/types.js'
import type { PeerView } from '../../src/formation/pure/view.js'

const auto: FormationOptions = { mode: 'auto', timeout: 10_000, threshold: 0.8 }

interface Disk { record: Uint8Array | undefined, fails?: boolean, saves: number, loads?: number }

class Mesh implements AsyncDisposable {
  readonly clock = new ManualClock()
  readonly nodes = new Map<string, Node>()
  readonly down = new Set<string>()
  /** Peers that do not host the namespace. */
  readonly bystanders = new Set<string>()
  /** If true, requests are lost without an error. */
  isMute = false
  /** Milliseconds until the response to a request arrives. */
  delay = 0
  /** If set, questions to bystanders are shared, and wait here until the test sends and answers them. */
  questions: Array<QuestionOptions & { readonly answer: (absence?: Absence) => void }> | undefined

  node (peer: string, options: FormationOptions = auto, disk: Disk = { record: undefined, saves: 0 }, incarnation = `of${peer}`): Node {
    const node = new Node(this, peer, options, disk, incarnation)
    this.nodes.set(peer, node)
    return node
  }

  async [Symbol.asyncDispose] (): Promise<void> { for (const node of this.nodes.values()) await node.formation.close() }
}

class Node {
  readonly formation: Formation
  readonly progress: string[] = []
  readonly errors: unknown[] = []
  outcome: FormationOutcome | undefined
  requests = 0
  readonly searches = { hasBacklog: false }
  readonly slots: FormingSlots
  readonly scheduler: SlowScheduler
  /** Tells the running formation of a peer. */
  find: CandidateListener = () => {}

  constructor (mesh: Mesh, readonly peer: string, options: FormationOptions, readonly disk: Disk, incarnation: string) {
    this.scheduler = new SlowScheduler(mesh.clock)
    this.slots = new FormingSlots(mesh.clock, this.searches, { upkeepDelayMs: 0, control: setImmediate })
    this.formation = new Formation({
      self: { peer, incarnation },
      namespace: '/raft/test',
      clock: mesh.clock,
      share: new TimedShare(this.scheduler.upkeep(), mesh.clock),
      random: generator(peer.length * 7 + peer.charCodeAt(peer.length - 1)),
      request: async (to, message) => {
        this.requests++
        if (mesh.bystanders.has(to)) {
          await new Promise<void>(resolve => { mesh.clock.setTimer(mesh.delay, resolve) })
          throw new UnknownNamespaceError(`${to} does not host it`)
        }
        const node = mesh.nodes.get(to)
        if (node === undefined || mesh.down.has(to) || mesh.down.has(peer)) throw new UnavailableError(`${to} is out of reach`)
        if (mesh.isMute) return await new Promise(() => {})
        const response = await node.formation.handle(peer, message)
        if (mesh.delay === 0) return response
        return await new Promise(resolve => { mesh.clock.setTimer(mesh.delay, () => { resolve(response) }) })
      },
      meet: async () => ({ dormant: false, peers: [] }),
      askTogether: (to, limits) => {
        const { questions } = mesh
        if (questions === undefined || !mesh.bystanders.has(to)) return undefined
        return new Promise(resolve => { questions.push({ ...limits, answer: resolve }) })
      },
      witness: async () => [],
      onGap: () => {},
      entryPoints: () => [],
      slots: this.slots,
      promises: {
        load: async () => {
          disk.loads = (disk.loads ?? 0) + 1
          return disk.record
        },
        save: async record => {
          await Promise.resolve()
          if (disk.fails === true) throw new Error('no space left on device')
          disk.saves++
          disk.record = record
        }
      },
      discovery: {
        candidates: () => [...mesh.nodes.keys(), ...mesh.bystanders],
        onCandidate: listener => {
          this.find = listener
          return () => {}
        }
      },
      onProgress: (phase, detail) => { this.progress.push(`${phase}: ${detail}`) }
    }, options)
  }

  run (signal?: AbortSignal): this {
    this.formation.run({ signal }).then(outcome => {
      this.outcome = outcome
      this.formation.setFormed(outcome.clusterId)
    }, (error: unknown) => { this.errors.push(error) })
    return this
  }
}

let mesh: Mesh
afterEach(async () => { await mesh[Symbol.asyncDispose]() })

function founded (node: Node): Extract<FormationOutcome, { kind: 'founded' }> {
  expect(node.errors).toEqual([])
  if (node.outcome?.kind !== 'founded') throw new Error(`${node.peer}: ${node.outcome?.kind ?? 'no outcome'}\n${node.progress.join('\n')}`)
  return node.outcome
}

describe('Formation', () => {
  it('founds an identical group at each founder', async () => {
    mesh = new Mesh()
    const nodes = ['A', 'B', 'C'].map(peer => mesh.node(peer).run())
    await mesh.clock.advance(9_500, () => nodes.every(n => n.outcome !== undefined))
    const [first, ...rest] = nodes.map(founded)
    expect(first.founders).toEqual(['A.ofA', 'B.ofB', 'C.ofC'])
    expect(first.provisional).toBe(true)
    expect(first.clusterId).toHaveLength(32)
    expect(first.incarnation).toBe('ofA')
    expect(first.genesis).toMatchObject({ index: 1, term: 1, kind: 'config', time: 0 })
    expect(decodeConfiguration(first.genesis.data)).toEqual({ voters: ['A.ofA', 'B.ofB', 'C.ofC'], outgoing: [], learners: [], learnersNext: [], commandSet: COMMAND_SET })
    for (const other of rest) {
      expect(other.clusterId).toEqual(first.clusterId)
      expect(other.genesis).toEqual(first.genesis)
    }
    expect(nodes[0].progress.join('\n')).toMatch(/2 peers seen: B, C/)
    expect(nodes[0].progress.at(-1)).toMatch(/founded by A, B, C, \d+ ms after the start/)
  })

  it('joins an existing group at once, without a founding', async () => {
    mesh = new Mesh()
    const member = mesh.node('M')
    const clusterId = new Uint8Array(32).fill(7)
    member.formation.setFormed(clusterId)
    const fresh = mesh.node('A').run()
    await mesh.clock.advance(500, () => fresh.outcome !== undefined)
    expect(fresh.outcome).toEqual({ kind: 'join', clusterId, via: ['M'], incarnation: 'ofA' })
  })

  it('can be dropped once the group has a leader, and a new one answers a new node', async () => {
    mesh = new Mesh()
    const founders = ['A', 'B', 'C'].map(peer => mesh.node(peer).run())
    await mesh.clock.advance(9_500, () => founders.every(n => n.outcome !== undefined))
    const { clusterId } = founded(founders[0])
    const idle = new Set<string>()
    for (const { formation, peer } of founders) formation.rest(() => { idle.add(peer) })
    await mesh.clock.advance(1_000, () => idle.size === 3)
    const before = founders.map(({ disk }) => ({ ...disk }))
    expect(before.map(({ loads }) => loads)).toEqual([1, 1, 1])
    for (const { peer, disk } of founders) mesh.node(peer, auto, disk, 'another').formation.setFormed(clusterId)
    const late = mesh.node('D').run()
    await mesh.clock.advance(2_000, () => late.outcome !== undefined)
    expect(late.outcome).toMatchObject({ kind: 'join', clusterId })
    expect(founders.some(({ disk }) => (disk.loads ?? 0) > 1)).toBe(true)
    // The promises of the founders stay as they are.
    expect(founders.map(({ disk }) => disk.record)).toEqual(before.map(({ record }) => record))
  })

  it('is not dropped while a peer waits for an answer, or after its record could not be written', async () => {
    mesh = new Mesh()
    const member = mesh.node('M')
    member.formation.setFormed(new Uint8Array(32).fill(7))
    const question = encodeView({ record: { incarnation: 'ofA', floor: 0 }, policy: 'auto', contacts: [] })
    let rests = 0
    const answer = member.formation.handle('A', question)
    member.formation.rest(() => { rests++ })
    expect(rests).toBe(0)
    await answer
    await quiet()
    expect(rests).toBe(1)
    const broken = mesh.node('B', auto, { record: undefined, saves: 0, fails: true })
    broken.formation.setFormed(new Uint8Array(32).fill(7))
    await expect(broken.formation.handle('A', question)).rejects.toThrow('could not be written')
    broken.formation.rest(() => { rests++ })
    await quiet()
    expect(rests).toBe(1)
  })

  it('takes no part before it runs, because storage may already contain a group', async () => {
    mesh = new Mesh()
    const idle = mesh.node('B')
    const running = mesh.node('A').run()
    await mesh.clock.advance(10_500, () => running.outcome !== undefined)
    expect(founded(running).founders).toEqual(['A.ofA'])
    expect(idle.progress.join()).not.toMatch(/promis/)
  })

  it('counts all of the time in which it waits, also when nothing happens for long', async () => {
    mesh = new Mesh()
    const alone = mesh.node('A').run()
    await mesh.clock.advance(auto.timeout + 1_000)
    expect(founded(alone).founders).toEqual(['A.ofA'])
  })

  it('does not wait for the timeout in mode expect, and founds a group that is not provisional', async () => {
    mesh = new Mesh()
    const options: FormationOptions = { ...auto, mode: 'expect', expect: 2 }
    const nodes = ['A', 'B'].map(peer => mesh.node(peer, options).run())
    await mesh.clock.advance(2_000, () => nodes.every(n => n.outcome !== undefined))
    expect(founded(nodes[0]).provisional).toBe(false)
    expect(founded(nodes[1]).clusterId).toEqual(founded(nodes[0]).clusterId)
  })

  it('founds a group soon after the network returns, although all earlier requests were lost', async () => {
    mesh = new Mesh()
    mesh.isMute = true
    const nodes = ['A', 'B'].map(peer => mesh.node(peer, { ...auto, mode: 'expect', expect: 2 }).run())
    await mesh.clock.advance(1_000)
    mesh.isMute = false
    // This is less time than a peer has for one response.
    await mesh.clock.advance(auto.timeout, () => nodes.every(n => n.outcome !== undefined))
    expect(founded(nodes[0]).clusterId).toEqual(founded(nodes[1]).clusterId)
  })

  it('tells the other founders of its backlog, for as long as it has one', async () => {
    mesh = new Mesh()
    const [one, other] = ['A', 'B'].map(peer => mesh.node(peer, { ...auto, mode: 'expect', expect: 3 }).run())
    one.searches.hasBacklog = true
    await mesh.clock.advance(1_000)
    expect(other.slots.isCongested).toBe(true)
    one.searches.hasBacklog = false
    await mesh.clock.advance(5_000)
    expect([one.slots.isCongested, other.slots.isCongested]).toEqual([false, false])
  })

  it.each([[300, false], [1_500, true]])('takes a bystander that responds after %i ms as congested: %s', async (delay, isCongested) => {
    mesh = new Mesh()
    mesh.delay = delay
    mesh.bystanders.add('X')
    const node = mesh.node('A').run()
    await mesh.clock.advance(delay + 100)
    expect(node.slots.isCongested).toBe(isCongested)
  })

  it('repeats a request only when the congestion is over', async () => {
    mesh = new Mesh()
    mesh.isMute = true
    mesh.node('M')
    const node = mesh.node('A')
    node.searches.hasBacklog = true
    node.run()
    await mesh.clock.advance(12_000)
    expect(node.requests).toBe(1)
    node.searches.hasBacklog = false
    await mesh.clock.advance(5_000)
    expect(node.requests).toBe(2)
  })

  it('accepts a response that arrives after the request was repeated', async () => {
    mesh = new Mesh()
    mesh.delay = 12_000
    const fresh = mesh.node('A').run()
    mesh.node('M').formation.setFormed(new Uint8Array(32).fill(7))
    await mesh.clock.advance(mesh.delay - 100)
    expect(fresh.requests).toBeGreaterThan(1)
    await mesh.clock.advance(200, () => fresh.outcome !== undefined)
    expect(fresh.outcome).toMatchObject({ kind: 'join', via: ['M'] })
  })

  it('fails with both policies in the error if all other nodes expect a different number', async () => {
    mesh = new Mesh()
    const two = mesh.node('A', { ...auto, mode: 'expect', expect: 2 }).run()
    const three = mesh.node('B', { ...auto, mode: 'expect', expect: 3 }).run()
    await mesh.clock.advance(30_000)
    expect([two.outcome, three.outcome]).toEqual([undefined, undefined])
    for (const { errors } of [two, three]) expect(errors).toEqual([expect.any(FormationError)])
    expect(String(two.errors[0])).toContain('Cannot join /raft/test: the only peer that was reached and hosts it refuses this node: B forms /raft/test by "expect:3", and A by "expect:2"')
    expect(two.progress.filter(line => line.startsWith('conflict')).join('\n')).toMatch(/"expect:3".*"expect:2"/)
    expect(three.progress.filter(line => line.startsWith('conflict')).join('\n')).toMatch(/use the same bootstrap.mode, and the same expect or founders, on all nodes/)
    const view = encodeView({ record: { incarnation: 'x', floor: 0 }, policy: 'expect:3', contacts: [] })
    await expect(two.formation.handle('B', view)).rejects.toThrow(FormationError)
  })

  it('includes only the named founders in mode founders', async () => {
    mesh = new Mesh()
    const options: FormationOptions = { ...auto, mode: 'founders', founders: ['B', 'C'] }
    const nodes = ['A', 'B', 'C'].map(peer => mesh.node(peer, options).run())
    await mesh.clock.advance(5_000, () => nodes.every(n => n.outcome !== undefined))
    expect(founded(nodes[1]).founders).toEqual(['B.ofB', 'C.ofC'])
    expect(nodes[0].outcome?.kind).toBe('join')
  })

  it('founds a group alone and at once in mode force, also if there are other nodes', async () => {
    mesh = new Mesh()
    mesh.node('B').run()
    const forced = mesh.node('A', { ...auto, mode: 'force' }).run()
    await mesh.clock.advance(100, () => forced.outcome !== undefined)
    expect(founded(forced)).toMatchObject({ founders: ['A.ofA'], provisional: false })
  })

  it('never founds a group in mode join, and is no founder for others', async () => {
    mesh = new Mesh()
    const joiner = mesh.node('A', { ...auto, mode: 'join' }).run()
    await mesh.clock.advance(60_000)
    expect(joiner.outcome).toBeUndefined()
    const other = mesh.node('B').run()
    await mesh.clock.advance(15_000, () => joiner.outcome !== undefined)
    expect(founded(other).founders).toEqual(['B.ofB'])
    expect(joiner.outcome).toMatchObject({ kind: 'join', via: ['B'] })
  })

  it('keeps its incarnation and its promise after a restart', async () => {
    mesh = new Mesh()
    const options: FormationOptions = { ...auto, mode: 'expect', expect: 2 }
    const first = mesh.node('A', options).run()
    await mesh.clock.advance(100)
    const second = mesh.node('B', options).run()
    await mesh.clock.advance(20_000, () => first.progress.some(line => line.startsWith('promising')))
    await first.formation.close()
    mesh.down.add('A')
    await mesh.clock.advance(60_000) // a promise has no timeout
    expect(second.outcome?.kind).not.toBe('join')
    mesh.down.delete('A')
    const again = mesh.node('A', options, first.disk, 'another').run()
    await mesh.clock.advance(20_000, () => again.outcome !== undefined && second.outcome !== undefined)
    expect(founded(again)).toMatchObject({ incarnation: 'ofA', founders: ['A.ofA', 'B.ofB'] })
    expect(founded(second).clusterId).toEqual(founded(again).clusterId)
  })

  it('stops and sends nothing more after a failed write of its record', async () => {
    mesh = new Mesh()
    const disk: Disk = { record: undefined, saves: 0 }
    const options: FormationOptions = { ...auto, mode: 'expect', expect: 2 }
    const broken = mesh.node('A', options, disk).run()
    await mesh.clock.advance(100)
    disk.fails = true
    mesh.node('B', options).run()
    await mesh.clock.advance(5_000, () => broken.errors.length > 0)
    expect(broken.errors[0]).toBeInstanceOf(FormationError)
    expect(mesh.nodes.get('B')!.outcome).toBeUndefined()
    await expect(broken.formation.handle('B', encodeView({ record: { incarnation: 'ofB', floor: 0 }, policy: 'auto', contacts: [] }))).rejects.toThrow('could not be written')
  })

  it('ends when its signal aborts, leaves no timer, and refuses messages after close()', async () => {
    mesh = new Mesh()
    const abort = new AbortController()
    const node = mesh.node('A').run(abort.signal)
    await mesh.clock.advance(100)
    abort.abort(new Error('enough'))
    await quiet()
    expect(node.errors).toEqual([new Error('enough')])
    expect(mesh.clock.pending).toBe(0)
    await node.formation.close()
    await expect(node.formation.handle('B', encodeView({ record: { incarnation: 'b', floor: 0 }, policy: 'auto', contacts: [] }))).rejects.toMatchObject({ name: 'ClosedError' })
  })

  it('refuses contradictory options', () => {
    mesh = new Mesh()
    expect(() => mesh.node('A', { ...auto, mode: 'expect' })).toThrow(InvalidArgumentError)
    expect(() => mesh.node('A', { ...auto, mode: 'founders', founders: ['B', 'A'] })).toThrow(InvalidArgumentError)
    mesh.nodes.clear()
  })
})

describe('a formation whose steps wait for their turn', () => {
  const clusterId = new Uint8Array(32).fill(7)
  const question = encodeView({ record: { incarnation: 'ofJ', floor: 0 }, policy: 'join', contacts: [] })

  // A close waits for the step that has asked for a turn.
  afterEach(async () => {
    for (const node of mesh.nodes.values()) node.scheduler.upkeepDelayMs = 0
    await mesh.clock.advance(10_000)
  })

  it('does not take that time for the silence of a peer', async () => {
    mesh = new Mesh()
    mesh.node('M').formation.setFormed(clusterId)
    // It responds within the timeout of a request, which is 3 s.
    mesh.delay = 2_000
    const node = mesh.node('A', { ...auto, timeout: 1_000 })
    node.run()
    await mesh.clock.advance(1_500)
    // The response comes behind these steps, of which each waits for as long as a peer may be silent. They bring no other peer to wait for.
    node.scheduler.upkeepDelayMs = 6_000
    for (let i = 0; i < 100; i++) node.find('M', i % 2 === 0)
    await mesh.clock.advance(1_000_000, () => node.outcome !== undefined)
    expect(node.outcome).toMatchObject({ kind: 'join', clusterId })
  })

  it('asks a peer that was found while its queue was full', async () => {
    mesh = new Mesh()
    const node = mesh.node('A').run()
    await mesh.clock.advance(100)
    node.scheduler.upkeepDelayMs = 10
    const refusals: unknown[] = []
    for (let i = 0; i < 300; i++) node.formation.handle('J', question).catch((error: unknown) => { refusals.push(error) })
    await quiet()
    expect(refusals[0]).toBeInstanceOf(BusyError)
    mesh.node('M').formation.setFormed(clusterId)
    node.find('M', true)
    await mesh.clock.advance(100_000, () => node.outcome !== undefined)
    expect(node.outcome).toMatchObject({ kind: 'join', clusterId })
  })

  it('queues one tick, and one step for a peer that is found many times', async () => {
    mesh = new Mesh()
    const node = mesh.node('A', { ...auto, mode: 'join' }).run()
    await mesh.clock.advance(100)
    node.scheduler.upkeepDelayMs = 10_000
    for (let i = 0; i < 100; i++) node.find('gone', true)
    await mesh.clock.advance(9_000)
    node.scheduler.upkeepDelayMs = 1
    await mesh.clock.advance(1_150)
    expect(node.scheduler.turns).toBeLessThan(10)
  })

  it('founds one group with the others, and does not run a step after its close', async () => {
    mesh = new Mesh()
    const nodes = ['A', 'B', 'C'].map(peer => mesh.node(peer, { ...auto, mode: 'expect', expect: 3 }))
    for (const [i, node] of nodes.entries()) node.run().scheduler.upkeepDelayMs = 30 * 4 ** i
    await mesh.clock.advance(100_000, () => nodes.every(node => node.outcome !== undefined))
    for (const node of nodes) expect(founded(node).clusterId).toEqual(founded(nodes[0]).clusterId)
    const late = expect(nodes[0].formation.handle('J', question)).rejects.toThrow('closed')
    await quiet()
    const closing = nodes[0].formation.close()
    for (const node of nodes) node.scheduler.upkeepDelayMs = 0
    await mesh.clock.advance(1_000)
    await Promise.all([late, closing])
  })
})

describe('formation messages', () => {
  const view: PeerView = {
    record: { incarnation: 'i1', floor: 3, promise: { attempt: 2, policy: 'auto', founders: ['A.x', 'B.y'] }, vote: 'found' }, policy: 'auto',
    contacts: [{ peer: 'B', incarnation: 'y', ageMs: 12 }], readyMs: 5, clusterId: new Uint8Array(32)
  }
  const raw = (): FormationView => FormationView.decode(encodeView(view))

  it('are decoded as they were encoded', () => {
    mesh = new Mesh()
    expect(decodeView(encodeView(view))).toEqual(view)
    const bare: PeerView = { record: { incarnation: 'i1', floor: 0 }, policy: 'expect:3', contacts: [] }
    expect(decodeView(encodeView(bare))).toEqual(bare)
  })

  it.each([
    ['no incarnation', (v: FormationView) => { v.incarnation = '' }],
    ['an invalid policy', (v: FormationView) => { v.policy = 'x'.repeat(2_000) }],
    ['founders out of order', (v: FormationView) => { v.promise!.founders = ['B.y', 'A.x'] }],
    ['a peer with two incarnations', (v: FormationView) => { v.promise!.founders = ['A.x', 'A.y'] }],
    ['a founder without an incarnation', (v: FormationView) => { v.promise!.founders = ['A'] }],
    ['too many founders', (v: FormationView) => { v.promise!.founders = Array.from({ length: 65 }, (_, i) => `P${String(i).padStart(3, '0')}.x`) }],
    ['too many contacts', (v: FormationView) => { v.contacts = Array.from({ length: 257 }, (_, i) => ({ peer: `P${i}`, incarnation: 'x', ageMs: 0 })) }],
    ['an invalid contact', (v: FormationView) => { v.contacts[0].peer = 'a/b' }],
    ['a promise above the floor', (v: FormationView) => { v.floor = 1 }],
    ['a promise of attempt 0', (v: FormationView) => { v.promise!.attempt = 0 }],
    ['a promise without founders', (v: FormationView) => { v.promise!.founders = [] }],
    ['a vote without a promise', (v: FormationView) => { v.promise = undefined }],
    ['a floor out of range', (v: FormationView) => { v.floor = 4_000_000_000 }],
    ['a short cluster id', (v: FormationView) => { v.clusterId = new Uint8Array(5) }]
  ])('are refused with %s', (_what, spoil) => {
    mesh = new Mesh()
    const bad = raw()
    spoil(bad)
    expect(() => decodeView(FormationView.encode(bad))).toThrow(MalformedFrameError)
  })

  it('are refused if they are truncated, damaged, too long, or have another version', () => {
    mesh = new Mesh()
    const good = encodeView(view)
    expect(() => decodeView(good.subarray(0, good.length - 3))).toThrow(MalformedFrameError)
    expect(() => decodeView(new Uint8Array(50).fill(255))).toThrow(MalformedFrameError)
    expect(() => decodeView(new Uint8Array(1 << 18))).toThrow(MalformedFrameError)
    expect(() => decodeView(FormationView.encode({ ...raw(), version: 3 }))).toThrow(ProtocolVersionError)
  })
})

describe('a question that several namespaces share', () => {
  const nobody: Absence = { dormant: false, peers: [] }
  const brief: FormationOptions = { ...auto, timeout: 2_000 }

  function start (): { node: Node, questions: NonNullable<Mesh['questions']> } {
    mesh = new Mesh()
    mesh.bystanders.add('X')
    const questions = mesh.questions = []
    return { node: mesh.node('A', brief).run(), questions }
  }

  it('does not count for a roll call that began after it was sent', async () => {
    const { node, questions } = start()
    await mesh.clock.advance(1)
    questions[0].onSent()
    await mesh.clock.advance(brief.timeout + 200)
    const sentBefore = questions.length
    questions[0].answer(nobody)
    await mesh.clock.advance(200)
    expect(node.outcome).toBeUndefined()
    questions[sentBefore].onSent()
    questions[sentBefore].answer(nobody)
    await mesh.clock.advance(200)
    expect(founded(node).founders).toHaveLength(1)
    expect(node.requests).toBe(0)
  })

  it('counts for a roll call that began while it waited on this node', async () => {
    const { node, questions } = start()
    await mesh.clock.advance(brief.timeout + 200)
    questions[0].onSent()
    questions[0].answer(nobody)
    await mesh.clock.advance(200)
    expect(founded(node).founders).toHaveLength(1)
  })

  it('is followed by a request of its own if it gets no answer for this namespace', async () => {
    const { node, questions } = start()
    await mesh.clock.advance(1)
    questions[0].onSent()
    questions[0].answer(undefined)
    await mesh.clock.advance(1)
    expect(node.requests).toBe(1)
  })

  it('keeps the node from founding if the peer has a group on disk', async () => {
    const { node, questions } = start()
    for (let i = 0; i < 100; i++) {
      await mesh.clock.advance(100)
      for (const { onSent, answer } of questions.splice(0)) {
        onSent()
        answer({ dormant: true, peers: [] })
      }
    }
    expect(node.outcome).toBeUndefined()
    expect(node.formation.waitingFor).toContain('has data of a group')
  })
})
