import { beforeEach, describe, expect, it } from 'vitest'
import { NotAuthorizedError, UnavailableError } from '../../src/errors.js'
import { Access } from '../../src/access/access.js'
import { encode, toBatch, toGrant, toSet, toTxn } from '../../src/requests/handle/kv-operations.js'
import { leasesOf, rightsForCommand, rightsForQuery, withoutFutureLeases } from '../../src/access/kv-rights.js'
import { toSpan } from '../../src/requests/protocol/spans.js'
import { authorize, emptyPolicy, encodePolicy, setRole } from '../../src/access/policy.js'
import { PolicyOp } from '../../src/wire/index.js'
import { ManualClock } from '../formation/clock.js'
import type { AdmissionFunction, KeyRange } from '../../src/api/api.js'
import type { KvCommand, KvOp } from '../../src/kv/commands/kv-types.js'
import type { KeySpan } from '../../src/machine/types.js'
import type { Query } from '../../src/requests/protocol/queries.js'
import type { RequiredRight } from '../../src/access/kv-rights.js'
import type { JoinClaim } from '../../src/formation/index.js'
import type { AccessPorts } from '../../src/access/access.js'
import type { Policy, Role } from '../../src/access/policy.js'

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text)
const claim = (peer: string): JoinClaim => ({
  namespace: '/raft/t', clusterId: new Uint8Array(32), peer, incarnation: '1', voter: true, addresses: [], nonce: new Uint8Array(16), configurationIndex: 1,
  byHand: false
})
const put = rightsForCommand(toSet('k', 'v'))
const read = rightsForQuery({ type: 'row', key: bytes('k'), consistency: 'stale', maxAge: 0 })
const listed: Policy = { ...authorize(emptyPolicy, 'member', 'friend'), admission: 'allow-list' }

let clock: ManualClock
let logged: string[]

function access (policy?: Policy | string, admission: 'open' | 'allow-list' | AdmissionFunction = 'open'): Access {
  const made = new Access({ namespace: '/raft/t', self: 'self', options: { admission }, clock, log: (...all) => { logged.push(all.join(' ')) } })
  const text = policy === undefined || typeof policy === 'string' ? policy : encodePolicy(policy)
  made.update({ voters: ['member.1'], outgoing: [], learners: ['self.1'], learnersNext: [], ...(text === undefined ? {} : { policy: text }) })
  return made
}

beforeEach(() => {
  clock = new ManualClock()
  logged = []
})

