import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { RaftmeshStore } from '../../src/addons/keyv/store.js'
import { BusyError, DiskFullError } from '../../src/errors.js'
import { importEntries } from '../../src/recipes/import/import-entries.js'
import { deletePrefix } from '../../src/recipes/shared/bulk-writer.js'
import { LATE_MS } from './support/client.js'
import { World } from './support/world.js'
import type { ImportedEntry } from '../../src/recipes/import/import-entries.js'
import type { Fate, SimClient } from './support/client.js'

let world: World
let client: SimClient
beforeEach(() => {
  world = new World()
  client = world.client()
})
afterEach(() => { world.close() })

async function * entries (count: number, prefix = 'k/'): AsyncGenerator<ImportedEntry> {
  for (let i = 0; i < count; i++) yield { key: prefix + String(i).padStart(5, '0'), value: 'v' }
}

/** Returns the number of keys at each version. */
async function versions (): Promise<Record<number, number>> {
  const counts: Record<number, number> = {}
  for (const { version } of await world.run(Array.fromAsync(world.client().rows()))) counts[version] = (counts[version] ?? 0) + 1
  return counts
}

/** Fails all writes and keep-alives of the client for `ms`. */
function beginOutage (ms: number, fate: () => Fate): void {
  const end = world.clock.now() + ms
  client.failing = () => world.clock.now() < end
  client.fate = () => world.clock.now() < end ? fate() : 'done'
}

const busy = (): never => { throw new BusyError('Too many writes wait') }

describe('an import', () => {
  it.each(['unanswered', 'late', 'lost', 'refused', 'busy'] as const)('applies each batch once if writes are %s for many request timeouts', async fate => {
    const fail = (): void => { beginOutage(100_000, fate === 'busy' ? busy : () => fate) }
    const progress: number[] = []
    fail()
    expect(await world.run(importEntries(client, entries(1_200), { onProgress: written => { if (progress.push(written) < 3) fail() } }))).toBe(1_200)
    await world.advance(LATE_MS)
    expect(progress).toEqual([500, 1_000, 1_200])
    expect(await versions()).toEqual({ 1: 1_200 })
  })

  it('does not overwrite a newer value with a repeated batch, and leaves no lease', async () => {
    client.fate = what => what === 'batch' ? 'unanswered' : 'done'
    const importing = importEntries(client, entries(1))
    await world.until(() => client.sent.get('batch') === 2)
    await world.run(world.client().set('k/00000', 'newer'))
    client.fate = () => 'done'
    expect(await world.run(importing)).toBe(1)
    expect(await world.run(client.getText('k/00000'))).toBe('newer')
    expect(world.group.kv.leases().size).toBe(0)
  })

  it('goes on if its session has ended between two batches', async () => {
    const other = world.client()
    const source = async function * (): AsyncGenerator<ImportedEntry> {
      yield * entries(501)
      await other.leases.revoke((await other.leases.list())[0].id)
    }
    expect(await world.run(importEntries(client, source()))).toBe(501)
    expect(await versions()).toEqual({ 1: 501 })
  })

  it('does not repeat a batch that may be written if its session has ended', async () => {
    client.fate = what => what === 'batch' && client.sent.get('batch') !== 1 ? 'unanswered' : 'done'
    const importing = importEntries(client, entries(1_200)).catch((error: unknown) => error)
    await world.until(() => client.sent.get('batch') === 3)
    await world.run(world.client().leases.revoke((await world.run(client.leases.list()))[0].id))
    client.fate = () => 'done'
    expect(await world.run(importing)).toMatchObject({ outcome: 'unknown', message: expect.stringContaining('entries 501 to 1000 may be written') })
    expect(await versions()).toEqual({ 1: 1_000 })
  })

  it.each([
    ['lost', 'UnknownOutcomeError', 'batch: the answer was lost', ', and entries 501 to 1000 may be written too'],
    ['refused', 'NoLeaderError', 'batch: there is no leader', '']
  ] as const)('says how far it got if all writes are %s for good', async (fate, name, reason, doubt) => {
    const importing = importEntries(client, entries(1_200), { onProgress: () => { beginOutage(Infinity, () => fate) } })
    await expect(world.run(importing)).rejects.toMatchObject({
      name,
      outcome: 'unknown',
      message: `Cannot import entries 501 to 1000: /raft/simulated has not confirmed the write in spite of retries (${reason}). ` +
        `Check the members of the group and their load. 500 entries were written before${doubt}. ` +
        'Import the entries from 501 on, or repeat the whole import'
    })
  })

  it('is refused if the group never responds', async () => {
    beginOutage(Infinity, () => 'lost')
    await expect(world.run(importEntries(client, entries(1)))).rejects
      .toMatchObject({ outcome: 'refused', message: expect.stringContaining('0 entries were written before. Repeat the import') })
  })

  it.each([['grant', 'lost'], ['batch', 'refused'], ['batch', 'lost']] as const)('ends at once if it is aborted while a %s is %s', async (write, fate) => {
    const caller = new AbortController()
    client.fate = what => what === write ? fate : 'done'
    const importing = importEntries(client, entries(1), { signal: caller.signal }).catch((error: unknown) => error)
    await world.until(() => client.sent.get(write) === 5)
    // The refusal arrives, and the pause before the next try begins.
    await world.advance(2 * world.slowness)
    caller.abort()
    // The clock of the world stands still.
    const error = await importing
    if (write === 'batch' && fate === 'lost') expect(error).toMatchObject({ outcome: 'unknown', message: expect.stringMatching(/aborted before it was confirmed.*entry 1 may be written/) })
    else expect(error).toBe(caller.signal.reason)
    await world.until(() => world.group.kv.leases().size === 0)
  })

  it('ends if its handle is closed', async () => {
    await expect(world.run(importEntries(client, entries(501), { onProgress: () => { client.close() } }))).rejects
      .toMatchObject({ name: 'ClosedError', message: expect.stringContaining('500 entries were written before') })
  })
})

describe('the deletion of a prefix', () => {
  const loseResponses = (): void => { client.fate = what => what === 'deleteRange' && client.sent.get(what) as number % 2 === 0 ? 'unanswered' : 'done' }

  it('counts each key once if responses are lost', async () => {
    await world.run(importEntries(client, entries(35)))
    loseResponses()
    expect(await world.run(deletePrefix(client, 'k/', { limit: 10 }))).toMatchObject({ deleted: 35 })
    expect(await versions()).toEqual({})
  })

  it('goes on in the clear of Keyv', async () => {
    await world.run(importEntries(client, entries(2_100, 'keyv//')))
    loseResponses()
    await world.run(new RaftmeshStore(client).clear())
    expect(await versions()).toEqual({})
  })

  it('needs no session while the disks are full', async () => {
    await world.run(importEntries(client, entries(35)))
    client.fate = what => {
      if (what === 'grant') throw new DiskFullError('The disks are full')
      return 'done'
    }
    expect(await world.run(deletePrefix(client, 'k/', { limit: 10 }))).toMatchObject({ deleted: 35 })
  })
})
