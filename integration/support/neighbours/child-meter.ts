import childProcess from 'node:child_process'
import { once } from 'node:events'
import { syncBuiltinESMExports } from 'node:module'
import { pathToFileURL } from 'node:url'
import { programPath } from '../../../test/support/program.js'
import type { Rounds, startMeter } from './meter.js'
import type { ChildProcess, IOType, SpawnOptions } from 'node:child_process'

/**
 * Makes the next child of `spawnNode` load a meter, and returns the function that starts it. The child inherits no flags of Node, so this
 * wraps `spawn` for one call.
 */
export function meterNextChild (): typeof startMeter {
  const { spawn } = childProcess
  const meter = pathToFileURL(programPath('integration/support/neighbours/meter-process.js')).href
  let child: ChildProcess
  const useSpawn = (replacement: unknown): void => {
    Object.assign(childProcess, { spawn: replacement })
    syncBuiltinESMExports()
  }
  useSpawn((command: string, args: string[], options: SpawnOptions) => {
    useSpawn(spawn)
    child = spawn(command, ['--import', meter, ...args], { ...options, stdio: [...options.stdio as IOType[], 'ipc'] })
    return child
  })
  const toggle = async (profile?: string): Promise<Rounds> => {
    child.send({ profile })
    const [{ rounds }] = await once(child, 'message') as [{ rounds: Rounds }]
    return rounds
  }
  return async profile => {
    await toggle(profile)
    return toggle
  }
}
