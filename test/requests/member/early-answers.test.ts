import { expect, it } from 'vitest'
import { EarlyAnswers, MAX_AHEAD } from '../../../src/requests/member/early-answers.js'
import type { Entry } from '../../../src/raft/types.js'
import type { Proposed } from '../../../src/requests/protocol/proposed.js'

const OF_LEADER: Proposed = { index: 7, result: Uint8Array.of(2) }
const OWN = { index: 7, result: Uint8Array.of(1) }

function forward (early: EarlyAnswers, id: string, mustWait = false): PromiseWithResolvers<Proposed> {
  const response = Promise.withResolvers<Proposed>()
  return { ...response, promise: early.race({ id, caller: 'me', mustWait: () => mustWait }, response.promise, done => done) }
}

async function apply (early: EarlyAnswers, note: string): Promise<void> {
  early.applied([{ index: 7, note: Buffer.from(note) } as unknown as Entry], [OWN.result])
  await new Promise(setImmediate)
}

it('answers from the applied entry, and ignores the later failure of the request', async () => {
  const early = new EarlyAnswers()
  const { promise, reject } = forward(early, 'a')
  await apply(early, 'a me *')
  reject(new Error('lost'))
  expect(await promise).toMatchObject(OWN)
  expect(early.waiting).toBe(0)
})

it.each([
  ['is of another write', 'b me *', false],
  ['is of another caller', 'a other *', false],
  ['has refusals', 'a me * [["NotAuthorizedError","no",[0]]]', false],
  ['must wait', 'a me *', true]
])('waits for the leader if the entry %s', async (_, note, mustWait) => {
  const early = new EarlyAnswers()
  const { promise, resolve } = forward(early, 'a', mustWait)
  await apply(early, note)
  resolve(OF_LEADER)
  expect(await promise).toBe(OF_LEADER)
  expect(early.waiting).toBe(0)
})

it('gets only a limited number of requests ahead of the leader', async () => {
  const early = new EarlyAnswers()
  const ids = Array.from({ length: MAX_AHEAD + 1 }, (_, i) => String(i))
  const writes = ids.map(id => forward(early, id))
  await apply(early, ids.map(id => `${id} me *`).join('\n'))
  for (const { resolve } of writes) resolve(OF_LEADER)
  expect((await Promise.all(writes.map(async ({ promise }) => await promise))).indexOf(OF_LEADER)).toBe(MAX_AHEAD)
  const { promise } = forward(early, 'next')
  await apply(early, 'next me *')
  expect(await promise).toMatchObject(OWN)
})