describe('access', () => {
  it('admits all only without an allow-list, an admission function or a pool', () => {
    expect([access(), access(listed), access(undefined, () => true)].map(a => a.admitsAll)).toEqual([true, false, false])
    const options = { admission: 'open', poolRights: {} as never } as const
    expect(new Access({ namespace: '/raft/p/a', self: 'self', options, clock, log: () => {} }).admitsAll).toBe(false)
  })

  it('refuses a role with a scope while the key lets the peer write all other keys', () => {
    const give = (rules: Array<[string, Role]>, role: Role, options: Partial<AccessPorts['options']> = { keys: {} as never }): void => {
      const before = rules.reduce((policy, [peer, role]) => setRole(policy, peer, bytes(''), role), emptyPolicy)
      const configuration = { voters: ['self.1'], outgoing: [], learners: [], learnersNext: [], policy: encodePolicy(before) }
      new Access({ namespace: '/raft/t', self: 'self', options: { admission: () => false, ...options }, clock, log: () => {} })
        .checkRoleHolds(configuration, { op: PolicyOp.SET_ROLE, peer: 'guest', prefix: bytes('public/'), role })
    }
    for (const role of ['read', 'write'] as const) {
      for (const rules of [[], [['other', 'none']]] as Array<Array<[string, Role]>>) expect(() => { give(rules, role) }).toThrow("setRole('*', 'none')")
      for (const rule of [['*', 'none'], ['guest', 'none'], ['guest', 'write']] as Array<[string, Role]>) give([rule], role)
      give([], role, {})
      give([], role, { keys: {} as never, admission: 'allow-list' })
    }
    give([], 'none')
  })

  it('refuses to delete the last rule for all keys beside a role with a scope', () => {
    const scoped = setRole(setRole(emptyPolicy, '*', bytes(''), 'none'), 'guest', bytes('public/'), 'read')
    const remove = (policy: Policy, peer: string, prefix: string): void => {
      const configuration = { voters: ['self.1'], outgoing: [], learners: [], learnersNext: [], policy: encodePolicy(policy) }
      new Access({ namespace: '/raft/t', self: 'self', options: { admission: () => false, keys: {} as never }, clock, log: () => {} })
        .checkRoleHolds(configuration, { op: PolicyOp.SET_ROLE, peer, prefix: bytes(prefix), role: '' })
    }
    expect(() => { remove(scoped, '*', '') }).toThrow('Delete that role first')
    remove(scoped, 'guest', 'public/')
    remove(setRole(scoped, 'guest', bytes(''), 'none'), '*', '')
    // An earlier release may have stored several.
    remove(setRole(setRole(scoped, '*', bytes(''), undefined), 'other', bytes('x'), 'read'), 'other', 'x')
  })

  it('is complete for members and this node, and lets others write, by default', () => {
    const a = access()
    for (const peer of ['member', 'self']) a.checkAdmin(peer, 'change the members')
    a.check('guest', put)
    expect(() => { a.checkAdmin('guest', 'change the members') }).toThrow(/guest may not change the members in \/raft\/t: this needs the role admin, and it has write\. .*setRole\('guest', 'admin'\)/)
  })

  it('is not refused for good by a node that loads its data or joins, and so has no policy or an old one', () => {
    const loading = new Access({ namespace: '/raft/t', self: 'self', options: { admission: 'allow-list' }, clock, log: () => {} })
    const check = (): void => { loading.check('friend', put) }
    expect(check).toThrow(UnavailableError)
    loading.update({ voters: ['member.1'], outgoing: [], learners: [], learnersNext: [] })
    expect(check).toThrow(UnavailableError)
    loading.update({ voters: ['member.1', 'self.1'], outgoing: [], learners: [], learnersNext: [] })
    expect(check).toThrow(NotAuthorizedError)
  })

  it('is refused to peers that are not on the allow-list', () => {
    const a = access(listed)
    a.check('friend', put)
    expect(() => { a.check('guest', read) }).toThrow(NotAuthorizedError)
    expect([a.mayRead('guest'), a.mayRead('friend'), a.mayRead('member')]).toEqual([false, true, true])
  })

  it('is limited to members if the policy cannot be read', async () => {
    const a = access('{"of":"a later version"}')
    expect(logged).toHaveLength(1)
    a.checkAdmin('member', 'x')
    expect(() => { a.check('guest', read) }).toThrow(NotAuthorizedError)
    await expect(a.checkJoin(claim('guest'))).rejects.toThrow(NotAuthorizedError)
  })

  it('to a batch needs the right to each key, and to a custom state machine the right to all keys', () => {
    const a = access(setRole(setRole(emptyPolicy, '*', bytes(''), 'read'), 'guest', bytes('a/'), 'write'))
    const batch = (...keys: string[]): RequiredRight[] => rightsForCommand(toBatch(keys.map(key => ({ type: 'set', key, value: 'v' }))))
    a.check('guest', batch('a/1', 'a/2'))
    expect(() => { a.check('guest', batch('a/1', 'b/2')) }).toThrow('write "b/2"')
    expect(() => { a.checkApply('guest') }).toThrow('apply commands')
    a.checkAnyRead('guest', 'see the members')
    a.check('guest', [{ role: 'read', span: toSpan({}) }])
  })

  it('of a token comes only from its own rules, whatever peers may do', () => {
    const token = `token:ci.zzzzzz.${'a'.repeat(43)}`
    for (const policy of [emptyPolicy, setRole(emptyPolicy, '*', bytes(''), 'admin')]) {
      expect(() => { access(policy).check(token, read) }).toThrow(/^This token may not read/)
    }
    const a = access(setRole(emptyPolicy, token, bytes('jobs/'), 'write'))
    a.check(token, rightsForCommand(toSet('jobs/1', 'v')))
    expect(() => { a.check(token, put) }).toThrow(NotAuthorizedError)
    expect(() => { a.checkAdmin(token, 'change the members') }).toThrow(NotAuthorizedError)
  })

  it.each([
    ['\0queue/a/b/\0meta', 'the queue "a/b"'], ['\0lock/deploy\0', 'the lock "deploy"'], ['\0cron/job', 'the cron jobs'], ['plain', '"plain"']
  ])('of a token is refused with the name that its roles have for %j', (key, name) => {
    const write = rightsForCommand(toSet(key, 'v'))
    expect(() => { access(emptyPolicy).check(`token:ci.zzzzzz.${'a'.repeat(43)}`, write) }).toThrow(`may not write ${name} in`)
  })

  it('changes with the configuration', () => {
    const a = access()
    a.check('guest', read)
    a.update({ voters: ['other.1'], outgoing: [], learners: ['self.1'], learnersNext: [], policy: encodePolicy(setRole(emptyPolicy, '*', bytes(''), 'none')) })
    expect(() => { a.check('guest', read) }).toThrow(NotAuthorizedError)
    expect(() => { a.checkAdmin('member', 'x') }).toThrow(NotAuthorizedError)
  })

  it('counts all refusals, and logs only some of them', async () => {
    const a = access(listed)
    const ask = (peer: string): void => { expect(() => { a.check(peer, read) }).toThrow() }
    for (let i = 0; i < 5; i++) ask('guest')
    ask('another')
    expect([a.refused, logged.length]).toEqual([6, 2])
    await clock.advance(60_000)
    ask('guest')
    expect(logged).toHaveLength(3)
  })
})

