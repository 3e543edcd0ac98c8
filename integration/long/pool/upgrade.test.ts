import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { expect, it, onTestFinished } from 'vitest'
import { builtCheckout, hasCheckout, SET_5_RELEASE } from '../../../test/compatibility/old-version.js'
import { CliNode } from '../../support/cli-process.js'
import type { CliPlace } from '../../support/cli-process.js'
import type { PoolStatus } from '../../../src/index.js'

const POOL = '/raft/tenants'
const NODES = ['a', 'b', 'c']
const WAIT = { timeout: 90_000, interval: 200 }

interface Node { readonly cli: CliNode, readonly address: string, readonly url: string }

it(`a pool of ${SET_5_RELEASE} is upgraded node by node under writes, and then restores a tenant`, async ({ skip }) => {
  if (!await hasCheckout(SET_5_RELEASE)) skip(`This test needs git, and a clone that has ${SET_5_RELEASE}`)
  const directory = await mkdtemp(join(tmpdir(), 'raftmesh-pool-upgrade-'))
  const started: CliNode[] = []
  const writing = new AbortController()
  onTestFinished(async () => {
    writing.abort()
    await Promise.all(started.map(async cli => { await cli.kill() }))
    await rm(directory, { recursive: true })
  })
  const checkout = await builtCheckout(SET_5_RELEASE)
  const old = { main: join(checkout, 'dist/src/cli/main.js') }
  const nodes = new Map<string, Node>()
  const at = (name: string): Node => nodes.get(name) as Node

  async function start (name: string, place?: CliPlace): Promise<void> {
    const cli = new CliNode(join(directory, name), ['--pool', POOL, '--name', name, '--expect', '3', '--http', '127.0.0.1:0', '--http-admin',
      ...place === old ? [] : ['--no-secret'], ...[...nodes.values()].flatMap(({ address }) => ['--join', address])], place)
    started.push(cli)
    const [address] = await cli.addresses()
    const { url } = await cli.until(({ event }) => event === 'http')
    nodes.set(name, { cli, address, url: (url as string).replace(/\/$/, '') })
  }

  async function run (name: string, ...args: string[]): Promise<string> {
    const { code, out, err } = await at(name).cli.run(...args)
    expect(code, `${args.join(' ')} on ${name}: ${err}`).toBe(0)
    return out
  }

  const statusAt = async (name: string): Promise<Partial<PoolStatus>> => await (await fetch(`${at(name).url}/v1/pool`)).json() as PoolStatus
  const keyAt = ({ url }: Node, tenant: string, key: string): string => `${url}/v1/kv/${key}?ns=${POOL}/${tenant}`

  /** The keys whose writes were acknowledged, by tenant. */
  const written = new Map<string, string[]>()
  const writers: Array<Promise<void>> = []

  /** Creates a tenant through a node, and writes to it through each node in turn. */
  async function create (name: string, tenant: string): Promise<void> {
    await run(name, 'pool', 'create', POOL, tenant)
    const keys: string[] = []
    written.set(tenant, keys)
    writers.push((async () => {
      for (let i = 0; !writing.signal.aborted; i++) {
        const [key, node] = [`key${i}`, [...nodes.values()][i % nodes.size]]
        // A node that stops breaks its connections.
        const response = await fetch(keyAt(node, tenant, key), { method: 'PUT', body: key }).catch(() => undefined)
        if (response?.ok === true) keys.push(key)
        await response?.body?.cancel()
        await pause(200)
      }
    })())
  }

  async function expectProgress (): Promise<void> {
    await Promise.all([...written.values()].map(async keys => { await expect.poll(() => keys.length, WAIT).toBeGreaterThan(keys.length + 5) }))
  }

  await start('a', old)
  await Promise.all(['b', 'c'].map(async name => { await start(name, old) }))
  await expect.poll(async () => (await statusAt('a')).nodes?.length, WAIT).toBe(3)
  await create('a', 'anna')
  await expectProgress()

  for (const [i, name] of NODES.entries()) {
    const { cli } = at(name)
    nodes.delete(name)
    // `b` stops cleanly. The others are killed, so that the new version has to replay the old one's log.
    cli.signal(name === 'b' ? 'SIGTERM' : 'SIGKILL')
    await cli.exit
    await start(name)
    await run(name, 'ready', POOL, '--timeout', '90s')
    // The next node is an old one, except in the last round.
    const next = NODES[(i + 1) % NODES.length]
    await create(name, `after-${name}`)
    await run(next, 'pool', 'create', POOL, 'brief')
    await run(name, 'pool', 'rm', POOL, 'brief', '--yes')
    // A node asks itself to found the names that it creates. The older nodes must get their copies nevertheless.
    const created = await fetch(`${at(name).url}/v1/pool/namespaces/own`, { method: 'PUT' })
    expect(created.ok, await created.text()).toBe(true)
    await run(name, 'pool', 'rm', POOL, 'own', '--yes')
    await expectProgress()
  }

  writing.abort()
  await Promise.all(writers)
  for (const [tenant, keys] of written) {
    expect(await Promise.all(keys.map(async key => await (await fetch(keyAt(at('b'), tenant, key))).text()))).toEqual(keys)
  }
  await expect.poll(async () => await statusAt('a'), WAIT).toMatchObject({ namespaces: written.size, lackingCount: 0, moveCount: 0, alarms: [] })
  await run('a', 'safe-to-stop')

  const [anna, backups] = [`${POOL}/anna`, join(directory, 'backups')]
  await run('a', 'set', anna, 'plan', 'free')
  await run('b', 'backup', anna, '--to', backups)
  await run('a', 'set', anna, 'plan', 'pro')
  await run('c', 'pool', 'restore', POOL, '--name', 'anna', '--from', backups, '--replace')
  await expect.poll(async () => await (await fetch(keyAt(at('a'), 'anna', 'plan'))).text(), WAIT).toBe('free')
  await run('a', 'ready', POOL, '--timeout', '90s')
}, 20 * 60_000)
