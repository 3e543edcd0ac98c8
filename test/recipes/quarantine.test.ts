import { expect, it } from 'vitest'
import { utf8Bytes } from '../../src/base/bytes.js'
import { readQuarantine } from '../../src/cli/commands/quarantine.js'
import { queueKeys } from '../../src/kv/rules/queue-rows.js'
import { quarantineKey } from '../../src/recovery/merge/import-plan.js'
import { configKeys } from '../../src/recipes/config/config-rows.js'
import { jobKey } from '../../src/recipes/cron/rows.js'
import type { Client, ClusterStats } from '../../src/api/api.js'

const [queue, config] = [queueKeys('q'), configKeys('p')]

it.each([
  ['a key', utf8Bytes('k'), 1],
  ['a key of a configuration', config.head('k'), 1],
  ['a cron job', utf8Bytes(jobKey('j')), 1],
  ['a ready item', queue.item('ready', 1), 1],
  ['a delayed item', queue.item('delayed', 1), 1],
  ['a taken item', queue.item('taken', 1), 1],
  ['a dead letter', queue.item('dead', 1), 1],
  ['the limits of a queue', queue.limits, 1],
  ['a finished item', queue.finished(1), 0],
  ['an earlier version of a configuration', config.version('k', 1), 0]
])('the status tells whether a program misses %s in quarantine', async (_, key, values) => {
  const client = { scan: async () => ({ rows: [{ key: quarantineKey('ab'.repeat(32), key) }] }) } as unknown as Client
  const found = await readQuarantine(client, { state: 'leader' } as ClusterStats, new AbortController().signal)
  expect(found).toEqual({ quarantine: { rows: 1, values } })
})
