import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { describe, expect, it } from 'vitest'
import { COMMAND_SET } from '../../../src/base/command-set.js'
import { KvMachine } from '../../../src/kv/kv-machine.js'
import { decodeKvCommand, encodeKvCommand } from '../../../src/kv/definitions/kv-command.js'
import { decodeKvResult } from '../../../src/kv/definitions/kv-result.js'
import { decodeClock, NOW_KEY } from '../../../src/kv/rules/clock.js'
import { dueTimeOf, ttlAt } from '../../../src/kv/rules/expiry.js'
import { decodeLink } from '../../../src/kv/rules/queue-link-rows.js'
import { decodeSequence, queueKeys } from '../../../src/kv/rules/queue-rows.js'
import { withStamp } from '../../../src/kv/leader/clock-keeper.js'
import { MemoryOrderedStore } from '../../../src/storage/index.js'
import { findConflict, importState, raiseRevision } from '../../../src/recovery/merge/importer.js'
import { lastWriter, progressKey, quarantineKey, quarantinePrefix } from '../../../src/recovery/merge/import-plan.js'
import { queryCodecs } from '../../../src/requests/protocol/query-codec.js'
import { bytes, random } from '../../storage/support.js'
import { entry, kvDelete, kvPut, metaAt, pieces, stateOf } from '../../machine/support.js'
import { PendingWrite } from '../../../src/requests/protocol/pending-write.js'
import type { ImporterPorts } from '../../../src/recovery/merge/importer.js'
import type { OnSplit } from '../../../src/api/api.js'
import type { KvCommand, KvResult, KvRow } from '../../../src/kv/commands/kv-types.js'

const peer = peerIdFromPrivateKey(await generateKeyPair('Ed25519'))
const SOURCE = 'ab'.repeat(32)
const text = (value: Uint8Array | undefined): string | undefined => value === undefined ? undefined : Buffer.from(value).toString()

/** The state machine of a group, with a log that only this test writes. */
class Group {
  readonly store = new MemoryOrderedStore()
  readonly machine = new KvMachine({ store: this.store, namespace: '/raft/t' })
  index = 0

  static async open (): Promise<Group> {
    const group = new Group()
    await group.machine.open()
    return group
  }

  /** Applies a command. `time` is the time of the leader's clock. */
  async run (command: KvCommand | Uint8Array, time = 0): Promise<Uint8Array> {
    const [result] = await this.machine.apply([{ ...entry(++this.index, command), time }])
    return result
  }

  async do (command: KvCommand): Promise<KvResult> { return decodeKvResult(await this.run(command)) }

  async get (key: string): Promise<string | undefined> { return text(await this.machine.get(bytes(key))) }

  async rows (after?: Uint8Array, limit = 1_000): Promise<{ rows: KvRow[], more: boolean, revision: number }> {
    return await this.machine.rows({ from: after === undefined ? new Uint8Array(0) : Buffer.concat([after, Uint8Array.of(0)]), limit })
  }

  /** Returns a page as another node receives it. */
  async answer (after: Uint8Array | undefined, limit: number): ReturnType<ImporterPorts['read']> {
    const [page, view] = [await this.rows(after, limit), { row: (key: Uint8Array) => this.machine.rowNow(key) }]
    const { now } = decodeClock(view.row(NOW_KEY)?.value)
    const rows = page.rows.map(row => ({ row, due: dueTimeOf(view, row) })).map(({ row, due }) => due === undefined ? row : { ...row, ttl: ttlAt(due, now) })
    const response = queryCodecs.rows.encodeResponse({ ...page, rows, index: this.index, age: 0 })
    const query = { type: 'rows', span: { from: new Uint8Array(0) }, limit, keysOnly: false, reverse: false, consistency: 'stale', maxAge: 0 } as const
    return queryCodecs.rows.decodeResponse({ id: 1, ...response }, peer, query)
  }

  /** Returns the ports of the importer in this group when it is the winner. */
  ports (loser: Group, more: Partial<ImporterPorts> = {}): ImporterPorts {
    return {
      commandSet: COMMAND_SET,
      source: SOURCE,
      read: async after => await loser.answer(after, 3),
      own: async key => await this.machine.row(key),
      propose: async commands => {
        const results = []
        for (const command of commands) results.push({ result: await this.run(command), index: this.index })
        return results
      },
      ...more
    }
  }
}

async function pair (): Promise<{ winner: Group, loser: Group }> { return { winner: await Group.open(), loser: await Group.open() } }

const quarantined = async (group: Group, key: string): Promise<string | undefined> => text(await group.machine.get(Buffer.concat([quarantinePrefix(SOURCE), bytes(key)])))

