import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { findFreePorts } from '../../../examples/shared/free-ports.js'
import { page as docsPage } from '../../../test/docs/tables.js'
import { programPath } from '../../../test/support/program.js'
import type { ChildProcess } from 'node:child_process'

/** Runs the procedures of these pages as they are written. Only paths, addresses and timeouts are others. */
const page = ['standalone-nodes', 'rolling-update', 'replacing-a-node', 'lost-majority', '../reference/backups']
  .map(name => docsPage(`operating/${name}.md`)).join('')

const sectionOf = (heading: string): string => page.split(/^##? /m).find(text => text.startsWith(`${heading}\n`)) ?? ''

/** Returns the commands under a heading of the page, block by block. */
function commands (heading: string): string[] {
  return [...sectionOf(heading).matchAll(/^```sh\n([^]*?)^```$/mg)].map(([, text = '']) => text)
}

/** So that the tests do not wait for long. */
const quick = { RAFTMESH_PRESET: 'local', RAFTMESH_REPLACE_AFTER: '2000' }
const settings = /^```ini\n(RAFTMESH_[^]*?)^```$/m.exec(page)?.[1] ?? ''

let directory: string
let port: number
const running = new Set<Machine>()

/** A machine of the page, as a directory with ports of its own. */
class Machine {
  child: ChildProcess | undefined
  readonly root: string

  constructor (private readonly number: number, name = `node${number}`) { this.root = join(directory, name) }

  async prepare (): Promise<this> {
    await mkdir(join(this.root, 'etc/raftmesh'), { recursive: true })
    return this
  }

  /** Puts the paths and addresses of this machine in the place of those in the text. */
  #here (text: string): string {
    return text
      .replaceAll(/\/(etc|var)\//g, `${this.root}/$1/`)
      .replaceAll('/ip4/0.0.0.0/tcp/4001', `/ip4/127.0.0.1/tcp/${port + this.number}`)
      .replaceAll(/\/dns4\/node(\d)\/tcp\/4001/g, (_, node) => `/ip4/127.0.0.1/tcp/${port + Number(node)}`)
  }

  #spawn (text: string, env: Record<string, string> = {}): ChildProcess {
    const own = Object.fromEntries(this.#here(settings).trim().split('\n').map(line => line.split(/=(.*)/s).slice(0, 2)))
    const program = `raftmesh () { '${process.execPath}' '${programPath('src/cli/main.js')}' "$@"; }\nset -e\n${this.#here(text)}`
    return spawn('bash', ['-c', program], { cwd: this.root, env: { ...process.env, ...own, ...quick, ...env }, stdio: 'pipe' })
  }

  async run (text: string, input = ''): Promise<string> {
    const child = this.#spawn(text)
    let printed = ''
    for (const stream of [child.stdout, child.stderr]) stream?.on('data', (data: Buffer) => { printed += data.toString() })
    child.stdin?.end(input)
    const [code] = await once(child, 'close') as [number | null]
    if (code !== 0) throw new Error(`"${text.trim()}" ended with ${String(code)}: ${printed}`)
    return printed
  }

  /** `exec`, so that the signal reaches the node, as it does under systemd. */
  start (text: string, env: Record<string, string> = {}): void {
    const child = this.#spawn(text.replace('raftmesh start', `exec '${process.execPath}' '${programPath('src/cli/main.js')}' start`), env)
    child.stdout?.resume()
    child.stderr?.resume()
    this.child = child
    running.add(this)
  }

  async stop (signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    const child = this.child
    running.delete(this)
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return
    const closed = once(child, 'close')
    child.kill(signal)
    await closed
  }
}

let machines: [Machine, Machine, Machine]
const [startNode = ''] = commands('First deployment').filter(text => text.includes('raftmesh start'))
const [ready = ''] = commands('Rolling redeploy')

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'raftmesh-operations-'))
  port = await findFreePorts()
  machines = await Promise.all([1, 2, 3].map(async number => await new Machine(number).prepare())) as typeof machines
})
afterAll(async () => {
  await Promise.all([...running].map(async machine => { await machine.stop('SIGKILL') }))
  await rm(directory, { recursive: true, force: true })
})

/** Stops a node and starts it again, as one step of a rolling redeploy. */
async function redeploy (machine: Machine): Promise<void> {
  await machine.stop()
  machine.start(startNode)
  await machine.run(ready)
}

