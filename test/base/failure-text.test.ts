import { once } from 'node:events'
import { createServer } from 'node:net'
import { describe, expect, it } from 'vitest'
import { failureText } from '../../src/base/failure-text.js'
import type { AddressInfo } from 'node:net'

const coded = <T extends Error>(error: T, code: string): T => Object.assign(error, { code })
const refused = (host: string): Error => coded(new Error(`connect ECONNREFUSED ${host}:80`), 'ECONNREFUSED')
const fail = (): never => { throw new Error('not readable') }

function cycle (): Error {
  const outer = new Error('outer')
  outer.cause = new AggregateError([outer], 'inner', { cause: outer })
  return outer
}

function revoked (): object {
  const { proxy, revoke } = Proxy.revocable({}, {})
  revoke()
  return proxy
}

describe('failureText', () => {
  it.each<[string, unknown, string]>([
    ['an error', new TypeError('no good'), 'no good'],
    ['a text', 'no good', 'no good'],
    ['nothing', undefined, 'undefined'],
    ['a symbol', Symbol('no'), 'Symbol(no)'],
    ['an error without a message', new RangeError(), 'RangeError'],
    ['a code', coded(new Error('duplicate key'), '23505'), 'duplicate key (23505)'],
    ['a code that is in the message', refused('::1'), 'connect ECONNREFUSED ::1:80'],
    [
      'a connection that all addresses refuse', coded(new AggregateError([refused('::1'), refused('127.0.0.1')]), 'ECONNREFUSED'),
      'AggregateError [connect ECONNREFUSED ::1:80; connect ECONNREFUSED 127.0.0.1:80]'
    ],
    ['many errors', new AggregateError([1, 2, 3, 4, 5, 6, 7], 'all failed'), 'all failed [1; 2; 3; 4; 5; and 2 more]'],
    ['causes', new Error('a', { cause: new Error('b', { cause: 'c' }) }), 'a: b: c'],
    ['a cause that is in the message', new Error('Cannot save: disk full', { cause: new Error('disk full') }), 'Cannot save: disk full'],
    ['an object with a message', { message: 'not found', code: 404 }, 'not found (404)'],
    ['another object', { status: 503, request: { token: 'secret' } }, '{ status: 503, request: [Object] }'],
    ['an object with a text of its own', new URL('http://localhost/a'), 'http://localhost/a'],
    ['a cycle', cycle(), 'outer: inner'],
    ['getters that throw', Object.defineProperties(new Error('a'), { code: { get: fail }, cause: { get: fail }, errors: { get: fail } }), 'a'],
    ['a toString that throws', { toString: fail }, 'an error without a readable message'],
    ['a revoked proxy', revoked(), 'an error without a readable message']
  ])('shows %s', (_, thrown, text) => { expect(failureText(thrown)).toBe(text) })

  it('ends a chain of causes that has no end', () => {
    const endless = (depth: number): object => ({ message: `<${depth}>`, get cause () { return endless(depth + 1) } })
    expect(failureText(endless(1))).toMatch(/^<1>: <2>: .*<16>$/)
  })

  it('shows why a fetch has failed', async () => {
    const server = createServer(socket => { socket.once('data', () => { socket.resetAndDestroy() }) }).listen(0, '127.0.0.1')
    await once(server, 'listening')
    const text = await fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}`).catch(failureText)
    server.close()
    expect(text).toMatch(/^fetch failed: .*(ECONNRESET|UND_ERR_SOCKET)/)
  })
})