describe('the required rights', () => {
  const span = (prefix: string): KeySpan => toSpan({ prefix })
  const wanted = { consistency: 'linearizable', maxAge: 0 } as const

  it.each<[KvCommand, RequiredRight[]]>([
    [toSet('k', 'v', { lease: 3 }), [{ role: 'write', key: bytes('k') }]],
    [toSet('k', 'v', { version: 3 }), [{ role: 'read', key: bytes('k') }, { role: 'write', key: bytes('k') }, { role: 'read', key: bytes('k') }]],
    [toTxn({
      compare: [{ key: 'a', exists: true }], then: [{ type: 'deleteRange', prefix: 'b' }],
      else: [{ type: 'append', prefix: 'c', value: '' }, { type: 'get', key: 'd' }, { type: 'delete', key: 'e' }]
    }), [
      { role: 'read', key: bytes('a') }, { role: 'write', span: { type: 'delete-range', ...span('b') } as KeySpan }, { role: 'write', span: span('c') },
      { role: 'read', key: bytes('d') }, { role: 'write', key: bytes('e') }
    ]],
    [toTxn({ then: [{ type: 'append', prefix: '', value: '' }] }), [{ role: 'write', span: { from: bytes('') } }]],
    [toTxn({ then: [{ type: 'increment', key: 'n' }, { type: 'scan', prefix: 's' }, { type: 'count', prefix: 'c' }] }), [
      { role: 'write', key: bytes('n') }, { role: 'read', span: expect.objectContaining(span('s')) }, { role: 'read', span: expect.objectContaining(span('c')) }
    ]],
    [toGrant(1_000), [{ role: 'write', some: 'grant leases' }]],
    [{ type: 'revoke', leases: [1], expired: false }, [{ role: 'write', some: 'revoke leases' }]],
    [{ type: 'compact', revision: 1 }, [{ role: 'admin', what: 'compact history' }]],
    [{ type: 'session', lease: 1, sequence: 1, acknowledged: 0, command: encode(toSet('k', 'v')) }, [{ role: 'write', key: bytes('k') }]],
    [
      toTxn({ then: [{ type: 'push', queue: 'a', value: 'v' }], else: [{ type: 'ack', item: { queue: 'b', token: 1, sequence: 1 } }] }),
      ['a', 'b'].map(name => ({ role: 'write', span: span(`\0queue/${name}/\0`) }))
    ],
    [{ type: 'queue-limit', queue: 'q', paused: 1 }, [{ role: 'write', span: span('\0queue/q/\0') }]],
    [{ type: 'queue-take', queue: 'q', limit: 1, visibility: 1 }, [{ role: 'write', span: span('\0queue/q/\0') }]],
    [{ type: 'queue-push', queue: 'q', value: bytes('v') }, [{ role: 'write', span: span('\0queue/q/\0') }]]
  ])('for the command %j', (command, needs) => {
    expect(rightsForCommand(command)).toEqual(needs)
  })

  it.each<[Query, RequiredRight[]]>([
    [{ type: 'row', key: bytes('k'), ...wanted }, [{ role: 'read', key: bytes('k') }]],
    [{ type: 'rows', span: span('a'), limit: 1, keysOnly: true, reverse: false, ...wanted }, [{ role: 'read', span: span('a') }]],
    [{ type: 'changes', span: span('a'), position: { revision: 1, skip: 0 }, waitMs: 0, maxBytes: 0 }, [{ role: 'read', span: span('a') }]],
    [{ type: 'keepAlive', leases: [1] }, [{ role: 'write', some: 'keep leases alive' }]],
    [{ type: 'unattended', queue: 'q' }, [{ role: 'read', key: new TextEncoder().encode('\0queue/q/\0c') }]],
    [{ type: 'leaseStatus', lease: 1 }, [{ role: 'read', some: 'look at leases' }]],
    [{ type: 'leases', after: 0, limit: 1 }, [{ role: 'read', some: 'look at leases' }]],
    [{ type: 'publish', topic: 't', data: bytes('') }, [{ role: 'write', key: bytes('t') }]],
    [{ type: 'listen', topic: 't', position: { epoch: 0, position: 0 }, waitMs: 0 }, [{ role: 'read', key: bytes('t') }]]
  ])('for the query %j', (query, needs) => {
    expect(rightsForQuery(query)).toEqual(needs)
  })

  it('are not enough for a lease that is not granted yet: every kind of command gets one that never exists', () => {
    const ops = [5, 6].map(lease => ({ type: 'set', key: 'k', value: 'v', lease }) as const)
    const txn = toTxn({ then: [ops[0]], else: [{ type: 'append', prefix: 'p', value: 'v', lease: 6 }] })
    const session: KvCommand = { type: 'session', lease: 1, sequence: 1, acknowledged: 0, command: encode(txn) }
    for (const command of [toBatch(ops), txn, session, { type: 'revoke', leases: [5, 6], expired: false } as const]) {
      expect(leasesOf(withoutFutureLeases(command, 5))).toEqual([5, Number.MAX_SAFE_INTEGER])
    }
  })

  it('for a range must cover each key in it, also keys with a longer rule', () => {
    const a = access(setRole(setRole(emptyPolicy, '*', bytes('app/secret/'), 'none'), '*', bytes('z'), 'read'))
    const may = (role: 'read' | 'write', range: KeyRange): boolean => {
      try {
        a.check('guest', [{ role, span: toSpan(range) }])
        return true
      } catch (error) {
        expect(error).toBeInstanceOf(NotAuthorizedError)
        return false
      }
    }
    expect([may('read', { prefix: 'app/' }), may('read', { prefix: 'app/secret/deep' }), may('read', { prefix: 'app/t' })]).toEqual([false, false, true])
    expect([may('read', { from: 'app/secret', to: 'app/secret/' }), may('read', { from: 'a', to: 'app/secret/x' }), may('read', { from: 'app/secret0' })]).toEqual([true, false, true])
    expect([may('write', { from: 'app/secret0' }), may('write', { from: 'app/secret0', to: 'z' }), may('write', { prefix: '\0' })]).toEqual([false, true, true])
    for (const role of ['read', 'write'] as const) expect(may(role, {})).toBe(false)
  })

  it('depend on the leases that a command uses, also within a session', () => {
    const revoke = { type: 'revoke', leases: [4, 5], expired: false } as const
    const key = bytes('k')
    const put = (lease?: number): KvOp => ({ type: 'put', key, value: key, lease })
    for (const [command, leases] of [
      [revoke, [4, 5]], [put(), []], [put(0), []], [put(3), [3]],
      [{ type: 'batch', ops: [put(3), { type: 'delete', key }, put(4)] }, [3, 4]],
      [{ type: 'txn', compare: [], then: [{ type: 'get', key }, put(5)], else: [{ type: 'append', prefix: key, value: key, lease: 6 }] }, [5, 6]],
      [toGrant(1_000), []], [{ type: 'compact', revision: 1 }, []]
    ] satisfies Array<[KvCommand, number[]]>) {
      expect(leasesOf(command)).toEqual(leases)
      expect(leasesOf({ type: 'session', lease: 1, sequence: 1, acknowledged: 0, command: encode(command) })).toEqual(leases)
    }
  })

  it('are held for all keys only if no rule makes an exception', () => {
    const but = (role: 'none' | 'read'): Policy => setRole(emptyPolicy, '*', bytes('x'), role)
    const held = (a: Access): boolean[] => [a.holdsAll('guest', 'read'), a.holdsAll('guest', 'write'), a.holdsAll('member', 'write')]
    expect([held(access()), held(access(but('read'))), held(access(but('none'))), held(access(listed))]).toEqual([
      [true, true, true], [true, false, true], [false, false, true], [false, false, true]
    ])
    expect(held(access(setRole(emptyPolicy, '*', Uint8Array.of(0), 'none')))).toEqual([false, false, true])
  })
})

