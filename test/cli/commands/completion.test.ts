import { execFileSync } from 'node:child_process'
import { describe, expect, it } from 'vitest'
import { UsageError } from '../../../src/cli/usage-error.js'
import { printCompletion } from '../../../src/cli/commands/completion.js'
import { commands } from '../../../src/cli/args.js'

function script (shell: string): string {
  const lines: string[] = []
  printCompletion(shell, commands, { out: line => { lines.push(line) }, err: () => {} })
  return lines.join('\n')
}

describe('completion', () => {
  it.each([
    [['raftmesh', 'sta'], 'start status'],
    [['raftmesh', 'cron', 'pa'], 'pause'],
    [['raftmesh', 'set', '/raft/a', 'k', '--ver'], '--version'],
    [['raftmesh', 'lease', 'grant', '/raft/a', '--t'], '--ttl --timeout']
  ])('offers in bash after %j: %s', (words, offered) => {
    const setUp = `COMP_WORDS=(${words.map(word => `'${word}'`).join(' ')}); COMP_CWORD=${words.length - 1}; _raftmesh; echo "\${COMPREPLY[@]}"`
    expect(execFileSync('bash', ['-c', `${script('bash')}\n${setUp}`]).toString().trim()).toBe(offered)
  })

  it('exists for three shells', () => {
    expect(script('zsh')).toContain('bashcompinit')
    expect(script('fish')).toContain("complete -c raftmesh -f -n '__fish_seen_subcommand_from cron' -a update")
    expect(() => script('tcsh')).toThrow(UsageError)
  })
})
