import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest'
import { parseCommand } from '../../../src/cli/args.js'
import { NOT_FOUND } from '../../../src/cli/child.js'
import {
  deleteQueue, discardItem, limitQueue, listItems, peekItems, purgeItems, pushItem, pushItems, queueLength, redriveItems, removeItem, retryItem,
  runWorker, switchQueue
} from '../../../src/cli/commands/queue.js'
import { awaitResult, getItem, keepItems } from '../../../src/cli/commands/queue-results.js'
import { World } from '../../recipes/support/world.js'
import type { Parsed } from '../../../src/cli/command.js'
import type { Recipes } from '../../../src/recipes/recipes.js'
import type { SimClient } from '../../recipes/support/client.js'

type Command = (client: Recipes, parsed: Parsed, context: { signal: AbortSignal, output: { out: (line: string) => void, err: (line: string) => void }, json: boolean }) => Promise<number>

let world: World
let client: SimClient
beforeEach(() => {
  world = new World()
  client = world.client()
})
afterEach(() => { world.close() })

/** Runs a command line. The simulated clock advances meanwhile, because child processes take real time. */
async function type (command: Command, argv: readonly string[], signal: AbortSignal = new AbortController().signal): Promise<{ code: number, lines: string[] }> {
  const lines: string[] = []
  const add = (line: string): void => { lines.push(line) }
  const parsed = parseCommand(argv)
  if (!('command' in parsed)) throw new Error('not a command')
  let code: number | undefined
  const running = command(client as unknown as Recipes, parsed, { signal, output: { out: add, err: add }, json: parsed.flag('json') }).then(ended => { code = ended })
  while (code === undefined) await Promise.race([running, world.advance(50)])
  return { code, lines }
}

const run = async (command: Command, name: string, ...rest: string[]): ReturnType<typeof type> => await type(command, ['queue', name, '/raft/a', 'q', ...rest])

async function dead (...values: string[]): Promise<void> {
  const q = client.queue('q')
  await world.run(q.configure({ maxAttempts: 1 }))
  for (const value of values) await world.run(q.push(value))
  for (const item of await world.run(q.pop({ limit: 100 }))) await world.run(item.release())
}

it('stores the output of a command as its result, and removes that', async () => {
  const q = client.queue('q')
  const work = ['queue', 'work', '/raft/a', 'q', '--result', '--', process.execPath, '-e', 'console.log("fine")']
  const parsed = parseCommand(work) as Parsed
  const context = { signal: new AbortController().signal, output: { out: () => {}, err: () => {} }, json: false }
  await expect(world.run(runWorker(client as unknown as Recipes, parsed, context))).rejects.toThrow(/keeps no results.*--count or --age/)
  await world.run(q.configure({ keep: { count: 1 } }))
  await world.run(q.push('a'))
  const stop = new AbortController()
  const [result] = await Promise.all([q.result(1).finally(() => { stop.abort() }), type(runWorker, work, stop.signal)])
  expect(Buffer.from(result ?? []).toString()).toBe('fine\n')
  expect((await run(awaitResult, 'result', '--item', '1')).lines).toEqual(['fine\n'])
  expect(await run(removeItem, 'remove', '--item', '1', '--done')).toEqual({ code: 0, lines: ['item 1 removed'] })
  expect(await run(removeItem, 'remove', '--item', '1', '--done')).toEqual({ code: 1, lines: ['queue q has no finished item 1'] })
})

it('waits for a result only until its timeout, and prints its bytes unchanged', async () => {
  const q = client.queue('q')
  await world.run(q.configure({ keep: { count: 1 } }))
  await world.run(q.push('a'))
  expect(await run(awaitResult, 'result', '--item', '1', '--timeout', '1s')).toEqual({ code: 75, lines: ['item 1 of queue q is still ready'] })
  const result = Uint8Array.of(0x25, 0xff, 0xd8, 0x0a)
  await world.run((await world.run(q.pop()))[0].ack({ result }))
  const printed: number[] = []
  const output = { out: () => {}, err: () => {}, data: (bytes: Uint8Array, end = '\n') => { printed.push(...bytes, ...Buffer.from(end)) } }
  const parsed = parseCommand(['queue', 'result', '/raft/a', 'q', '--item', '1', '--timeout', '0']) as Parsed
  await world.run(awaitResult(client as unknown as Recipes, parsed, { signal: new AbortController().signal, output, json: false }))
  expect(printed).toEqual([...result])
})

