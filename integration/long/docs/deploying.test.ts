import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { rm, writeFile } from 'node:fs/promises'
import { connect } from 'node:net'
import { join } from 'node:path'
import { afterEach, expect, it, vi } from 'vitest'
import { findFreePorts } from '../../../examples/shared/free-ports.js'
import { killPrograms, start } from '../../api/readme-programs.js'
import { runCli } from '../../support/cli-process.js'
import { LocalNodes } from '../../support/local-nodes.js'
import { readApps, readPage, toJavaScript, writeShop } from './shop-project.js'

const WAIT = { timeout: 90_000, interval: 100 }
const BOTH = '/raft/shop,/raft/audit'
/** The reader's own work. It ends a moment after the process has got SIGTERM. */
const SHIP = `async function ship (id, signal) {
  console.log('shipping', id)
  await new Promise(resolve => process.once('SIGTERM', () => setTimeout(resolve, 300)))
  signal.throwIfAborted()
  console.log('shipped', id)
}`

afterEach(async () => {
  await killPrograms()
  vi.unstubAllEnvs()
})

it('replaces the processes of the page on deploying by probes and SIGTERM alone, and finishes each item once', async () => {
  await using nodes = await LocalNodes.start([])
  const { directory } = nodes
  await writeShop(directory, (await readPage('tutorial.md')).replace(/^async function ship [^]*?^\}$/m, SHIP))
  const page = await readPage('troubleshooting.md')
  const code = toJavaScript((await readApps())[0])
    .replace('listen(Number(PORT))', "listen(0, '127.0.0.1', () => console.log('probes', probes.address().port))")
    .replace('listen(Number(SHOP_PORT))', "listen(0, '127.0.0.1', () => console.log('customers', server.address().port))")
  await writeFile(join(directory, 'app.mjs'), code)
  const first = await findFreePorts()
  const peers = [1, 2, 3].map(i => `127.0.0.1:${first + i}`)
  const encryptionKey = randomBytes(32).toString('base64')
  const run = async (listen: string, disk: number, FOUND = ''): Promise<ReturnType<typeof start> & { probe: (path: string) => Promise<number> }> => {
    const env = { DATA_DIR: `data-${disk}`, LISTEN: listen, PEERS: peers.join(','), KEY: encryptionKey, FOUND }
    for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value)
    const program = start(directory, 'node app.mjs')
    const [, port] = await program.until(/probes (\d+)/)
    return { ...program, probe: async path => (await fetch(`http://127.0.0.1:${port}${path}`)).status }
  }
  type App = Awaited<ReturnType<typeof run>>
  const untilReady = async (app: App): Promise<void> => await vi.waitFor(async () => { expect(await app.probe('/ready')).toBe(200) }, WAIT)
  const terminate = async (app: App): Promise<void> => {
    app.child.kill('SIGTERM')
    expect(await app.exit).toEqual([0, null])
  }

  const alone = await run(peers[0], 0, BOTH)
  await alone.until(/RAFTMESH_WAITING/)
  expect([await alone.probe('/ready'), await alone.probe('/health')]).toEqual([503, 200])
  await terminate(alone)

  // The first deploy lacks FOUND. The page on troubleshooting quotes the warning, and says to restart with it.
  const forgetful = [await run(peers[0], 1), await run(peers[1], 2), await run(peers[2], 3)]
  const warnings = await Promise.all(forgetful.map(async ({ until }) => (await until(/.*RAFTMESH_WAITING.*/))[0]))
  expect(warnings.join('\n')).toContain(/may found the group: `(.+?)`/.exec(page)![1])
  expect(await Promise.all(forgetful.map(async ({ probe }) => await probe('/ready')))).toEqual([503, 503, 503])
  await Promise.all(forgetful.map(terminate))

  // A replica that has left one namespace must go on running, so that it can leave the other.
  const scaled = [await run(peers[0], 5, BOTH), await run(peers[1], 6, BOTH), await run(peers[2], 7, BOTH)]
  await writeFile(join(directory, 'shop.key'), encryptionKey, { mode: 0o600 })
  const reach = ['--data', join(directory, 'data-7'), '--key-file', join(directory, 'shop.key')]
  await Promise.all(scaled.map(untilReady))
  const passes = async (...args: string[]): Promise<void> => { expect(await runCli([...args, ...reach])).toMatchObject({ code: 0 }) }
  await passes('ready')
  await passes('leave', '/raft/shop')
  await vi.waitFor(async () => { expect(await scaled[2].probe('/ready'), 'it takes no orders any more').toBe(503) }, WAIT)
  await passes('leave', '/raft/audit')
  expect(await scaled[2].probe('/health')).toBe(200)
  await Promise.all(scaled.map(terminate))

  const apps = [await run(peers[0], 1, BOTH), await run(peers[1], 2, BOTH), await run(peers[2], 3, BOTH)]
  await Promise.all(apps.map(untilReady))
  const client = (await nodes.add('client', { dataDir: undefined, bootstrap: peers })).client('/raft/shop', { encryptionKey })
  const queue = client.json().queue('orders')
  for (const id of [1, 2, 3, 4]) await queue.push({ id })
  const taken = await Promise.all(apps.map(async ({ until }) => (await until(/shipping (\d+)/))[1]))

  // A connection that is never idle, like those of a busy proxy.
  const busy = connect(Number((await apps[0].until(/customers (\d+)/))[1]), '127.0.0.1')
  busy.write('PUT /busy HTTP/1.1\r\nHost: shop\r\nContent-Length: 1\r\n\r\n')
  await once(busy, 'data')
  const stopping = terminate(apps[0])
  await vi.waitFor(async () => { expect(await apps[0].probe('/ready')).toBe(503) }, WAIT)
  await stopping
  await apps[0].until(new RegExp(`shipped ${taken[0]}`))
  const fresh = await run(peers[0], 4)
  await untilReady(fresh)
  const [, last] = await fresh.until(/shipping (\d+)/)
  expect(new Set([...taken, last]).size).toBe(4)
  await client.ready()
  await terminate(apps[1])
  await vi.waitFor(async () => { expect(await queue.counts()).toMatchObject({ ready: 0, taken: 2 }) }, WAIT)
  await terminate(apps[2])

  await rm(join(directory, 'data-4'), { recursive: true })
  await fresh.until(/RAFTMESH_DATA_DIRECTORY/)
  const [, rescue] = await fresh.until(/Commands reach this node with --data (\S+)/)
  expect((await runCli(['status', '/raft/shop', '--data', rescue])).err).toMatch(/key/)
  expect([await fresh.probe('/ready'), await fresh.probe('/health')]).toEqual([503, 200])
}, 240_000)
