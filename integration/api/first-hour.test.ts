/** The first steps of a new user, as the README and the guides show them. */
import { execFile } from 'node:child_process'
import { symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { inspect, promisify } from 'node:util'
import { afterEach, expect, it, vi } from 'vitest'
import { EncryptionKeyError, generateEncryptionKey, KeyRing } from '../../src/index.js'
import { KINDS } from '../../test/docs/either-kind.js'
import { ALONE, Nodes, SECRET } from '../kinds/kinds.js'
import { readPage, writeTutorialFiles } from '../long/docs/shop-project.js'
import { directory, root, useLinkedProject } from './linked-project.js'
import { checkReadme, firstProgram, start } from './readme-programs.js'

useLinkedProject()
afterEach(() => { vi.unstubAllEnvs() })

it('the program of the README ships its order, and ends at Ctrl-C', async () => { await checkReadme(directory) })

it('the tsconfig.json of the guide compiles a fenced transaction on a typed view', async () => {
  await symlink(join(root, 'node_modules/@types'), join(directory, 'node_modules/@types'))
  await writeFile(join(directory, 'package.json'), '{ "type": "module" }')
  await writeFile(join(directory, 'tsconfig.json'), /^## TypeScript$[^]*?^```json\n([^]*?)^```$/m.exec(await readPage('guide/installing.md'))?.[1] ?? '')
  await writeFile(join(directory, 'app.ts'), `
    import { spawnNode } from 'raftmesh/spawn'
    await using node = await spawnNode({ dataDir: './data' })
    const cluster = await node.join('/raft/shop')
    await using lock = await cluster.lock('setup')
    await cluster.json<number>().txn({ compare: [lock.fence()], then: [{ type: 'set', key: 'stock', value: 100 }] })
    await cluster.txn({ compare: [lock.fence()], then: [] })
    // @ts-expect-error the view has numbers
    await cluster.json<number>().txn({ compare: [{ key: 'stock', value: true }], then: [] })`)
  const { stdout } = await promisify(execFile)(join(root, 'node_modules/.bin/tsc'), ['--noEmit'], { cwd: directory }).catch((error: { stdout: string }) => error)
  expect(stdout).toBe('')
})

it.each([['1', /filled the stock/], ['', /bootstrap\.expect/]])('the program of the page on deploying with REPLICAS=%j prints %s', async (REPLICAS, text) => {
  await writeTutorialFiles(directory, await readPage('tutorial.md'))
  await writeFile(join(directory, 'app.mjs'), firstProgram(await readPage('guide/deploying.md')).replaceAll(/listen\(Number\(\w+\)\)/g, "listen(0, '127.0.0.1')"))
  for (const [name, value] of Object.entries({ REPLICAS, LISTEN: '127.0.0.1:0', KEY: generateEncryptionKey() })) vi.stubEnv(name, value)
  expect((await start(directory, 'node app.mjs').until(new RegExp(`.*(filled the stock|Error: .*).*`)))[0]).toMatch(text)
})

it.each(KINDS)('the objects of %s print a short summary without a secret', async kind => {
  await using nodes = await Nodes.create()
  const node = await nodes.add(kind, 'a')
  const cluster = await node.join('/raft/shop', ALONE)
  await cluster.ready()
  const objects = [
    node, cluster, node.client('/raft/shop', { operatorToken: SECRET, peers: node.addresses() }), cluster.queue('q'), cluster.cron, await cluster.lock('lock'),
    await cluster.lease({ ttl: 60_000 }), await cluster.session(), await cluster.watch({ prefix: 'a' }), await cluster.election('e').campaign('a'),
    cluster.config('app'), cluster.eventLog('events'), await cluster.cron.run('job', async () => {})
  ]
  const texts = objects.map(object => inspect(object, { depth: Infinity, breakLength: Infinity }))
  expect(texts.filter(text => text.length > 150 || text.includes(SECRET))).toEqual([])
  expect(texts[1]).toBe("Cluster { namespace: '/raft/shop', state: 'leader' }")
})

it.each(['secret', 'pass word', ['a'], {}])('the key %j is refused with the remedy', key => {
  expect(() => new KeyRing(key as string)).toThrow(EncryptionKeyError)
  expect(() => new KeyRing(key as string)).toThrow('raftmesh keygen')
})
