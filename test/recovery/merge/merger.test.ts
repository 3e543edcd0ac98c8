import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { beforeAll, beforeEach, describe, expect, it, vi } from 'vitest'
import { generateEncryptionKey, KeyRing } from '../../../src/crypto/index.js'
import { noUptime } from '../../../src/recovery/lineage/uptime.js'
import { encodeUptime } from '../../../src/requests/protocol/uptime-codec.js'
import { NotAuthorizedError } from '../../../src/errors.js'
import { editAsLeader } from '../../../src/member/leader/leader-edits.js'
import { GroupUptime } from '../../../src/recovery/merge/group-uptime.js'
import { Merger } from '../../../src/recovery/merge/merger.js'
import { decodePolicy, encodePolicy, provisionalPolicy } from '../../../src/access/policy.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import { silentLog } from '../../../src/base/log.js'
import type { MergeFacts } from '../../../src/recovery/lineage/facts.js'
import type { Uptime } from '../../../src/recovery/lineage/uptime.js'
import type { LeaderEditsInit } from '../../../src/member/leader/leader-edits.js'
import type { GroupHandle } from '../../../src/engine/index.js'
import type { RaftStatus } from '../../../src/raft/types.js'
import type { GroupFacts } from '../../../src/wire/index.js'

const OWN = 'bb'.repeat(32)
const OTHER = 'aa'.repeat(32)
const bytes = (hex: string): Uint8Array => new Uint8Array(Buffer.from(hex, 'hex'))

let own: string[]
let others: string[]
beforeAll(async () => {
  const peers = await Promise.all(Array.from({ length: 6 }, async () => peerIdFromPrivateKey(await generateKeyPair('Ed25519')).toString()))
  own = peers.slice(0, 3)
  others = peers.slice(3)
})

/** The leader of a group of three members. It sees another group of three members. */
class Member {
  readonly clock = new ManualClock()
  readonly answers = new Map<string, GroupFacts>()
  readonly moved = vi.fn()
  readonly checkJoin = vi.fn(async () => {})
  readonly commit = vi.fn(async (_changes: unknown, { policy }: { policy: string }) => { this.policy = policy })
  readonly merger: Merger
  readonly uptime = new GroupUptime({ clock: this.clock, pauses: undefined }, 1_000)
  policy = encodePolicy(provisionalPolicy)
  /** The voters in this member's log. */
  voters = own
  learners: string[] = []
  commandSet = 10
  leader: string | undefined
  isLeading = true
  isInSight = true
  readonly options: { keys?: KeyRing } = {}
  readonly stopping = new AbortController()

  constructor (chosen?: string) {
    const configuration = (): object => ({
      voters: this.voters.map(peer => `${peer}.1`), outgoing: [], learners: this.learners.map(peer => `${peer}.1`), learnersNext: [], policy: this.policy, commandSet: this.commandSet
    })
    const status = (): object => ({ configuration: configuration(), committedConfiguration: configuration(), configurationIndex: 4, configurationPending: false, lastIndex: 20, leader: this.leader })
    const group = { clusterId: bytes(OWN), status, changeMembers: this.commit } as unknown as GroupHandle
    const leader: LeaderEditsInit = {
      namespace: '/raft/t',
      clock: this.clock,
      log: silentLog,
      leads: () => !this.stopping.signal.aborted,
      configurationSettled: async () => {
        this.stopping.signal.throwIfAborted()
        return status() as RaftStatus
      }
    }
    this.merger = new Merger({
      ...leader,
      self: own[0],
      options: Object.assign(this.options, { machine: undefined, onSplit: undefined }),
      chosen,
      candidates: () => [...others, ...own],
      group: () => group,
      groupId: () => bytes(OWN),
      uptime: () => this.uptime,
      isLeading: () => this.isLeading,
      port: {
        request: async peer => {
          const groupFacts = this.answers.get(peer.toString())
          if (groupFacts === undefined) throw new Error('out of reach')
          return { id: 1, groupFacts }
        }
      },
      otherGroups: () => this.isInSight ? [{ clusterId: OTHER, peers: others.slice(0, 1) }] : [],
      access: { checkJoin: this.checkJoin, admitsAnybody: false },
      stamp: command => command,
      hasQuota: () => false,
      ownRow: async () => undefined,
      editPolicy: async (group, edit) => { await editAsLeader(leader, group, edit) },
      mayMove: () => this.moved.mock.calls.length === 0,
      onAbsorbed: this.moved,
      onProgress: () => {}
    })
  }

  get merge (): MergeFacts | undefined { return decodePolicy(this.policy).merge }

