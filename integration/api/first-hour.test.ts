// @module-tag release
/** The first steps of a new user, as the README and the guides show them. */
import { once } from 'node:events'
import { mkdtemp, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterEach, expect, it, vi } from 'vitest'
import { findFreePorts } from '../../examples/shared/free-ports.js'
import { EncryptionKeyError, generateEncryptionKey, KeyRing } from '../../src/index.js'
import { KINDS, withKind } from '../../test/docs/either-kind.js'
import { blocksOf, filesOf } from '../../test/docs/page-files.js'
import { compile, readApps, readPage, toJavaScript, writeTutorialFiles } from '../long/docs/shop-project.js'
import { directory, useLinkedProject } from './linked-project.js'
import { checkReadme, firstProgram, readme, start, withPorts } from './readme-programs.js'

useLinkedProject()
afterEach(() => { vi.unstubAllEnvs() })

it.each(['SIGINT', 'SIGTERM'] as const)('two processes of the README share its orders, and end at %s', async signal => {
  await checkReadme(directory, signal)
})

it('a process of the README finishes its cron run at SIGTERM, and the job goes on after the restart', async () => {
  const page = withPorts(await readme(), await findFreePorts())
  // The run lasts until the signal has come, as when `node --watch` restarts the program in the middle of one.
  const slowRun = `if (!process.env.IS_RESTARTED) {
    const signalled = new Promise(resolve => process.once('SIGTERM', resolve))
    console.log('run began')
    await signalled
    await sleep(100)
  }
  $&
  console.log('run ended')`
  await writeFile(join(directory, 'app.mjs'), firstProgram(page).replace('await orders.push(tick.toLocaleTimeString())', slowRun))
  const lines = [...page.match(/^node app\.mjs .*$/mg) ?? []]
  const programs = lines.map(line => start(directory, line))
  const running = await Promise.any(programs.map(async ({ until }, i) => await until(/run began/).then(() => i)))

  const closed = once(programs[running].child, 'close')
  programs[running].child.kill('SIGTERM')
  expect(await closed).toEqual([0, null])
  await programs[running].until(/run ended/)

  vi.stubEnv('IS_RESTARTED', 'yes')
  await Promise.any([start(directory, lines[running]).until(/run ended/), programs[1 - running].until(/run began/)])
})

it('the four uses of the README run as printed', async () => {
  const [, uses] = /^## Four main uses\n\n```ts\n([^]*?)^```$/m.exec(await readme()) ?? expect.fail('The README does not show the four uses')
  const app = `
    import { createNode, generateEncryptionKey } from 'raftmesh'
    const KEY = generateEncryptionKey()
    await using node = await createNode({ dataDir: './data' })
    ${uses}
    console.log(await orders.getText('order/1'), await jobs.getText('last-invoice'), (await jobs.cron.get('report'))?.name)`
  expect(await compile(directory, [['app.mts', app]])).toBe('')
  const program = start(directory, 'node app.mjs')
  await program.until(/^tea 1 report$/m)
  expect(await program.exit).toEqual([0, null])
})

it('the tsconfig.json of the guide compiles a fenced transaction on a typed view', async () => {
  const app = `
    import { spawnNode } from 'raftmesh/spawn'
    await using node = await spawnNode({ dataDir: './data' })
    const cluster = await node.join('/raft/shop')
    await using lock = await cluster.lock('setup')
    await cluster.json<number>().txn({ compare: [lock.fence()], then: [{ type: 'set', key: 'stock', value: 100 }] })
    await cluster.txn({ compare: [lock.fence()], then: [] })
    // @ts-expect-error the view has numbers
    await cluster.json<number>().txn({ compare: [{ key: 'stock', value: true }], then: [] })`
  expect(await compile(directory, [['app.mts', app]])).toBe('')
})

it.each(KINDS)('the tsconfig.json of the guide compiles every block of the first five pages, with typed views and %s', async kind => {
  const [quickStart, page] = await Promise.all(['guide/quick-start.md', 'tutorial.md'].map(async name => withKind(await readPage(name), kind)))
  const tutorial = blocksOf(page)
  const programs = [...blocksOf(quickStart), ...(await readApps()).map(app => withKind(app, kind))]
  expect([...programs, ...tutorial].flatMap(code => code.match(/\.json\(\)|(?:[:<]| as) ?any\b|@ts-/g) ?? [])).toEqual([])
  expect(await compile(directory, [...filesOf(page), ...programs.map((code, i): [string, string] => [`app-${i}.mts`, code])])).toBe('')
})

