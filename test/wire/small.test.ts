import { describe, expect, it } from 'vitest'
import { BusyError, InvalidArgumentError, InvalidNamespaceError, MalformedFrameError, NotLeaderError } from '../../src/errors.js'
import { failureOf } from '../../src/wire/command/commands.js'
import { LogLimit } from '../../src/wire/stream/log-limit.js'
import { checkedIncarnation } from '../../src/wire/link/member-id.js'
import { incarnationOf, memberId, namespaceProtocol, peerOf } from '../../src/wire/index.js'
import type { Clock } from '../../src/base/async/clock.js'

describe('member ids', () => {
  it('are a peer and an incarnation', () => {
    const id = memberId('12D3KooWPeer', '0123456789abcdef')
    expect(id).toBe('12D3KooWPeer.0123456789abcdef')
    expect(peerOf(id)).toBe('12D3KooWPeer')
    expect(incarnationOf(id)).toBe('0123456789abcdef')
  })

  it('are refused if they are invalid', () => {
    for (const [peer, incarnation] of [['', 'a'], ['a.b', 'c'], ['a', ''], ['a', 'b.c'], ['a', 'ü'], ['a', 'x'.repeat(65)]]) {
      expect(() => memberId(peer, incarnation)).toThrow(InvalidArgumentError)
    }
    for (const bad of ['', 'abc', '.abc', 'abc.']) {
      expect(() => peerOf(bad)).toThrow(InvalidArgumentError)
      expect(() => incarnationOf(bad)).toThrow(InvalidArgumentError)
    }
    expect(() => checkedIncarnation('a.b')).toThrow(MalformedFrameError)
  })
})

describe('namespace protocols', () => {
  it('name the namespace', () => {
    expect(namespaceProtocol('/raft/cron')).toBe('/raft/v1/raft/cron')
    expect(() => namespaceProtocol('cron')).toThrow(InvalidNamespaceError)
  })
})

describe('failures', () => {
  it('keep the name of a raftmesh error, and others have an unknown outcome', () => {
    expect(failureOf(new BusyError('later'))).toEqual({ name: 'BusyError', message: 'later' })
    expect(failureOf(new NotLeaderError('not me', 'peer'))).toEqual({ name: 'NotLeaderError', message: 'not me', leader: 'peer' })
    expect(failureOf(new TypeError('x is undefined'))).toEqual({ name: 'UnknownOutcomeError', message: 'the peer failed: x is undefined' })
  })
})

describe('log limit', () => {
  it('passes one line for each key and interval, and counts the others', () => {
    let now = 0
    const clock = { now: () => now } as Clock
    const limit = new LogLimit(clock, 1_000, 2)
    expect([limit.pass('a'), limit.pass('a'), limit.pass('a'), limit.pass('b')]).toEqual([0, undefined, undefined, 0])
    now = 1_000
    expect(limit.pass('a')).toBe(2)
    expect(limit.pass('a')).toBeUndefined()
    // The number of keys is limited. A third key replaces the first one.
    expect(limit.pass('c')).toBe(0)
    expect(limit.pass('a')).toBe(0)
  })
})
