import { describe, expect, it } from 'vitest'
import { InvalidArgumentError, NotAuthorizedError } from '../../src/errors.js'
import { decodeKvCommand } from '../../src/kv/index.js'
import { ownPrefix } from '../../src/recipes/shared/names.js'
import { Access } from '../../src/access/access.js'
import { KvHandle } from '../../src/requests/handle/handle.js'
import { checkAnyTopic, checkTopic } from '../../src/api/kv-limits.js'
import { rightsForCommand, rightsForQuery } from '../../src/access/kv-rights.js'
import { emptyPolicy, encodePolicy, setRole } from '../../src/access/policy.js'
import { ManualClock } from './support/manual-clock.js'
import { silentLog } from '../../src/base/log.js'
import type { Proposed } from '../../src/requests/protocol/proposed.js'
import type { RequiredRight } from '../../src/access/kv-rights.js'
import type { Answer, Query, QueryType } from '../../src/requests/protocol/queries.js'
import type { HandleContext } from '../../src/requests/handle/handle-context.js'

const utf8 = (text: string): Uint8Array => new TextEncoder().encode(text)

/** Records the rights and topics of each request. Only requests about topics succeed. */
class Noting extends KvHandle {
  readonly namespace = '/raft/t'
  readonly needs: RequiredRight[] = []
  readonly topics: string[] = []
  protected override readonly pollMs = 1_000
  protected override readonly context: HandleContext = {
    clock: new ManualClock(), requestMs: 10_000, random: () => 0.5, newId: () => '0'.repeat(16), log: silentLog, signal: new AbortController().signal
  }

  override async propose (_what: string, command: Uint8Array): Promise<Proposed> {
    this.needs.push(...rightsForCommand(decodeKvCommand(command)))
    throw new Error('nobody is here')
  }

  override async ask<K extends QueryType> (query: Query<K>): Promise<Answer<K>> {
    this.needs.push(...rightsForQuery(query as Query))
    if ('topic' in query) this.topics.push(checkAnyTopic(query.topic))
    if (query.type === 'publish') return { listeners: 1, further: 0 } as Answer<K>
    if (query.type === 'listen') return { messages: [], position: { epoch: 1, position: 0 }, missed: false } as unknown as Answer<K>
    throw new Error('nobody is here')
  }

  override async latestRevision (): Promise<number> { throw new Error('nobody is here') }
  override async barrier (): Promise<number> { return 0 }
}

describe('an event log', () => {
  it('needs the right to its own keys, and no others', async () => {
    const handle = new Noting()
    const log = handle.eventLog('x')
    await log.emit('e')
    await expect(log.append('e')).rejects.toThrow('nobody is here')
    await expect(log.listen()).rejects.toThrow('nobody is here')
    expect(handle.needs.map(need => 'role' in need ? need.role : '')).toEqual(expect.arrayContaining(['read', 'write']))
    const access = new Access({ namespace: '/raft/t', self: 'self', options: { admission: 'open' }, clock: new ManualClock(), log: silentLog })
    const none = setRole(emptyPolicy, '*', new Uint8Array(0), 'none')
    const rule = (prefix: string): void => { access.update({ voters: [], outgoing: [], learners: ['self.1'], learnersNext: [], policy: encodePolicy(setRole(none, 'guest', utf8(prefix), 'write')) }) }
    rule('\0log/x')
    access.check('guest', handle.needs)
    for (const other of ['log/x', '\0log/y', '\0queue/x']) {
      rule(other)
      for (const need of handle.needs) expect(() => { access.check('guest', [need]) }, other).toThrow(NotAuthorizedError)
    }
  })

  it('uses a topic that programs cannot use', async () => {
    const handle = new Noting()
    await handle.eventLog('x').emit('e')
    await handle.publish('log/x', 'e')
    const [own, programs] = handle.topics
    expect(utf8(own)).toEqual(ownPrefix('log', 'x'))
    expect(programs).toBe('log/x')
    await expect(handle.publish(own, 'e')).rejects.toThrow(InvalidArgumentError)
    await expect(handle.subscribe(own)).rejects.toThrow(InvalidArgumentError)
  })

  it('accepts any valid name', async () => {
    const handle = new Noting()
    for (const name of ['x', 'a/b', 'ü', '\ufeff', 'n'.repeat(255)]) await handle.eventLog(name).emit('e')
    expect(new Set(handle.topics).size).toBe(5)
  })
})

describe('a topic', () => {
  it('has a valid name, which only recipes may extend with their own prefix', () => {
    for (const topic of ['t', 'log/x', '\0log/x\0', `\0log/${'n'.repeat(255)}\0`]) expect(checkAnyTopic(topic)).toBe(topic)
    for (const topic of ['', '\0', '\0\0', '\0log/\0', '\0log/x', 'log/x\0', '\0log/x\0y', '\0log/a\0b\0', '\0LOG/x\0', `\0${'k'.repeat(17)}/x\0`, `\0log/${'n'.repeat(256)}\0`, 'n'.repeat(256)]) {
      expect(() => checkAnyTopic(topic), JSON.stringify(topic)).toThrow(InvalidArgumentError)
      expect(() => checkTopic(topic), JSON.stringify(topic)).toThrow(InvalidArgumentError)
    }
    expect(() => checkTopic('\0log/x\0')).toThrow(InvalidArgumentError)
  })
})
