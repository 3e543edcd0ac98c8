import { readFile } from 'node:fs/promises'
import { table } from '../../test/support/table.js'

interface ProfileNode {
  readonly id: number
  readonly callFrame: { readonly functionName: string, readonly url: string, readonly lineNumber: number }
}

/** The format of Node's CPU profiles. */
interface Profile { readonly nodes: readonly ProfileNode[], readonly samples: readonly number[], readonly timeDeltas: readonly number[] }

const IDLE = '(idle)'

/** Returns the source file of a script, such as `src/engine/group/active-group.ts` for `dist/src/engine/group/active-group.js`, or the name of its library. */
function source (url: string): string {
  const library = /node_modules\/((?:@[^/]+\/)?[^/]+)(?!.*node_modules\/)/.exec(url)?.[1]
  if (library !== undefined) return library
  return url.replace(/^.*\/dist\//, '').replace(/\.js$/, '.ts')
}

/** Returns the folder in raftmesh's `src/`, the name of a library, or `node`. */
function layer (where: string): string {
  return /^(src\/[^/]+)\//.exec(where)?.[1] ?? (where.startsWith('node:') ? 'node' : where)
}

/** Returns tables that show how much of a process's CPU time was spent in each folder or library, and in each function. */
export async function summarise (path: string, top = 25): Promise<string> {
  const { nodes, samples, timeDeltas } = JSON.parse(await readFile(path, 'utf8')) as Profile
  const byId = new Map(nodes.map(node => [node.id, node]))
  const layers = new Map<string, number>()
  const functions = new Map<string, number>()
  let busy = 0
  let idle = 0
  for (const [i, id] of samples.entries()) {
    const { functionName = '', url = '', lineNumber = 0 } = byId.get(id)?.callFrame ?? {}
    const time = timeDeltas[i] ?? 0
    if (functionName === IDLE) { idle += time; continue }
    busy += time
    // Samples without a file are the garbage collector, and calls of Node into C++, such as a write to a socket.
    const where = url === '' ? `${functionName === '' ? '(native)' : functionName}` : source(url)
    const name = url === '' ? where : `${where}:${lineNumber + 1} ${functionName === '' ? '(anonymous)' : functionName}`
    layers.set(layer(where), (layers.get(layer(where)) ?? 0) + time)
    functions.set(name, (functions.get(name) ?? 0) + time)
  }
  const part = (time: number): string => `${(time / busy * 100).toFixed(1)} %`
  const rows = (times: Map<string, number>, count: number): string[][] =>
    [...times].sort((a, b) => b[1] - a[1]).slice(0, count).map(([name, time]) => [part(time), name])
  const seconds = (micros: number): string => (micros / 1e6).toFixed(1)
  return `busy ${seconds(busy)} s of ${seconds(busy + idle)} s\n\n${table(['time', 'layer or library'], rows(layers, 15))}\n\n${table(['time', 'function'], rows(functions, top))}`
}