describe('the import of the ids of queues', () => {
  const push = async (group: Group, queue: string, id: string): Promise<boolean> => {
    const result = await group.do({ type: 'queue-push', queue, id: bytes(id), value: bytes(id) })
    return result.ok && result.type === 'pushed' && result.fresh
  }
  /** Takes and acknowledges all items, and returns their values. */
  const finish = async (group: Group, queue: string): Promise<unknown[]> => {
    const taken = await group.do({ type: 'queue-take', queue, limit: 100, visibility: 10_000 })
    if (!taken.ok || taken.type !== 'taken') throw new Error('the take was refused')
    await group.do({ type: 'queue-ack', queue, lease: taken.revision, items: [] })
    return taken.items.map(({ value }) => text(value))
  }
  const ids = (name: string): string[] => Array.from({ length: 7 }, (_, i) => `${name}${i}`)

  it('comes with the setting keep, and puts finished items into quarantine', async () => {
    const { winner, loser } = await pair()
    await loser.do({ type: 'queue-keep', queue: 'a', count: 5 })
    await push(loser, 'a', 'done')
    await finish(loser, 'a')
    await importState(winner.ports(loser), 'keep-both')
    const keys = queueKeys('a')
    expect(await winner.machine.get(keys.keep)).toEqual(await loser.machine.get(keys.keep))
    for (const key of [keys.finished(1), keys.position(0)]) expect(await winner.machine.get(key)).toBeUndefined()
    expect(text(await winner.machine.get(Buffer.concat([quarantinePrefix(SOURCE), keys.finished(1)])))).toContain('done')
    await push(winner, 'a', 'later')
    await finish(winner, 'a')
    expect(await winner.machine.get(keys.position(0))).toBeDefined()
  })

  it('comes with the rules for dead letters', async () => {
    const [{ winner, loser }, { deadRules, deadPruning }] = [await pair(), queueKeys('a')]
    await loser.do({ type: 'queue-dead-rules', queue: 'a', maxExpiries: 3, count: 5 })
    await importState(winner.ports(loser), 'keep-both')
    expect(await winner.machine.get(deadRules)).toEqual(await loser.machine.get(deadRules))
    expect(await winner.machine.get(deadPruning)).toBeDefined()
  })

  it('takes the setting keep if this group has none', async () => {
    const [{ winner, loser }, { keep }] = [await pair(), queueKeys('a')]
    await loser.do({ type: 'queue-keep', queue: 'a', count: 5 })
    await winner.do({ type: 'queue-keep', queue: 'a', count: 0 })
    await importState(winner.ports(loser), 'keep-both')
    expect(await winner.machine.get(keep)).toEqual(await loser.machine.get(keep))
  })

  it('keeps those of finished items, also of a queue without items, and loses no waiting item', async () => {
    const { winner, loser } = await pair()
    for (const queue of ['a', 'a/b', 'ü']) {
      for (const id of ids('done')) await push(loser, queue, id)
      await finish(loser, queue)
    }
    for (const id of ids('waits')) await push(loser, 'a', id)
    for (const id of ids('z')) await loser.run(kvPut(id, 'v'))
    // Every third command fails, and the import begins again, as after a change of the leader.
    const { propose } = winner.ports(loser)
    let count = 0
    const ports = winner.ports(loser, { propose: async commands => ++count % 3 === 0 ? await Promise.reject(new RangeError('lost')) : await propose(commands) })
    while (await importState(ports, 'keep-both').then(() => false, (error: unknown) => error instanceof RangeError));
    for (const queue of ['a', 'a/b', 'ü']) for (const id of ids('done')) expect(await push(winner, queue, id), `${id} of ${queue}`).toBe(false)
    expect(await finish(winner, 'a')).toEqual(ids('waits'))
    expect(await push(winner, 'ü', 'new')).toBe(true)
    expect(await finish(winner, 'ü')).toEqual(['new'])
  })

  it.each([3, 1_000])('quarantines only the items that find no room, and frees their ids, with pages of %i rows', async limit => {
    const { winner, loser } = await pair()
    await winner.do({ type: 'queue-configure', queue: 'full', maxLength: 3 })
    await push(winner, 'full', 'own')
    await push(loser, 'full', 'done')
    await finish(loser, 'full')
    for (const queue of ['early', 'full', 'orders']) for (const id of ids('id')) await push(loser, queue, id)
    for (let i = 0; i < 100; i++) await loser.run(kvPut(`stock/${i}`, 'v'))
    await importState(winner.ports(loser, { read: async after => await loser.answer(after, limit) }), 'keep-both')
    for (const queue of ['early', 'orders']) expect(await finish(winner, queue)).toEqual(ids('id'))
    expect(await finish(winner, 'full')).toEqual(['own', 'id0', 'id1'])
    const fresh: string[] = []
    for (const id of ['done', 'id1', 'id2', 'id6']) if (await push(winner, 'full', id)) fresh.push(id)
    expect(fresh).toEqual(['id2', 'id6'])
  })

  it('keeps those of both groups if both have as many as they may, and forgets them in time', async () => {
    const { winner, loser } = await pair()
    for (const [group, name] of [[winner, 'own'], [loser, 'other']] as const) {
      await group.do({ type: 'queue-configure', queue: 'q', dedupe: 7 })
      for (const id of ids(name)) await push(group, 'q', id)
      await finish(group, 'q')
    }
    await importState(winner.ports(loser), 'keep-both')
    for (const id of [...ids('own'), ...ids('other')]) expect(await push(winner, 'q', id), id).toBe(false)
    for (const id of [...ids('later'), ...ids('last')]) await push(winner, 'q', id)
    await finish(winner, 'q')
    expect(await push(winner, 'q', 'other6')).toBe(true)
  })
})

