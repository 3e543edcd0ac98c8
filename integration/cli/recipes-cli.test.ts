import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { execute, parseCommand } from '../../src/cli/args.js'
import { runStart } from '../../src/cli/commands/start.js'
import '../../src/index.js'
import type { Parsed } from '../../src/cli/command.js'

const NS = '/raft/demo'
const parse = (...argv: string[]): Parsed => {
  const parsed = parseCommand(argv)
  if (!('command' in parsed)) throw new Error('not a command')
  return parsed
}

let directory: string
const stop = new AbortController()
let node: Promise<number>

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'raftmesh-recipes-cli-'))
  await new Promise<void>((resolve, reject) => {
    const output = { out: (line: string) => { if (line.includes('leader')) resolve() }, err: () => {} }
    node = runStart(
      parse('start', '--namespace', NS, '--data', join(directory, 'node'), '--listen', '/ip4/127.0.0.1/tcp/0', '--preset', 'local', '--bootstrap-mode', 'force'),
      { signal: stop.signal, output }
    )
    node.catch(reject)
  })
})

afterAll(async () => {
  stop.abort(new Error('done'))
  await node
  await rm(directory, { recursive: true, force: true })
})

/** Runs a command, and resolves with its output. Calls `seen` with each line at once. */
async function type (argv: readonly string[], { seen = () => {}, signal = AbortSignal.timeout(50_000) }: { seen?: (line: string) => void, signal?: AbortSignal } = {}): Promise<string> {
  const lines: string[] = []
  const dash = argv.indexOf('--')
  const [own, rest] = dash === -1 ? [argv, []] : [argv.slice(0, dash), argv.slice(dash)]
  const output = { out: (line: string) => { lines.push(line); seen(line) }, err: (line: string) => { seen(line) } }
  await execute(parse(...own, '--data', join(directory, 'node'), ...rest), { signal, output })
  return lines.join('\n')
}

/** Resolves with the first line that matches. */
function heard (pattern: RegExp): { seen: (line: string) => void, line: Promise<string> } {
  let seen = (_: string): void => {}
  const line = new Promise<string>(resolve => { seen = text => { if (pattern.test(text)) resolve(text) } })
  return { seen: text => { seen(text) }, line }
}

describe('counters and keys that expire', () => {
  it('set and increment take a ttl', async () => {
    await type(['set', NS, 'brief/a', 'v', '--ttl', '50ms'])
    await type(['increment', NS, 'brief/b', '--ttl', '50'])
    await expect.poll(async () => await type(['keys', NS, '--prefix', 'brief/']), { timeout: 30_000 }).toBe('')
  })

  it('touch gives a key a new ttl, which increment prints', async () => {
    expect(JSON.parse(await type(['touch', NS, 'touched', '--ttl', '1h', '--json']))).toMatchObject({ touched: false })
    await type(['set', NS, 'touched', '1'])
    await expect(type(['touch', NS, 'touched'])).rejects.toThrow('touch needs --ttl')
    expect(await type(['touch', NS, 'touched', '--ttl', '1h'])).toMatch(/^touched touched at revision \d+$/)
    expect(JSON.parse(await type(['increment', NS, 'touched', '--json']))).toMatchObject({ value: 2, ttl: expect.any(Number) })
  })

  it('increment keeps to --min and --max', async () => {
    expect(await type(['increment', NS, 'bounded', '--by=-1', '--min=-1', '--max', '0'])).toBe('-1')
    await expect(type(['increment', NS, 'bounded', '--by=-1', '--min=-1'])).rejects.toThrow('below the min of -1')
    await expect(type(['increment', NS, 'bounded', '--min=-1'])).rejects.toThrow('has a min but no amount')
    await expect(type(['increment', NS, 'bounded', '--by=2', '--max', '0'])).rejects.toThrow('above the max of 0')
  })

  it('increment prints the new number, and a transaction prints the rows of a scan as text', async () => {
    expect([await type(['increment', NS, 'sum']), await type(['increment', NS, 'sum', '--by=-3'])]).toEqual(['1', '-2'])
    const file = join(directory, 'scan.json')
    await writeFile(file, JSON.stringify({ then: [{ type: 'increment', key: 'sum', by: 5 }, { type: 'scan', prefix: 'sum' }] }))
    expect(JSON.parse(await type(['txn', NS, file, '--json']))).toMatchObject({ results: [{ value: 3 }, { rows: [{ key: 'sum', value: '3' }] }] })
  })
})

