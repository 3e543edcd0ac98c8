import { spawnSync } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { findFreePorts } from '../../examples/shared/free-ports.js'
import { ServerProcess } from './server-process.js'

export interface RedisServer extends AsyncDisposable { readonly port: number, readonly version: string }

/** Starts one Redis on the loopback interface, which syncs each write before it responds. Returns undefined if none is on the PATH. */
export async function startRedis (): Promise<RedisServer | undefined> {
  const { status, stdout } = spawnSync('redis-server', ['--version'], { encoding: 'utf8' })
  if (status !== 0) return undefined
  const port = await findFreePorts()
  const directory = await mkdtemp(join(tmpdir(), 'raftmesh-bench-redis-'))
  const server = new ServerProcess('redis', 'redis-server', [
    '--bind', '127.0.0.1', '--port', String(port), '--dir', directory, '--appendonly', 'yes', '--appendfsync', 'always', '--save', ''
  ])
  const stop = async (): Promise<void> => {
    await server.kill()
    await rm(directory, { recursive: true, force: true })
  }
  for (let attempt = 0; attempt < 300 && server.running; attempt++) {
    if (server.output.includes('Ready to accept connections')) {
      return { port, version: /v=(\S+)/.exec(stdout)?.[1] ?? 'unknown', [Symbol.asyncDispose]: stop }
    }
    await pause(100)
  }
  await stop()
  throw new Error(`Redis did not start\n${server.output}`)
}