describe('the import of keys with a ttl', () => {
  const at = (now: number, command: Uint8Array): Uint8Array => withStamp(PendingWrite.of(command), () => ({ now, wall: 0, term: 1 }))
  const TICK = encodeKvCommand({ type: 'tick' })
  const KEYS = ['a', 'b', 'c', 'd', 'e', 'f', 'g']

  /** 600 ms are left for all keys but `c`, which is permanent. */
  async function expiring (): Promise<{ winner: Group, loser: Group }> {
    const groups = await pair()
    for (const key of KEYS) await groups.loser.run(at(90_000, encodeKvCommand({ type: 'put', key: bytes(key), value: bytes('v'), ttl: 1_000 })))
    await groups.loser.run(kvPut('c', 'v'))
    await groups.loser.run(at(90_400, TICK))
    return groups
  }

  it('gives them the time that they had left, on the clock of this group', async () => {
    const { winner, loser } = await expiring()
    const { propose } = winner.ports(loser)
    await importState(winner.ports(loser, { propose: async commands => await propose(commands.map(one => at(50, one))) }), 'keep-both')
    const left = async (now: number): Promise<string[]> => {
      await winner.run(at(now, TICK))
      return KEYS.filter(key => winner.machine.rowNow(bytes(key)) !== undefined)
    }
    expect([await left(650), await left(655)]).toEqual([KEYS, ['c']])
  })

  it('leaves out those that have expired, although no tick has deleted them', async () => {
    const { winner, loser } = await expiring()
    await loser.run(at(91_001, encodeKvCommand({ type: 'shared-tick', entries: [] })))
    await winner.run(kvPut('a', 'other'))
    expect(await findConflict(winner.ports(loser))).toBeUndefined()
    await importState(winner.ports(loser), 'keep-both')
    expect(KEYS.map(key => winner.machine.rowNow(bytes(key))?.value.length)).toEqual([5, undefined, 1, ...new Array(4).fill(undefined)])
  })
})

