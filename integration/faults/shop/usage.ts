import { readdir, readFile, stat } from 'node:fs/promises'
import { join } from 'node:path'
import type { Ledger } from './ledger.js'
import type { Replica } from './replica.js'
import type { Usage } from './timeline.js'

/** Files and processes come and go during a measurement. */
function ifGone<T> (fallback: T): (error: NodeJS.ErrnoException) => T {
  return error => {
    if (['ENOENT', 'ESRCH', 'EACCES'].includes(error.code ?? '')) return fallback
    throw error
  }
}

const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0)

/** Returns the resources that a replica uses, or undefined if it does not run or the system has no /proc. */
export async function measureUsage ({ name, pid, machine }: Replica, ledger: Ledger): Promise<Usage | undefined> {
  const started = ledger.last('started', entry => entry.pid === pid)
  if (started === undefined) return undefined
  const folders = [...new Set([started.pid, started.nodePid])].map(each => `/proc/${each}`)
  const dataDir = machine.fromOutside(machine.dataDir)
  const measure = async (): Promise<Usage> => {
    const states = await Promise.all(folders.map(async folder => await readFile(join(folder, 'status'), 'utf8')))
    const descriptors = await Promise.all(folders.map(async folder => (await readdir(join(folder, 'fd'))).length))
    const files = await readdir(dataDir, { recursive: true })
    const sizes = await Promise.all(files.map(async file => await stat(join(dataDir, file)).then(({ blocks }) => blocks * 512, ifGone(0))))
    const memory = sum(states.map(state => Number(/VmRSS:\s+(\d+)/.exec(state)?.[1] ?? 0) * 1_024))
    return { at: Date.now(), replica: name, pid: started.pid, memory, descriptors: sum(descriptors), disk: sum(sizes) }
  }
  return await measure().catch(ifGone(undefined))
}
