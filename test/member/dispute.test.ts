import { expect, it } from 'vitest'
import { confirms, responseOf } from '../../src/member/damage/comparison.js'
import { readComparisonNotes, writeDispute } from '../../src/member/damage/comparison-notes.js'
import { digestIn, disputeAfter, isSettledByRemoval } from '../../src/member/damage/dispute.js'
import { MemoryOrderedStore } from '../../src/storage/index.js'
import { statusOf } from '../formation/group.js'
import type { Answers } from '../../src/member/damage/comparison.js'
import type { Dispute } from '../../src/member/damage/dispute.js'
import type { Configuration } from '../../src/raft/types.js'

const groupOf = (peers: string): Configuration => statusOf({ voters: [...peers].map(peer => `${peer}.1`) }).configuration

/**
 * `text` has a character for each peer: its digest, `-` for none, or `?` for no response. A capital is the digest of a copy, and `!` after
 * it says that the copy has replaced a party.
 */
function answersOf (text: string, peers = 'ABCDE'): Answers {
  return new Map(text.split(/(?!!)/).flatMap((answer, i) => {
    const copy = /[A-Z]/.test(answer) ? { replacesParty: answer.endsWith('!') } : undefined
    return answer === '?' ? [] : [[`${peers[i]}.1`, { digest: answer[0].toLowerCase().replace('-', ''), copy }] as const]
  }))
}

function compare (before: Dispute | undefined, answers: string, peers = 'ABC'): Dispute | undefined {
  return disputeAfter(before, { index: (before?.index ?? 0) + 1, answers: answersOf(answers, peers) }, groupOf(peers))
}

it.each([
  ['xyz', 'x??', true], ['xyz', 'x--', true], ['xyz', '---', true], ['xyz', 'xy?', true], ['xyz', 'xxx', false], ['xyz', 'xx?', false],
  ['xxx', 'x??', false], ['xy???', 'xx???', false], ['xyz??', 'xx???', true],
  ['xy?', 'xyX', true], ['xy?', 'x?X', true], ['xy?', 'xX!X', true], ['xy?', 'xX!x', false], ['xyX', 'zzZ', false],
  ['xy???', 'xyXXX', true], ['xyXXX', 'zzZZZ', false], ['xxx', 'xXX', false], ['xxx', 'xxY', false]
])('after the digests %s and then %s, a dispute is left: %s', (first, second, isLeft) => {
  const peers = 'ABCDE'.slice(0, first.length)
  expect(compare(compare(undefined, first, peers), second, peers) !== undefined).toBe(isLeft)
})

it.each([
  ['Xxx', true], ['XxX', true], ['Xxx??', false], ['Xxxx?', true], ['Xx?', false], ['Xx-', false], ['Xxy', false], ['Xyy', false],
  ['XxX!', false], ['X!xx', true]
])('the digests %s confirm the first copy: %s', (answers, isConfirmed) => {
  expect(confirms(groupOf('ABCDE'.slice(0, answers.replace('!', '').length)), answersOf(answers), 'A.1')).toBe(isConfirmed)
})

it('a member that knows nothing of copies finds no digest in the response of one', () => {
  expect(responseOf('A.1', { digest: 'x', copy: { replacesParty: false } }).digest).toBe('')
  expect(responseOf('A.1', { digest: 'x' })).toEqual({ incarnation: '1', digest: 'x' })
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
    const copy = dispute && { index: 7, replacesParty: true }
    await writeDispute(new MemoryOrderedStore(), storage, dispute, copy)
    expect(await readComparisonNotes(storage)).toEqual({ contradicting: [], dispute, copy })
  }
})
