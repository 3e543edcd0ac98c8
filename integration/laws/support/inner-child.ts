import childProcess from 'node:child_process'
import { EventEmitter } from 'node:events'
import { syncBuiltinESMExports } from 'node:module'
import { duplexPair } from 'node:stream'
import { loadModule } from '../../support/mesh/checkout.js'
import type { CreateNodeOptions } from '../../../src/index.js'
import type { Message } from '../../../src/spawn/calls.js'
import type { SpawnedNode, SpawnNodeOptions } from '../../../src/spawn/index.js'
import type { Socket } from 'node:net'

/**
 * Calls `spawnNode`, but runs the program of its child in this process, so that the test clock and the memory network reach it. Every call
 * still passes the pipe.
 */
export async function spawnInside ({ libp2p, ...options }: CreateNodeOptions): Promise<SpawnedNode> {
  const { spawnNode } = await loadModule('spawn/index', async () => await import('../../../src/spawn/index.js'))
  const { Pipe, PIPE_FD } = await loadModule('spawn/pipe', async () => await import('../../../src/spawn/pipe.js'))
  const { MemberSide } = await loadModule('spawn/member-side', async () => await import('../../../src/spawn/member-side.js'))

  const [outer, inner] = duplexPair()
  const side = new MemberSide(new Pipe<Message>(inner as Socket, true))
  // The child passes the warnings of its process to the parent, which emits them again. In one process, that would never end.
  process.off('warning', process.listeners('warning').at(-1) as () => void)
  const start = side.start.bind(side)
  side.start = async (given, hasLogger) => await start({ ...given, libp2p }, hasLogger)
  const child = Object.assign(new EventEmitter(), {
    pid: process.pid,
    killed: false,
    stdio: { [PIPE_FD]: outer },
    kill: () => {
      child.killed = true
      for (const end of [outer, inner]) end.destroy()
      setImmediate(() => { child.emit('close', null, 'SIGKILL') })
    }
  })

  const { spawn } = childProcess
  replaceSpawn(() => child)
  const starting = spawnNode(options satisfies SpawnNodeOptions)
  replaceSpawn(spawn)
  return await starting
}

function replaceSpawn (spawn: unknown): void {
  Object.assign(childProcess, { spawn })
  syncBuiltinESMExports()
}
