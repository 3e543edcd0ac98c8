import { readdirSync, readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { errorLines } from '../../src/cli/output.js'
import { resolveJoinOptions } from '../../src/api/options.js'
import { NotFoundError } from '../../src/errors.js'
import { errorResponse } from '../../src/addons/gateway/http-errors.js'
import type { JoinOptions } from '../../src/api/api.js'

const root = new URL('../../', import.meta.url)
const read = (path: string): string => readFileSync(new URL(path, root), 'utf8')
const filesIn = (folder: string): string[] => readdirSync(new URL(folder, root), { recursive: true, encoding: 'utf8' })
  .filter(name => name.endsWith('.ts')).map(name => folder + name.replaceAll('\\', '/'))

/** Returns the sentences in a source file, with X for each value. */
function textsOf (path: string): string[] {
  const code = read(path).replace(/^\s*(\/\/|\/?\*).*$/mg, '').replace(/\$\{[^{}]*\}/g, 'X')
  const literal = /'(?:[^'\\\n]|\\.)*'|`[^`\n]*`|"[^"\n]*"/g
  return (code.match(new RegExp(`(?:${literal.source})(?:\\s*\\+\\s*(?:shell)?(?:${literal.source}))*`, 'g')) ?? [])
    .map(sum => (sum.match(literal) ?? []).map(part => part.slice(1, -1).replaceAll("\\'", "'")).join('')).filter(text => text.includes(' '))
}

describe('advice', () => {
  it('leaves the text of a user alone', () => {
    const error = new NotFoundError('There is no key "a, or use force" in /raft/a')
    expect(errorLines(error, false)).toEqual([`raftmesh: ${error.message}`])
    expect(JSON.parse(errorResponse(error, () => {}).body as string)).toMatchObject({ error: { message: error.message } })
  })

  it.each([
    [{ timeout: 1 }, '--bootstrap-timeout'], [{ mode: 'expect', expect: 0 }, '--expect'], [{ mode: 'founders', founders: [] }, '--founder'],
    [{ mode: 'expect' }, '--expect']
  ])('names the flag for the bootstrap options %j', (bootstrap, flag) => {
    expect(() => resolveJoinOptions({ bootstrap } as JoinOptions)).toThrow(flag)
  })

  it.each([
    ['formation/pure/manual-plan.ts', 'is the only voter', ['destroy()', '"raftmesh destroy NS"', 'DELETE /v1/namespace']],
    ['formation/pure/voters.ts', 'no voter could fail', ['use force to', '--force', 'for PUT "force": true in the body']],
    ['formation/pure/core.ts', 'attempts to found', ['bootstrap.mode', '--bootstrap-mode', 'the others with "join"']],
    ['requests/member/leaving.ts', 'has no leader', ['leave with force', '"raftmesh leave X --force" while']],
    ['member/membership/namespace-formation.ts', 'If they belong together', ['erase only this namespace']],
    ['member/membership/split-warning.ts', 'groups are named', ['option clusterId']],
    ['recovery/merge/merger.ts', 'was not cancelled', ['option clusterId']],
    ['recovery/offline/recover.ts', 'has not served since', ['start this node once with --cluster']],
    ['access/role-bypass.ts', 'has no allow-list', ['needs a key or a list of founders']],
    ['cli/commands/queue-results.ts', 'before the push', ['with --count or --age']],
    ['wire/link/snapshot-sender.ts', 'over the frame limit', ['limits.frameBytes']]
  ])('of %s about "%s" says %j', (path, phrase, advice) => {
    const found = textsOf(`src/${path}`).filter(text => text.includes(phrase))
    expect(found).toHaveLength(1)
    for (const part of advice) expect(found[0]).toContain(part)
  })

  const folders = ['wire', 'formation', 'addons/pool', 'storage/at-rest', 'access', 'requests/protocol', 'requests/member']
  const sent = folders.flatMap(folder => filesIn(`src/${folder}/`)).flatMap(textsOf)

  it('of peers names a flag or a command beside each call or key option', () => {
    const forPrograms = sent.filter(text => /(?<!\)\.\w*)\w\((\)|')|encryptionKey/.test(text))
    expect(forPrograms.filter(text => !/--[a-z]|"raftmesh |restart its nodes/.test(text))).toEqual([])
  })

  it('names only flags and commands that exist', () => {
    const reference = read('docs/reference/command-line.md')
    const commands = filesIn('src/cli/').map(read).join('\n')
    const isFlag = (name: string): boolean => new RegExp(`\\b${name.slice(2)}'?: \\{`).test(commands)
    const texts = filesIn('src/').filter(path => !path.startsWith('src/cli/')).flatMap(textsOf)
    const named = texts.flatMap(text => text.match(/(?<=\(|, (?:or )?)--[a-z-]+(?!\w)|(?<="raftmesh )[a-z-]+/g) ?? [])
    expect(named.filter(name => !reference.includes(name) && !isFlag(name))).toEqual([])
  })
})
