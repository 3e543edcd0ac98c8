import { once } from 'node:events'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { generateEncryptionKey, QuotaExceededError, restoreGroup } from '../../src/index.js'
import { ALONE, Nodes, WAIT } from './kinds.js'

const NS = '/raft/jobs'

it.each(['createNode', 'spawnNode'] as const)('the rules for dead letters and promotions work at a full quota and after a restore, with %s', async kind => {
  await using nodes = await Nodes.create()
  const encryptionKey = generateEncryptionKey()
  const first = await nodes.add(kind, 'first')
  const cluster = await first.join(NS, { ...ALONE, encryptionKey })
  const queue = cluster.json<string>().queue('mail')
  await queue.pushMany(['a', 'b', 'c'].map(value => ({ value, delay: '1d' })))
  await cluster.setQuota({ keys: 1 })
  await expect(queue.push('d')).rejects.toThrow(QuotaExceededError)
  await queue.configure({ maxAttempts: 1, maxExpiries: 2, keepDead: { count: 1 } })
  expect(await queue.promoteAll()).toBe(3)
  await (await queue.pop())[0].fail('no')
  await queue.pop({ visibility: 500 })
  await expect.poll(async () => await queue.counts(), WAIT).toMatchObject({ ready: 2, taken: 0, dead: 1 })

  await restoreGroup(cluster.backup(), { dataDir: join(nodes.directory, 'second'), namespace: NS, encryptionKey })
  await first.stop()
  const restored = (await (await nodes.add(kind, 'second', { bootstrap: [] })).join(NS, { encryptionKey })).json<string>().queue('mail')
  expect(await restored.settings()).toMatchObject({ maxExpiries: 2, keepDead: { count: 1 } })
  await restored.pop({ visibility: 500 })
  await expect.poll(async () => await restored.deadLetters.list(), WAIT).toMatchObject([{ value: 'b', attempts: 2 }])
})

it.each(['createNode', 'spawnNode'] as const)('a shutdown that aborts a handler uses no attempt with maxExpiries, with %s', async kind => {
  await using nodes = await Nodes.create()
  const node = await nodes.add(kind, 'only')
  const queue = (await node.join(NS, ALONE)).queue('mail')
  await queue.configure({ maxAttempts: 1, maxExpiries: 3 })
  await queue.push('slow')
  let draining: Promise<unknown> | undefined
  await queue.consume(async ({ signal }) => {
    draining = node.raft.drain({ grace: 0 })
    await once(signal, 'abort')
    signal.throwIfAborted()
  }, { onError: () => {} })
  await draining
  expect(await queue.list('ready')).toMatchObject([{ errors: [{ expired: true, message: expect.stringContaining('shuts down') }] }])
})
