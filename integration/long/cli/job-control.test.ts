import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { LocalNodes } from '../../support/local-nodes.js'
import type { Cluster } from '../../../src/index.js'

const NS = '/raft/jobs'
const MAIN = join(import.meta.dirname, '../../../dist/src/cli/main.js')
/** Prints the pids of raftmesh, of the command, and of a descendant in another process group. That one reports when it continues. */
const SCRIPT = 'timeout 100 sh -c "trap \'echo continued\' CONT; echo $PPID $$ \\$\\$; while :; do sleep 1 & wait; done"; true'
const PATIENT = { timeout: 30_000 }

let nodes: LocalNodes
let cluster: Cluster
let jobs = 0

beforeAll(async () => {
  nodes = await LocalNodes.start(['a'])
  cluster = await nodes.all[0].join(NS, { bootstrap: { mode: 'force' } })
})
afterAll(async () => { await nodes[Symbol.asyncDispose]() })

function stateOf (pid: number): string {
  const state = spawnSync('ps', ['-o', 'stat=', '-p', String(pid)], { encoding: 'utf8' }).stdout.trim().at(0) ?? 'Z'
  return { Z: 'ended', T: 'stopped' }[state] ?? 'running'
}

async function expectState (pids: number[], state: string): Promise<void> {
  await expect.poll(() => pids.map(stateOf), PATIENT).toEqual(pids.map(() => state))
}

/** Each prepares work, and returns the arguments that run it. */
const commands: Record<string, (name: string) => Promise<string[]>> = {
  lock: async name => ['lock', NS, name, '--ttl', '60s'],
  'election run': async name => ['election', 'run', NS, name, 'me', '--ttl', '60s'],
  'queue work': async name => {
    await cluster.queue(name).push('item')
    return ['queue', 'work', NS, name, '--visibility', '60s']
  },
  'cron run': async name => {
    await cluster.cron.add({ name, schedule: { every: 1_000 }, delivery: 'at-most-once' })
    return ['cron', 'run', NS, name, '--ttl', '60s']
  }
}

async function startJob (command: string): Promise<{ own: number, tree: number[], exited: Promise<unknown[]>, printed: () => string }> {
  const argv = [...await commands[command](`job-${jobs++}`), '--data', join(nodes.directory, 'a'), '--', 'sh', '-c', SCRIPT]
  // SIGTSTP stops only a process whose group has a parent in the same session, as the job of a shell has.
  const shell = spawn('bash', ['-c', 'set -m; "$@" & set +m; wait $!', 'bash', process.execPath, MAIN, ...argv], { detached: true })
  const exited = once(shell, 'exit')
  let printed = ''
  for (const stream of [shell.stdout, shell.stderr]) stream.on('data', chunk => { printed += String(chunk) })
  const pids = /^\d+ \d+ \d+$/m
  await expect.poll(() => printed, PATIENT).toMatch(pids)
  const [own, ...tree] = String(pids.exec(printed)).split(' ').map(Number)
  onTestFinished(async () => {
    if (stateOf(own) !== 'ended') for (const signal of ['SIGCONT', 'SIGQUIT']) process.kill(own, signal)
    await exited
  })
  return { own, tree, exited, printed: () => printed }
}

describe.runIf(process.platform === 'linux').each(Object.keys(commands))('raftmesh %s', command => {
  it('stops, continues and quits with all processes of its command', async () => {
    const { own, tree, exited, printed } = await startJob(command)
    for (let round = 0; round < 2; round++) {
      process.kill(own, 'SIGTSTP')
      await expectState([own, ...tree], 'stopped')
      process.kill(own, 'SIGCONT')
      await expectState([own, ...tree], 'running')
    }
    await expect.poll(printed, PATIENT).toContain('continued')
    process.kill(own, 'SIGQUIT')
    expect(await exited).toEqual([131, null])
    await expectState(tree, 'ended')
  })

  it('kills a stopped command whose lease has ended, without continuing it', async () => {
    const { own, tree, exited, printed } = await startJob(command)
    process.kill(own, 'SIGTSTP')
    await expectState([own, ...tree], 'stopped')
    for (const { id } of await cluster.leases.list()) await cluster.leases.revoke(id)
    process.kill(own, 'SIGCONT')
    await expectState(tree, 'ended')
    if (['lock', 'election run'].includes(command)) expect(await exited).toEqual([76, null])
    expect(printed()).not.toContain('continued')
  })
})
