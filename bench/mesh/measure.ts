/** Measures what a node and a client cost as the mesh grows. Each mesh runs in one process, in memory, under a test clock. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { programPath } from '../../test/support/program.js'
import { ENTRY_NODES } from './api.js'
import type { MeshMessage, MeshPlan, MeshResult } from './api.js'

export interface MeshOptions {
  /** The sizes of the meshes, with the entry nodes. */
  readonly nodes: readonly number[]
  /** Number of replicas of one namespace, in a mesh of their own. 0 leaves that run out. */
  readonly replicas: number
  readonly idleMinutes: number
  readonly pings: boolean
}

/** Every node would warn that its namespaces have no key. The other flags save real time: libp2p makes much garbage, and many errors. */
const NODE_FLAGS = ['--no-warnings', '--min-semi-space-size=64', '--max-semi-space-size=64', '--max-old-space-size=8192', '--stack-trace-limit=0']
/** Test time stands still while a node waits for its disk, so a real disk would only make the run longer. */
const MEMORY_DISK = '/dev/shm'

export async function measureMeshes ({ nodes, replicas, ...common }: MeshOptions, say: (text: string) => void): Promise<MeshResult[]> {
  const results: MeshResult[] = []
  for (const count of nodes) results.push(await run({ kind: 'namespaces', nodes: count, ...common }, `mesh of ${count}`, say))
  if (replicas > 0) results.push(await run({ kind: 'replicas', nodes: ENTRY_NODES + replicas, ...common }, `${replicas} replicas`, say))
  return results
}

async function run (plan: MeshPlan, name: string, say: (text: string) => void): Promise<MeshResult> {
  const env = existsSync(MEMORY_DISK) ? { TMPDIR: MEMORY_DISK, ...process.env } : process.env
  const args = [...NODE_FLAGS, programPath('bench/mesh/mesh-process.js'), JSON.stringify(plan)]
  const child = spawn(process.execPath, args, { env, stdio: ['ignore', 'pipe', 'inherit'] })
  const closed = once(child, 'close')
  const stop = (): void => { child.kill() }
  process.once('exit', stop)
  let result: MeshResult | undefined
  for await (const line of createInterface(child.stdout)) {
    const message = JSON.parse(line) as MeshMessage
    if ('progress' in message) say(`${name}: ${message.progress}`)
    else result = message.result
  }
  await closed
  process.off('exit', stop)
  if (result === undefined) throw new Error(`The process of the ${name} ended without a result (${child.signalCode ?? `exit code ${child.exitCode}`})`)
  return result
}
