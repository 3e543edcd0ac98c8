import { access } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { commands, parseCommand } from '../../src/cli/args.js'
import { UsageError } from '../../src/cli/usage-error.js'
import { helpText } from '../../src/cli/help.js'
import { joinOptions, runStart } from '../../src/cli/commands/start.js'
import { resolveJoinOptions } from '../../src/api/options.js'
import type { CommandName } from '../../src/cli/args.js'
import type { Parsed } from '../../src/cli/command.js'

const parse = (...argv: string[]): Parsed => {
  const parsed = parseCommand(argv)
  if (!('command' in parsed)) throw new Error('not a command')
  return parsed
}

describe('parseCommand', () => {
  it('parses arguments and options', () => {
    const parsed = parse('set', '/raft/demo', 'colour', 'green', '--peer', '/ip4/1.2.3.4/tcp/5', '--peer', '/ip4/1.2.3.5/tcp/5', '--json')
    expect(parsed.command).toBe('set')
    expect(parsed.positionals).toEqual(['/raft/demo', 'colour', 'green'])
    expect(parsed.list('peer')).toEqual(['/ip4/1.2.3.4/tcp/5', '/ip4/1.2.3.5/tcp/5'])
    expect(parsed.flag('json')).toBe(true)
    expect(parsed.text('data')).toBeUndefined()
  })

  it('accepts a value that looks like an option after --', () => {
    expect(parse('set', '/raft/demo', 'k', '--', '--v').positionals).toEqual(['/raft/demo', 'k', '--v'])
  })

  it('passes everything after -- to the command of a lock', () => {
    const parsed = parse('lock', '/raft/demo', 'backup', '--ttl', '500', '--', 'tar', '--try', '--', '-x')
    expect(parsed.positionals).toEqual(['/raft/demo', 'backup'])
    expect(parsed.rest).toEqual(['tar', '--try', '--', '-x'])
    expect(parsed.flag('try')).toBe(false)
    expect(helpText('lock')).toContain('raftmesh lock NS NAME [options] -- CMD')
  })

  it.each([
    [['lock', '/raft/demo', 'backup'], /lock needs "-- CMD" at its end/],
    [['lock', '/raft/demo', 'backup', '--'], /lock needs "-- CMD" at its end/],
    [['strat'], /no command "strat"/],
    [['set', '/raft/demo', 'k'], /set takes NS KEY VALUE, got 2 arguments/],
    [['get', '/raft/demo', 'k', 'more'], /got 3 arguments/],
    [['start', 'x'], /takes no arguments/],
    [['get', '/raft/demo', 'k', '--colour'], /--colour/],
    [['start', '--data'], /--data/],
    [['help', 'strat'], /no command/],
    [['cron'], /"cron" needs a subcommand: use one of cron add, cron ls/],
    [['cron', '--json'], /"cron" needs a subcommand/],
    [['cron', 'foo'], /no command "cron foo": use one of cron add, cron ls/],
    [['queue', 'pop', '/raft/demo', 'q'], /no command "queue pop": use one of queue push, queue push-many, queue work/],
    [['set', '/raft/demo', 'k', '-1'], /^Unknown option '-1': .* after --, for example: raftmesh set NS KEY -- -1$/],
    [['lock', '/raft/demo', 'n', '-1', '--', 'true'], /^Unknown option '-1'$/],
    [['get', '/raft/demo', 'k', '--timeout', '-5'], /^--timeout has a value that begins with a dash: write it as --timeout=VALUE$/]
  ])('refuses %j', (argv, message) => {
    expect(() => parseCommand(argv)).toThrow(UsageError)
    expect(() => parseCommand(argv)).toThrow(message)
  })

  it('refuses an invalid number, and names its option', () => {
    const parsed = parse('keys', '/raft/demo', '--limit', 'many')
    expect(() => parsed.number('limit')).toThrow('--limit must be a number, got "many"')
    expect(parse('keys', '/raft/demo', '--limit', '12').number('limit')).toBe(12)
    expect(() => parse('keys', '/raft/demo', '--limit', '0').number('limit')).toThrow('--limit must be at least 1, got 0')
    expect(() => parse('get', '/raft/demo', 'k', '--timeout=-5').number('timeout')).toThrow('--timeout must be at least 1, got -5')
  })

  it('takes options from the environment, unless they are given', () => {
    const read = (argv: string[], env: Record<string, string>): Parsed => parseCommand(argv, env) as Parsed
    const env = { RAFTMESH_PEER: '/dns4/a/tcp/1, /dns4/b/tcp/1', RAFTMESH_DATA: './x', RAFTMESH_LEARNER: 'true', RAFTMESH_MAX_VOTERS: '3', RAFTMESH_MDNS: '' }
    expect(read(['get', '/raft/a', 'k'], env).list('peer')).toEqual(['/dns4/a/tcp/1', '/dns4/b/tcp/1'])
    expect(read(['get', '/raft/a', 'k', '--peer', '/dns4/c/tcp/1'], env).list('peer')).toEqual(['/dns4/c/tcp/1'])
    // A node that is named on the command line is not overridden by the environment.
    expect(read(['get', '/raft/a', 'k', '--data', './y'], env).list('peer')).toEqual([])
    expect(resolveJoinOptions(joinOptions(read(['start', '-n', '/raft/a'], env)))).toMatchObject({ role: 'learner', maxVoters: 3 })
    expect(() => read(['start'], { RAFTMESH_MDNS: 'perhaps' })).toThrow('RAFTMESH_MDNS must be true or false, got "perhaps"')
  })

  it('prints help for all commands and for each one', () => {
    expect(parseCommand([])).toEqual({ help: undefined })
    expect(parseCommand(['--help'])).toEqual({ help: undefined })
    expect(parseCommand(['help', 'get'])).toEqual({ help: 'get' })
    expect(parseCommand(['get', '-h'])).toEqual({ help: 'get' })
    expect(parseCommand(['--version'])).toEqual({ version: true })
    for (const asked of [['help', 'cron'], ['cron', '--help']]) expect(parseCommand(asked)).toEqual({ help: 'cron' })
    expect(helpText('cron')).toContain('raftmesh cron add')
    expect(helpText('cron')).not.toContain('raftmesh get')
    for (const code of [0, 1, 2, 75, 76, 127]) expect(helpText()).toMatch(new RegExp(`Exit codes: .*\\b${code}\\b`))
    for (const name of Object.keys(commands) as CommandName[]) {
      expect(helpText()).toContain(`raftmesh ${name}`)
      for (const option of Object.keys(commands[name].options)) expect(helpText(name)).toContain(`--${option}`)
    }
  })

  it('lists every command once, under a heading, with the everyday ones first', () => {
    const sections = helpText().split('\n\n').slice(1, -1).map(section => section.split('\n'))
    for (const [heading, ...lines] of sections) {
      expect(heading).toMatch(/^[A-Z][a-z ,]+:$/)
      expect(lines.length).toBeLessThanOrEqual(15)
    }
    const listed = sections.flatMap(([, ...lines]) => lines.map(line => /^ {2}raftmesh ([a-z-]+(?: [a-z][a-z-]*)?) /.exec(line)?.[1]))
    expect(listed.toSorted(), 'Give each command one heading in src/cli/help.ts').toEqual(Object.keys(commands).sort())
    expect(listed.slice(0, 5)).toContain('status')
  })
})

