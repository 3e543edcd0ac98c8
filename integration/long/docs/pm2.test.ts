/** Runs docs/operating/pm2.md with the real PM2, which it installs. */
import { mkdir, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import { findFreePorts } from '../../../examples/shared/free-ports.js'
import { createNode } from '../../../src/index.js'
import { KINDS, withKind } from '../../../test/docs/either-kind.js'
import { stopPm2AfterTest } from '../../support/pm2.js'
import { runInProject } from '../../support/projects.js'
import { readPage, writeShop } from './shop-project.js'

const WAIT = { timeout: 120_000, interval: 500 }
/** Lets the test see which processes have a node that works. */
const REPORT = '\nawait cluster.set(`workers/${worker}`, String(process.pid))\n'

interface Worker { pid: number, pm2_env: { status: string, NODE_APP_INSTANCE: number } }

let tools: string
let project: string
const pm2Path = (): string => join(tools, 'node_modules/.bin/pm2')
const pm2 = async (...args: string[]): Promise<string> => await runInProject(project, pm2Path(), ...args)
const workers = async (): Promise<Worker[]> => (JSON.parse(await pm2('jlist')) as Worker[]).sort((a, b) => a.pm2_env.NODE_APP_INSTANCE - b.pm2_env.NODE_APP_INSTANCE)

beforeAll(async () => {
  tools = await mkdtemp(join(tmpdir(), 'raftmesh-pm2-'))
  await runInProject(tools, 'npm', 'install', '--prefix', tools, 'pm2@7')
}, 600_000)
afterAll(async () => { await rm(tools, { recursive: true, force: true }) })

/** Starts the program of the manual after `edit`. Returns its addresses, and the arguments of the command that reloads it. */
async function startShop (edit: (code: string) => string): Promise<{ peers: string[], reload: string[] }> {
  const section = await readPage('operating/pm2.md')
  const first = await findFreePorts()
  project = join(tools, String(first))
  await mkdir(project)
  await writeShop(project, edit(section.replace("'4001'", `'${first}'`).replace(/^const cluster = .*$/m, line => line + REPORT)))
  const home = join(project, 'pm2')
  vi.stubEnv('PM2_HOME', home)
  stopPm2AfterTest(pm2Path(), { PM2_HOME: home })
  const [start, reload] = [...section.matchAll(/^pm2 (.*)$/mg)].map(([, line]) => line.split(' '))
  await pm2(...start)
  return { peers: [0, 1, 2].map(i => `127.0.0.1:${first + i}`), reload }
}

it.each(KINDS)('pm2 reload replaces every worker of %s, and the group takes writes meanwhile', async kind => {
  const { peers, reload } = await startShop(code => withKind(code, kind))
  await using node = await createNode({ bootstrap: peers })
  const client = node.client('/raft/shop')
  const untilAllWork = async (): Promise<number[]> => await vi.waitFor(async () => {
    const pids = (await workers()).map(({ pid }) => pid)
    expect(await Promise.all([0, 1, 2].map(async i => Number(await client.getText(`workers/${i}`))))).toEqual(pids)
    return pids
  }, WAIT)
  const before = await untilAllWork()
  await client.ready()

  await using session = await client.session()
  const state = { isReloading: true, writes: 0 }
  const reloaded = pm2(...reload).finally(() => { state.isReloading = false })
  while (state.isReloading) expect((await session.increment('writes')).value).toBe(++state.writes)
  await reloaded
  expect((await untilAllWork()).filter(pid => before.includes(pid))).toEqual([])
})

it('PM2 restarts a worker whose node was refused its directory, and does not show it as online without a node', async () => {
  const { peers } = await startShop(code => code.replace(", waitForDataDir: '60s'", ''))
  await using node = await createNode({ bootstrap: peers })
  const client = node.client('/raft/shop')
  await client.ready()
  await pm2('reload', '0')
  await vi.waitFor(async () => {
    const [{ pid, pm2_env: { status } }] = await workers()
    expect(status === 'errored' || Number(await client.getText('workers/0')) === pid).toBe(true)
  }, WAIT)
  expect(await pm2('logs', '0', '--nostream', '--lines', '500')).toContain('Another node is using the data directory')
})
