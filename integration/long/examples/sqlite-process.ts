/**
 * A member with the machine of the SQLite example. It kills itself at a point, such as "apply, before the commit". Without a point, it
 * catches up, prints its rows and stops.
 */
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { StrictStock } from '../../../examples/sqlite/stock.js'
import { createNode } from '../../../src/index.js'
import type { Command, SnapshotMeta } from '../../../src/index.js'

const [directory, address, point] = process.argv.slice(2)
let method = ''

function reach (place: string): void { if (place === point) process.kill(process.pid, 'SIGKILL') }

const exec = Reflect.get(DatabaseSync.prototype, 'exec')
DatabaseSync.prototype.exec = function (sql) {
  if (sql === 'COMMIT') reach(`${method}, before the commit`)
  exec.call(this, sql)
  if (sql === 'COMMIT') reach(`${method}, after the commit`)
}

async function * watched (name: string, pieces: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  for await (const piece of pieces) {
    yield piece
    reach(`${name}, after a piece`)
  }
}

class DoomedStock extends StrictStock {
  override apply (commands: readonly Command[]): Uint8Array[] {
    method = 'apply'
    return super.apply(commands)
  }

  override snapshot (): AsyncIterable<Uint8Array> { return watched('snapshot', super.snapshot()) }

  override async restore (source: AsyncIterable<Uint8Array>, meta: SnapshotMeta): Promise<void> {
    method = 'restore'
    await super.restore(watched('restore', source), meta)
  }
}

const machine = new DoomedStock(directory)
await using node = await createNode({ dataDir: join(directory, 'raft'), listen: ['/ip4/127.0.0.1/tcp/0'], bootstrap: [address] })
const snapshots = point?.startsWith('snapshot') ? { interval: 10, threshold: 1 } : undefined
const cluster = await node.join('/raft/test', {
  machine, machineVersion: 1, snapshots, preset: 'local', role: 'learner', bootstrap: { mode: 'join' }
})
await cluster.ready()
await cluster.barrier()
if (point !== undefined) await new Promise(() => {})
process.stdout.write(machine.digest())
