/** Applications with `spawnNode` as real programs of the built package, under signals and under the tools that start programs. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFile, cp, mkdir, mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { build } from 'vite'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { createNode } from '../../../src/index.js'
import type { ChildProcess } from 'node:child_process'

const root = fileURLToPath(new URL('../../..', import.meta.url))
const WAIT = { timeout: 60_000 }
const START = `
import { spawnNode } from 'raftmesh/spawn'
const node = await spawnNode({ dataDir: './data' })
const cluster = await node.join('/raft/shop', { bootstrap: { mode: 'force' } })
await cluster.set('a', '1')
`
const SERVE = `${START}
for (const signal of ['SIGINT', 'SIGTERM']) {
  process.on(signal, async () => {
    await cluster.set('last', signal)
    await node.shutdown()
    process.exit(0)
  })
}
console.log('child', node.pid)
`

let directory: string
const running: ChildProcess[] = []

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'raftmesh-spawn-'))
  await mkdir(join(directory, 'node_modules'))
  await symlink(root, join(directory, 'node_modules/raftmesh'))
})
afterEach(async () => {
  for (const { pid, exitCode, signalCode } of running.splice(0)) if (exitCode === null && signalCode === null) process.kill(-(pid as number), 'SIGKILL')
  await rm(directory, { recursive: true, force: true, maxRetries: 5 })
})

/** Starts a program in a process group of its own. `closed` also waits for its child, which shares its output. */
async function run (code: string, flags: string[] = [], env: object = {}): Promise<{
  pid: number, output: () => string, closed: Promise<unknown[]>, until: (text: RegExp) => Promise<string>
}> {
  await writeFile(join(directory, 'app.mjs'), code)
  const app = spawn(process.execPath, [...flags, 'app.mjs'], { cwd: directory, detached: true, env: { ...process.env, ...env } })
  running.push(app)
  let output = ''
  for (const stream of [app.stdout, app.stderr]) stream.on('data', text => { output += String(text) })
  const until = async (text: RegExp): Promise<string> => {
    await vi.waitFor(() => { expect(output).toMatch(text) }, WAIT)
    return text.exec(output)?.[1] ?? ''
  }
  return { pid: app.pid as number, output: () => output, closed: once(app, 'close'), until }
}

async function stored (key: string): Promise<string | undefined> {
  await using node = await createNode({ dataDir: join(directory, 'data') })
  return await (await node.join('/raft/shop', { bootstrap: { mode: 'force' } })).getText(key)
}

it.each(['SIGINT', 'SIGTERM'] as const)('serves the shutdown after %s to both processes', async signal => {
  const app = await run(SERVE)
  const child = Number(await app.until(/child (\d+)/))
  process.kill(child, signal)
  process.kill(-app.pid, signal)
  expect(await app.closed).toEqual([0, null])
  expect(await stored('last')).toBe(signal)
})

it.each([0, 200, 500, 1_000, 2_000, 4_000])('leaves no orphan and no locked directory after SIGKILL at %i ms', async ms => {
  const app = await run(SERVE)
  await pause(ms)
  process.kill(app.pid, 'SIGKILL')
  expect(await app.closed).toEqual([null, 'SIGKILL'])
  expect(await stored('last')).toBeUndefined()
})

it('ends by itself after stop, and has loaded neither libp2p nor LevelDB', async () => {
  const app = await run(`
    import { Session } from 'node:inspector'
    ${START}
    await (await cluster.lock('l')).release()
    await node.stop()
    const session = new Session()
    session.connect()
    session.on('Debugger.scriptParsed', ({ params }) => console.log(params.url))
    session.post('Debugger.enable')`)
  expect(await app.closed).toEqual([0, null])
  expect(app.output()).toContain('spawned-node')
  expect(app.output()).not.toMatch(/node_modules\/(libp2p|classic-level|@libp2p\/(tcp|kad-dht)|@chainsafe\/libp2p-noise)\//)
})

it('does not grow the child while the application reads nothing', async () => {
  const app = await run(`${START}
    import { readFileSync } from 'node:fs'
    const megabytes = () => Number(/RssAnon:\\s+(\\d+)/.exec(readFileSync('/proc/' + node.pid + '/status', 'utf8'))[1]) / 1024
    await cluster.set('large', new Uint8Array(256 << 10))
    const before = megabytes()
    const reads = Promise.allSettled(Array.from({ length: 4000 }, () => cluster.get('large').then(value => value.length)))
    await new Promise(resolve => setTimeout(resolve, 20))
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 4000)
    console.log('grown', Math.round(megabytes() - before) + 1000)
    await reads
    await node.stop()`)
  expect(await app.closed).toEqual([0, null])
  // The values of all reads have 1,000 MB.
  expect(Number(await app.until(/grown (\d+)/)) - 1_000).toBeLessThan(200)
})

it('keeps the inspector and the preloads of the application from the child', async () => {
  await writeFile(join(directory, 'agent.cjs'), "console.log('agent')")
  const app = await run(`${START}\nawait node.stop()`, ['--inspect=127.0.0.1:0'], { NODE_OPTIONS: '--require ./agent.cjs' })
  expect(await app.closed).toEqual([0, null])
  expect([app.output().match(/agent/g), app.output().match(/Debugger listening/g)]).toEqual([['agent'], ['Debugger listening']])
})

it('restarts under node --watch', async () => {
  const app = await run(SERVE, ['--watch'])
  await app.until(/child \d+/)
  await appendFile(join(directory, 'app.mjs'), "console.log('second', await cluster.getText('last'))")
  expect(await app.until(/second (\w+)/)).toBe('SIGTERM')
})

it('runs in the workers of node:cluster', async () => {
  const app = await run(`
    import workers from 'node:cluster'
    import { spawnNode } from 'raftmesh/spawn'
    if (workers.isPrimary) for (const name of ['a', 'b']) workers.fork({ NAME: name })
    else {
      const node = await spawnNode({ dataDir: process.env.NAME })
      console.log('address', String(node.addresses()[0]).split('/p2p/')[0])
      await node.stop()
      workers.worker.disconnect()
    }`)
  expect(await app.closed).toEqual([0, null])
  expect(new Set(app.output().match(/address \S+/g)).size).toBe(2)
})

it('says what to do if raftmesh is in the bundle, and works if it is beside it', async () => {
  const bundle = async (ssr: object): Promise<string> => {
    await writeFile(join(directory, 'source.mjs'), `${START}\nawait node.stop()`)
    await build({ configFile: false, root: directory, logLevel: 'error', ssr, build: { ssr: 'source.mjs', target: 'node26', outDir: 'out' } })
    await cp(join(directory, 'out'), directory, { recursive: true })
    return await readFile(join(directory, 'out/source.mjs'), 'utf8')
  }
  const inside = await run(await bundle({ noExternal: true }))
  expect(await inside.closed).toEqual([1, null])
  expect(inside.output()).toMatch(/UnavailableError: The process of the node could not start: .*Keep raftmesh out of your bundle/)
  expect(await (await run(await bundle({ external: ['raftmesh'] }))).closed).toEqual([0, null])
})

it.each([true, false])('joins in a working directory that was deleted (Node has cached its name: %s)', async isCached => {
  const { until } = await run(`${START}
    import { mkdirSync, rmdirSync } from 'node:fs'
    mkdirSync('gone')
    process.chdir('gone')
    if (${isCached}) process.cwd()
    rmdirSync('../gone')
    await (await node.join('/raft/other', { bootstrap: { mode: 'force' } })).set('a', '1')
    console.log('ready', node.isReady())
    await node.stop()`)
  expect(await until(/ready (\w+)/)).toBe('true')
})
