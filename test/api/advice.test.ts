import { readdirSync, readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { scopeAdvice } from '../../src/access/scopes.js'
import { fitAdvice, REWORDINGS } from '../../src/api/advice.js'
import { errorLines } from '../../src/cli/output.js'
import { resolveJoinOptions } from '../../src/api/options.js'
import { EncryptionKeyError, MembershipError, RemovedError } from '../../src/errors.js'
import { HandleClosedError } from '../../src/base/request-errors.js'
import { describeTemporary, errorResponse } from '../../src/addons/gateway/http-errors.js'
import type { JoinOptions } from '../../src/api/api.js'

const root = new URL('../../', import.meta.url)
const read = (path: string): string => readFileSync(new URL(path, root), 'utf8')
const filesIn = (folder: string): string[] => readdirSync(new URL(folder, root), { recursive: true, encoding: 'utf8' })
  .filter(name => name.endsWith('.ts') && !name.endsWith('advice.ts')).map(name => folder + name.replaceAll('\\', '/'))

/** Returns the sentences in a source file, with X for each value. */
function textsOf (path: string): string[] {
  const code = read(path).replace(/^\s*(\/\/|\/?\*).*$/mg, '').replace(/\$\{[^{}]*\}/g, 'X')
  const literal = /'(?:[^'\\\n]|\\.)*'|`[^`\n]*`|"[^"\n]*"/g
  return (code.match(new RegExp(`(?:${literal.source})(?:\\s*\\+\\s*(?:shell)?(?:${literal.source}))*`, 'g')) ?? [])
    .map(sum => (sum.match(literal) ?? []).map(part => part.slice(1, -1).replaceAll("\\'", "'")).join('')).filter(text => text.includes(' '))
}