describe('the import of another group', () => {
  it('imports keys that only the other group has, and keeps both values of a key that both have', async () => {
    const { winner, loser } = await pair()
    await winner.run(kvPut('both', 'w'))
    await winner.run(kvPut('same', 's'))
    for (const [key, value] of [['both', 'l'], ['same', 's'], ['new', 'n']]) await loser.run(kvPut(key, value))
    await importState(winner.ports(loser), 'keep-both')
    expect([await winner.get('both'), await winner.get('same'), await winner.get('new')]).toEqual(['w', 's', 'n'])
    expect([await quarantined(winner, 'both'), await quarantined(winner, 'same'), await quarantined(winner, 'new')]).toEqual(['l', undefined, undefined])
  })

  it.each<[string, OnSplit, string]>([
    ['the winner', 'winner', 'w'],
    ['a function that returns a value', ({ own, other }) => Buffer.concat([own, other]), 'wl'],
    ['a function that returns undefined', () => undefined, 'w']
  ])('resolves conflicts by %s', async (_name, onSplit, expected) => {
    const { winner, loser } = await pair()
    await winner.run(kvPut('both', 'w'))
    await loser.run(kvPut('both', 'l'))
    await importState(winner.ports(loser), onSplit)
    expect(await winner.get('both')).toBe(expected)
    expect(await quarantined(winner, 'both')).toBeUndefined()
  })

  it.each([
    ['this group', 20, 10, 'w', undefined],
    ['the other group', 10, 20, 'l', undefined],
    ['an unknown group', 10, 10, 'w', 'l']
  ])('keeps the value that was written last, by %s', async (_name, ownTime, otherTime, expected, kept) => {
    const { winner, loser } = await pair()
    await winner.run(kvPut('both', 'w'), ownTime)
    await loser.run(kvPut('both', 'l'), otherTime)
    // Read the rows from the store, not from memory.
    await winner.machine.flush()
    await loser.machine.flush()
    await importState(winner.ports(loser), 'last-writer')
    expect([await winner.get('both'), await quarantined(winner, 'both')]).toEqual([expected, kept])
  })

  it('does not overwrite a newer value that a client writes during the comparison', async () => {
    const { winner, loser } = await pair()
    await winner.run(kvPut('both', 'w'), 10)
    await loser.run(kvPut('both', 'l'), 20)
    let isWritten = false
    const ports = winner.ports(loser)
    const propose: ImporterPorts['propose'] = async commands => {
      if (!isWritten) await winner.run(kvPut('both', 'newest'), 30)
      isWritten = true
      return await ports.propose(commands)
    }
    await importState({ ...ports, propose }, 'last-writer')
    expect(await winner.get('both')).toBe('newest')
  })

  it('does not treat an imported value as new in a later merge', async () => {
    const { winner, loser } = await pair()
    const third = await Group.open()
    await loser.run(kvPut('k', 'old'), 10)
    await third.run(kvPut('k', 'new'), 20)
    const propose: ImporterPorts['propose'] = async ([command]) => [{ result: await winner.run(command, 30), index: winner.index }]
    await importState(winner.ports(loser, { propose }), 'last-writer')
    await importState(winner.ports(third, { propose, source: 'cd'.repeat(32) }), 'last-writer')
    expect(await winner.get('k')).toBe('old')
    expect(text(await winner.machine.get(Buffer.concat([quarantinePrefix('cd'.repeat(32)), bytes('k')])))).toBe('new')
  })

  it('ends leases with their locks and claims, and returns taken items to their queue', async () => {
    const { winner, loser } = await pair()
    await loser.do({ type: 'grant', ttl: 10_000 })
    await loser.run({ ...kvPut('mine', 'x'), type: 'put', value: bytes('x'), lease: 1 })
    await loser.run({ type: 'put', key: bytes('\0lock/a\0x'), value: bytes('x'), lease: 1 })
    for (const value of ['one', 'two']) await loser.run({ type: 'queue-push', queue: 'q', value: bytes(value) })
    await loser.run({ type: 'queue-take', queue: 'q', limit: 1, visibility: 10_000 })
    await winner.run({ type: 'queue-push', queue: 'q', value: bytes('own') })
    await importState(winner.ports(loser), 'keep-both')
    expect(winner.machine.leases().size).toBe(0)
    expect(await winner.get('mine')).toBeUndefined()
    expect(await winner.get('\0lock/a\0x')).toBeUndefined()
    const taken = await winner.do({ type: 'queue-take', queue: 'q', limit: 10, visibility: 10_000 })
    expect(taken.ok && taken.type === 'taken' && taken.items.map(({ value }) => text(value)).sort()).toEqual(['one', 'own', 'two'])
  })

  it('moves items to quarantine if their queue is full', async () => {
    const { winner, loser } = await pair()
    await winner.run({ type: 'queue-configure', queue: 'q', maxLength: 1 })
    await winner.run({ type: 'queue-push', queue: 'q', value: bytes('own') })
    await loser.run({ type: 'queue-push', queue: 'q', value: bytes('one') })
    await loser.run({ type: 'queue-push', queue: 'q', value: bytes('two') })
    await importState(winner.ports(loser), 'keep-both')
    const { rows } = await winner.rows()
    expect(rows.filter(({ key, value }) => text(key)?.startsWith('\0merged/') === true && /one|two/.test(text(value) ?? ''))).toHaveLength(2)
  })

  it('makes progress although clients keep writing the conflicting keys', async () => {
    for (const onSplit of ['keep-both', 'last-writer', ({ other }) => other] satisfies OnSplit[]) {
      const { winner, loser } = await pair()
      const keys = Array.from({ length: 8 }, (_, i) => `k${i}`)
      for (const key of keys) for (const group of [winner, loser]) await group.run(kvPut(key, group === winner ? 'w' : 'l'))
      let reads = 0
      const own = async (key: Uint8Array): Promise<KvRow | undefined> => {
        const row = await winner.machine.row(key)
        expect(reads).toBeLessThan(150)
        // A page of one row takes three reads. This writer changes all keys after every fourth, so it spoils some attempts and not all.
        if (++reads % 4 === 0) for (const key of keys) await winner.run(kvPut(key, `w${reads}`))
        return row
      }
      await importState(winner.ports(loser, { own, read: async after => await loser.rows(after) }), onSplit)
      expect(reads).toBeGreaterThan(keys.length)
    }
  })

  it('loses and repeats no write after random failures, retries and concurrent writes', async () => {
    for (let seed = 1; seed <= 60; seed++) {
      const next = random(seed)
      const { winner, loser } = await pair()
      for (let i = 0; i < 25; i++) {
        const key = `k${Math.floor(next() * 20)}`
        await (next() < 0.5 ? winner : loser).run(next() < 0.9 ? kvPut(key, `v${i}`) : kvDelete(key))
      }
      for (let i = 0; i < 5; i++) await loser.run({ type: 'queue-push', queue: 'q', value: bytes(`item${i}`) })
      const theirs = (await loser.rows()).rows.filter(({ key }) => key[0] !== 0)
      const told = new Map<string, string>((await winner.rows()).rows.map(({ key, value }) => [text(key) as string, text(value) as string]))
      /** Commands of a former leader. They can arrive at any later time. */
      const late: Uint8Array[] = []
      const ports = winner.ports(loser, {
        propose: async ([command]) => {
          if (next() < 0.3) {
            const [key, value] = [`k${Math.floor(next() * 20)}`, `later${winner.index}`]
            await winner.run(kvPut(key, value))
            told.set(key, value)
          }
          if (next() < 0.2) throw new Error('refused')
          late.push(command)
          const result = await winner.run(command)
          if (next() < 0.3) await winner.run(late[Math.floor(next() * late.length)])
          if (next() < 0.2) throw new Error('the answer is lost')
          return [{ index: winner.index, result }]
        }
      })
      for (let done = false; !done;) await importState(ports, 'keep-both').then(() => { done = true }, () => {})
      for (const command of late) await winner.run(command)
      for (const [key, value] of told) expect(await winner.get(key), `seed ${seed}: ${key} of the winner`).toBe(value)
      for (const { key, value } of theirs) {
        const name = text(key) as string
        const found = [await winner.get(name), await quarantined(winner, name)]
        // Clients of the winner may overwrite an imported key.
        if (!found.some(is => is?.startsWith('later'))) expect(found, `seed ${seed}: ${name} of the loser`).toContain(text(value))
      }
      const taken = await winner.do({ type: 'queue-take', queue: 'q', limit: 100, visibility: 10_000 })
      expect(taken.ok && taken.type === 'taken' && taken.items.map(({ value }) => text(value)), `seed ${seed}`).toEqual(['item0', 'item1', 'item2', 'item3', 'item4'])
    }
  })

  it('stores its progress in its own group, so that the next leader continues there', async () => {
    const { winner, loser } = await pair()
    for (let i = 0; i < 9; i++) await loser.run(kvPut(`k${i}`, 'v'))
    const asked: Array<string | undefined> = []
    const read = async (after: Uint8Array | undefined): ReturnType<ImporterPorts['read']> => {
      if (after?.[0] === 0) return await loser.rows(after, 3)
      asked.push(text(after))
      if (asked.length === 3) throw new Error('this leader is gone')
      return await loser.rows(after, 3)
    }
    await expect(importState(winner.ports(loser, { read }), 'keep-both')).rejects.toThrow('gone')
    await importState(winner.ports(loser, { read }), 'keep-both')
    expect(asked).toEqual([undefined, 'k2', 'k5', 'k5'])
    expect(await winner.machine.get(progressKey(SOURCE))).toBeDefined()
  })
})