  says (peers: readonly string[], clusterId: string, more: Partial<GroupFacts> = {}): void {
    for (const peer of peers) {
      this.answers.set(peer, {
        clusterId: bytes(clusterId), configurationIndex: 9, settled: true, voters: clusterId === OWN ? own : others, provisional: true, willingness: 1,
        accepts: [], declines: [], absorbed: [], replaced: [], ancestors: [], majorities: [], lastEntries: [], rules: '', ...more
      })
    }
  }

  async look (): Promise<void> {
    this.merger.changed()
    await this.clock.advance(3_000)
  }
}

let member: Member
beforeEach(() => { member = new Member() })

describe('a member that sees another group', () => {
  it("commits nothing before a majority of the other group's voters has responded", async () => {
    member.says(others.slice(0, 1), OTHER, { accepts: [OWN] })
    await member.look()
    expect(member.commit).not.toHaveBeenCalled()
    member.says(others.slice(0, 2), OTHER, { accepts: [OWN] })
    await member.look()
    expect(member.merge).toEqual({ accepts: [], declines: [], absorbed: [], retired: OTHER })
    expect(member.commit).toHaveBeenCalledTimes(1)
  })

  it('tells clients of its majority only while that group is in sight, also if it goes during a look', async () => {
    member.says(others, OTHER, { accepts: [OWN] })
    member.checkJoin.mockRejectedValue(new NotAuthorizedError('not on the list'))
    await member.look()
    expect(member.merger.witness().majorities).toEqual([OTHER])
    member.checkJoin.mockImplementation(async () => {
      member.isInSight = false
      member.merger.changed()
    })
    await member.look()
    expect(member.merger.witness().majorities).toEqual([])
  })

  it('does not merge with a group whose members it would not admit', async () => {
    member.checkJoin.mockRejectedValue(new NotAuthorizedError('not on the list'))
    member.says(others, OTHER, { accepts: [OWN] })
    await member.look()
    member.says(others, OTHER, { provisional: false, willingness: 2 })
    await member.look()
    expect(member.commit).not.toHaveBeenCalled()
  })

  it('does not leave its group only because another group claims to have merged it', async () => {
    member.says(own.slice(1), OWN)
    member.says(others, OTHER, { absorbed: [OWN] })
    await member.look()
    expect(member.moved).not.toHaveBeenCalled()
  })

  it('moves to the group that has merged its own group, after its own group has retired', async () => {
    member.policy = encodePolicy({ ...provisionalPolicy, merge: { accepts: [], declines: [], absorbed: [], retired: OTHER } })
    member.says(others.slice(0, 1), OTHER, { absorbed: [OWN] })
    await member.look()
    expect(member.moved).not.toHaveBeenCalled()
    member.says(others, OTHER, { absorbed: [OWN] })
    await member.look()
    expect(member.moved).toHaveBeenCalledExactlyOnceWith(bytes(OTHER))
  })

  it('moves also if it missed the retirement, and a majority of its known voters has moved', async () => {
    member.says(others, OTHER, { absorbed: [OWN] })
    member.says(own.slice(1, 2), OTHER)
    await member.look()
    expect(member.moved).not.toHaveBeenCalled()
    member.says(own.slice(1), OTHER)
    await member.look()
    expect(member.moved).toHaveBeenCalledTimes(1)
  })

  it('moves to the group that an operator has put in the place of its own, if it knows one of its voters', async () => {
    // The other members of its own group have returned too, and could go on with it.
    member.says(own.slice(1), OWN)
    member.says(others, OTHER, { provisional: false, absorbed: [OWN], replaced: [OWN] })
    await member.look()
    expect(member.moved).not.toHaveBeenCalled()
    // A voter of its own group is the only voter of the other one.
    const [survivor = ''] = own.slice(1)
    member.says([survivor], OTHER, { provisional: false, absorbed: [OWN], replaced: [OWN], voters: [survivor] })
    member.says(others, OTHER, { provisional: false, absorbed: [OWN], replaced: [OWN], voters: [survivor] })
    await member.look()
    expect(member.moved).toHaveBeenCalledExactlyOnceWith(bytes(OTHER))
  })

  describe('which claims to replace its own', () => {
    const claim = (voters: string[]): void => { member.says(others.concat(voters), OTHER, { absorbed: [OWN], replaced: [OWN], voters }) }

    it('stays if it has missed that its group declined the claim, also when the others go away again', async () => {
      claim([own[1]])
      member.says([own[2]], OWN, { declines: [OTHER] })
      await member.look()
      member.answers.delete(own[2])
      await member.look()
      expect(member.moved).not.toHaveBeenCalled()
    })

    it('does not believe strangers that only name one of its voters as theirs', async () => {
      member.says(others, OTHER, { absorbed: [OWN], replaced: [OWN], voters: [others[0], others[1], own[1]] })
      await member.look()
      expect(member.moved).not.toHaveBeenCalled()
    })

    it('as a new member, moves only once the majority of its voters is gone', async () => {
      member.voters = []
      claim(others)
      member.says(own.slice(1), OWN)
      await member.look()
      expect(member.moved).not.toHaveBeenCalled()
      member.answers.delete(own[2])
      await member.look()
      expect(member.moved).toHaveBeenCalledOnce()
    })

    it('as a new member, stays with the group that an operator has chosen', async () => {
      member = new Member(OWN)
      member.voters = []
      claim(others)
      await member.look()
      expect(member.moved).not.toHaveBeenCalled()
    })
  })

  describe('which was recovered from its learner a minute ago', () => {
    const MINUTE = 60_000
    /** Times are relative to now. */
    const encoded = (uptime: Partial<Uptime>): Uint8Array<ArrayBuffer> => new Uint8Array(encodeUptime({ ...noUptime, ...uptime }, 0))
    const claim = (voter = others[0], uptime: Partial<Uptime> = { recoveredAt: -MINUTE }): void => {
      const recovery = { from: OWN, founder: others[0], index: 10 }
      member.says([others[0], voter], OTHER, { absorbed: [OWN], replaced: [OWN], voters: [voter], recovery, uptime: encoded(uptime) })
    }
    const follow = (leader: string): void => {
      Object.assign(member, { leader: `${leader}.1`, isLeading: leader === own[0] })
      member.uptime.follow(true)
    }
    const worked = { uptime: encoded({ spans: [{ from: -2 * MINUTE, to: -MINUTE / 2 }] }) }

    beforeEach(() => {
      Object.assign(member, { commandSet: 11, learners: [others[0]], isLeading: false })
      member.says(own.slice(1), OWN)
      claim()
    })

    it('as the leader, closes the log of its group and then moves', async () => {
      follow(own[0])
      await member.look()
      expect(member.merge).toMatchObject({ retired: OTHER, declines: [] })
      expect(member.commit.mock.invocationCallOrder[0]).toBeLessThan(member.moved.mock.invocationCallOrder[0])
    })

    it('as the leader, declines if another member knows that the group was working', async () => {
      follow(own[0])
      member.says([own[2]], OWN, worked)
      await member.look()
      expect([member.merge?.declines, member.moved.mock.calls]).toEqual([[OTHER], []])
    })

    it.each<[string, Partial<Uptime>, 'declines' | 'retires']>([
      ['a minute and a write', { spans: [{ from: -MINUTE * 2, to: -MINUTE }], wroteAt: -MINUTE }, 'declines'],
      ['a minute in two parts, and a write', { spans: [{ from: -MINUTE * 4, to: -MINUTE * 3.5 }, { from: -MINUTE, to: -MINUTE / 2 }], wroteAt: -MINUTE * 4 }, 'declines'],
      ['less than a minute', { spans: [{ from: -MINUTE * 2, to: -MINUTE * 1.5 }], wroteAt: -MINUTE * 1.5 }, 'retires'],
      ['minutes without a write', { spans: [{ from: -MINUTE * 4, to: -MINUTE }], wroteAt: -MINUTE * 6 }, 'retires']
    ])('as the leader, decides by what another member knows of the time since the recovery: %s', async (_, uptime, outcome) => {
      follow(own[0])
      claim(others[0], { recoveredAt: -5 * MINUTE })
      member.says([own[2]], OWN, { uptime: encoded(uptime) })
      await member.look()
      expect([member.merge?.declines, member.merge?.retired]).toEqual(outcome === 'declines' ? [[OTHER], undefined] : [[], OTHER])
    })

    it.each<[string, number | undefined, boolean]>([
      ['stays if it has gone on after the last entry of the recovered disk', -5 * MINUTE, true],
      ['moves if that disk had its last write', -MINUTE, false],
      ['stays if a wrong clock has dated that entry in the future', 60 * MINUTE, true],
      ['stays if the time of that entry is unknown too', undefined, true]
    ])('without a leader or the time of the recovery, %s', async (_, lastEntry, stays) => {
      await member.clock.advance(10 * MINUTE)
      const now = member.clock.now()
      member.uptime.add({ ...noUptime, spans: [{ from: now - 4 * MINUTE, to: now - MINUTE / 2 }], wroteAt: now - MINUTE })
      const lastEntries = lastEntry === undefined ? [] : [{ clusterId: OWN, time: member.clock.wall() + lastEntry }]
      member.says([others[0]], OTHER, { absorbed: [OWN], replaced: [OWN], voters: [others[0]], lastEntries })
      await member.look()
      expect(member.moved).toHaveBeenCalledTimes(stays ? 0 : 1)
    })

    it('as the leader, gives way only after it has heard a majority', async () => {
      follow(own[0])
      for (const peer of own) member.answers.delete(peer)
      await member.look()
      expect([member.commit.mock.calls, member.moved.mock.calls]).toEqual([[], []])
    })

    it.each([
      ['its group lacks the command set', (): void => { member.commandSet = 10 }],
      ['the time of the recovery is unknown', (): void => { claim(others[0], {}) }]
    ])('as the leader, declines if %s', async (_, prepare) => {
      follow(own[0])
      prepare()
      await member.look()
      expect([member.merge?.declines, member.moved.mock.calls]).toEqual([[OTHER], []])
    })

    it('as the leader, believes another voter of that group only if it has the key and would be admitted', async () => {
      follow(own[0])
      claim(others[1])
      await member.look()
      expect(member.commit).not.toHaveBeenCalled()
      member.options.keys = new KeyRing(generateEncryptionKey())
      await member.look()
      expect(member.merge?.retired).toBe(OTHER)

      const { answers, options: { keys } } = member
      member = Object.assign(new Member(), { commandSet: 11, learners: [others[0]], answers })
      member.options.keys = keys as KeyRing
      member.checkJoin.mockRejectedValue(new NotAuthorizedError('not on the list'))
      follow(own[0])
      await member.look()
      expect(member.merge).toEqual({ accepts: [], declines: [OTHER], absorbed: [] })
    })

    it('as a follower, waits for the decision of its leader, also during an election', async () => {
      follow(own[1])
      await member.look()
      member.leader = undefined
      member.uptime.follow(false)
      await member.clock.advance(1_500)
      expect(member.moved).not.toHaveBeenCalled()
      member.says([own[1]], OWN, { retired: OTHER })
      await member.clock.advance(1_000)
      expect(member.moved).toHaveBeenCalledOnce()
    })

    it('without a leader, follows most of its voters, although it knows of no removal after the recovery', async () => {
      member.learners = []
      member.options.keys = new KeyRing(generateEncryptionKey())
      member.says(own.slice(1), OTHER)
      await member.look()
      expect(member.moved).toHaveBeenCalledOnce()
    })

    it('without a leader, moves by itself', async () => {
      await member.look()
      expect(member.moved).toHaveBeenCalledOnce()
    })

    it.each([
      ['its group was working, although most voters have moved', (): void => {
        member.uptime.add({ ...noUptime, spans: [{ from: member.clock.now() - 2 * MINUTE, to: member.clock.now() - MINUTE / 2 }] })
        member.says(own.slice(1), OTHER)
      }],
      ['its group was working', (): void => { member.says([own[2]], OWN, worked) }],
      ['that node was removed, although it has the key', (): void => { Object.assign(member, { learners: [] }).options.keys = new KeyRing(generateEncryptionKey()) }]
    ])('without a leader, stays if %s', async (_, prepare) => {
      prepare()
      await member.look()
      await member.look()
      expect(member.moved).not.toHaveBeenCalled()
    })
  })

  it('records the ancestors of a group that it accepts', async () => {
    Object.assign(member, { policy: encodePolicy({ authorized: [], roles: [] }) })
    member.says(others, OTHER, { ancestors: ['cc'.repeat(32)] })
    await member.look()
    expect(member.merge).toEqual({ accepts: [OTHER], declines: [], absorbed: [], awaited: ['cc'.repeat(32)] })
  })

  it('does not merge with the source of a restore that an older version has made', async () => {
    member.policy = encodePolicy({ authorized: [], roles: [], origin: { kind: 'copy', from: OTHER, at: 0, predecessors: [] } })
    member.says(others, OTHER)
    await member.look()
    expect(member.commit).not.toHaveBeenCalled()
    expect(member.merger.witness().ancestors).toEqual([OTHER])
  })

  it('lets an operator cancel a merge only if no member of the other group responds', async () => {
    member.says(others.slice(0, 1), OTHER)
    await expect(member.merger.checkGone(OTHER)).rejects.toThrow(`peer ${others[0]} is in that group, and answers`)
    // The peer has joined this group.
    member.says(others.slice(0, 1), OWN)
    await member.merger.checkGone(OTHER)
    member.answers.clear()
    await member.merger.checkGone(OTHER)
  })

  it('can be closed while a change cannot be committed', async () => {
    member.commit.mockRejectedValue(new Error('no majority'))
    member.says(others, OTHER, { accepts: [OWN] })
    await member.look()
    expect(member.commit).toHaveBeenCalled()
    member.stopping.abort()
    const closed = vi.fn()
    void member.merger.close().then(closed)
    await member.clock.advance(1_000)
    expect(closed).toHaveBeenCalled()
  })
})
