import { beforeEach, describe, expect, it } from 'vitest'
import { Callers } from '../../../src/addons/gateway/callers.js'
import { describeConnection } from '../../../src/addons/gateway/connection.js'
import { resolveGatewayOptions } from '../../../src/addons/gateway/options.js'
import { createToken } from '../../../src/addons/gateway/tokens.js'
import { principalOf } from '../../../src/access/tokens.js'
import { ManualClock } from '../../formation/clock.js'
import type { Connection } from '../../../src/addons/gateway/connection.js'

const SECRET = 'correct horse battery staple, 32+'
const SELF = '12D3KooWJWoaqZhDaoEFshF7Rh1bpY9ohihFhzcW6d69Lr2NASuq'
const local: Connection = { isLocal: true, isPrivate: true, isHttps: false, client: '127.0.0.1', host: 'localhost:8080' }
const remote: Connection = { isLocal: false, isPrivate: true, isHttps: true, client: '10.0.0.9', host: 'raft.example.com' }

let clock: ManualClock
let granted: Set<string>

function callers (secret: string | false = false): Callers {
  const options = resolveGatewayOptions({ secret, limits: { failedLogins: 3 } })
  return new Callers({ options, self: SELF, clock, isGranted: principal => granted.has(principal), isStarting: () => false, isBehind: () => false })
}

function request (headers: Record<string, string> = {}, method = 'GET'): Request {
  return new Request('http://localhost:8080/v1/status', { method, headers })
}
const bearer = (secret: string): Request => request({ authorization: `Bearer ${secret}` })

beforeEach(() => {
  clock = new ManualClock()
  granted = new Set()
})

describe('without a secret', () => {
  it('only programs and pages of this machine are served', () => {
    expect(callers().identify(request(), local)).toMatchObject({ principal: SELF, isOperator: true })
    expect(() => callers().identify(request(), remote)).toThrow(/has no secret/)
  })

  it('a website cannot use the browser of this machine, not even with a host name that leads here', () => {
    const foreign: Array<Record<string, string>> = [{ 'sec-fetch-site': 'cross-site' }, { 'sec-fetch-site': 'same-site' }, { origin: 'https://evil.example' }, { origin: 'null' }]
    for (const headers of foreign) {
      expect(() => callers().identify(request(headers, 'POST'), local)).toThrow(/another website/)
    }
    expect(() => callers().identify(request({ 'sec-fetch-site': 'none' }, 'POST'), local)).toThrow(/another website/)
    expect(() => callers().identify(request(), { ...local, host: 'evil.example:8080' })).toThrow(/localhost/)
    callers().identify(request({ 'sec-fetch-site': 'same-origin', origin: 'http://localhost:8080' }, 'POST'), local)
  })
})

describe('with a secret', () => {
  it('it is needed everywhere, and a wrong one is refused', () => {
    for (const from of [local, remote]) {
      expect(callers(SECRET).identify(bearer(SECRET), from).isOperator).toBe(true)
      expect(() => callers(SECRET).identify(request(), from)).toThrow(/bearer token/)
      expect(() => callers(SECRET).identify(bearer(`${SECRET}x`), from)).toThrow(/wrong/)
    }
  })

  it('it is not accepted over an unencrypted connection', () => {
    expect(() => callers(SECRET).identify(bearer(SECRET), { ...remote, isPrivate: false })).toThrow(/HTTPS/)
    expect(() => callers(SECRET).login(SECRET, request({}, 'POST'), { ...remote, isPrivate: false })).toThrow(/HTTPS/)
  })

  it('an address with many failures has to wait for a minute, others do not', async () => {
    const all = callers(SECRET)
    for (let i = 0; i < 3; i++) expect(() => all.identify(bearer('guess'), remote)).toThrow(/wrong/)
    expect(() => all.identify(bearer(SECRET), remote)).toThrow(/Too many/)
    all.identify(bearer(SECRET), local)
    await clock.advance(60_000)
    all.identify(bearer(SECRET), remote)
  })
})

describe('a session', () => {
  it('begins with the secret, is bound to the site, and ends by logout or after twelve hours', async () => {
    const all = callers(SECRET)
    const setCookie = all.login(SECRET, request({ 'sec-fetch-site': 'same-origin' }, 'POST'), remote)
    expect(setCookie).toMatch(/^raftmesh-\w+=[\w-]{43}; Max-Age=43200; HttpOnly; SameSite=Strict; Secure$/)
    const [cookie = ''] = setCookie.split(';')
    const caller = all.identify(request({ cookie }), remote)
    expect(caller).toMatchObject({ principal: SELF, isOperator: true })
    expect(() => all.identify(request({ cookie, 'sec-fetch-site': 'cross-site' }), remote)).toThrow(/another website/)
    all.logout(request({ cookie }, 'DELETE'), remote)
    expect(caller.isValid()).toBe(false)
    expect(() => all.identify(request({ cookie }), remote)).toThrow(/bearer token/)

    const [second = ''] = all.login(SECRET, request({}, 'POST'), remote).split(';')
    await clock.advance(12 * 60 * 60_000)
    expect(() => all.identify(request({ cookie: second }), remote)).toThrow(/bearer token/)
  })
})

