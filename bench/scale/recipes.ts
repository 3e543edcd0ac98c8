import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { generateEncryptionKey } from '../../src/index.js'
import { CALLS, calls, drain, nameOf, once } from './story.js'
import type { Stories, Story } from './story.js'
import type { Cluster } from '../../src/index.js'

const JOB = { schedule: '0 0 1 1 *', delivery: 'at-least-once' } as const

const jobs: Story = ({ cluster: { cron }, cluster, size, value, stack }) => {
  let ran = (): void => {}
  return {
    add: calls(async n => await cron.add({ name: nameOf(n), ...JOB, data: value() }), size),
    list: async () => (await cron.list()).length,
    'get and update': calls(async n => await cron.get(nameOf(n % size)).then(async () => await cron.update(nameOf(n % size), { data: value() }))),
    'pause, resume and rewind': calls(async n => { for (const call of [cron.pause, cron.resume, cron.rewind]) await call.call(cron, nameOf(n % size)) }),
    run: calls(async n => stack.use(await cron.run(nameOf(n), () => { ran() }, { ttl: '1h' })), size),
    trigger: calls(async n => await Promise.all([new Promise<void>(resolve => { ran = resolve }), cron.trigger(nameOf(n))]), CALLS / 2, 1),
    stats: calls(() => cluster.stats()),
    remove: calls(async n => await cron.remove(nameOf(n)), size)
  }
}

const runs: Story = ({ cluster: { cron }, size, stack }) => {
  let ran = (): void => {}
  return {
    'trigger and run': async () => {
      await cron.add({ name: 'job', ...JOB, overlap: 'allow', history: size })
      stack.use(await cron.run('job', () => { ran() }))
      return await calls(async () => await Promise.all([new Promise<void>(resolve => { ran = resolve }), cron.trigger('job')]), size, 1)()
    },
    'get and the last ten runs': calls(async () => await Promise.all([cron.get('job'), cron.history('job', { limit: 10 })])),
    history: async () => (await cron.history('job', { limit: size })).length,
    remove: once(size, async () => await cron.remove('job'))
  }
}

const settings: Story = ({ cluster, size, value }) => {
  const config = cluster.config('project')
  return {
    create: calls(async n => await config.create(nameOf(n), value()), size),
    list: async () => (await config.list()).entries.length,
    watch: async () => await drain(await config.watch({ revision: 1 }), size / 2),
    'get and update': calls(async n => await config.get(nameOf(n)).then(async () => await config.update(nameOf(n), value(), { expectedVersion: 1 }))),
    batch: once(size / 10, async () => await config.batch(Array.from({ length: size / 10 }, (_, n) => ({ type: 'create', key: `new/${n}`, value: value() })))),
    delete: calls(async n => await config.delete(nameOf(n)))
  }
}

const versions: Story = ({ cluster, size, value }) => {
  const config = cluster.config('project', { history: size })
  return {
    update: calls(async n => n === 0 ? await config.create('key', value()) : await config.update('key', value(), { expectedVersion: n }), size, 1),
    'getVersion, list and the last ten': calls(async n => await Promise.all([config.getVersion('key', 1 + n % size), config.list(), config.history('key', { limit: 10 })])),
    history: async () => (await config.history('key', { limit: size })).length,
    'update with a shorter history': once(size, async () => await cluster.config('project', { history: 1 }).update('key', value(), { expectedVersion: size }))
  }
}

const logs: Story = ({ cluster, size, value }) => {
  const log = cluster.eventLog('log', { retain: size })
  return {
    'append to a log each': calls(async n => await cluster.eventLog(nameOf(n)).append(value()), size),
    'append with retain': calls(async () => await log.append(value()), 2 * size),
    count: calls(async () => await log.count()),
    read: async () => (await log.read()).length,
    emit: calls(async () => await log.emit(value()))
  }
}

const newPeer = async (): Promise<string> => peerIdFromPrivateKey(await generateKeyPair('Ed25519')).toString()

const roles: Story = ({ node, size, value, encryptionKey = generateEncryptionKey() }) => {
  const peers: string[] = []
  let cluster: Cluster
  return {
    join: once(1, async () => {
      cluster = await node.join('/raft/roles', { bootstrap: { mode: 'force' }, encryptionKey, admission: 'allow-list' })
      await cluster.ready()
    }),
    setRole: calls(async n => await cluster.setRole(await newPeer(), 'read', { prefix: `${n}/` }), size, 1),
    authorize: calls(async n => await cluster.authorize(peers[n] = await newPeer()), size / 4, 1),
    set: calls(async n => await cluster.set(nameOf(n), value())),
    stats: calls(() => cluster.stats()),
    policy: once(CALLS * size, calls(() => cluster.policy())),
    deauthorize: calls(async n => await cluster.deauthorize(peers[n]), size / 4, 1)
  }
}

export const RECIPES: Stories = {
  'many cron jobs': [jobs, 200],
  'runs of a cron job': [runs, 30],
  'keys of a configuration': [settings, 1_000],
  'versions of a configuration': [versions, 100],
  'many logs, and a full one': [logs, 1_000],
  roles: [roles, 40]
}