it('keeps, shows, awaits and purges finished items', async () => {
  const q = client.queue('q')
  expect((await run(keepItems, 'keep', '--count', '5', '--age', '1h')).lines).toEqual(['keeps finished items, at most 5, for 3600000 ms'])
  await world.run(q.push('a', { id: 'first' }))
  const [item] = await world.run(q.pop({ worker: 'w' }))
  await world.run(q.taken.progress(item.token, 1, 42))
  expect((await run(getItem, 'get', '--id', 'first')).lines[1]).toMatch(/^1 +taken +1 +w +42/)
  await world.run(item.ack({ result: 'fine' }))
  expect(await run(awaitResult, 'result', '--item', '1')).toEqual({ code: 0, lines: ['fine'] })
  expect((await run(getItem, 'get', '--item', '1')).lines.slice(3, -2).map(line => line.replace(/^\S+Z +/, ''))).toEqual(['pushed', 'started', 'done'])
  expect((await run(listItems, 'list', 'done', '--newest')).lines).toHaveLength(2)
  await expect(run(listItems, 'list', 'ready', '--newest')).rejects.toThrow('only with the state done')
  expect((await run(listItems, 'list', 'done')).lines[1]).toMatch(/^1 +first +1 +w +fine/)
  expect((await run(queueLength, 'length')).lines).toEqual(['0 ready, 0 taken, 0 dead, 1 done'])
  expect((await run(purgeItems, 'purge', '--state', 'done')).lines).toEqual(['deleted 1 item'])
  expect((await run(getItem, 'get', '--item', '1')).code).toBe(1)
  expect((await run(keepItems, 'keep', '--none')).lines).toEqual(['keeps no finished items'])
})

describe('queue work', () => {
  it('ends a command at its timeout, and keeps that as the error', async () => {
    const [q, stop] = [client.queue('q'), new AbortController()]
    await world.run(q.configure({ maxAttempts: 1 }))
    await world.run(q.push('x'))
    client.fate = what => {
      if (what === 'queue-fail') stop.abort()
      return 'done'
    }
    const hangs = [process.execPath, '-e', 'setInterval(() => {}, 1000)']
    await type(runWorker, ['queue', 'work', '/raft/a', 'q', '--timeout-run', '2s', '--', ...hangs], stop.signal)
    expect(await world.run(q.list('dead'))).toMatchObject([{ errors: [{ message: expect.stringContaining('more than 2000 ms') }] }])
  })

  it('ends with exit code 127 if the command does not exist, and counts no attempts', async () => {
    const q = client.queue('q')
    for (let i = 0; i < 20; i++) await world.run(q.push('x'))
    for (let i = 0; i < 6; i++) {
      const { code, lines } = await type(runWorker, ['queue', 'work', '/raft/a', 'q', '--concurrency', '3', '--', './no-such-command'])
      expect(code).toBe(NOT_FOUND)
      expect(lines[0]).toBe('raftmesh: working on queue q')
      expect(lines[1]).toMatch(/cannot run \.\/no-such-command/)
    }
    expect(await world.run(q.counts())).toMatchObject({ ready: 20, taken: 0, dead: 0 })
    expect((await world.run(q.peek({ limit: 20 }))).map(({ attempts }) => attempts)).toEqual(Array(20).fill(0))
  })

  it('continues if the command itself ends with 127, which is the failure of one item', async () => {
    const q = client.queue('q')
    await world.run(q.configure({ maxAttempts: 1 }))
    await world.run(q.push('bad'))
    const stop = new AbortController()
    const working = type(runWorker, ['queue', 'work', '/raft/a', 'q', '--backoff', '0', '--', 'sh', '-c', 'exit 127'], stop.signal)
    for (;;) if ((await q.counts()).dead === 1) break
    stop.abort()
    expect((await working).code).toBe(0)
  })

  it('goes on while a failed item waits in the group, and gives up on the final exit code', async () => {
    const q = client.queue('q')
    await expect(q.pushMany([{ value: '1' }, {} as never])).rejects.toThrow('The value of item 1 must be')
    await world.run(q.pushMany([{ value: '1' }, { value: '65' }]))
    const stop = new AbortController()
    const options = ['--retry', '1000d', '--max-retry', '1000d', '--final-code', '65', '--worker', 'w1']
    const working = type(runWorker, ['queue', 'work', '/raft/a', 'q', ...options, '--', 'sh', '-c', 'exit $(cat)'], stop.signal)
    for (;;) if ((await q.counts()).dead === 1) break
    stop.abort()
    await working
    expect(await world.run(q.list('delayed'))).toMatchObject([{ sequence: 1, errors: [{ message: expect.stringContaining('ended with 1'), worker: 'w1' }] }])
    expect((await run(listItems, 'list', 'dead')).lines[1]).toMatch(/^2 +1 +0 +.*the command ended with 65 +65$/)
    expect((await world.run(q.list('dead')))[0].errors[0]).not.toHaveProperty('stack')
  })

  it('runs the command with the key of an item, and without an id that does not fit into an environment variable', async () => {
    const q = client.queue('q')
    await world.run(q.push('x', { id: 'a\0b', key: 'k' }))
    const stop = new AbortController()
    const working = type(runWorker, ['queue', 'work', '/raft/a', 'q', '--', 'sh', '-c', 'test -z "${RAFTMESH_QUEUE_ID+there}" -a "$RAFTMESH_QUEUE_KEY" = k'], stop.signal)
    for (;;) {
      const { ready, taken, dead } = await q.counts()
      expect(dead).toBe(0)
      if (ready + taken === 0) break
    }
    stop.abort()
    expect((await working).lines).toEqual(['raftmesh: working on queue q'])
  })
})

