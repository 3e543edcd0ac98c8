import { describe, expect, it } from 'vitest'
import { MalformedFrameError } from '../../../src/errors.js'
import { SharedQuestions } from '../../../src/mesh/peers/shared-questions.js'
import { decodeCommandFrame } from '../../../src/wire/command/commands.js'
import { CommandFrame } from '../../../src/wire/command/pb/command.js'
import { MAX_DIGESTS, MAX_NAMES } from '../../../src/wire/index.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import type { KeyRing } from '../../../src/crypto/index.js'
import type { Absence } from '../../../src/formation/index.js'

const GATHER_MS = 100
const MAX_DELAY_MS = 1_000

interface Subject { readonly name: string, readonly keys: KeyRing | undefined }

/** Questions whose requests wait until the test ends them. */
class Asker {
  readonly clock = new ManualClock()
  readonly requests: Array<{ peer: string, names: string[], respond: (...peers: string[]) => void, fail: (error: Error) => void }> = []
  /** The names whose questions were reported as sent. */
  readonly sent: string[] = []
  readonly questions = new SharedQuestions<Subject>({
    clock: this.clock,
    gatherMs: () => GATHER_MS,
    send: async (peer, subjects) => {
      const { promise, resolve, reject } = Promise.withResolvers<Absence[]>()
      const respond = (...peers: string[]): void => { resolve(subjects.map(() => ({ dormant: false, peers }))) }
      this.requests.push({ peer, names: subjects.map(({ name }) => name), respond, fail: reject })
      return await promise
    }
  })

  async ask (name: string, { peer = 'X', maxDelayMs = MAX_DELAY_MS, keyCount = 1 } = {}): Promise<Absence | undefined> {
    const keys = { keys: Array.from({ length: keyCount }) } as unknown as KeyRing
    return await this.questions.ask(peer, { name, keys }, { timeoutMs: 30_000, maxDelayMs, onSent: () => { this.sent.push(name) } })
  }
}

describe('questions of forming namespaces', () => {
  it('share one request for each peer, and count as sent only when it leaves', async () => {
    const asker = new Asker()
    void asker.ask('a')
    void asker.ask('b', { peer: 'Y' })
    await asker.clock.advance(GATHER_MS - 1)
    void asker.ask('c')
    expect(asker.sent).toEqual([])
    await asker.clock.advance(1)
    expect(asker.requests).toMatchObject([{ peer: 'X', names: ['a', 'c'] }, { peer: 'Y', names: ['b'] }])
    expect(asker.sent).toEqual(['a', 'c', 'b'])
  })

  it('get no answer from a request that left before they were asked, and gather while the peer is slow', async () => {
    const asker = new Asker()
    const first = asker.ask('a')
    await asker.clock.advance(GATHER_MS)
    const second = asker.ask('a')
    await asker.clock.advance(3 * GATHER_MS)
    void asker.ask('b')
    asker.requests[0].respond()
    await asker.clock.advance(1)
    expect(asker.requests.map(({ names }) => names)).toEqual([['a'], ['a', 'b']])
    asker.requests[1].respond('rival')
    expect([(await first)?.peers, (await second)?.peers]).toEqual([[], ['rival']])
  })

  it('wait no longer than the most impatient one allows, also behind a request that is lost', async () => {
    const asker = new Asker()
    void asker.ask('a')
    void asker.ask('hasty', { maxDelayMs: 10 })
    await asker.clock.advance(10)
    expect(asker.requests).toHaveLength(1)
    void asker.ask('b')
    await asker.clock.advance(MAX_DELAY_MS)
    expect(asker.requests.map(({ names }) => names)).toEqual([['a', 'hasty'], ['b']])
  })

  it('fail with their own request only', async () => {
    const asker = new Asker()
    const first = asker.ask('a')
    await asker.clock.advance(GATHER_MS)
    const second = asker.ask('b')
    asker.requests[0].fail(new Error('reset'))
    await expect(first).rejects.toThrow('reset')
    await asker.clock.advance(GATHER_MS)
    asker.requests[1].respond()
    expect(await second).toBeDefined()
  })

  it.for([
    { keyCount: 1, sizes: [MAX_NAMES, 10] }, { keyCount: MAX_DIGESTS / 32, sizes: [32, 32, 10] }
  ])('stay within the limits of a request, with $keyCount keys each', async ({ keyCount, sizes }) => {
    const asker = new Asker()
    for (let i = 0; i < MAX_NAMES + 10; i++) void asker.ask(String(i), { keyCount })
    await asker.clock.advance(GATHER_MS)
    expect(asker.requests.map(({ names }) => names.length)).toEqual(sizes)
  })

  it('are refused by the receiver if there are too many in one request', () => {
    const decode = (length: number): unknown => {
      const meet = { places: [], reports: [], record: new Uint8Array(0), forming: { names: Array.from({ length }, () => '/raft/x') } }
      return decodeCommandFrame(CommandFrame.encode({ requests: [{ id: 1, namespace: '', forwarded: false, timeoutMs: 1, meet }] }))
    }
    expect(() => decode(MAX_NAMES)).not.toThrow()
    expect(() => decode(MAX_NAMES + 1)).toThrow(MalformedFrameError)
  })

  it('end without a request when the node stops', async () => {
    const asker = new Asker()
    const answer = asker.ask('a')
    asker.questions.stop()
    expect(await answer).toBeUndefined()
    await asker.clock.advance(MAX_DELAY_MS)
    expect(asker.requests).toEqual([])
  })
})
