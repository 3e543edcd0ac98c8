import { beforeEach, describe, expect, it } from 'vitest'
import { encodeKvCommand } from '../../../src/kv/definitions/kv-command.js'
import { encodeKvOk } from '../../../src/kv/definitions/kv-result.js'
import { MAX_LEASE_KEYS, MAX_SESSION_ANSWERS, MAX_SESSION_BYTES, MAX_TXN_READ } from '../../../src/kv/commands/kv-types.js'
import { KeptResults } from '../../../src/kv/rules/kept-results.js'
import { answerKey, decodeSession, encodeSession, sessionKey } from '../../../src/kv/rules/sessions.js'
import { byteString } from '../../../src/base/bytes.js'
import { CodecError } from '../../../src/base/codec.js'
import { bytes, random } from '../../storage/support.js'
import { MemoryKv } from '../../machine/memory-view.js'
import { kvPut } from '../../machine/support.js'
import type { KvCommand, TxnOp } from '../../../src/kv/commands/kv-types.js'
import type { Applied } from '../../machine/memory-view.js'

let kv: MemoryKv
let lease: number
beforeEach(() => {
  kv = new MemoryKv()
  lease = kv.apply({ type: 'grant', ttl: 1000 }).revision
})

const send = (sequence: number, command: KvCommand | Uint8Array, acknowledged = 0, session = lease): Applied =>
  kv.apply({ type: 'session', lease: session, sequence, acknowledged, command: command instanceof Uint8Array ? command : encodeKvCommand(command) })
const refusal = ({ result }: Applied): string | undefined => result.ok ? undefined : result.reason
const version = (key: string): number => kv.row(bytes(key))?.version ?? 0
const answers = (): number => kv.view.tables.answer.size

