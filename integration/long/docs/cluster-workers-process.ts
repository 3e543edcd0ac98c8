import cluster from 'node:cluster'
import { once } from 'node:events'
import { createNode } from '../../../src/index.js'

/** The addresses of a worker's node, or the name of the error with which it did not start. */
export interface WorkerReport { readonly address?: string, readonly error?: string }

// Each argument is the data directory of one worker. The primary prints their reports as one line, and ends with its standard input.
if (cluster.isPrimary) {
  const reports = await Promise.all(process.argv.slice(2).map(async dataDir => {
    const [report] = await once(cluster.fork({ DATA_DIR: dataDir }), 'message') as [WorkerReport]
    return report
  }))
  process.stdout.write(`${JSON.stringify(reports)}\n`)
  await once(process.stdin.resume(), 'end')
  for (const worker of Object.values(cluster.workers ?? {})) worker?.process.kill('SIGKILL')
} else {
  process.send?.(await createNode({ dataDir: process.env.DATA_DIR }).then(
    (node): WorkerReport => ({ address: node.addresses()[0].toString() }),
    (error: Error): WorkerReport => ({ error: error.name })))
}
