import { expect, it } from 'vitest'
import { Access } from '../../src/access/access.js'
import { roleEdit } from '../../src/access/policy-edits.js'
import { emptyPolicy, encodePolicy, setRole } from '../../src/access/policy.js'
import { scopeAdvice } from '../../src/access/scopes.js'
import { InvalidArgumentError, UnavailableError } from '../../src/errors.js'
import { toSpan } from '../../src/requests/protocol/spans.js'
import { ManualClock } from '../formation/clock.js'
import type { RoleOptions } from '../../src/api/api.js'

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text)

it.each<[RoleOptions, string, string, string]>([
  [{ queue: 'mail' }, '\0queue/mail/\0', '{ "queue": "mail" }', '--queue mail'],
  [{ lock: 'a' }, '\0lock/a\0', '{ "lock": "a" }', '--lock a'],
  [{ log: 'a' }, '\0log/a\0', '{ "log": "a" }', '--log a'],
  [{ config: 'a' }, '\0config/a\0', '{ "config": "a" }', '--config a'],
  [{ cron: true }, '\0cron/', '{ "cron": true }', '--cron'],
  [{ prefix: 'jobs/' }, 'jobs/', '{ "prefix": "jobs/" }', '--prefix jobs/']
])('the scope %j is stored as a prefix, and named for its keys', (scope, prefix, shown, flag) => {
  expect([...roleEdit('*', 'write', scope).prefix]).toEqual([...bytes(prefix)])
  const advice = scopeAdvice([toSpan({ prefix: bytes(prefix) })])
  expect(advice).toBe(`. The smallest scope that allows this is ${shown} (${flag})`)
})

it.each([{ queue: 'a', lock: 'b' }, { queue: 'a', prefix: '' }, { queue: '' }, { lock: undefined }, { cron: false }])('%o is no scope', scope => {
  expect(() => roleEdit('*', 'write', scope as RoleOptions)).toThrow(InvalidArgumentError)
})

it('an admin has no recipe as its scope, but may still have a prefix', () => {
  expect(() => roleEdit('*', 'admin', { queue: 'a' })).toThrow('whole namespace')
  expect(roleEdit('*', 'admin', { prefix: 'a' }).role).toBe('admin')
})

it('a range gets the prefix that covers it, and none if it has none', () => {
  expect(scopeAdvice([{ from: bytes('jobs/a'), to: bytes('jobs/x') }])).toContain('{ "prefix": "jobs/" }')
  expect(scopeAdvice([bytes('\0sem/a\0ticket')])).toContain('{ "prefix": "\\u0000sem/a\\u0000" }')
  expect(scopeAdvice([{ from: bytes('a'), to: bytes('x') }])).toBe('')
  expect(scopeAdvice([{ from: bytes('a') }])).toBe('')
})

it('a refusal names every scope that is missing, and no other', () => {
  const access = new Access({ namespace: '/raft/t', self: 'self', options: { admission: 'allow-list' }, clock: new ManualClock(), log: () => {} })
  const policy = encodePolicy(setRole(emptyPolicy, 'guest', bytes('b'), 'write'))
  access.update({ voters: ['self.1'], outgoing: [], learners: [], learnersNext: [], policy })
  expect(() => { access.check('guest', ['a', 'b', '\0lock/c\0x'].map(key => ({ role: 'write', key: bytes(key) }))) })
    .toThrow(/some keys only\. The smallest scopes that allow this are \{ "prefix": "a" \} \(--prefix a\) and \{ "lock": "c" \} \(--lock c\)$/)
})

it.each([['read', undefined], ['write', null], ['none', '']])('the role %s with the prefix %o is refused', (role, prefix) => {
  for (const scope of [{}, { prefix: new Uint8Array(0) }, { prefix: undefined, queue: 'a' }]) roleEdit('*', role, scope)
  expect(() => roleEdit('*', role, { prefix } as RoleOptions)).toThrow('leave it out for a role for all keys')
})

function accessWith (rules: Record<string, 'none' | 'read'>, voter = 'self.1'): Access {
  const access = new Access({ namespace: '/raft/t', self: 'self', options: { admission: 'allow-list' }, clock: new ManualClock(), log: () => {} })
  const policy = Object.entries(rules).reduce((all, [prefix, role]) => setRole(all, 'guest', bytes(prefix), role), emptyPolicy)
  access.update({ voters: [voter], outgoing: [], learners: [], learnersNext: [], policy: encodePolicy(policy) })
  return access
}

it('the refusal of a range names the longer rule that refuses it, and no scope that the peer has', () => {
  const list = (rules: Record<string, 'none' | 'read'>) => () => {
    accessWith(rules).check('guest', [{ role: 'read', span: toSpan({ prefix: bytes('a/') }) }])
  }
  const rule = 'The rule for { "prefix": "a/secret/" } (--prefix a/secret/) refuses this, because it gives only the role none'
  expect(list({ 'a/': 'read', 'a/secret/': 'none' })).toThrow(`some keys only. ${rule}`)
  expect(list({ 'a/secret/': 'none' })).toThrow(`allows this is { "prefix": "a/" } (--prefix a/). ${rule}`)
  expect(list({ 'a/': 'none', 'b/secret/': 'none' })).toThrow(/allows this is \{ "prefix": "a\/" \} \(--prefix a\/\)$/)
})

it('only a request without keys is told that any scope allows it', () => {
  const lease = { role: 'write', some: 'use leases' } as const
  expect(() => { accessWith({}).check('guest', [lease]) }).toThrow('Any scope')
  expect(() => { accessWith({}).check('guest', [lease, { role: 'write', key: bytes('a') }]) }).toThrow('is { "prefix": "a" }')
})

it('a node that does not know the rights sends a small request to another member as a whole', () => {
  expect(() => { accessWith({}, 'other.1').checkUnread('guest', 'write', () => true) }).toThrow(UnavailableError)
})
