import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { InvalidArgumentError } from '../../src/errors.js'
import {
  atLeast, authorize, bestRole, checkPolicy, closesLog, deauthorize, decodePolicy, emptyPolicy, encodePolicy, leastRoleWithin, roleAt, ROLES, setRole
} from '../../src/access/policy.js'
import { applyEdit, allowListOf, authorizeEdit, checkEdit, deauthorizeEdit, policyOf, roleEdit } from '../../src/access/policy-edits.js'
import { prefixEnd } from '../../src/base/bytes.js'
import { PolicyOp } from '../../src/wire/index.js'
import type { KeySpan } from '../../src/machine/types.js'
import type { Policy, Role } from '../../src/access/policy.js'
import type { Configuration } from '../../src/raft/types.js'

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text)
const A = '12D3KooWJWoaqZhDaoEFshF7Rh1bpY9ohihFhzcW6d69Lr2NASuq'
const B = '12D3KooWRndVhVZPCiQwHBBBdg769GyrPUW13zxwqQyf9r3ANaba'
const under = (prefix: string): KeySpan => prefix === '' ? { from: new Uint8Array(0) } : { from: bytes(prefix), to: prefixEnd(bytes(prefix)) }
const rules = (...list: Array<[string, string, Role]>): Policy => list.reduce((policy, [peer, prefix, role]) => setRole(policy, peer, bytes(prefix), role), emptyPolicy)

const key = fc.array(fc.constantFrom('a', 'b', '/'), { maxLength: 4 }).map(parts => parts.join(''))
const ids = fc.array(fc.constantFrom('ab'.repeat(32), 'cd'.repeat(32)), { maxLength: 2 })
const merge = fc.record({ accepts: ids, declines: ids, absorbed: ids, retired: fc.constant('ef'.repeat(32)) }, { requiredKeys: ['accepts', 'declines', 'absorbed'] })
const rule = fc.tuple(fc.constantFrom('x', 'y', '*'), key, fc.constantFrom(...ROLES))
const policy = fc.tuple(fc.array(rule, { maxLength: 6 }), fc.array(fc.constantFrom(A, B, 'x'), { maxLength: 4 }), fc.boolean(), fc.boolean(), fc.option(merge, { nil: undefined }))
  .map(([list, peers, listed, provisional, merge]): Policy => ({
    ...(merge === undefined ? {} : { merge }), ...authorize(rules(...list), ...peers), ...(listed ? { admission: 'allow-list' } : {}),
    ...(provisional ? { provisional } : {})
  }))

describe('roles', () => {
  it('include the roles before them', () => {
    expect(ROLES.map(role => atLeast('read', role))).toEqual([true, true, false, false])
  })

  it('come from the longest prefix, prefer rules for the peer to rules for everybody, and have a default', () => {
    const p = rules(['x', 'app/', 'read'], ['x', 'app/own/', 'write'], ['*', 'app/own/deep/', 'none'], ['*', '', 'admin'])
    const at = (peer: string, k: string): Role => roleAt(p, peer, bytes(k), 'none')
    expect(['app/k', 'app/own/k', 'app/own/deep/k', 'k'].map(k => at('x', k))).toEqual(['read', 'write', 'write', 'admin'])
    expect(['app/k', 'app/own/deep/k'].map(k => at('y', k))).toEqual(['admin', 'none'])
    expect(roleAt(emptyPolicy, 'x', bytes('k'), 'write')).toBe('write')
  })

  it('for a prefix are limited by the lowest and the highest role of its keys', async () => {
    await fc.assert(fc.property(policy, fc.constantFrom('x', 'y', 'z'), key, key, fc.constantFrom(...ROLES), (p, peer, prefix, rest, fallback) => {
      const at = roleAt(p, peer, bytes(prefix + rest), fallback)
      expect(atLeast(at, leastRoleWithin(p, peer, under(prefix), fallback))).toBe(true)
      expect(atLeast(bestRole(p, peer, fallback), at)).toBe(true)
    }), { numRuns: 500 })
    // Both limits are exact: a rule without effect refuses nothing.
    const p = rules(['*', 'a/', 'none'], ['x', '', 'read'])
    expect([leastRoleWithin(p, 'x', under(''), 'none'), leastRoleWithin(p, 'y', under('a'), 'read'), leastRoleWithin(p, 'y', under('b'), 'read')]).toEqual(['read', 'none', 'read'])
  })

  it('can be removed', () => {
    expect(setRole(rules(['x', 'a', 'read']), 'x', bytes('a'), undefined)).toEqual(emptyPolicy)
    expect(rules(['x', 'a', 'read'], ['x', 'a', 'write']).roles).toEqual([{ peer: 'x', prefix: '61', role: 'write' }])
  })
})