describe('the import of items with a priority or a delay', () => {
  const at = (now: number, command: KvCommand | Uint8Array): Uint8Array =>
    withStamp(PendingWrite.of(command instanceof Uint8Array ? command : encodeKvCommand(command)), () => ({ now, wall: 0, term: 1 }))

  /** The queue allows four items at a time, and 600 ms are left for `later`. */
  async function scheduled (): Promise<{ winner: Group, loser: Group }> {
    const groups = await pair()
    const items = [['plain', 0, 0], ['later', 0, 1_000], ...[1, 2, 3, 4].map(priority => [`p${priority}`, priority, 0] as const)] as const
    const then = items.map(([value, priority, delay]) => ({ type: 'push', queue: 'q', value: bytes(value), priority, delay }) as const)
    await groups.loser.run(at(90_000, { type: 'txn', compare: [], then, else: [] }))
    await groups.loser.run({ type: 'queue-limit', queue: 'q', concurrency: 4 })
    await groups.loser.run(at(90_400, { type: 'tick' }))
    return groups
  }

  async function takeAt (group: Group, now: number): Promise<unknown> {
    await group.run(at(now, { type: 'tick' }))
    const taken = await group.do({ type: 'queue-take', queue: 'q', limit: 10, visibility: 1_000 })
    if (!taken.ok || taken.type !== 'taken') return taken
    await group.run({ type: 'queue-ack', queue: 'q', lease: taken.revision, items: [] })
    return taken.items.map(({ value }) => text(value))
  }

  it('keeps the priority, the rest of the delay and the limits', async () => {
    const { winner, loser } = await scheduled()
    const { propose } = winner.ports(loser)
    await importState(winner.ports(loser, { propose: async commands => await propose(commands.map(one => at(50, one))) }), 'keep-both')
    expect([await takeAt(winner, 60), await takeAt(winner, 650), await takeAt(winner, 655)]).toEqual([['p4', 'p3', 'p2', 'p1'], ['plain'], ['later']])
  })
})