async function withoutDisk (machine: Machine): Promise<void> {
  await rm(join(machine.root, 'var'), { recursive: true })
  machine.start(startNode)
}

/** Writes the key file on all machines, one key per line. */
async function setKeys (...keys: readonly string[]): Promise<void> {
  await Promise.all(machines.map(async ({ root }) => { await writeFile(join(root, 'etc/raftmesh/orders.key'), `${keys.join('\n')}\n`, { mode: 0o600 }) }))
}

describe('the pages on operating', { timeout: 280_000 }, () => {
  let [key, next] = ['', '']

  it('deploys three nodes for the first time', async () => {
    const [keygen = '', start = '', check = ''] = commands('First deployment')
    expect(start.trim()).toBe('raftmesh start')
    const [first] = machines
    await first.run(keygen)
    key = (await readFile(join(first.root, 'etc/raftmesh/orders.key'), 'utf8')).trim()
    await setKeys(key)
    for (const machine of machines) machine.start(start)
    expect(await first.run(check)).toMatch(/may fail +1 voters/)
    await first.run('raftmesh set /raft/orders colour green')
  })

  // To rotate the key takes three redeploys, so each of the next tests does a step of it.
  it('redeploys one node at a time (with a second key)', async () => {
    next = (await machines[0].run('raftmesh keygen')).trim()
    await setKeys(key, next)
    for (const machine of machines) await redeploy(machine)
  })

  it('redeploys a node without its disk (with the new key first)', async () => {
    const [, leave = ''] = commands('Rolling redeploy')
    const [first, second, third] = machines
    await setKeys(next, key)
    await redeploy(first)
    await redeploy(second)
    await third.run(leave)
    await third.stop()
    await withoutDisk(third)
    await third.run(ready)
    expect(await third.run('raftmesh get /raft/orders colour')).toBe('green\n')
  })

  it('replaces a lost node (with the new key alone)', async () => {
    const [check = ''] = commands('Replacing a node')
    const [first, second, third] = machines
    await setKeys(next)
    await redeploy(first)
    await redeploy(second)
    await third.stop('SIGKILL')
    await withoutDisk(third)
    await third.run(check)
  })

  it('takes a backup, and restores it', async () => {
    const [backup = '', restore = ''] = commands('Single files and programs').flatMap(block => block.split('\n'))
    const [first] = machines
    expect(await first.run(backup)).toMatch(/as of revision \d+ to orders\.backup .*sealed with key/)
    expect(await first.run(restore)).toContain('as /raft/restored')
    const restored = new Machine(4, 'node1')
    const env = { RAFTMESH_DATA: join(first.root, 'var/lib/raftmesh-restored'), RAFTMESH_NAMESPACE: '/raft/restored', RAFTMESH_LISTEN: `/ip4/127.0.0.1/tcp/${port}`, RAFTMESH_JOIN: '' }
    restored.start(startNode, env)
    const at = '--data /var/lib/raftmesh-restored'
    expect(await first.run(`raftmesh ready /raft/restored ${at}\nraftmesh get /raft/restored colour ${at}`)).toMatch(/^green$/m)
    await restored.stop()
  })

  it('recovers the group when two of three nodes are lost, and takes them in when they return', async () => {
    const [inspect = '', recover = '', wait = ''] = [...sectionOf('Recovery').matchAll(/`(raftmesh [^`]+)`/g)].map(([, command]) => command)
    const [first, , third] = machines
    await Promise.all(machines.map(async machine => { await machine.stop('SIGKILL') }))
    const [, clusterId = ''] = /cluster +([0-9a-f]{64})/.exec(await first.run(inspect)) ?? []
    await expect(first.run(recover, 'something else\n')).rejects.toThrow(/Nothing was changed/)
    expect(await first.run(recover, `${clusterId}\n`)).toContain('is its only member')
    for (const machine of machines) {
      machine.start(startNode)
      await machine.run(wait)
    }
    const status = await third.run('raftmesh status /raft/orders')
    expect(status).toMatch(/may fail +1 voters/)
    expect(status).not.toContain(clusterId)
    expect(await third.run('raftmesh get /raft/orders colour')).toBe('green\n')
  })
})
