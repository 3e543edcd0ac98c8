import { join } from 'node:path'
import { expect, it } from 'vitest'
import { builtCheckout, hasCheckout, importBuilt, SET_11_RELEASE } from '../../test/compatibility/old-version.js'
import { ConflictError, MembershipError } from '../../src/index.js'
import { LocalNodes } from '../support/local-nodes.js'
import type { Raftmesh } from '../../test/compatibility/old-version.js'

const NS = '/raft/mixed'

it.for(['old', 'new'])(`callers of ${SET_11_RELEASE} and of today share the recipes of a member that is %s`, async (member, { skip }) => {
  if (!await hasCheckout(SET_11_RELEASE)) skip(`This test needs git, and a clone that has ${SET_11_RELEASE}`)
  const { createNode } = await importBuilt<Raftmesh>(await builtCheckout(SET_11_RELEASE), 'index.js')
  await using nodes = await LocalNodes.start(['new'])
  const [newNode] = nodes.all
  await using oldNode = await createNode({ dataDir: join(nodes.directory, 'old'), listen: ['/ip4/127.0.0.1/tcp/0'], bootstrap: newNode.addresses() })
  const options = { preset: 'local', bootstrap: { mode: 'force' } } as const
  const group = await (member === 'old' ? oldNode : newNode).join(NS, options)
  await group.ready()
  const client = await (member === 'old' ? newNode : oldNode).client(NS)
  const [old, today] = member === 'old' ? [group, client] : [client, group]

  // Each version is the first and the last of a round.
  for (const order of [[old, today, today], [today, today, old], [today, old, today], [old, old, today]]) {
    const barriers = order.map(handle => handle.doubleBarrier('d', 3))
    const entering = []
    for (const barrier of barriers) {
      await using watch = await group.watch({ prefix: '\0barrier/all/' })
      entering.push(barrier.enter())
      await watch.next()
    }
    await Promise.all(entering)
    await Promise.all(barriers.map(async barrier => { await barrier.leave() }))
  }

  const held = await old.semaphore('s', 5).acquire()
  const use = async (handle: typeof old): Promise<void> => { for (let i = 0; i < 50; i++) await (await handle.semaphore('s', 5).acquire()).release() }
  const disagree = async (): Promise<void> => { for (let i = 0; i < 100; i++) await expect(today.semaphore('s', 8).acquire()).rejects.toThrow(ConflictError) }
  await Promise.all([use(old), use(old), use(today), disagree()])
  await held.release()

  const config = old.config('c', { history: 1_000 })
  await config.create('k', 'v')
  for (let expectedVersion = 1; expectedVersion < 120; expectedVersion++) await config.update('k', 'v', { expectedVersion })
  await today.config('c').update('k', 'v', { expectedVersion: 120 })
  await today.config('c', { history: 500 }).create('other', 'v')
  expect([(await config.history('k')).length, (await config.list()).entries.length]).toEqual([121, 2])

  await today.eventLog('l', { retain: 500 }).append('a')
  await old.eventLog('l').append('b')
  expect(await old.eventLog('l').read()).toHaveLength(2)

  await old.cron.add({ name: 'job', schedule: '@yearly', delivery: 'at-least-once', retries: { backoff: 1 }, paused: true })
  const { sequence } = await old.queue('q').push('job', { delay: '1d' })
  const calls = [
    async () => { await today.queue('q').configure({ maxAttempts: 1, maxExpiries: 2, keepDead: { count: 1 } }) },
    async () => await today.queue('q').promote(sequence),
    async () => await today.cron.trigger('job', { whilePaused: true })
  ]
  for (const call of calls) await (member === 'old' ? expect(call()).rejects.toThrow(MembershipError) : call())
  expect((await old.queue('q').settings()).maxAttempts).toBe(member === 'old' ? 5 : 1)
  if (member === 'old') return

  await old.queue('q').pop({ visibility: 500 })
  expect(await old.queue('q').pop({ wait: '1m' })).toMatchObject([{ attempts: 2, errors: [{ expired: true }] }])
  await using worker = await old.cron.run('job', ({ attempt }) => { if (attempt === 1) throw new Error('no paper') })
  await expect.poll(async () => await today.cron.history('job'), { timeout: 30_000 }).toMatchObject([{ state: 'done', attempt: 2 }])
  await worker.close()
})
