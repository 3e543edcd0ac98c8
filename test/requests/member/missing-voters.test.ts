import { describe, expect, it } from 'vitest'
import { explainVoters } from '../../../src/requests/member/missing-voters.js'
import type { VoterFacts } from '../../../src/requests/member/missing-voters.js'

const explain = (facts: Partial<VoterFacts>): string => explainVoters({
  configuration: { voters: ['a', 'b', 'c'], outgoing: [] }, unreachable: ['b', 'c', 'learner'], leader: undefined, self: 'a', isResuming: false,
  mayShrinkFurther: true, stranded: undefined, describe: peer => `web-${peer}`, ...facts
})

describe('the reason why a group serves no call', () => {
  const minority = { configuration: { voters: ['a', 'b', 'c', 'd', 'e'], outgoing: [] }, unreachable: ['b', 'c', 'd'] }

  it.each([undefined, 'a'])('says that a member that reaches no voter may be cut off, with the leader %s', leader => {
    expect(explain({ leader })).toMatch(/may be the one that is cut off: check its network\. Missing are 2 of 3: web-b, web-c\. Start/)
    expect(explain({ leader })).not.toMatch(/minVoters|recover/)
  })

  it('keeps the remedies if the others cannot work without this member', () => {
    expect(explain({ configuration: { voters: ['a', 'b'], outgoing: [] } })).toMatch(/cut off.*minVoters: 1.*raftmesh recover/)
  })

  it.each([undefined, 'a'])('names the missing voters and the three remedies to a minority, with the leader %s', leader => {
    expect(explain({ ...minority, leader })).not.toContain('cut off')
    expect(explain({ ...minority, leader })).toMatch(/Missing are 3 of 5: web-b, web-c, web-d\. Start .*minVoters: 1 \(--min-voters 1\).*raftmesh recover/)
  })

  it('counts both halves of a joint configuration', () => {
    expect(explain({ configuration: { voters: ['a', 'd', 'e'], outgoing: ['a', 'b', 'c'] } })).toContain('2 of 5: web-b, web-c.')
  })

  it('says after a restart that the voters may have changed', () => {
    expect(explain({ isResuming: true, unreachable: ['c'] })).toContain('knew when it stopped')
    expect(explain({ unreachable: ['c'] })).not.toContain('knew when it stopped')
  })

  it('does not recommend minVoters where it would change nothing', () => {
    expect(explain({ ...minority, mayShrinkFurther: false })).toMatch(/Start the missing voters\. If the voters are gone for good/)
  })

  it('gives a node that returns only the harmless remedy, and a page for the others', () => {
    expect(explain({ isResuming: true })).toMatch(/^[^.]*start the missing voters[^.]* 2 of 3: web-b, web-c\. [^."]*docs\/operating\/lost-majority\.md$/)
    expect(explain({ isResuming: true, stranded: 'A person must decide' })).toBe('A person must decide')
  })

  it('names the other voters if their nodes are connected', () => {
    expect(explain({ unreachable: ['c'] })).toMatch(/The other voters are web-b, web-c\. .*joined the namespace/)
  })

  it('does not blame the majority while there is a leader that may have one', () => {
    expect(explain({ leader: 'b' })).toBe('the leader, web-b, has not responded in time. Try again')
    expect(explain({ leader: 'a', unreachable: ['c'] })).not.toContain('majority')
  })

  it('names nobody to a peer that may not know the members', () => {
    expect(explain({ describe: undefined })).toBe('a majority of its voters may be out of reach')
  })
})
