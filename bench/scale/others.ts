import { createNode } from '../../src/index.js'
import { keyOption } from '../support/key-option.js'
import { calls, drain, inBatches, nameOf, once } from './story.js'
import type { Client, Cluster, StateMachine } from '../../src/index.js'
import type { Stories, Story } from './story.js'

const client: Story = ({ node, cluster, size, value, encryptionKey, stack }) => {
  let remote: Client
  let first = 0
  return {
    connect: once(1, async () => {
      const other = stack.use(await createNode({ bootstrap: node.addresses() }))
      remote = stack.use(other.client(cluster.namespace, { ...keyOption(encryptionKey) }))
      first = (await remote.set('first', value())).revision
    }),
    batch: async () => await inBatches(size, n => ({ type: 'set' as const, key: `key/${nameOf(n)}`, value: value() }), async all => await remote.batch(all)),
    get: calls(async n => await remote.get(`key/${nameOf(n)}`), size),
    rows: async () => await drain(remote.rows({ prefix: 'key/' })),
    watch: async () => await drain(await remote.watch({ prefix: 'key/', revision: first }), size),
    mirror: async () => stack.use(await remote.mirror({ prefix: 'key/' })).size
  }
}

const audience: Story = ({ cluster, size, value, stack }) => {
  const [election, log] = [cluster.election('election'), cluster.eventLog('log')]
  const sources: Array<AsyncIterator<unknown>> = []
  const begin = (open: () => Promise<AsyncIterator<unknown>> | AsyncIterator<unknown>) => calls(async n => {
    const source = sources[n] = await open()
    stack.defer(async () => { await source.return?.() })
  }, size)
  const tellAll = (tell: () => Promise<unknown>) => once(size, async () => await Promise.all([...sources.map(async each => await each.next()), tell()]))
  return {
    observe: begin(() => election.observe()),
    'no leader, to each': tellAll(async () => {}),
    'a leader, to each': tellAll(async () => stack.use(await election.campaign(value()))),
    listen: begin(async () => await log.listen()),
    'append, to each': tellAll(async () => await log.append(value())),
    'emit, to each': tellAll(async () => await log.emit(value()))
  }
}

const jsonItems: Story = ({ cluster, size }) => {
  const queue = cluster.json().queue('queue')
  const value = Array.from({ length: size }, () => ({ id: crypto.randomUUID() }))
  const each = (run: () => Promise<unknown>) => once(50 * size, calls(run, 50, 1))
  return {
    push: each(async () => await queue.push(value)),
    'pop and ack': each(async () => await (await queue.pop())[0].ack())
  }
}

const machine: Story = ({ node, size, value, encryptionKey }) => {
  let values: Uint8Array[] = []
  const list: StateMachine = {
    apply: commands => commands.map(({ data }) => new Uint8Array(Math.min(1, values.push(data.slice())))),
    async * snapshot () { yield * values.slice() },
    restore: async source => { values = await Array.fromAsync(source) }
  }
  let cluster: Cluster
  return {
    join: once(1, async () => {
      cluster = await node.join('/raft/machine', { bootstrap: { mode: 'force' }, machine: list, ...keyOption(encryptionKey) })
      await cluster.ready()
    }),
    apply: calls(async () => await cluster.apply(value()), size),
    backup: once(size, async () => await drain(cluster.backup()))
  }
}

export const OTHERS: Stories = {
  'keys through a client': [client, 5_000],
  'observers and listeners': [audience, 100],
  'elements of a JSON item': [jsonItems, 500],
  'commands of a state machine': [machine, 5_000]
}