it('queue peek prints each item on one line, whatever its content is', async () => {
  await world.run(client.queue('q').push('two\nlines \u001b[31m', { id: 'i\r' }))
  const { lines } = await type(peekItems, ['queue', 'peek', '/raft/a', 'q'])
  expect(lines[1]).toBe('1      i\\r   0          two\\nlines \\u001b[31m')
})

it.each([[peekItems, ['peek', '/raft/a', 'q']], [listItems, ['list', '/raft/a', 'q', 'ready']]])('a list is whole, or says that it is not: %#', async (command, words) => {
  const lastLine = async (...flags: string[]): Promise<string | undefined> => (await type(command as Command, ['queue', ...words, ...flags])).lines.at(-1)
  await world.run(client.queue('q').pushMany(Array.from({ length: 10 }, () => ({ value: 'mail' }))))
  expect(await lastLine('--limit', '10')).toMatch(/^10 .*mail$/)
  await world.run(client.queue('q').push('mail'))
  expect(await lastLine()).toMatch(/^11 .*mail$/)
  expect(await lastLine('--limit', '10')).toMatch(command === listItems
    ? 'There are more items: go on with "raftmesh queue list --after 10 /raft/a q ready"'
    : 'There are more items: "raftmesh queue list"')
})

describe('a queue', () => {
  it('takes items for later and with a priority', async () => {
    await run(pushItem, 'push', 'plain')
    await run(pushItem, 'push', 'urgent', '--priority', '9')
    await run(pushItem, 'push', 'later', '--delay', '1h', '--id', 'l')
    await expect(run(pushItem, 'push', 'x', '--at', 'noon')).rejects.toThrow('--at must be a time with a zone')
    expect((await run(queueLength, 'length')).lines).toEqual(['2 ready, 0 taken, 0 dead, 1 delayed'])
    expect((await run(listItems, 'list', 'delayed')).lines[1]).toMatch(/^3 +l +0 +0 +3\d\d\d s +later$/)
    await expect(run(listItems, 'list', 'waiting')).rejects.toThrow('one of ready, delayed, taken, dead, done, got "waiting"')
    expect(await world.run(client.queue('q').pop())).toMatchObject([{ sequence: 2 }])
  })

  it('takes all items of a file, or none', async () => {
    const directory = await mkdtemp(join(tmpdir(), 'raftmesh-items-'))
    onTestFinished(async () => { await rm(directory, { recursive: true }) })
    const push = async (items: unknown): ReturnType<typeof type> => {
      await writeFile(join(directory, 'items.json'), JSON.stringify(items))
      return await run(pushItems, 'push-many', join(directory, 'items.json'))
    }
    await expect(push([{ value: 'a' }, { value: 'b', at: 'noon' }])).rejects.toThrow('"at" must be a time')
    await expect(push({ value: 'a' })).rejects.toThrow('array')
    const at = new Date(client.process.wall() + 3_600_000)
    expect((await push([{ value: 'a', id: 'a' }, { value: 'a', id: 'a' }, { value: 'b', at }])).lines).toEqual(['item 1', 'item 1, which was there before', 'item 2'])
    expect(await world.run(client.queue('q').counts())).toMatchObject({ ready: 1, delayed: 1 })
  })

  it('can be paused and limited', async () => {
    expect((await run(switchQueue('pause'), 'pause')).lines).toEqual(['paused q'])
    expect((await run(queueLength, 'length')).lines).toEqual(['0 ready, 0 taken, 0 dead, paused'])
    await run(switchQueue('resume'), 'resume')
    expect(await world.run(client.queue('q').counts())).toMatchObject({ paused: false })
    expect((await run(limitQueue, 'limits')).lines).toEqual(['no limits'])
    await run(limitQueue, 'limits', '--concurrency', '1')
    expect((await run(limitQueue, 'limits', '--rate', '5', '--period', '1m')).lines).toEqual(['at most 1 item at a time, at most 5 items in 60000 ms'])
  })

  it('loses the limits that are unset', async () => {
    await run(limitQueue, 'limits', '--concurrency', '1', '--rate', '5', '--period', '1m')
    expect((await run(limitQueue, 'limits', '--unset', 'concurrency', '--unset', 'period')).lines).toEqual(['at most 5 items in 1000 ms'])
    await expect(run(limitQueue, 'limits', '--unset', 'speed')).rejects.toThrow('--unset must be one of concurrency, rate, period')
    await expect(run(limitQueue, 'limits', '--unset', 'rate', '--rate', '1')).rejects.toThrow('not both')
  })

  it('lists the holder and the age of a taken item', async () => {
    await world.run(client.queue('q').push('a'))
    await world.run(client.queue('q').pop({ worker: 'mailer' }))
    await world.advance(4_500)
    expect((await run(listItems, 'list', 'taken')).lines).toEqual([expect.stringMatching(/HOLDER +AGE/), expect.stringMatching(/mailer +5 s +a$/)])
  })

  it('loses the items that are removed, purged or deleted', async () => {
    await dead('a', 'b')
    await world.run(client.queue('q').pushMany([{ value: 'c', id: '4' }, { value: 'd' }, { value: 'e' }]))
    expect(await run(removeItem, 'remove', '--id', '4')).toEqual({ code: 0, lines: ['item 4 removed'] })
    expect(await run(removeItem, 'remove', '--item', '3')).toEqual({ code: 1, lines: ['queue q has no waiting item 3'] })
    await expect(run(removeItem, 'remove')).rejects.toThrow('needs one of --id, --item and --pending-id')
    await world.run(client.queue('q').push('x', { pendingId: 'p' }))
    expect(await run(removeItem, 'remove', '--pending-id', 'p')).toEqual({ code: 0, lines: ['item p removed'] })
    expect((await run(purgeItems, 'purge')).lines).toEqual(['deleted 2 items'])
    await world.run(client.queue('q').push('f'))
    expect((await run(purgeItems, 'purge', '--state', 'dead')).lines).toEqual(['deleted 2 items'])
    expect((await run(deleteQueue, 'delete')).lines).toEqual(['deleted queue q with 1 item'])
  })
})

