import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { commands, parseCommand } from '../../../src/cli/args.js'
import { printCompletion } from '../../../src/cli/commands/completion.js'
import { listLocks, listQueues } from '../../../src/cli/commands/listings.js'
import { World } from '../../recipes/support/world.js'
import type { Parsed } from '../../../src/cli/command.js'
import type { SimClient } from '../../recipes/support/client.js'

let world: World
let client: SimClient
beforeEach(() => {
  world = new World()
  client = world.client()
})
afterEach(() => { world.close() })

async function ls (kind: 'queue' | 'lock', ...flags: string[]): Promise<string[]> {
  const lines: string[] = []
  const parsed = parseCommand([kind, 'ls', '/raft/a', ...flags]) as Parsed
  const output = { out: (line: string) => { lines.push(line) }, err: (line: string) => { lines.push(`stderr: ${line}`) } }
  const context = { signal: new AbortController().signal, output, json: parsed.flag('json') }
  expect(await world.run((kind === 'queue' ? listQueues : listLocks)(client, parsed, context))).toBe(0)
  return lines
}

describe('queue ls and lock ls', () => {
  it('print the counts of queues, and say how to go on', async () => {
    await world.run(client.queue('mail').pushMany([{ value: 'a' }, { value: 'b' }, { value: 'c', delay: '1h' }]))
    await world.run(client.queue('sms').pause())
    expect(await ls('queue')).toEqual([
      'NAME   READY   DELAYED   TAKEN   DEAD   STATE',
      'mail   2       1         0       0      active',
      'sms    0       0         0       0      paused'
    ])
    expect((await ls('queue', '--limit', '1')).at(-1)).toBe('stderr: There are more queues: go on with --after=mail')
  })

  it('print the holder of a lock and the number of waiters', async () => {
    const { token } = await world.run(client.lock('backup'))
    const waiting = world.client().lock('backup', { wait: 1_000 }).catch((error: unknown) => error)
    await world.advance(200)
    expect(JSON.parse((await ls('lock', '--json'))[0])).toMatchObject({ locks: [{ name: 'backup', holder: { token }, waiting: 1 }] })
    expect((await ls('lock'))[1]).toMatch(new RegExp(`^backup .* ${token} .* \\d+ s +\\d.* +1$`))
    await world.run(waiting)
  })

  it.each(['queue', 'lock'] as const)('list each %s once in pages, also if names begin with other names', async kind => {
    expect([await ls(kind), await ls(kind, '--json')]).toEqual([[], [`{"${kind}s":[]}`]])
    const names = ['a', 'a-b', 'a/', 'a/b', 'ab', 'é']
    for (const name of names) await world.run<unknown>(kind === 'queue' ? client.queue(name).push('x') : client.lock(name))
    const pages: string[][] = []
    for (let after: string[] | undefined = []; after !== undefined;) {
      const page = JSON.parse((await ls(kind, '--json', '--limit', '2', ...after))[0]) as Record<string, Array<{ name: string }>> & { next?: string }
      pages.push(page[`${kind}s`].map(({ name }) => name))
      after = page.next === undefined ? undefined : ['--after', page.next]
    }
    expect([pages.length, pages.flat().sort()]).toEqual([3, names])
  })

  it.each([['--limit', '1.5'], ['--limit', '0'], ['--limit', '10001'], ['--after', '']])('refuse %s "%s"', async (flag, value) => {
    await expect(ls('queue', flag, value)).rejects.toThrow(`${flag.slice(2)} must be`)
  })

  it('leave the completion of lock its own options', () => {
    const lines: string[] = []
    printCompletion('bash', commands, { out: line => { lines.push(line.trim()) }, err: () => {} })
    expect(lines.filter(line => line.startsWith('"lock')))
      .toEqual([/^"lock"\) words="ls .*--ttl/, /^"lock ls"\*.*--after/, /^"lock"\*.*--ttl/].map(pattern => expect.stringMatching(pattern)))
  })
})