describe('the import of items with a key or a pending id', () => {
  const push = (value: string, ties: object): KvCommand =>
    ({ type: 'txn', compare: [], then: [{ type: 'push', queue: 'q', value: bytes(value), priority: 0, delay: 0, ...ties }], else: [] })
  const [key, pendingId] = [bytes('k'), bytes('p')]

  async function rounds (group: Group): Promise<unknown[]> {
    const taken = await group.do({ type: 'queue-take', queue: 'q', limit: 10, visibility: 1_000 })
    if (!taken.ok || taken.type !== 'taken' || taken.items.length === 0) return []
    await group.run({ type: 'queue-ack', queue: 'q', lease: taken.revision, items: [] })
    return [taken.items.map(({ value }) => text(value)), ...await rounds(group)]
  }

  const linkInQuarantine = async (group: Group, sequence: number): Promise<ReturnType<typeof decodeLink>> =>
    decodeLink(await group.machine.get(quarantineKey(SOURCE, queueKeys('q').link(sequence))))

  async function tied (): Promise<{ winner: Group, loser: Group }> {
    const groups = await pair()
    for (const value of ['k1', 'k2', 'k3', 'k4', 'k5']) await groups.loser.run(push(value, { key }))
    await groups.loser.run({ type: 'queue-take', queue: 'q', limit: 1, visibility: 1_000 })
    await groups.loser.run(push('once', { pendingId }))
    return groups
  }

  it('puts them behind the items of their keys, and keeps their pending ids', async () => {
    const { winner, loser } = await tied()
    await winner.run(push('own', { key }))
    await importState(winner.ports(loser), 'keep-both')
    await winner.run(push('twice', { pendingId }))
    expect(await rounds(winner)).toEqual([['own', 'once'], ['k1'], ['k2'], ['k3'], ['k4'], ['k5']])
  })

  it('keeps their order among ordinary items', async () => {
    const { winner, loser } = await pair()
    for (const [value, ties] of [['a', {}], ['b', { key }], ['c', {}]] as const) await loser.run(push(value, ties))
    await importState(winner.ports(loser, { read: async after => await loser.answer(after, 100) }), 'keep-both')
    expect(await rounds(winner)).toEqual([['a', 'b', 'c']])
  })

  it.each(['before', 'during'])('keeps both items if this group has used the pending id %s the import', async when => {
    const { winner, loser } = await pair()
    await loser.run(push('other', { pendingId }))
    if (when === 'before') await winner.run(push('own', { pendingId }))
    const ports = winner.ports(loser)
    const propose: ImporterPorts['propose'] = async commands => {
      if (text(commands[0])?.includes('other') === true) await winner.run(push('own', { pendingId }))
      return await ports.propose(commands)
    }
    await importState({ ...ports, propose }, 'keep-both')
    expect(await rounds(winner)).toEqual([['own', 'other']])
  })

  it('puts the key of a dead letter into quarantine with it', async () => {
    const { winner, loser } = await tied()
    const lease = [...loser.machine.leases().keys()][0]
    await loser.run({ type: 'queue-fail', queue: 'q', lease, sequence: 1, final: true, delay: 0, worker: '', message: 'no' })
    await importState(winner.ports(loser), 'keep-both')
    expect(text((await linkInQuarantine(winner, 1))?.key)).toBe('k')
    expect(await linkInQuarantine(winner, 2)).toBeUndefined()
  })

  it('gives them sequences that the other group has not used, and marks the lower ones until the queue is deleted', async () => {
    const { winner, loser } = await tied()
    const keys = queueKeys('q')
    await winner.run(push('own', {}))
    await importState(winner.ports(loser), 'keep-both')
    expect(await winner.do({ type: 'queue-take', queue: 'q', limit: 10, visibility: 1_000 })).toMatchObject({ items: [1, 7, 8].map(sequence => ({ sequence })) })
    expect(decodeSequence(await winner.machine.get(keys.ambiguous) ?? bytes(''))).toBe(7)
    for (const table of ['delayed', 'taken'] as const) await winner.run({ type: 'queue-purge', queue: 'q', table, from: 0, to: 100 })
    await winner.run({ type: 'queue-delete', queue: 'q', to: 100 })
    expect((await winner.rows()).rows.filter(row => text(row.key)?.startsWith('\0queue/'))).toEqual([])
  })
})