describe('a session', () => {
  it('runs a command once, and returns the same result when it is repeated', () => {
    const first = send(1, kvPut('k', 'v'))
    expect(first.result).toEqual({ ok: true, type: 'written', revision: 2 })
    kv.apply(kvPut('other', ''))
    const again = send(1, kvPut('k', 'v'))
    expect(again.answer).toEqual(first.answer)
    expect(again.changes).toEqual([])
    expect(version('k')).toBe(1)
    // The sequence number counts, not the content.
    expect(send(1, kvPut('k', 'something else')).answer).toEqual(first.answer)
  })

  it('runs commands that arrive out of order', () => {
    send(3, kvPut('k', '3'))
    send(1, kvPut('k', '1'))
    const second = send(2, kvPut('k', '2'))
    send(1, kvPut('k', '1'))
    expect(send(2, kvPut('k', '2')).answer).toEqual(second.answer)
    expect(version('k')).toBe(3)
  })

  it('returns a refusal again when the command is repeated', () => {
    const put: KvCommand = { type: 'put', key: bytes('k'), value: bytes(''), lease: 3 }
    expect(refusal(send(1, put))).toBe('no-such-lease')
    // The lease 3 exists from now on.
    kv.apply(kvPut('x', ''))
    kv.apply({ type: 'grant', ttl: 1000 })
    expect(kv.leases().has(3)).toBe(true)
    expect(refusal(send(1, put))).toBe('no-such-lease')
    expect(send(2, put).result.ok).toBe(true)
    expect(refusal(send(3, Uint8Array.of(250)))).toBe('unknown-command')
    expect(refusal(send(4, Uint8Array.of(2)))).toBe('malformed')
    expect(answers()).toBe(1 + 4)
  })

  it('forgets confirmed results, and never runs their commands again', () => {
    for (let sequence = 1; sequence <= 5; sequence++) send(sequence, kvPut(`k${sequence}`, ''))
    expect(answers()).toBe(1 + 5)
    send(6, kvPut('k6', ''), 5)
    expect(answers()).toBe(1 + 2)
    for (const late of [1, 4]) expect(refusal(send(late, kvPut(`k${late}`, '')))).toBe('answer-forgotten')
    expect([1, 4, 5].map(sequence => version(`k${sequence}`))).toEqual([1, 1, 1])
    expect(send(5, kvPut('k5', '')).result).toEqual({ ok: true, type: 'written', revision: 6 })
    // A confirmed number that was never run is not run later either.
    send(9, kvPut('k9', ''), 9)
    expect(refusal(send(8, kvPut('k8', '')))).toBe('answer-forgotten')
    expect(version('k8')).toBe(0)
  })

  it('ignores an old confirmation', () => {
    send(5, kvPut('k', ''), 5)
    send(6, kvPut('k', ''), 2)
    expect(refusal(send(3, kvPut('k', '')))).toBe('answer-forgotten')
  })

  it('ends with its lease, and deletes all results', () => {
    for (let sequence = 1; sequence <= 3; sequence++) send(sequence, kvPut('k', ''))
    kv.apply({ type: 'revoke', leases: [lease], expired: true })
    expect(answers()).toBe(0)
    expect(refusal(send(3, kvPut('k', '')))).toBe('no-such-session')
    expect(refusal(send(4, kvPut('k', '')))).toBe('no-such-session')
    expect(version('k')).toBe(3)
    expect(answers()).toBe(0)
  })

  it('can end itself with a command', () => {
    send(1, kvPut('k', ''))
    expect(send(2, { type: 'revoke', leases: [lease], expired: false }).result).toMatchObject({ ok: true, count: 1 })
    expect(answers()).toBe(0)
    expect(refusal(send(2, { type: 'revoke', leases: [lease], expired: false }))).toBe('no-such-session')
  })

  it('may be left for the next revoke if the earlier ones have many results', () => {
    const others = Array.from({ length: 10 }, () => kv.apply({ type: 'grant', ttl: 1000 }).revision)
    const sessions = [lease, ...others]
    let kept = new KeptResults()
    for (let sequence = 1; sequence <= MAX_SESSION_ANSWERS; sequence++) kept = kept.with(sequence, 9)
    // Write the results directly, because sending them one by one would take long.
    for (const session of sessions) {
      kv.view.tables.answer.set(byteString(sessionKey(session)), encodeSession({ floor: 0, secret: new Uint8Array(0), kept }))
      for (const sequence of kept.sequences()) kv.view.tables.answer.set(byteString(answerKey(session, sequence)), encodeKvOk(1))
    }
    const revoke = (): number => {
      const { result } = kv.apply({ type: 'revoke', leases: sessions, expired: true })
      return result.ok && result.type === 'counted' ? result.count : 0
    }
    const fit = Math.floor(MAX_LEASE_KEYS / MAX_SESSION_ANSWERS)
    expect(revoke()).toBe(fit)
    expect([...kv.leases().keys()]).toEqual(sessions.slice(fit))
    expect(answers()).toBe((sessions.length - fit) * (1 + MAX_SESSION_ANSWERS))
    expect(revoke()).toBe(sessions.length - fit)
    expect(answers()).toBe(0)
  })

  it('is independent of other sessions', () => {
    const other = kv.apply({ type: 'grant', ttl: 1000 }).revision
    send(1, kvPut('k', 'a'))
    send(1, kvPut('k', 'b'), 0, other)
    expect(version('k')).toBe(2)
    kv.apply({ type: 'revoke', leases: [lease], expired: true })
    send(1, kvPut('k', 'b'), 0, other)
    expect(version('k')).toBe(2)
  })

  it('keeps a limited number of results, but always accepts the oldest unconfirmed command', () => {
    for (let sequence = 2; sequence <= MAX_SESSION_ANSWERS + 1; sequence++) send(sequence, kvPut('k', ''), 1)
    const before = kv.view.state()
    expect(refusal(send(MAX_SESSION_ANSWERS + 2, kvPut('k', ''), 1))).toBe('session-full')
    expect(kv.view.state()).toBe(before)
    expect(send(1, kvPut('first', ''), 1).result.ok).toBe(true)
    expect(send(1, kvPut('first', ''), 1).result.ok).toBe(true)
    expect(version('first')).toBe(1)
    expect(refusal(send(MAX_SESSION_ANSWERS + 2, kvPut('k', ''), 2))).toBe('session-full')
    expect(send(MAX_SESSION_ANSWERS + 2, kvPut('k', ''), 3).result.ok).toBe(true)
    expect(version('k')).toBe(MAX_SESSION_ANSWERS + 1)
  })

  it('keeps a limited number of bytes', () => {
    kv.apply({ type: 'put', key: bytes('big'), value: new Uint8Array(MAX_TXN_READ) })
    const get: TxnOp = { type: 'get', key: bytes('big') }
    const read = (sequence: number, acknowledged = 1): Applied => send(sequence, { type: 'txn', compare: [], then: [get], else: [] }, acknowledged)
    const room = MAX_SESSION_BYTES / MAX_TXN_READ
    for (let i = 0; i < room; i++) expect(read(2 + i).result.ok).toBe(true)
    expect(refusal(read(2 + room))).toBe('session-full')
    expect(read(2 + room, 3).result.ok).toBe(true)
  })

  it('throws if a stored result is missing, and does not run the command again', () => {
    send(1, kvPut('k', ''))
    kv.view.tables.answer.delete(byteString(answerKey(lease, 1)))
    expect(() => send(1, kvPut('k', ''))).toThrow(CodecError)
  })

  it('cannot contain another session command', () => {
    expect(refusal(kv.apply(Uint8Array.of(9, lease, 1, 0, 0, 9, lease, 1, 0, 0, 2, 0x61)))).toBe('malformed')
    expect(refusal(kv.apply(Uint8Array.of(9, lease, 1, 0, 0)))).toBe('malformed')
    // This command confirms its own result.
    expect(refusal(kv.apply(Uint8Array.of(9, lease, 1, 2, 0, 2, 0x61)))).toBe('malformed')
    expect(answers()).toBe(0)
  })

  it('refuses commands with another secret than the first one', () => {
    const own = (sequence: number, secret: string | undefined, acknowledged = 0): Applied => kv.apply({
      type: 'session', lease, sequence, acknowledged, ...(secret === undefined ? {} : { secret: bytes(secret) }), command: encodeKvCommand(kvPut('k', ''))
    })
    const first = own(1, 'mine')
    const before = kv.view.state()
    for (const other of ['guessed', 'min', 'mine!', '', undefined]) {
      // Try a known number, the next one, and a very high one.
      for (const [sequence, acknowledged] of [[1, 0], [2, 0], [2 ** 40, 2 ** 40]]) expect(refusal(own(sequence, other, acknowledged)), String(other)).toBe('no-such-session')
    }
    expect(kv.view.state()).toBe(before)
    expect(own(1, 'mine').answer).toEqual(first.answer)
    expect(own(2, 'mine').result.ok).toBe(true)
    expect(version('k')).toBe(2)
    // A session without a secret accepts only commands without one.
    send(1, kvPut('other', ''), 0, kv.apply({ type: 'grant', ttl: 1000 }).revision)
    expect(refusal(kv.apply({ type: 'session', lease: kv.revision - 1, sequence: 2, acknowledged: 0, secret: bytes('mine'), command: encodeKvCommand(kvPut('other', '')) }))).toBe('no-such-session')
    expect(refusal(kv.apply({ type: 'session', lease, sequence: 3, acknowledged: 0, secret: new Uint8Array(33), command: encodeKvCommand(kvPut('k', '')) }))).toBe('malformed')
    expect(version('other')).toBe(1)
  })

  it('has a record that is the same after encoding and decoding', () => {
    const record = { floor: 2 ** 40, secret: bytes('secret'), kept: new KeptResults().with(2 ** 41, 2 ** 31).with(2 ** 40 + 1, 9) }
    expect(decodeSession(encodeSession(record))).toEqual(record)
    expect(() => decodeSession(encodeSession(record).subarray(0, 20))).toThrow(CodecError)
  })
})

describe('the results that a session keeps', () => {
  it('are the same as in a plain list', () => {
    const next = random(3)
    let kept = new KeptResults()
    let plain: Array<[number, number]> = []
    for (let i = 0; i < 500; i++) {
      const sequence = Math.floor(next() * 2 ** 40)
      if (next() < 0.05) {
        expect([...kept.before(sequence).sequences()]).toEqual(plain.filter(([other]) => other < sequence).map(([other]) => other))
        kept = kept.from(sequence)
        plain = plain.filter(([other]) => other >= sequence)
      }
      expect(kept.has(sequence)).toBe(false)
      kept = kept.with(sequence, i)
      plain = [...plain, [sequence, i] as [number, number]].sort(([a], [b]) => a - b)
      expect(kept.has(sequence)).toBe(true)
      expect([...kept.sequences()]).toEqual(plain.map(([other]) => other))
      expect([kept.count, kept.bytes]).toEqual([plain.length, plain.reduce((sum, [, bytes]) => sum + bytes, 0)])
    }
    expect(() => new KeptResults(new Uint8Array(13))).toThrow(CodecError)
  })
})
