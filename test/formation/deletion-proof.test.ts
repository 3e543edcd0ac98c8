import { describe, expect, it } from 'vitest'
import { isDeletionProven } from '../../src/formation/index.js'

const members = (peers: string): string[] => [...peers].map(peer => `${peer}.1`)

describe('isDeletionProven', () => {
  // This member is a. l is a learner, t and u are trusted, and x and y are strangers.
  it.each([
    ['abc', 'b', false, true], ['abcde', 'b', false, false], ['abcde', 'bc', false, true], ['abcde', 'b', true, true],
    ['abc', 'l', true, true], ['abc', 'l', false, false], ['abc', 'xy', true, false], ['abc', 't', false, false],
    ['abc', 'tu', false, true], ['abcde', 'bt', false, true], ['a', 'tu', false, false], ['', 'tu', false, false]
  ])('voters %j, witnesses %j, in the own log %j: %j', (voters, witnesses, isInLog, isProven) => {
    const configuration = { voters: members(voters), outgoing: [], learners: members('l'), learnersNext: [] }
    const isTrusted = (peer: string): boolean => 'tu'.includes(peer)
    expect(isDeletionProven({ self: 'a.1', configuration, isInLog, witnesses: new Set(witnesses), isTrusted })).toBe(isProven)
  })
})