describe('the file of raftmesh txn', () => {
  async function txn (...then: object[]): Promise<unknown> {
    const file = join(directory, 'items.json')
    await writeFile(file, JSON.stringify({ then }))
    return JSON.parse(await type(['txn', NS, file, '--json']))
  }
  const lengthOf = async (queue: string): Promise<unknown> => JSON.parse(await type(['queue', 'length', NS, queue, '--json']))

  it('pushes items with an id, a priority, a delay or a time', async () => {
    const push = { type: 'push', queue: 'filed', value: 'v' }
    const timings = [{ id: 'one', priority: 3 }, { id: 'one' }, { delay: '1h' }, { at: new Date(Date.now() + 3_600_000) }]
    expect(await txn(...timings.map(timing => ({ ...push, ...timing })))).toMatchObject({
      results: [{ sequence: 1, fresh: true }, { sequence: 1, fresh: false }, { sequence: 2 }, { sequence: 3 }]
    })
    await expect(txn(push, { ...push, at: 'tomorrow' })).rejects.toThrow('"at" must be')
    expect(await lengthOf('filed')).toMatchObject({ ready: 1, delayed: 2 })
  })

  it('acknowledges the item of a worker together with a write, and only once', async () => {
    const [leave, file] = [new AbortController(), join(directory, 'held')]
    await type(['queue', 'push', NS, 'held', 'job'])
    const script = `echo "$RAFTMESH_QUEUE_TOKEN $RAFTMESH_QUEUE_ITEM" > ${file}; while [ ! -e ${file}.go ]; do sleep 0.05; done`
    const working = type(['queue', 'work', NS, 'held', '--', 'sh', '-c', script], { signal: leave.signal })
    try {
      await expect.poll(async () => await readFile(file, 'utf8'), { timeout: 30_000 }).toMatch(/\n/)
      const [token, sequence] = (await readFile(file, 'utf8')).split(' ').map(Number)
      const ack = { type: 'ack', item: { queue: 'held', token, sequence } }
      expect(await txn({ type: 'set', key: 'result', value: 'first' }, ack)).toMatchObject({ results: [{ type: 'set' }, { type: 'ack' }] })
      await expect(txn({ type: 'set', key: 'result', value: 'second' }, ack)).rejects.toMatchObject({ name: 'LockLostError' })
    } finally {
      leave.abort(new Error('enough'))
      await writeFile(`${file}.go`, '')
      await working
    }
    expect(await type(['get', NS, 'result'])).toBe('first')
    expect(await lengthOf('held')).toMatchObject({ ready: 0, taken: 0, dead: 0 })
  })
})

