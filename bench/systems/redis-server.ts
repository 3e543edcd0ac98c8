import { spawnSync } from 'node:child_process'
import { mkdir, mkdtemp, rm } from 'node:fs/promises'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as pause } from 'node:timers/promises'
import { findFreePorts } from '../../examples/shared/free-ports.js'
import { ServerProcess } from './server-process.js'

export interface RedisServer extends AsyncDisposable {
  readonly port: number
  readonly version: string
  readonly pids: readonly number[]
  /** Resolves when all replicas have all writes. Rejects if that takes more than 30 s. */
  awaitReplicas: () => Promise<void>
}

const WAIT_MS = 30_000

/**
 * Starts a Redis on the loopback interface, which syncs each write before it responds. Its replicas sync too, but it does not wait for
 * them. With `syncs: false`, it stores nothing. Returns undefined if no Redis is on the PATH.
 */
export async function startRedis ({ replicas = 0, syncs = true } = {}): Promise<RedisServer | undefined> {
  const { status, stdout } = spawnSync('redis-server', ['--version'], { encoding: 'utf8' })
  if (status !== 0) return undefined
  const port = await findFreePorts()
  const directory = await mkdtemp(join(tmpdir(), 'raftmesh-bench-redis-'))
  const servers: ServerProcess[] = []
  const stop = async (): Promise<void> => {
    await Promise.all(servers.map(async server => await server.kill()))
    await rm(directory, { recursive: true, force: true })
  }
  const awaitReplicas = async (): Promise<void> => {
    if (replicas === 0) return
    // WAIT covers the writes up to the last one of its own connection.
    const socket = connect(port, '127.0.0.1')
    socket.write(`SET mark 1\r\nWAIT ${replicas} ${WAIT_MS}\r\nQUIT\r\n`)
    const response = await text(socket)
    if (response !== `+OK\r\n:${replicas}\r\n+OK\r\n`) {
      throw new Error(`The replicas of Redis have not caught up: ${JSON.stringify(response)}\n${servers.map(({ output }) => output).join('\n')}`)
    }
  }
  try {
    for (let i = 0; i <= replicas; i++) {
      const data = join(directory, String(i))
      await mkdir(data)
      servers.push(new ServerProcess(`redis-${i + 1}`, 'redis-server', [
        '--bind', '127.0.0.1', '--port', String(port + i), '--dir', data, '--appendonly', syncs ? 'yes' : 'no', '--appendfsync', 'always',
        '--save', '',
        ...i === 0 ? ['--repl-diskless-sync-delay', '0'] : ['--replicaof', '127.0.0.1', String(port)]
      ]))
      await started(servers[i])
    }
    await awaitReplicas()
  } catch (error) {
    await stop()
    throw error
  }
  const pids = servers.map(({ pid }) => pid)
  return { port, pids, version: /v=(\S+)/.exec(stdout)?.[1] ?? 'unknown', awaitReplicas, [Symbol.asyncDispose]: stop }
}

/** Starts one Redis for a comparison with BullMQ. Returns undefined, and says why, if no Redis is on the PATH. */
export async function startRedisIfInstalled (say: (text: string) => void): Promise<RedisServer | undefined> {
  const redis = await startRedis()
  if (redis === undefined) say('no comparison with BullMQ: install Redis, so that redis-server is on the PATH')
  return redis
}

async function started (server: ServerProcess): Promise<void> {
  // Often, because a replica soon writes so much that the line leaves the kept output.
  for (const deadline = performance.now() + WAIT_MS; server.running && performance.now() < deadline; await pause(10)) {
    if (server.output.includes('Ready to accept connections')) return
  }
  throw new Error(`Redis did not start\n${server.output}`)
}
