import { beforeEach, describe, expect, it } from 'vitest'
import { MessageBatcher } from '../../../src/engine/group/message-batcher.js'
import { SimClock } from '../support/sim-clock.js'
import type { Message } from '../../../src/raft/types.js'
import type { Network } from '../../../src/wire/link/types.js'

const base = { from: 'a.1', to: 'b.1', term: 2 }
const commit = (index: number, to = 'b.1'): Message => ({ type: 'commit', ...base, to, commit: index })
const append = (index: number): Message => ({ type: 'append', ...base, prevIndex: 5, prevTerm: 2, entries: [], commit: index })
const heartbeat = (index: number): Message => ({ type: 'heartbeat', ...base, commit: index, read: 1 })
const go: Message = { type: 'timeout-now', ...base }

describe('the outbox', () => {
  let clock: SimClock
  let outbox: MessageBatcher
  let sent: string[]
  let isIdle: boolean
  let isSeldomUsed: boolean

  beforeEach(() => {
    clock = new SimClock()
    sent = []
    isIdle = isSeldomUsed = false
    const network = {
      send: ({ to, messages }) => { sent.push(`${to}: ${messages.map(m => 'commit' in m ? `${m.type} ${m.commit}` : m.type).join(', ')}`) }
    } satisfies Pick<Network, 'send'> as unknown as Network
    outbox = new MessageBatcher({
      network, clock, clusterId: new Uint8Array(32), self: 'a.1', commitDelayMs: 5, isSeldomUsed: () => isSeldomUsed, becomeQuiet: () => isIdle
    })
  })

  const say = (...messages: Message[]): string[] => {
    for (const message of messages) outbox.push(message)
    outbox.flush()
    return sent.splice(0)
  }

  it('makes one frame of what goes to one member in a turn, in order', () => {
    expect(say(append(3), heartbeat(3), { ...go, to: 'c.1' })).toEqual(['b.1: append 3, heartbeat 3', 'c.1: timeout-now'])
    expect(say()).toEqual([])
  })

  it('lets a new commit index wait, the newest of each member, and then sends it alone', () => {
    expect(say(commit(3), commit(4), commit(4, 'c.1'))).toEqual([])
    clock.advanceTo(clock.now() + 4)
    expect(sent).toEqual([])
    clock.advanceTo(clock.now() + 1)
    expect(sent).toEqual(['b.1: commit 4', 'c.1: commit 4'])
    clock.advanceTo(clock.now() + 50)
    expect(sent).toHaveLength(2)
  })

  it('leaves it to the message that makes an idle group quiet', () => {
    isIdle = isSeldomUsed = true
    say(commit(3))
    clock.advanceTo(clock.now() + 5)
    expect(sent).toEqual([])
    expect(say({ type: 'quiesce', ...base, commit: 3 })).toEqual(['b.1: quiesce 3'])
    // The group is busy: a newer commit index has followed a moment ago.
    say(commit(4))
    clock.advanceTo(clock.now() + 3)
    say(commit(5))
    clock.advanceTo(clock.now() + 2)
    expect(sent).toEqual(['b.1: commit 5'])
  })

  it('waits a little longer for a group that will soon be quiet', () => {
    isSeldomUsed = true
    const pass = (ms: number): void => { for (; ms > 0; ms--) clock.advanceTo(clock.now() + 1) }
    say(commit(3))
    pass(6)
    // The last follower has stored the write too, and gets the index later than the first one.
    say(commit(3, 'c.1'))
    pass(13)
    expect(sent).toEqual([])
    pass(1)
    expect(sent).toEqual(['b.1: commit 3', 'c.1: commit 3'])
    say(commit(4))
    pass(6)
    isIdle = true
    pass(100)
    expect(sent).toEqual([])
  })

  it.each([append, heartbeat])('leaves it out where the next message says as much', message => {
    expect(say(commit(3), message(4))).toEqual([`b.1: ${message(4).type} 4`])
    clock.advanceTo(clock.now() + 50)
    expect(sent).toEqual([])
  })

  it('sends none during a stream of writes, and the last one after the full wait', () => {
    for (let index = 3; index < 20; index++) {
      expect(say(append(index - 1), commit(index))).toEqual([`b.1: append ${index - 1}`])
      for (let ms = 0; ms < 2; ms++) clock.advanceTo(clock.now() + 1)
    }
    for (let ms = 0; ms < 3; ms++) clock.advanceTo(clock.now() + 1)
    expect(sent).toEqual(['b.1: commit 19'])
  })

  it('sends it ahead of a message that does not', () => {
    expect(say(commit(3), go)).toEqual(['b.1: commit 3, timeout-now'])
    expect(say(commit(5), heartbeat(4))).toEqual(['b.1: commit 5, heartbeat 4'])
  })

  it('sends it at once where the members change: the link of one that was removed closes with the turn', () => {
    outbox.push(commit(3))
    outbox.release()
    expect(say()).toEqual(['b.1: commit 3'])
    clock.advanceTo(clock.now() + 50)
    expect(sent).toEqual([])
  })

  it('says nothing more once it is stopped', () => {
    outbox.push(commit(3))
    outbox.push(go)
    outbox.stop()
    clock.advanceTo(clock.now() + 50)
    expect(say()).toEqual([])
  })
})
