import { join } from 'node:path'
import { Readable } from 'node:stream'
import { importEntries, parseEntries, restoreGroup } from '../../src/index.js'
import { keyOption } from '../support/key-option.js'
import { randomText } from '../support/random-value.js'
import { CALLS, calls, drain, inBatches, nameOf, once, times } from './story.js'
import type { Stories, Story } from './story.js'
import type { BytesMirror, LiveSubscription, Watch } from '../../src/index.js'

const prefix = 'key/'
const keyOf = (n: number): string => prefix + nameOf(n)

const keys: Story = ({ cluster, size, value, directory, encryptionKey }) => {
  const any = (n: number): string => keyOf(n * 7_919 % size)
  const line = (n: number): string => `${JSON.stringify({ key: keyOf(n), value: randomText(value().length) })}\n`
  function * lines (): Generator<string> { for (let n = 0; n < size; n++) yield line(n) }
  let mirror: BytesMirror
  return {
    import: async () => await importEntries(cluster, parseEntries(Readable.from(lines()))),
    watch: async () => await drain(await cluster.watch({ prefix, revision: 1 }), size / 2),
    get: calls(async n => await cluster.get(any(n)), 10 * CALLS),
    'set with a version': calls(async n => await cluster.set(any(n), value(), { version: 1 })),
    'increment and delete': calls(async n => await cluster.increment(`${any(n)}/n`).then(async () => await cluster.delete(`${any(n)}/n`))),
    'scan of ten': calls(async n => await cluster.scan({ prefix, after: any(n), limit: 10, reverse: n % 2 === 0 })),
    keys: async () => (await cluster.keys({ prefix })).length,
    rows: async () => await drain(cluster.rows({ prefix })),
    'rows in reverse, with ttls': async () => await drain(cluster.rows({ prefix, reverse: true, ttls: true })),
    mirror: once(size, async () => { mirror = await cluster.mirror({ prefix }) }),
    'set a new key, and read the mirror': once(20 * size, calls(async n => {
      await cluster.set(`${any(n)}/new`, value())
      await cluster.barrier()
      return mirror.values().toArray()
    }, 20, 1)),
    'close the mirror, and set a quota': once(size, async () => {
      await mirror.close()
      await cluster.setQuota({ keys: 10 * size })
      while ((await cluster.quota()).counting) await cluster.barrier()
    }),
    'set under the quota': calls(async n => await cluster.set(any(n), value())),
    'stats and quota': calls(async () => [cluster.stats(), cluster.localQuota(), await cluster.quota()]),
    verify: once(size, async () => await cluster.verify()),
    backup: once(size, async () => await drain(cluster.backup())),
    'backup and restore': once(size, async () =>
      await restoreGroup(cluster.backup(), { dataDir: join(directory, 'restored'), namespace: cluster.namespace, ...keyOption(encryptionKey) })),
    'scan and deleteRange of the first thousand': async () => {
      let deleted = 0
      while ((await cluster.scan({ prefix, limit: 1_000 })).rows.length > 0) deleted += (await cluster.deleteRange({ prefix, limit: 1_000 })).deleted
      return deleted
    },
    'scan afterwards': calls(async () => await cluster.scan({ prefix, limit: 10 })),
    compact: once(size, async () => await cluster.compact((await cluster.set('last', value())).revision))
  }
}

const commands: Story = ({ cluster, size, value }) => {
  const all = <T>(make: (key: string) => T): T[] => Array.from({ length: size }, (_, n) => make(keyOf(n * 7_919 % size)))
  const txn = (...[given]: Parameters<typeof cluster.txn>) => once(size, async () => await cluster.txn(given))
  return {
    batch: once(size, async () => await cluster.batch(all(key => ({ type: 'set', key, value: value() })))),
    'txn that compares and sets': txn({ compare: all(key => ({ key, version: 1 })), then: all(key => ({ type: 'set', key, value: value() })) }),
    'txn that gets': txn({ then: all(key => ({ type: 'get', key })) }),
    'txn that scans': txn({ then: [{ type: 'scan', prefix, limit: size }] }),
    'txn that deletes a range': txn({ then: [{ type: 'deleteRange', prefix }] }),
    'txn that increments': txn({ then: all(key => ({ type: 'increment', key, ttl: '1h' })) }),
    'txn that appends': txn({ then: all(() => ({ type: 'append', prefix: 'list/', value: value() })) }),
    'txn that pushes': txn({ then: all(key => ({ type: 'push', queue: 'queue', value: value(), id: key })) }),
    'batch that deletes': once(size, async () => await cluster.batch(all(key => ({ type: 'delete', key }))))
  }
}