describe('the import of appended keys', () => {
  const at = (now: number, command: Uint8Array): Uint8Array => withStamp(PendingWrite.of(command), () => ({ now, wall: 0, term: 1 }))
  const textName = (number: number): Uint8Array => bytes(`orders/${String(number).padStart(16, '0')}-00000`)
  const binaryName = (number: number): Uint8Array => Buffer.concat([bytes('orders/'), Uint8Array.of(0, 0, 0, 0, 0, 0, 0, number, 0, 0)])
  const put = (key: Uint8Array, value: string): Extract<KvCommand, { type: 'put' }> => ({ type: 'put', key, value: bytes(value) })
  const orders = async (group: Group): Promise<string> =>
    (await group.rows(bytes('orders/'))).rows.map(({ value }) => text(value)).join('')
  const hasConflict = async (winner: Group, loser: Group): Promise<boolean> => await findConflict(winner.ports(loser)) !== undefined

  async function append (group: Group, values: string): Promise<void> {
    for (const value of values) {
      await group.run({ type: 'txn', compare: [], then: [{ type: 'append', prefix: bytes('orders/'), value: bytes(value) }], else: [] })
    }
  }

  /** Writes rows as the import of an export does. */
  async function load (group: Group, values: string, name = textName): Promise<void> {
    await group.run({ type: 'batch', ops: Array.from(values, (value, i) => put(name(i + 1), value)) })
  }

  it.each(['aaa', 'xyz', 'stuvwxyz0123456789'])('sees a conflict, and keeps %s in order although parts are repeated', async theirs => {
    const { winner, loser } = await pair()
    await append(winner, 'aaa')
    await append(loser, theirs)
    expect(await hasConflict(winner, loser)).toBe(true)
    const { propose } = winner.ports(loser)
    const ports = winner.ports(loser, {
      propose: async commands => {
        await propose([...commands, ...commands])
        if (decodeKvCommand(commands[0]).type === 'import') throw new RangeError('the answer is lost')
        return []
      }
    })
    const onSplit = (): never => { throw new Error('onSplit must not decide') }
    while (await importState(ports, onSplit).then(() => false, (error: unknown) => error instanceof RangeError));
    await append(winner, '!')
    expect(await orders(winner)).toBe(`aaa${theirs}!`)
  })

  it('keeps the names if the groups have used different ones', async () => {
    const { winner, loser } = await pair()
    await append(winner, 'a')
    await loser.run(kvPut('k', 'v'))
    await append(loser, 'b')
    expect(await hasConflict(winner, loser)).toBe(false)
    await importState(winner.ports(loser), 'winner')
    expect(text(await winner.machine.get(textName(2)))).toBe('b')
  })

  it('keeps a key that this group appends during the import', async () => {
    const { winner, loser } = await pair()
    await append(loser, 'a')
    const { propose } = winner.ports(loser)
    await importState(winner.ports(loser, {
      propose: async commands => {
        if (winner.index === 0) await append(winner, 'a')
        return await propose(commands)
      }
    }), 'winner')
    expect(await orders(winner)).toBe('aa')
  })

  it('keeps a key whose twin came from an earlier merge', async () => {
    const [{ winner, loser }, third] = [await pair(), await Group.open()]
    await winner.run(kvPut('k', 'v'))
    for (const group of [loser, third]) await append(group, 'a')
    await importState(winner.ports(third, { source: 'cd'.repeat(32) }), 'winner')
    await importState(winner.ports(loser), 'winner')
    expect(await orders(winner)).toBe('aa')
  })

  it.each([textName, binaryName])('does not double the keys of one export, with %o', async name => {
    const { winner, loser } = await pair()
    for (const group of [winner, loser]) await load(group, 'abc', name)
    expect(await hasConflict(winner, loser)).toBe(false)
    await loser.run(put(name(2), 'B'), 5)
    await importState(winner.ports(loser), 'last-writer')
    expect(await orders(winner)).toBe('aBc')
  })

  it('does not double the keys that this group has from an export of the other one', async () => {
    const { winner, loser } = await pair()
    await append(loser, 'abc')
    await load(winner, 'abc')
    expect(await hasConflict(winner, loser)).toBe(false)
  })

  it('keeps what both have appended behind one export', async () => {
    const { winner, loser } = await pair()
    for (const [group, values] of [[winner, 'de'], [loser, 'xy']] as const) {
      await load(group, 'abc')
      await append(group, values)
    }
    await importState(winner.ports(loser), 'winner')
    expect(await orders(winner)).toBe('abcdexy')
  })

  it('keeps binary names, and a ttl', async () => {
    const { winner, loser } = await pair()
    await winner.run(put(binaryName(1), 'a'))
    await loser.run(at(9_000, encodeKvCommand({ ...put(binaryName(1), 'a'), ttl: 1_000 })))
    await loser.run(put(binaryName(2), 'a'))
    expect(await hasConflict(winner, loser)).toBe(true)
    const { propose } = winner.ports(loser)
    await importState(winner.ports(loser, { propose: async commands => await propose(commands.map(one => at(50, one))) }), 'winner')
    expect([await orders(winner), await winner.machine.get(quarantineKey(SOURCE, binaryName(1)))]).toEqual(['aaa', undefined])
    await winner.run(at(1_100, encodeKvCommand({ type: 'tick' })))
    expect(await orders(winner)).toBe('aa')
  })
})

