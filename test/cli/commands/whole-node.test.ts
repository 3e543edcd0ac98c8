import { expect, it, vi } from 'vitest'
import { systemClock } from '../../../src/base/async/clock.js'
import { checkEach } from '../../../src/cli/commands/whole-node.js'
import { EncryptionKeyError, UnavailableError } from '../../../src/errors.js'

const names = Array.from({ length: 200 }, (_, i) => `/raft/n${i}`)
const limits = { endsAt: 10_000, fairMs: 2_000, signal: new AbortController().signal }

it('ready checks a bounded number of namespaces at a time, and blames none that had no time', async () => {
  using now = vi.spyOn(systemClock, 'now').mockReturnValue(0)
  let [active, most] = [0, 0]
  const checked = checkEach(names, async name => {
    most = Math.max(most, ++active)
    await new Promise(resolve => setImmediate(resolve))
    active--
    now.mockReturnValue(9_900)
    if (name === '/raft/n3' || name === '/raft/n199') throw new UnavailableError(`${name} is not ready`)
  }, limits)
  await expect(checked).rejects.toThrow(/^\/raft\/n3 is not ready\. The time was too short to check 1 of 200 /)
  expect(most).toBe(64)
})

it('ready ends all checks at an error that no wait can mend', async () => {
  await expect(checkEach(names, async (name, signal) => {
    if (name === '/raft/n3') throw new EncryptionKeyError('wrong key')
    await new Promise((_resolve, reject) => { signal.addEventListener('abort', () => { reject(signal.reason) }) })
  }, { ...limits, endsAt: Infinity })).rejects.toThrow(EncryptionKeyError)
})