describe('raftmesh cron', () => {
  it('adds, lists, pauses, resumes and removes a job', async () => {
    expect(await type(['cron', 'add', NS, 'report', '--schedule', '0 30 3 * * *', '--time-zone', 'Europe/Berlin', '--delivery', 'at-least-once'])).toMatch(/^added report, next at \d{4}-/)
    expect(await type(['cron', 'ls', NS])).toMatch(/report +0 30 3 \* \* \* +Europe\/Berlin +at-least-once +\d{4}-/)
    expect(await type(['cron', 'pause', NS, 'report'])).toBe('paused report')
    expect(await type(['cron', 'ls', NS])).toMatch(/report .* paused/)
    expect(await type(['cron', 'resume', NS, 'report'])).toMatch(/^resumed report, next at \d{4}-/)
    expect(await type(['cron', 'history', NS, 'report'])).toBe('')
    expect(await type(['cron', 'rm', NS, 'report'])).toBe('removed report')
    expect(await type(['cron', 'ls', NS])).toBe('')
    await expect(type(['cron', 'pause', NS, 'report'])).rejects.toThrow('report')
    await expect(type(['cron', 'add', NS, 'report', '--schedule', 'every day', '--delivery', 'at-most-once'])).rejects.toThrow('every day')
  })

  it('runs a command for each run, with the input of the job, and shows the results', async () => {
    const [leave, ran, file] = [new AbortController(), heard(/attempt 1: ended with 0/), join(directory, 'ran')]
    await type(['cron', 'add', NS, 'tick', '--every', '1000', '--delivery', 'at-most-once', '--input', 'hello', '--paused'])
    const subscribed = heard(/subscribed to tick/)
    const working = type(['cron', 'run', NS, 'tick', '--', 'sh', '-c', `cat >> ${file}; echo " $RAFTMESH_CRON_JOB" >> ${file}`], { signal: leave.signal, seen: line => {
      ran.seen(line)
      subscribed.seen(line)
    } })
    await subscribed.line
    await type(['cron', 'resume', NS, 'tick'])
    await ran.line
    await type(['cron', 'pause', NS, 'tick'])
    leave.abort(new Error('enough'))
    await working
    expect(await readFile(file, 'utf8')).toMatch(/^hello tick\n/)
    expect(await type(['cron', 'history', NS, 'tick'])).toMatch(/done +1/)
  })
})

describe('stopping raftmesh cron run', () => {
  it('lets the current command finish', async () => {
    const [leave, subscribed, ran, file] = [new AbortController(), heard(/subscribed to slow/), heard(/attempt 1: ended with/), join(directory, 'slow')]
    await type(['cron', 'add', NS, 'slow', '--every', '1000', '--delivery', 'at-most-once', '--paused'])
    const script = `echo begun > ${file}; while [ ! -e ${file}.go ]; do sleep 0.05; done; exit 0`
    const working = type(['cron', 'run', NS, 'slow', '--', 'sh', '-c', script], { signal: leave.signal, seen: line => { subscribed.seen(line); ran.seen(line) } })
    await subscribed.line
    await type(['cron', 'resume', NS, 'slow'])
    while (await readFile(file, 'utf8').catch(() => '') === '') await new Promise(resolve => { setTimeout(resolve, 20) })
    leave.abort(new Error('enough'))
    // The abort prints nothing. If it ended the command, the command would fail at once.
    await type(['cron', 'pause', NS, 'slow'])
    await writeFile(`${file}.go`, '')
    expect(await ran.line).toContain('ended with 0')
    await working
    expect(await type(['cron', 'history', NS, 'slow'])).toMatch(/done +1/)
  })
})

describe('raftmesh watch', () => {
  it('prints the changes since a revision, and then new ones', async () => {
    await type(['set', NS, 'w/a', 'one'])
    const [leave, first, second] = [new AbortController(), heard(/^\d+ set w\/a one$/), heard(/^\d+ del w\/a$/)]
    const watching = type(['watch', NS, '--prefix', 'w/', '--from', '1'], { signal: leave.signal, seen: line => { first.seen(line); second.seen(line) } })
    await first.line
    await type(['del', NS, 'w/a'])
    await second.line
    leave.abort(new Error('enough'))
    expect((await watching).split('\n')).toHaveLength(2)
  })
})

