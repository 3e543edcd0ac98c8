import { expect, it } from 'vitest'
import { readComparisonNotes, writeDispute } from '../../../src/node/member/damage/comparison-notes.js'
import { digestIn, disputeAfter, isSettledByRemoval } from '../../../src/node/member/damage/dispute.js'
import { MemoryOrderedStore } from '../../../src/storage/index.js'
import { statusOf } from '../../formation/group.js'
import type { Dispute } from '../../../src/node/member/damage/dispute.js'
import type { Configuration } from '../../../src/raft/types.js'

const groupOf = (peers: string): Configuration => statusOf({ voters: [...peers].map(peer => `${peer}.1`) }).configuration

/** `answers` has a character for each peer: its digest, `-` for none, or `?` for no response. */
function compare (before: Dispute | undefined, answers: string, peers = 'ABC'): Dispute | undefined {
  const digests = new Map([...answers].flatMap((answer, i) => answer === '?' ? [] : [[`${peers[i]}.1`, answer.replace('-', '')] as const]))
  return disputeAfter(before, { index: (before?.index ?? 0) + 1, digests }, groupOf(peers))
}

it.each([
  ['xyz', 'x??', true], ['xyz', 'x--', true], ['xyz', '---', true], ['xyz', 'xy?', true], ['xyz', 'xxx', false], ['xyz', 'xx?', false],
  ['xxx', 'x??', false], ['xy???', 'xx???', false], ['xyz??', 'xx???', true]
])('after the digests %s and then %s, a dispute is left: %s', (first, second, isLeft) => {
  const peers = 'ABCDE'.slice(0, first.length)
  expect(compare(compare(undefined, first, peers), second, peers) !== undefined).toBe(isLeft)
})

it('removals end a dispute only if the rest is known to be equal', () => {
  const dispute = compare(compare(undefined, 'xyz'), 'xy?') as Dispute
  expect(['A', 'AB', 'AC', 'AD'].map(peers => isSettledByRemoval(dispute, groupOf(peers)))).toEqual([true, false, false, false])
})

it('a dispute gives out only the digests of its own mark', () => {
  const dispute = compare(compare(undefined, 'xyz'), 'xy-')
  expect([digestIn(dispute, 2, 'A.1'), digestIn(dispute, 1, 'A.1'), digestIn(dispute, 2, 'C.1')]).toEqual(['x', '', ''])
})

it('a dispute and its end are stored', async () => {
  const values = new Map<string, Uint8Array | undefined>()
  const storage = {
    identity: { incarnation: '1' },
    getStable: async (name: string) => values.get(name),
    putStable: (_ops: unknown, name: string, value?: Uint8Array) => values.set(name, value)
  } as never
  for (const dispute of [compare(undefined, 'xy?'), undefined]) {
    await writeDispute(new MemoryOrderedStore(), storage, dispute)
    expect((await readComparisonNotes(storage)).dispute).toEqual(dispute)
  }
})