describe('the last writer of a key', () => {
  it('is in the group with the later time, and both values are kept if the times are equal or unknown', () => {
    const decide = (own: number | undefined, other: number | undefined): string => lastWriter({ modTime: own }, { modTime: other })
    expect([decide(2, 1), decide(1, 2), decide(0, 1)]).toEqual(['winner', 'loser', 'loser'])
    expect([decide(1, 1), decide(undefined, 1), decide(1, undefined), decide(undefined, undefined)]).toEqual(['keep-both', 'keep-both', 'keep-both', 'keep-both'])
  })
})

describe('the revision of a group that takes over another one', () => {
  it('rises above all revisions of the other group, and the history up to there is compacted', async () => {
    const { winner, loser } = await pair()
    await winner.run(kvPut('k', 'v'))
    await raiseRevision(winner.ports(loser), 2_500)
    const granted = await winner.do({ type: 'grant', ttl: 1_000 })
    expect(granted.ok && granted.revision).toBeGreaterThan(2_501)
    expect(winner.machine.compacted).toBe(2_501)
    const before = winner.index
    await raiseRevision(winner.ports(loser), 2_500)
    expect(winner.index - before).toBeLessThan(3)
  })

  it('keeps the highest revision of the other groups, also in a snapshot and after a restart', async () => {
    const { winner, loser } = await pair()
    expect(winner.machine.absorbedRevision).toBe(0)
    await raiseRevision(winner.ports(loser), 2_500)
    await raiseRevision(winner.ports(loser), 70)
    expect(winner.machine.absorbedRevision).toBe(2_500)
    const restore = await loser.machine.prepareRestore(pieces(await stateOf(winner.machine), 1_000), metaAt(winner.index))
    await restore.commit()
    expect(loser.machine.absorbedRevision).toBe(2_500)
    await winner.machine.flush()
    await winner.machine.close()
    const restarted = new KvMachine({ store: winner.store, namespace: '/raft/t' })
    await restarted.open()
    expect(restarted.absorbedRevision).toBe(2_500)
  })
})

describe('the command of an import', () => {
  it('accepts only pushes as queue commands, and changes nothing if a comparison fails', async () => {
    const group = await Group.open()
    const txn = { type: 'txn', compare: [{ target: 'version', key: bytes('a'), relation: '=', operand: 1 }], then: [kvPut('b', 'x')], else: [] } as const
    expect(await group.do({ type: 'import', pushes: [{ type: 'queue-push', queue: 'q', value: bytes('i') }], txn })).toMatchObject({ ok: true, type: 'counted', count: 0 })
    expect((await group.rows()).rows).toEqual([])
    const take = encodeKvCommand({ type: 'queue-take', queue: 'q', limit: 1, visibility: 1_000 })
    const [tag, , ...rest] = encodeKvCommand({ type: 'import', pushes: [], txn })
    const wrong = Uint8Array.of(tag, 1, take.length, ...take, ...rest)
    expect(decodeKvResult(await group.run(wrong))).toEqual({ ok: false, reason: 'malformed' })
  })
})

describe('the retention of a configuration and of a log', () => {
  it.each([
    ['500', '20000', '20000'], ['20000', '500', '20000'],
    [undefined, '500', undefined], ['0', '500', '0'], ['500', '0', '0'], ['500', undefined, '999999999999999'], [undefined, undefined, undefined]
  ])('is the larger of %s and %s, where no number keeps all', async (own, other, kept) => {
    const { winner, loser } = await pair()
    const keys = ['\0config/p\0a', '\0log/l\0a']
    for (const [group, number] of [[winner, own], [loser, other]] as const) {
      for (const key of ['\0config/p\0h1', '\0config/p\0h2', '\0config/p\0h3', '\0log/l\0n']) await group.run(kvPut(key, ''))
      if (number !== undefined) for (const key of keys) await group.run(kvPut(key, number))
    }
    await importState(winner.ports(loser), () => { throw new Error('this is no conflict') })
    expect(await Promise.all(keys.map(async key => await winner.get(key)))).toEqual([kept, kept])
  })

  it('comes with a log that this group lacks', async () => {
    const { winner, loser } = await pair()
    await loser.run(kvPut('\0log/l\0a', '500'))
    await importState(winner.ports(loser), 'keep-both')
    expect(await winner.get('\0log/l\0a')).toBe('500')
  })
})

describe('counters with equal values', () => {
  it.each([
    [['10', '9'], ['10', '9'], true], [['9'], ['9'], false], [['9'], ['10', '9'], false], [['10', '9'], ['9'], false],
    [['a', 'b'], ['a', 'b'], false]
  ])('after the writes %j and %j are a conflict: %s', async (own, other, isConflict) => {
    const { winner, loser } = await pair()
    for (const value of own) await winner.run(kvPut('stock', value))
    for (const value of other) await loser.run(kvPut('stock', value))
    expect(text(await findConflict(winner.ports(loser)))).toBe(isConflict ? 'stock' : undefined)
    await importState(winner.ports(loser), 'keep-both')
    expect(await quarantined(winner, 'stock')).toBe(isConflict ? '9' : undefined)
  })
})