describe('raftmesh for keys', () => {
  it('writes only at a version, deletes by prefix, and runs transactions', async () => {
    await type(['set', NS, 'kv/a', '1', '--version', '0'])
    await expect(type(['set', NS, 'kv/a', '2', '--version', '0'])).rejects.toThrow(/version/)
    const { version } = JSON.parse(await type(['get', NS, 'kv/a', '--meta', '--json'])) as { version: number }
    await type(['set', NS, 'kv/a', '2', '--version', String(version)])
    expect(JSON.parse(await type(['get', NS, 'kv/a', '--meta', '--json']))).toMatchObject({ value: '2', version: version + 1 })
    const file = join(directory, 'txn.json')
    await writeFile(file, JSON.stringify({ compare: [{ key: 'kv/a', version: version + 1 }], then: [{ type: 'set', key: 'kv/b', value: '3' }, { type: 'get', key: 'kv/b' }] }))
    expect(JSON.parse(await type(['txn', NS, file, '--json']))).toMatchObject({ succeeded: true, results: [{ type: 'set' }, { type: 'get', key: 'kv/b', value: '3' }] })
    expect(await type(['del', NS, 'kv/', '--prefix'])).toMatch(/^deleted 2 keys/)
    await expect(type(['del', NS, '', '--prefix'])).rejects.toThrow(/needs the beginning/)
  })

  it('grants, shows and revokes leases', async () => {
    const id = await type(['lease', 'grant', NS, '--ttl', '60000'])
    await type(['set', NS, 'leased', 'x', '--lease', id])
    expect(await type(['lease', 'show', NS, id])).toMatch(/of 60000 ms\n +leased$/)
    expect(await type(['lease', 'renew', NS, id])).toContain('60000 ms')
    expect(await type(['lease', 'ls', NS])).toContain(id)
    await type(['lease', 'revoke', NS, id])
    expect(await type(['keys', NS, '--prefix', 'leased'])).toBe('')
  })

  it('runs a command while it leads', async () => {
    const file = join(directory, 'led')
    await type(['election', 'run', NS, 'boss', 'me', '--', 'sh', '-c', `echo "$RAFTMESH_ELECTION_TOKEN" > '${file}'`])
    expect(await readFile(file, 'utf8')).toMatch(/^\d+\n$/)
    expect(await type(['election', 'leader', NS, 'boss'])).toBe('')
  })

  it('changes a job', async () => {
    await type(['cron', 'add', NS, 'changing', '--every', '3600000', '--delivery', 'at-most-once'])
    expect(await type(['cron', 'update', NS, 'changing', '--every', '7200000'])).toMatch(/^changed changing, next at/)
    expect(await type(['cron', 'ls', NS])).toMatch(/changing +every 7200000 ms +UTC +at-most-once/)
  })

  it('sets roles and shows them', async () => {
    const token = `token:ci.zzzzzz.${'a'.repeat(43)}`
    await type(['role', NS, token, 'read', '--prefix', 'public/'])
    expect(await type(['policy', NS])).toMatch(/token:ci\S+ +read +public\/…/)
    await type(['role', NS, token, 'default', '--prefix', 'public/'])
    expect(JSON.parse(await type(['policy', NS, '--json']))).toMatchObject({ roles: [] })
  })

  it('imports lines and directories, and writes backups', async () => {
    const lines = join(directory, 'data.jsonl')
    await writeFile(lines, '{"key":"one","value":"1"}\n{"key":"two","value":"2"}\n')
    for (let i = 0; i < 2; i++) expect(await type(['import', NS, lines, '--prefix', 'in/'])).toContain('imported 2 keys')
    expect(await type(['get', NS, 'in/two'])).toBe('2')
    await mkdir(join(directory, 'tree/sub'), { recursive: true })
    await writeFile(join(directory, 'tree/sub/file'), 'content')
    await type(['import', NS, join(directory, 'tree')])
    expect(await type(['get', NS, 'sub/file'])).toBe('content')

    const backup = join(directory, 'demo.backup')
    expect(await type(['backup', NS, backup])).toMatch(/as of revision \d+ to /)
    await expect(type(['backup', NS, backup])).rejects.toThrow(/exists already/)
  })
})