describe('an access token', () => {
  it('is valid as long as a group has a role for it, until it expires', async () => {
    const { token, principal } = createToken('ci', new Date(clock.wall() + 60_000))
    expect(principalOf(token)).toBe(principal)
    expect(principal).not.toContain(token.split('.')[2])
    const all = callers(SECRET)
    expect(() => all.identify(bearer(token), remote)).toThrow(/revoked/)
    granted.add(principal)
    const caller = all.identify(bearer(token), remote)
    expect(caller).toMatchObject({ principal, isOperator: false })
    granted.delete(principal)
    expect(caller.isValid()).toBe(false)
    granted.add(principal)
    await clock.advance(62_000)
    expect(caller.isValid()).toBe(false)
  })

  it('stays valid when somebody else at the same address has guessed too often', () => {
    const { token, principal } = createToken('ci', new Date(clock.wall() + 60_000))
    granted.add(principal)
    const all = callers(SECRET)
    for (let i = 0; i < 3; i++) expect(() => all.identify(bearer('guess'), remote)).toThrow(/wrong/)
    expect(() => all.identify(bearer(SECRET), remote)).toThrow(/Too many/)
    expect(all.identify(bearer(token), remote).principal).toBe(principal)
  })

  it('that was revoked never counts as a guess at the secret', () => {
    const { token } = createToken('ci', new Date(clock.wall() + 60_000))
    const all = callers(SECRET)
    for (let i = 0; i < 10; i++) {
      expect(() => all.identify(bearer(token), remote)).toThrow(/revoked/)
      expect(() => all.login(token, request({}, 'POST'), remote)).toThrow(/revoked/)
    }
    expect(all.identify(bearer(SECRET), remote).isOperator).toBe(true)
  })

  it('is told from a secret of the same form, and guesses at that secret stay limited', () => {
    const secret = `main.1.${'s'.repeat(43)}`
    const { token } = createToken('main', new Date(clock.wall() + 60_000))
    const all = callers(secret)
    for (let i = 0; i < 10; i++) expect(() => all.identify(bearer(token), remote)).toThrow(/revoked/)
    expect(all.identify(bearer(secret), remote).isOperator).toBe(true)
    for (const letter of 'abc') expect(() => all.identify(bearer(`main.1.${letter.repeat(43)}`), remote)).toThrow(/wrong/)
    expect(() => all.identify(bearer(secret), remote)).toThrow(/Too many/)
  })

  it('cannot be given a longer life by changing its text', () => {
    const { token, principal } = createToken('ci', new Date(clock.wall() + 60_000))
    granted.add(principal)
    const [label, , secret] = token.split('.')
    expect(() => callers(SECRET).identify(bearer(`${label}.zzzzzz.${secret}`), remote)).toThrow(/wrong/)
  })
})

describe('the connection of a request', () => {
  const { proxies } = resolveGatewayOptions({ proxies: ['10.0.0.7', 'fd00::/8'] })
  const from = (remoteAddress: string, headers: Record<string, string> = {}, more: object = {}): Connection => {
    return describeConnection({ headers: { host: 'h', ...headers }, socket: { remoteAddress, localAddress: '127.0.0.1', ...more } }, proxies)
  }

  it('is local only between two addresses of this machine, and without a proxy', () => {
    expect(from('127.0.0.1').isLocal).toBe(true)
    expect(from('::ffff:127.0.0.1').isLocal).toBe(true)
    expect(from('127.0.0.1', { 'x-forwarded-for': '1.2.3.4' }).isLocal).toBe(false)
    expect(from('192.168.1.5')).toMatchObject({ isLocal: false, isPrivate: false })
    expect(from('192.168.1.5', {}, { encrypted: true })).toMatchObject({ isPrivate: true, isHttps: true })
    expect(describeConnection(undefined, proxies)).toMatchObject({ isLocal: false, isPrivate: false })
  })

  it('through a named proxy is that of the client, and other senders are not believed', () => {
    const forwarded = { 'x-forwarded-for': '9.9.9.9, 1.2.3.4', 'x-forwarded-host': 'raft.example.com', 'x-forwarded-proto': 'https' }
    for (const proxy of ['10.0.0.7', 'fd00::1']) {
      expect(from(proxy, forwarded)).toEqual({ isLocal: false, isPrivate: true, isHttps: true, client: '1.2.3.4', host: 'raft.example.com' })
    }
    expect(from('10.0.0.7', { ...forwarded, 'x-forwarded-proto': 'http' }).isPrivate).toBe(false)
    expect(from('10.0.0.8', forwarded)).toMatchObject({ isPrivate: false, client: '10.0.0.8', host: 'h' })
  })
})

describe('the options of a gateway', () => {
  it('are refused if they are wrong', () => {
    expect(() => resolveGatewayOptions({ secret: 'short' })).toThrow(/32 characters/)
    expect(() => resolveGatewayOptions({ proxies: ['proxy.example.com'] })).toThrow(/address of a proxy/)
    expect(() => resolveGatewayOptions({ proxies: ['10.0.0.0/33'] })).toThrow(/address of a proxy/)
    expect(() => resolveGatewayOptions({ namespaces: ['orders'] })).toThrow(/namespace/)
    expect(() => resolveGatewayOptions({ secrt: 'x' } as object)).toThrow(/Unknown option "secrt"/)
  })
})
