import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { findFreePorts } from '../../examples/shared/free-ports.js'
import { Child } from '../../test/support/child.js'
import { programOf } from '../support/program-of.js'
import type { DelayingProxy } from '../../integration/support/delaying-proxy.js'
import type { DistantGroup, Place } from './distant-group.js'
import type { DistantMethods } from './distant-process.js'

type Process = Child<DistantMethods>

/** @param root - directory with the compiled programs */
export async function startDistantRaftmesh (proxy: DelayingProxy, root: string): Promise<DistantGroup> {
  const directory = await mkdtemp(join(tmpdir(), 'raftmesh-bench-distance-'))
  const firstPort = await findFreePorts()
  const proxyPorts = await Promise.all([0, 1, 2].map(async i => await proxy.forward(() => firstPort + i)))
  const started: Process[] = []
  const members: Process[] = []
  const addresses: string[] = []
  const start = (name: string): Process => {
    started.push(new Child({ name, script: programOf(root, 'systems/distant-process.js') }))
    return started[started.length - 1]
  }
  const startMember = async (i: number): Promise<void> => {
    members[i] = start(`raftmesh-${i + 1}`)
    const bootstrap = addresses.filter((_, other) => other !== i)
    addresses[i] = await members[i].call('join', { dataDir: join(directory, String(i)), port: firstPort + i, proxyPort: proxyPorts[i], bootstrap })
  }
  const dispose = async (): Promise<void> => {
    await Promise.all(started.map(async each => await each.kill('SIGKILL')))
    await rm(directory, { recursive: true, force: true })
  }
  try {
    for (const i of [0, 1, 2]) await startMember(i)
    const leader = (await Promise.all(members.map(async member => await member.call('leads', undefined as never)))).indexOf(true)
    const follower = (leader + 1) % 3
    const client = start('client')
    await client.call('visit', addresses)
    const at = (place: Place): Process => place === 'client' ? client : members[place === 'leader' ? leader : follower]
    let filledIndex = 0
    return {
      timeCalls: async (place, rounds) => await at(place).call('timeCalls', rounds),
      writeLargeValues: async (place, options) => await at(place).call('writeLargeValues', options),
      killFollower: async () => { await at('follower').kill('SIGKILL') },
      fill: async options => { filledIndex = await at('leader').call('fill', options) },
      dropLog: async () => { await at('leader').call('dropLog', undefined as never) },
      catchUp: async () => {
        await startMember(follower)
        return await at('follower').call('catchUp', filledIndex)
      },
      [Symbol.asyncDispose]: dispose
    }
  } catch (error) {
    await dispose()
    throw error
  }
}