describe('admission', () => {
  it('by allow-list accepts only listed peers, or only members if the group has no list yet', async () => {
    for (const a of [access(listed), access(undefined, 'allow-list')]) {
      await a.checkJoin(claim('member'))
      await expect(a.checkJoin(claim('guest'))).rejects.toThrow(/cluster\.authorize\('guest'\)/)
      expect(() => { a.checkAdd('guest') }).toThrow(NotAuthorizedError)
    }
    await access(listed).checkJoin(claim('friend'))
    await access().checkJoin(claim('guest'))
  })

  it('by a function refuses peers if the function returns false, throws or takes too long', async () => {
    const asked: string[] = []
    await access(undefined, async ({ peer, voter }) => { asked.push(`${peer} ${String(voter)}`); return true }).checkJoin(claim('guest'))
    expect(asked).toEqual(['guest true'])
    for (const no of [() => false, () => { throw new Error('no') }, async () => await Promise.reject(new Error('no')), (() => 'yes') as unknown as AdmissionFunction]) {
      await expect(access(undefined, no).checkJoin(claim('guest'))).rejects.toThrow(NotAuthorizedError)
    }
    const late = new AbortController()
    const refused = expect(access(undefined, async () => await new Promise(() => {})).checkJoin(claim('guest'), late.signal)).rejects.toThrow(NotAuthorizedError)
    late.abort()
    await refused
  })

  it('needs both, if there is a list and a function', async () => {
    await expect(access(listed, () => true).checkJoin(claim('guest'))).rejects.toThrow('list')
    await expect(access(listed, () => false).checkJoin(claim('friend'))).rejects.toThrow('function')
  })
})