describe('start', () => {
  it('converts its options to those of join', () => {
    const options = joinOptions(parse('start', '-n', '/raft/a', '--preset', 'local', '--expect', '3', '--bootstrap-timeout', '2000', '--bootstrap-threshold', '0.5'))
    expect(resolveJoinOptions(options)).toMatchObject({ bootstrap: { mode: 'expect', expect: 3, timeout: 2_000, threshold: 0.5 }, role: 'voter', timings: { heartbeatMs: 50 } })
    expect(resolveJoinOptions(joinOptions(parse('start', '-n', '/raft/a'))).bootstrap.mode).toBe('auto')
    expect(resolveJoinOptions(joinOptions(parse('start', '-n', '/raft/a', '--learner', '--bootstrap-mode', 'join')))).toMatchObject({ role: 'learner', bootstrap: { mode: 'join' } })
  })

  it.each([
    [[], /needs at least one --namespace/], [['-n', 'demo'], /\/raft\/<segment>/], [['-n', '/raft/a', '--preset', 'lunar'], /local, regional, global/],
    [['-n', '/raft/a', '--bootstrap-mode', 'expect'], /bootstrap\.expect/], [['-n', '/raft/a', '--join', '/ip4/10.0.0.1/tcp/1'], /add --listen/],
    [['-n', '/raft/a', '--min-voters', '6'], /^--min-voters must be an integer from 1 to 5/],
    [['-n', '/raft/a', '--heartbeat', '100', '--election', '200'], /^--election \(200 ms\) must be at least 3 × --heartbeat/],
    [['-n', '/raft/a', '--relay-circuits', '5'], /^--relay-circuits needs --relay/], [['--relay', '--relay-reservations', '0'], /^--relay-reservations must/],
    [['--relay'], /^--relay needs the key .* or --relay-open/], [['-n', '/raft/a', '--relay-open'], /^--relay-open needs --relay/],
    [['-n', '/raft/a', '--http', '127.0.0.1:0', '--http-admin'], /^--http-admin needs --secret-file, or --no-secret/],
    [['--pool', '/raft/a', '--repair-after', '0'], /^--repair-after must/]
  ])('refuses %j, and creates no files', async (argv, message) => {
    const dataDir = join(tmpdir(), `raftmesh-args-${process.pid}`)
    const context = { signal: new AbortController().signal, output: { out: () => {}, err: () => {} } }
    await expect(runStart(parse('start', '--data', dataDir, ...argv), context)).rejects.toThrow(message)
    await expect(access(dataDir)).rejects.toThrow('ENOENT')
  })

  it('lets join check the values of its options', () => {
    expect(() => resolveJoinOptions(joinOptions(parse('start', '-n', '/raft/a', '--preset', 'lunar')))).toThrow(/preset/)
    expect(() => resolveJoinOptions(joinOptions(parse('start', '-n', '/raft/a', '--founder', 'bob')))).toThrow(/not a peer id/)
    expect(() => resolveJoinOptions(joinOptions(parse('start', '-n', '/raft/a', '--bootstrap-mode', 'join', '--expect', '3')))).toThrow(/bootstrap.expect/)
  })
})