describe('dead letters', () => {
  it('can be retried by number', async () => {
    await dead('a', 'b')
    expect(await run(retryItem, 'retry', '2')).toEqual({ code: 0, lines: ['item 2 is ready again'] })
    expect(await run(retryItem, 'retry', '2')).toEqual({ code: 1, lines: ['queue q has no dead letter 2'] })
    expect(await world.run(client.queue('q').peek())).toMatchObject([{ sequence: 2 }])
  })

  it('can be redriven, all or a limited number', async () => {
    await dead('a', 'b', 'c')
    expect(await type(redriveItems, ['queue', 'redrive', '/raft/a', 'q', '--limit', '1'])).toEqual({ code: 0, lines: ['1 dead letter redriven'] })
    expect(await type(redriveItems, ['queue', 'redrive', '/raft/a', 'q', '--json'])).toEqual({ code: 0, lines: ['{"redriven":2}'] })
    expect(await world.run(client.queue('q').counts())).toMatchObject({ ready: 3, taken: 0, dead: 0 })
  })

  it('can be discarded by number', async () => {
    await dead('a', 'b')
    expect(await type(discardItem, ['queue', 'discard', '/raft/a', 'q', '2'])).toEqual({ code: 0, lines: ['item 2 removed'] })
    expect(await type(discardItem, ['queue', 'discard', '/raft/a', 'q', '2'])).toEqual({ code: 1, lines: ['queue q has no dead letter 2'] })
    await expect(type(discardItem, ['queue', 'discard', '/raft/a', 'q', 'two'])).rejects.toThrow('A sequence must be an integer')
    expect(await world.run(client.queue('q').counts())).toMatchObject({ ready: 0, taken: 0, dead: 1 })
  })
})

describe('queue push with a key or a pending id', () => {
  it('shows what an item waits for', async () => {
    await run(pushItem, 'push', 'a', '--key', 'k')
    await run(pushItem, 'push', 'b', '--key', 'k', '--pending-id', 'p')
    expect((await run(pushItem, 'push', 'c', '--pending-id', 'p')).lines).toEqual(['item 2, which was there before'])
    expect((await run(queueLength, 'length')).lines).toEqual(['1 ready, 0 taken, 0 dead, 1 delayed (1 behind a key)'])
    expect((await run(listItems, 'list', 'delayed')).lines.join('\n')).toMatch(/PENDING ID +KEY +BEHIND.*\n2 +p +k +1 /)
  })
})
