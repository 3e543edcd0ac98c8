import { expect, it, vi } from 'vitest'
import { Proposals } from '../../../src/engine/group/proposals.js'
import { FakeCore } from '../support/proposals.js'

it('a proposal with a note is appended only in the term of that note', async () => {
  const proposals = new Proposals('/raft/a', 100, 1e9)
  const core = new FakeCore()
  const propose = vi.spyOn(core, 'propose')
  const [a, b, c, bytes] = [1, 2, 3, 4].map(byte => Uint8Array.of(byte))
  const outdated = proposals.enqueue([a], undefined, Infinity, { bytes, term: 1 })
  void proposals.enqueue([b], undefined)
  void proposals.enqueue([c], undefined, Infinity, { bytes, term: 2 })
  core.term = 2
  proposals.submit(core.core, 0)
  expect(propose.mock.calls).toEqual([[[b, c], 0, [undefined, bytes]]])
  await expect(outdated).rejects.toMatchObject({ name: 'NotLeaderError', outcome: 'refused' })
})