const json: Story = ({ cluster, size }) => {
  const copy = (given: unknown): { value: Array<{ id: number }> } => ({ value: (given as Array<{ id: number }>).map(({ id }) => ({ id })) })
  const view = cluster.json({ '~standard': { version: 1, validate: copy } })
  const list = Array.from({ length: size }, (_, id) => ({ id, unknown: randomText(8) }))
  const thrice = (run: () => Promise<unknown>) => once(3 * size, async () => await times(3, run, 1))
  return {
    set: thrice(async () => await cluster.json().set('list', list)),
    get: thrice(async () => await view.get('list')),
    update: thrice(async () => await cluster.json<object[]>().update('list', old => [...old ?? [], { id: 0 }])),
    'update with a schema': thrice(async () => await view.update('list', old => (old ?? []).map(one => ({ ...one, id: one.id + 1 })).reverse())),
    mirror: thrice(async () => {
      await using mirror = await view.mirror()
      mirror.get('list')
    })
  }
}

const readers: Story = ({ cluster, size, value, stack }) => {
  const [watches, listeners]: [Watch[], LiveSubscription[]] = [[], []]
  const [follow, listen] = [async (key: string) => stack.use(await cluster.watch({ prefix: key })), async (topic: string) => stack.use(await cluster.subscribe(topic))]
  const toAll = (all: Array<AsyncIterator<unknown>>, send: () => Promise<unknown>) =>
    once(10 * size, async () => await times(10, async () => await Promise.all([...all.map(async one => await one.next()), send()]), 1))
  return {
    'watch a prefix each': calls(async n => { void drain(await follow(keyOf(n))).catch(() => {}) }, size),
    'set for one watch': calls(async n => await cluster.set(keyOf(n % size), value()), CALLS, 1),
    'mirror a prefix each': calls(async n => stack.use(await cluster.mirror({ prefix: keyOf(n) })), size),
    'set for one mirror': calls(async n => await cluster.set(keyOf(n % size), value()), CALLS, 1),
    'watch one key': calls(async () => watches.push(await follow('one')), size),
    'set for all watches': toAll(watches, async () => await cluster.set('one', value())),
    'subscribe to one topic': calls(async () => listeners.push(await listen('one')), size),
    'publish to all': toAll(listeners, async () => await cluster.publish('one', value())),
    'subscribe to a topic each': calls(async n => { void drain(await listen(nameOf(n))).catch(() => {}) }, size / 4),
    'publish to one': calls(async n => await cluster.publish(nameOf(n % (size / 4)), value()), CALLS, 1),
    close: once(size, async () => await stack.disposeAsync())
  }
}

const values: Story = ({ cluster, size, value }) => {
  const large = (): string => randomText(100 * size)
  const each = (run: (n: number) => Promise<unknown>) => once(20 * size, async () => await times(20, run, 4))
  return {
    set: each(async n => await cluster.set(keyOf(n), large())),
    get: each(async n => await cluster.getText(keyOf(n))),
    'push, pop and ack': each(async () => await cluster.queue('q').push(large()).then(async () => await (await cluster.queue('q').pop())[0].ack())),
    'append and read': each(async () => await cluster.eventLog('l').append(large()).then(async ({ index }) => await cluster.eventLog('l').read({ after: index - 1, limit: 1 }))),
    'small keys beside them': async () => await inBatches(1_000, n => ({ type: 'set' as const, key: nameOf(n), value: value() }), async batch => await cluster.batch(batch))
  }
}

export const KEYS: Stories = {
  'many keys': [keys, 5_000],
  'operations of one command': [commands, 1_000],
  'elements of a JSON value': [json, 2_000],
  'watches, mirrors and listeners': [readers, 100],
  'hundreds of bytes in a value': [values, 1_000]
}
