import { execFile } from 'node:child_process'
import { mkdtemp, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { findFreePorts } from '../../../examples/shared/free-ports.js'
import { KINDS, withKind } from '../../../test/docs/either-kind.js'
import { filesOf } from '../../../test/docs/page-files.js'
import { checkClient, checkQuickStart, killPrograms, start, withPorts } from '../../api/readme-programs.js'
import { CLI, compile, readApps, readPage, toJavaScript, writeShop } from './shop-project.js'
import type { Kind } from '../../../test/docs/either-kind.js'

const WAIT = { timeout: 60_000, interval: 500 }
const NAMESPACES = ['/raft/shop', '/raft/audit']
const [deploying, monitoring, backups] = await Promise.all(['deploying', 'monitoring', 'backups'].map(async name => await readPage(`guide/${name}.md`)))

let project: string
/** The ports of the replicas are above this one. */
let port: number

beforeEach(async () => {
  project = await mkdtemp(join(tmpdir(), 'raftmesh-production-'))
  port = await findFreePorts()
  await writeShop(project, await readPage('tutorial.md'))
})
afterEach(async () => {
  await killPrograms()
  vi.unstubAllEnvs()
  await rm(project, { recursive: true })
})

/** Returns the block of shell commands that contains a text. */
function commands (page: string, text: string): string {
  const block = [...page.matchAll(/^ *```sh\n([^]*?)^ *```$/mg)].find(([, code]) => code.includes(text))?.[1]
  if (block === undefined) throw new Error(`No block has "${text}"`)
  return block
}

/** Runs commands as on the first machine, and resolves with their output. */
async function run (script: string): Promise<string> {
  const local = script
    .replaceAll('npx raftmesh', `'${process.execPath}' '${CLI}'`)
    .replaceAll('/var/lib/shop', 'data-1')
    .replaceAll('/mnt/backups', 'backups')
    .replace('DNS:node1', 'IP:127.0.0.1')
    .replace('node1:9464', `127.0.0.1:${port + 11}`)
  return (await promisify(execFile)('bash', ['-e', '-c', local], { cwd: project })).stdout
}

/** Writes the program of the page on deploying, with the changes of the next two pages, for loopback. */
async function writeApp (kind: Kind): Promise<void> {
  const app = withKind((await readApps())[2], kind)
    .replace('listen(Number(PORT))', "listen(0, '127.0.0.1', () => console.log('probes', probes.address().port))")
    .replace('listen(Number(SHOP_PORT))', "listen(Number(SHOP_PORT), '127.0.0.1')")
    .replace("host: '0.0.0.0'", "host: '127.0.0.1'")
    .replace('port: 9464', 'port: Number(process.env.METRICS_PORT)')
  await writeFile(join(project, 'app.mjs'), toJavaScript(app))
}

function startReplica (number: number): ReturnType<typeof start> {
  const env = { DATA_DIR: `data-${number}`, LISTEN: `127.0.0.1:${port + number}`, SHOP_PORT: port + 5 + number, METRICS_PORT: port + 10 + number }
  for (const [name, value] of Object.entries(env)) vi.stubEnv(name, String(value))
  return start(project, 'node app.mjs')
}

async function order (replica: number, id: number): Promise<number> {
  return (await fetch(`http://127.0.0.1:${port + 5 + replica}/orders/${id}`, { method: 'PUT' })).status
}

async function terminate ({ child, exit }: ReturnType<typeof start>): Promise<void> {
  child.kill('SIGTERM')
  expect(await exit).toEqual([0, null])
}

it('follows the five pages in one folder, and their final program runs alone on a laptop', async () => {
  await checkQuickStart(project, 'createNode', port)

  // The tutorial continues with the data of the quick start, and its client still works.
  const tutorial = withPorts(await readPage('tutorial.md'), port)
  expect(await compile(project, filesOf(tutorial))).toBe('')
  const shops = [...tutorial.matchAll(/^node app\.mjs .*$/mg)].map(([line]) => start(project, line))
  await Promise.all(shops.map(async ({ until }) => await until(/^running$/m)))
  expect(await run(withPorts(commands(await readPage('guide/quick-start.md'), 'raftmesh get'), port))).toMatch(/hello\n$/)
  await checkClient(project)
  await Promise.all(shops.map(terminate))

  await writeApp('spawnNode')
  await run(commands(deploying, 'keygen') + commands(monitoring, 'openssl'))
  const settings = await run(withPorts(commands(deploying, 'REPLICAS=1'), port).replace('node app.mjs', 'env'))
  for (const [, name, value] of settings.matchAll(/^(FOUND|REPLICAS|DATA_DIR|LISTEN|KEY)=(.*)$/mg)) vi.stubEnv(name, value)
  vi.stubEnv('SHOP_PORT', String(port + 6))
  vi.stubEnv('METRICS_PORT', String(port + 11))
  const laptop = start(project, 'node app.mjs')
  const [, probes] = await laptop.until(/probes (\d+)/)
  await laptop.until(/reported at/)
  await vi.waitFor(async () => { expect((await fetch(`http://127.0.0.1:${probes}/ready`)).status).toBe(200) }, WAIT)
  // The preStop hook must not take a missing check for a passed one.
  expect((await fetch(`http://127.0.0.1:${probes}/safe-to-stop`)).status).toBe(404)
  expect(await order(1, 17)).toBe(200)
  await laptop.until(/shipping 17/)
  await checkClient(project)
  expect(await run('npx raftmesh keys /raft/audit --data ./laptop-data --key-file shop.key')).toMatch(/^started\//)
  const metrics = await run(commands(monitoring, 'curl'))
  for (const namespace of NAMESPACES) expect(metrics).toContain(`raft_fault_tolerance{namespace="${namespace}"} 0`)
  await terminate(laptop)
}, 300_000)

it.each(KINDS)('deploys, watches, backs up and restores the shop with the commands of the manual, and %s', async kind => {
  await writeApp(kind)
  await run(commands(deploying, 'keygen') + commands(monitoring, 'openssl'))
  vi.stubEnv('KEY', (await readFile(join(project, 'shop.key'), 'utf8')).trim())
  vi.stubEnv('PEERS', [1, 2, 3].map(number => `127.0.0.1:${port + number}`).join(','))
  vi.stubEnv('RAFTMESH_DATA', 'data-1')
  vi.stubEnv('RAFTMESH_KEY_FILE', 'shop.key')
  vi.stubEnv('BACKUP_TO', (await run(`${commands(backups, 'BACKUP_TO')}echo $BACKUP_TO`)).trim())
  vi.stubEnv('FOUND', /^FOUND=(\S+) node app\.mjs/m.exec(deploying)![1])
  const replicas = [1, 2, 3].map(startReplica)
  vi.stubEnv('FOUND', undefined)
  await Promise.any(replicas.map(async ({ until }) => await until(/reported at/)))
  expect(await run(commands(deploying, 'raftmesh ready'))).toMatch(/may fail +1 voters/)
  expect(await order(2, 17)).toBe(200)

  expect(await run(commands(monitoring, 'curl'))).toContain('raft_fault_tolerance{namespace="/raft/shop"} 1')

  for (const namespace of NAMESPACES) {
    await vi.waitFor(async () => { expect(await run('npx raftmesh backup ls --from /mnt/backups')).toContain(namespace) }, WAIT)
  }
  await run(commands(backups, 'backup verify'))
  expect(await order(2, 18)).toBe(200)

  const [restore, startDrill] = commands(backups, '--source').split('\n')
  await run(restore)
  const drill = start(project, startDrill.replace('npx raftmesh', 'node node_modules/raftmesh/dist/src/cli/main.js'))
  await drill.until(/leader/)
  expect(await run(commands(backups, 'raftmesh get'))).toBe('99\norders/17\n')
  await terminate(drill)

  await Promise.all(replicas.map(terminate))
  for (const number of [1, 2, 3]) await rename(join(project, `data-${number}`), join(project, `old-${number}`))
  await run(commands(await readPage('operating/restoring.md'), 'raftmesh restore'))
  await startReplica(1).until(/reported at/)
  for (const number of [2, 3]) startReplica(number)
  await vi.waitFor(async () => { expect(await run(commands(deploying, 'raftmesh ready'))).toMatch(/may fail +1 voters/) }, WAIT)
  expect(await order(3, 19)).toBe(200)
  expect(await run('npx raftmesh keys /raft/shop --prefix orders/')).toBe('orders/17\norders/19\n')
}, 300_000)