it.each([
  ['/raft/shop', '1', /filled the stock/],
  ['/raft/audit,/raft/shop', '1', /filled the stock/],
  ['/raft/shop', '', /Error: .*bootstrap\.expect/],
  ['', '1', /it waits for other nodes to found a group/],
  ['/raft/shopping', '1', /it waits for other nodes to found a group/]
])('the program of the page on deploying with FOUND=%j and REPLICAS=%j prints %s', async (FOUND, REPLICAS, text) => {
  await writeTutorialFiles(directory, await readPage('tutorial.md'))
  await writeFile(join(directory, 'app.mjs'), toJavaScript((await readApps())[0]).replaceAll(/listen\(Number\(\w+\)\)/g, "listen(0, '127.0.0.1')"))
  const env = { FOUND, REPLICAS, DATA_DIR: await mkdtemp(join(directory, 'laptop-data-')), LISTEN: '127.0.0.1:0', KEY: generateEncryptionKey() }
  for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value)
  // The program may first warn of /raft/audit, which it does not need for the stock.
  expect((await start(directory, 'node app.mjs').until(new RegExp(`.*(${text.source}|filled the stock|Error: ).*`)))[0]).toMatch(text)
})

it('the program of the page on deploying survives a restart of all replicas in which its first read times out', async () => {
  await writeTutorialFiles(directory, await readPage('tutorial.md'))
  // Without a timeout of its own, the first read would wait for two minutes.
  const code = toJavaScript((await readApps())[0]).replaceAll(/listen\(Number\(\w+\)\)/g, "listen(0, '127.0.0.1')")
    .replace('encryptionKey: KEY,', "$& timeouts: process.env.IS_HASTY ? { request: '500ms' } : {},")
  await writeFile(join(directory, 'app.mjs'), code)
  const [first, data, KEY] = [await findFreePorts(), await mkdtemp(join(directory, 'restart-')), generateEncryptionKey()]
  const peers = [0, 1].map(i => `127.0.0.1:${first + i}`)
  const run = (i: number, { FOUND = '', IS_HASTY = '' } = {}): ReturnType<typeof start> => {
    const env = { FOUND, IS_HASTY, KEY, REPLICAS: '2', DATA_DIR: join(data, String(i)), LISTEN: peers[i], PEERS: peers.join() }
    for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value)
    return start(directory, 'node app.mjs')
  }
  const founders = [0, 1].map(i => run(i, { FOUND: '/raft/shop' }))
  await Promise.any(founders.map(async ({ until }) => await until(/filled the stock/)))
  for (const { child } of founders) child.kill('SIGKILL')
  // The node's process has the same pipes, so they close when it has ended too.
  await Promise.all(founders.map(async ({ child }) => await once(child, 'close')))

  const stopped = run(0, { IS_HASTY: 'true' })
  await stopped.until(/The start is delayed/)
  stopped.child.kill('SIGTERM')
  expect(await stopped.exit, 'a replica that waits still ends in order').toEqual([0, null])

  const early = run(0, { IS_HASTY: 'true' })
  await early.until(/The start is delayed/)
  // This one runs no handlers, so the report can only come from the early one.
  await writeFile(join(directory, 'app.mjs'), code.replace(/^try \{[^]*/m, ''))
  run(1)
  await early.until(/reported at/)
}, 90_000)

it('the program of the page on deploying ends if its start fails for another reason', async () => {
  await writeTutorialFiles(directory, await readPage('tutorial.md'))
  await writeFile(join(directory, 'app.mjs'), toJavaScript((await readApps())[0])
    .replaceAll(/listen\(Number\(\w+\)\)/g, "listen(0, '127.0.0.1')").replace(/^try \{/m, "await cluster.set('stock', 'no JSON')\n$&"))
  const DATA_DIR = await mkdtemp(join(directory, 'laptop-data-'))
  const env = { FOUND: '/raft/shop', REPLICAS: '1', DATA_DIR, LISTEN: '127.0.0.1:0', KEY: generateEncryptionKey() }
  for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value)
  const program = start(directory, 'node app.mjs')
  await program.until(/InvalidValueError/)
  expect(await program.exit).toEqual([1, null])
})

it('the program of the page on deploying opens no directory of the project unless it is told to', async () => {
  const page = await readPage('guide/deploying.md')
  expect(blocksOf(page)[0]).toMatch(/DATA_DIR = '\//)
  expect(page).toMatch(/^FOUND=\S+ REPLICAS=1 DATA_DIR=\.\//m)
})

it.each(['secret', 'pass word', ['a'], {}])('the key %j is refused with the remedy', key => {
  expect(() => new KeyRing(key as string)).toThrow(EncryptionKeyError)
  expect(() => new KeyRing(key as string)).toThrow('raftmesh keygen')
})