describe('the encoding of a policy', () => {
  it('shows whether the group has retired', () => {
    const none = { accepts: [], declines: [], absorbed: [] }
    expect(closesLog(encodePolicy({ ...emptyPolicy, merge: { ...none, retired: 'ef'.repeat(32) } }))).toBe(true)
    for (const policy of [emptyPolicy, { ...emptyPolicy, merge: none }, authorize(emptyPolicy, '"retired":', 'retired')]) expect(closesLog(encodePolicy(policy))).toBe(false)
    expect(closesLog(undefined)).toBe(false)
  })

  it('is reversible, and the same for equal policies', async () => {
    await fc.assert(fc.property(policy, p => {
      expect(decodePolicy(encodePolicy(p))).toEqual(p)
      expect(encodePolicy(decodePolicy(encodePolicy(p)))).toBe(encodePolicy(p))
    }))
  })

  it('is refused if it is invalid', async () => {
    const mutated = fc.tuple(policy, fc.nat(), fc.string({ maxLength: 3 })).map(([p, at, put]) => {
      const good = encodePolicy(p)
      const i = at % good.length
      return good.slice(0, i) + put + good.slice(i + 1)
    })
    await fc.assert(fc.property(fc.oneof(fc.string(), fc.json(), mutated), text => {
      let decoded: Policy
      try {
        decoded = decodePolicy(text)
      } catch (error) {
        expect(error).toBeInstanceOf(InvalidArgumentError)
        return
      }
      checkPolicy(decoded)
      expect(decodePolicy(encodePolicy(decoded))).toEqual(decoded)
    }), { numRuns: 2_000 })
  })

  it.each([
    '{"authorized":[]}', '{"authorized":[],"roles":[],"more":1}', '{"admission":"closed","authorized":[],"roles":[]}', '{"authorized":["b","a"],"roles":[]}', '{"authorized":["a","a"],"roles":[]}',
    '{"authorized":[1],"roles":[]}', '{"authorized":[],"roles":[["x","6","read"]]}', '{"authorized":[],"roles":[["x","","owner"]]}', '{"authorized":[],"roles":[["x","","read"],["x","","write"]]}'
  ])('is refused as %s', text => { expect(() => decodePolicy(text)).toThrow(InvalidArgumentError) })

  it('is limited in size', () => {
    const many = Array.from({ length: 1_025 }, (_, i) => `peer${String(i).padStart(5, '0')}`)
    expect(() => { checkPolicy(authorize(emptyPolicy, ...many)) }).toThrow('deauthorize some')
    expect(() => { checkPolicy(rules(...many.map((peer): [string, string, Role] => [peer, '', 'read']))) }).toThrow('back to "default"')
  })
})

describe('an edit', () => {
  const group = (p?: Policy): Configuration => ({ voters: [`${A}.1`], outgoing: [], learners: [`${B}.1`], learnersNext: [], ...(p === undefined ? {} : { policy: encodePolicy(p) }) })
  const edit = (op: PolicyOp, peer: string, role = '', prefix = ''): Parameters<typeof applyEdit>[1] => ({ op, peer, role, prefix: bytes(prefix) })

  it('that deauthorizes a member also removes it from the group', () => {
    const listed = authorize(emptyPolicy, A, B)
    expect(applyEdit(group(listed), edit(PolicyOp.DEAUTHORIZE, B))).toEqual({
      policy: encodePolicy({ ...deauthorize(listed, B), record: { removed: [`${B}.1`], learners: [], absent: {} } }),
      changes: [{ op: 'remove', member: `${B}.1` }]
    })
  })

  it('that deauthorizes an admin also removes its roles, because otherwise it could authorize itself again', () => {
    const policy = { ...authorize(emptyPolicy, A, B), roles: rules([A, '', 'admin'], [B, '', 'admin'], [B, 'jobs/', 'write']).roles }
    const after = policyOf({ ...group(), policy: applyEdit(group(policy), edit(PolicyOp.DEAUTHORIZE, B))?.policy })
    expect(after.roles).toEqual(rules([A, '', 'admin']).roles)
    expect(roleAt(after, B, bytes(''), 'none')).toBe('none')
  })

  it('gives and takes the roles of a token, which cannot become a member', () => {
    const token = `token:ci.zzzzzz.${'a'.repeat(43)}`
    const given = applyEdit(group(), roleEdit(token, 'write', { prefix: 'jobs/' }))
    expect(decodePolicy(given?.policy ?? '').roles).toEqual([{ peer: token, prefix: '6a6f62732f', role: 'write' }])
    const taken = applyEdit({ ...group(), policy: given?.policy }, deauthorizeEdit(token))
    expect(decodePolicy(taken?.policy ?? '').roles).toEqual([])
    expect(() => authorizeEdit(token)).toThrow(InvalidArgumentError)
    expect(() => roleEdit('token:Bad name', 'write', undefined)).toThrow(InvalidArgumentError)
  })

  it('that changes nothing is skipped', () => {
    expect(applyEdit(group(authorize(emptyPolicy, A)), edit(PolicyOp.AUTHORIZE, A))).toBeUndefined()
    expect(applyEdit(group(), edit(PolicyOp.SET_ROLE, A))).toBeUndefined()
    expect(applyEdit(group(), edit(PolicyOp.SET_ROLE, '*', 'read'))?.policy).toBe(encodePolicy(rules(['*', '', 'read'])))
  })

  it('creates an allow-list of all members, and keeps the existing rules', () => {
    const listed = policyOf({ ...group(), policy: allowListOf(group(rules(['x', '', 'read']))) })
    expect(listed).toEqual({ ...authorize(rules(['x', '', 'read']), A, B), admission: 'allow-list' })
  })

  it.each([
    edit('LATER' as PolicyOp, A), edit(PolicyOp.AUTHORIZE, 'nobody'), edit(PolicyOp.AUTHORIZE, '*'), edit(PolicyOp.SET_ROLE, A, 'owner'), edit(PolicyOp.SET_ROLE, A, 'read', 'p'.repeat(513))
  ])('is refused if it is invalid: %#', wrong => { expect(() => { checkEdit(wrong) }).toThrow(InvalidArgumentError) })
})
