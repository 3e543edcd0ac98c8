import { describe, expect, it } from 'vitest'
import { NotAuthorizedError, UnavailableError } from '../../../src/errors.js'
import { Access } from '../../../src/access/access.js'
import { emptyPolicy, encodePolicy, setRole } from '../../../src/access/policy.js'
import { rulesOf } from '../../../src/addons/pool/rules.js'
import { ManualClock } from '../../formation/clock.js'
import type { GroupPolicy, Role } from '../../../src/api/api.js'
import type { Rules } from '../../../src/addons/pool/rules.js'

const ALL = new Uint8Array(0)
const TOKEN = 'token:a.b.c'
const rule = (peer: string, role: Role, prefix = ''): GroupPolicy['roles'][number] => ({ peer, role, prefix: Buffer.from(prefix) })

describe('the rules of a pool', () => {
  it('make only members and nodes admins of an open pool', () => {
    expect(rulesOf({ authorized: [], roles: [] }, ['seat'], ['host'])).toEqual({ roles: { host: 'admin', seat: 'admin' }, others: 'write' })
  })

  it('follow the list and the roles for the whole directory, and ban a node that has left the list', () => {
    const roles = [rule('reader', 'read'), rule('partial', 'write', 'at/'), rule(TOKEN, 'admin')]
    expect(rulesOf({ admission: 'allow-list', authorized: ['friend', 'host', 'reader'], roles }, ['seat'], ['host', 'revoked'])).toEqual({
      roles: { friend: 'write', host: 'admin', reader: 'read', revoked: 'none', seat: 'admin' }, others: 'none'
    })
  })

  it('apply the rule for everybody also to peers on the list, as the directory does', () => {
    expect(rulesOf({ admission: 'allow-list', authorized: ['friend'], roles: [rule('*', 'read')] }, [], [])).toEqual({ roles: {}, others: 'read' })
  })
})

describe('a namespace of a pool', () => {
  const listed: Rules = { roles: { host: 'admin', friend: 'write', reader: 'read', banned: 'none' }, others: 'none' }

  function access ({ roles, others }: Rules, own: Record<string, Role> = {}, isKnown = true): Access {
    const poolRights = {
      pool: '/raft/p',
      isKnown,
      roleOf: (peer: string) => roles[peer] ?? others,
      isBanned: (peer: string) => roles[peer] === 'none',
      isOpenTo: (peer: string) => others === 'write' && !(peer in roles)
    }
    const made = new Access({ namespace: '/raft/p/a', self: 'self', options: { admission: 'open', poolRights }, clock: new ManualClock(), log: () => {} })
    const policy = Object.entries(own).reduce((before, [peer, role]) => setRole(before, peer, ALL, role), emptyPolicy)
    made.update({ voters: ['member.1'], outgoing: [], learners: ['self.1'], learnersNext: [], policy: encodePolicy(policy) })
    return made
  }

  function rolesIn (judge: Access, peers: string[]): Role[] {
    return peers.map(peer => {
      try {
        judge.checkAdmin(peer, 'administer')
        return 'admin'
      } catch (error) {
        expect(error).toBeInstanceOf(NotAuthorizedError)
        return judge.holdsAll(peer, 'write') ? 'write' : judge.mayRead(peer) ? 'read' : 'none'
      }
    })
  }

  it('without a key, believes only nodes of the pool about who the members are', () => {
    expect(['host', 'friend', 'banned', 'stranger'].filter(peer => access({ ...listed, others: 'write' }).mayVouch(peer))).toEqual(['host'])
  })

  it('gives each peer its role in the pool', () => {
    expect(rolesIn(access(listed), ['host', 'friend', 'reader', 'stranger', TOKEN])).toEqual(['admin', 'write', 'read', 'none', 'none'])
  })

  it('cannot open itself to everybody, or shut out the nodes of the pool', () => {
    expect(rolesIn(access(listed, { '*': 'write' }), ['reader', 'stranger'])).toEqual(['read', 'none'])
    expect(rolesIn(access(listed, { '*': 'none', host: 'none' }), ['host', 'friend', 'reader'])).toEqual(['admin', 'none', 'none'])
  })

  it('keeps its own tokens and clients, unless the pool bans them', () => {
    const judge = access(listed, { [TOKEN]: 'read', client: 'write', reader: 'write', banned: 'write' })
    expect(rolesIn(judge, [TOKEN, 'client', 'reader', 'banned'])).toEqual(['read', 'write', 'write', 'none'])
  })

  it('admits no member that the pool does not let write', async () => {
    await access(listed).checkJoin({ peer: 'host', voter: true, addresses: [] })
    for (const peer of ['reader', 'stranger']) {
      await expect(access(listed).checkJoin({ peer, voter: true, addresses: [] })).rejects.toThrow(NotAuthorizedError)
      expect(() => { access(listed).checkAdd(peer) }).toThrow(/In its directory \/raft\/p/)
    }
  })

  it('lets a handle of the pool administer it only if nothing restricts its peer', () => {
    const open: Rules = { roles: {}, others: 'write' }
    expect([access(open), access(open, { '*': 'write' }), access(listed)].map(judge => judge.mayActForPool('friend'))).toEqual([true, false, false])
  })

  it('sends peers to another member until it knows the rules', () => {
    expect(() => { access({ roles: {}, others: 'none' }, {}, false).checkAnyRead('friend', 'read') }).toThrow(UnavailableError)
  })
})