describe('advice', () => {
  const sealed = '/raft/a is sealed with key 1 on peer P, but the request was not sealed: give join() or client() the namespace\'s encryptionKey'

  it('names a flag on the command line, also as JSON and in a cause', () => {
    const error = new EncryptionKeyError(sealed)
    for (const [line] of [errorLines(error, false), errorLines(error, true), errorLines(new Error('No peer', { cause: error }), false)]) {
      expect(line).toContain('--key-file FILE')
      expect(line).not.toContain('join()')
    }
  })

  it('names a route over HTTP, also in an event stream', () => {
    const { body } = errorResponse(new MembershipError('Peer P is no member of /raft/a: members() lists those that are'), () => {})
    expect(Buffer.from(body as string).toString()).toContain('GET /v1/members lists')
    expect(describeTemporary(new HandleClosedError('/raft/a is closed on this node: join it again'))?.message).toContain('another node')
  })

  it.each(['kafka.bootstrap.timeout', 'bootstrap.expect', 'x (limits.key)', 'leave with force'])('leaves the name %s of a key alone', name => {
    const message = `There is no key ${name} in /raft/a`
    expect([fitAdvice(message, 'cli'), fitAdvice(message, 'http')]).toEqual([message, message])
  })

  it('names the flag of an option that is out of range', () => {
    const fitted = [{ timeout: 1 }, { mode: 'expect', expect: 0 }, { mode: 'founders', founders: [] }, { mode: 'expect' }].map(bootstrap => {
      try {
        return resolveJoinOptions({ bootstrap } as JoinOptions)
      } catch (error) {
        return errorLines(error, false)[0].split(' ', 2)[1]
      }
    })
    expect(fitted).toEqual(['--bootstrap-timeout', '--expect', '--founder', '--bootstrap-mode'])
  })

  it('tells each audience how to add a removed node again', () => {
    const error = new RemovedError('add it again with "raftmesh member add", or call joinVoter() here')
    expect(errorLines(error, false)[0]).toBe('raftmesh: add it again with "raftmesh member add"')
    expect(fitAdvice(error.message, 'http')).toBe('add it again with PUT /v1/members/{peer} on a member')
  })

  /** Returns the one message of a source file that has this phrase. */
  function messageIn (path: string, phrase: string): string {
    const found = textsOf(`src/${path}`).filter(text => text.includes(phrase))
    expect(found).toHaveLength(1)
    return found[0]
  }

  it.each([
    ['formation/pure/manual-plan.ts', 'is the only voter', 'call destroy()', '"raftmesh destroy NS"', 'DELETE /v1/namespace'],
    ['formation/pure/voters.ts', 'no voter could fail', 'use force to', 'use --force to', 'for PUT, "force": true in the body'],
    ['formation/pure/core.ts', 'attempts to found', 'one node with bootstrap.mode', 'one node with --bootstrap-mode', 'the others with "join"'],
    ['node/member/requests/leaving.ts', 'has no leader', 'leave with force', '"raftmesh leave NS --force" while', 'raftmesh leave NS'],
    ['handle/backlog.ts', 'is overloaded', 'raise timeouts.request', 'raise --timeout', 'at a time, or try again after a pause'],
    ['formation/refusal.ts', 'has a state machine of its program, and', 'option "machine"', 'in the program that has', 'in the program that has']
  ])('of %s about "%s" names what a program, the command line and HTTP have', (path, phrase, program, cli, http) => {
    const message = messageIn(path, phrase)
    expect(message).toContain(program)
    expect(fitAdvice(message, 'cli')).toContain(cli)
    expect(fitAdvice(message, 'http')).toContain(http)
  })

  it('of an older node does not delete a data directory to delete one group', () => {
    const message = 'no other member can take over; to delete the group, stop the node and delete its data'
    expect(fitAdvice(message, 'cli')).toMatch(/run "raftmesh destroy NS"$/)
  })

  it.each([
    ['node/member/membership/namespace-formation.ts', 'If they belong together', 'erase only this namespace'],
    ['node/member/membership/split-warning.ts', 'groups are named', 'option clusterId'],
    ['node/merge/merger.ts', 'was not cancelled', 'option clusterId'],
    ['offline/recover.ts', 'has not served since', 'start this node once with --cluster'],
    ['access/role-bypass.ts', 'has no allow-list', 'needs a key or a list of founders'],
    ['cli/commands/queue-results.ts', 'before the push', 'with --count or --age'],
    ['wire/link/snapshot-sender.ts', 'over the frame limit', 'limits.frameBytes']
  ])('of %s about "%s" says "%s"', (path, phrase, advice) => { expect(messageIn(path, phrase)).toContain(advice) })

  it('has no phrase that the sources lack', () => {
    // The scopes in a refusal are put together at run time.
    const scopes = scopeAdvice(['a', '\0cron/'].map(key => Buffer.from(key)))
    const texts = [...filesIn('src/').flatMap(textsOf), scopes].join('\n')
    expect(REWORDINGS.filter(([phrase]) => texts.search(phrase) === -1)).toEqual([])
  })

  it('recommends only flags and commands that exist', () => {
    const reference = read('docs/reference/command-line.md')
    const commands = filesIn('src/cli/').map(read).join('\n')
    const isFlag = (name: string): boolean => new RegExp(`\\b${name.slice(2)}'?: \\{`).test(commands)
    const named = REWORDINGS.flatMap(([, cli]) => String(cli).match(/--[a-z-]+|(?<="raftmesh )[a-z]+( [a-z]+)?/g) ?? [])
    expect(named.filter(name => !reference.includes(name) && !isFlag(name))).toEqual([])
  })

  it('leaves no call or key option in the messages that peers send', () => {
    const folders = ['wire', 'formation', 'pool', 'storage/at-rest', 'access', 'protocol', 'node/member/requests']
    const texts = folders.flatMap(folder => filesIn(`src/${folder}/`)).flatMap(textsOf)
    for (const audience of ['cli', 'http'] as const) {
      expect(texts.map(text => fitAdvice(text, audience)).filter(text => /(?<!\)\.\w*)\w\((\)|')|encryptionKey/.test(text))).toEqual([])
    }
  })
})
