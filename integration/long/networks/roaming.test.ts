import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import { presets } from '../../../src/index.js'
import { Child } from '../../../test/support/child.js'
import { programPath } from '../../../test/support/program.js'
import { now } from '../../../test/support/rpc.js'
import { PORT, RoutedNetwork } from '../../support/routed-network.js'
import type { Host } from '../../support/routed-network.js'
import type { RoamingMethods } from './roaming-process.js'

const missing = await RoutedNetwork.whyMissing()
const ELECTION_MS = presets.regional.election
/** More than the headers of TCP and the other messages add, and less than a second copy. */
const OVERHEAD = 1.4

interface Scene extends AsyncDisposable {
  readonly network: RoutedNetwork
  readonly home: Host
  /** The application in the home. */
  readonly caller: Child<RoamingMethods>
  readonly server: Child<RoamingMethods>
}

/** Starts a group of three voters, and a caller in a home that has this role. */
async function setUp (role: 'client' | 'follower' | 'leader'): Promise<Scene> {
  const network = await RoutedNetwork.open()
  const children: Array<Child<RoamingMethods>> = []
  const dispose = async (): Promise<void> => {
    await Promise.all(children.map(async child => { child.signal('SIGKILL'); await child.exited }))
    await network[Symbol.asyncDispose]()
  }
  try {
    const servers: Host[] = []
    for (const name of role === 'client' ? ['a', 'b', 'c'] : ['a', 'b']) servers.push(await network.server(name))
    const home = await network.home('home')
    const script = programPath('integration/long/networks/roaming-process.js')
    await Promise.all([...servers, home].map(async host => {
      const child = new Child<RoamingMethods>({ name: host.name, script, execPath: host.execPath })
      children.push(child)
      const bootstrap = servers.filter(other => other !== host).map(({ publicAddress }) => `/ip4/${publicAddress}/tcp/${PORT}`)
      await child.call('start', { bootstrap, ...host === home && role === 'client' ? {} : { dataDir: join(network.directory, host.name) } })
    }))
    const [server, caller] = [children[0], children[servers.length]]
    await (role === 'leader' ? caller : server).call('lead', null)
    await caller.call('write', 1)
    return { network, home, caller, server, [Symbol.asyncDispose]: dispose }
  } catch (error) {
    await dispose()
    throw error
  }
}

const show = (text: string): void => { process.stdout.write(`${text}\n`) }

describe.skipIf(missing !== undefined)(`a caller in a home${missing === undefined ? '' : ` (skipped: ${missing})`}`, { timeout: 120_000 }, () => {
  it.each([
    ['client', 400_000, 500], ['client', 200_000, 250], ['follower', 400_000, 500], ['follower', 200_000, 250]
  ] as const)('as a %s, sends a write of %i bytes once at %i kbit/s', async (role, bytes, kbit) => {
    await using scene = await setUp(role)
    await scene.network.limit(scene.home, kbit)
    const { sent, ms } = await scene.caller.call('write', bytes)
    show(`${role}: ${sent} bytes sent for ${bytes}, in ${Math.round(ms)} ms`)
    expect(sent).toBeLessThan(OVERHEAD * bytes)
  })

  it('downloads a value once, although that takes longer than an attempt', async () => {
    const bytes = 400_000
    await using scene = await setUp('client')
    await scene.server.call('write', bytes)
    await scene.network.limit(scene.home, 500)
    const { received, ms } = await scene.caller.call('read', null)
    show(`client: ${received} bytes received for ${bytes}, in ${Math.round(ms)} ms`)
    expect(received).toBeLessThan(OVERHEAD * bytes)
  })

  it.each(['client', 'follower', 'leader'] as const)('as a %s, loses no call and no lock when its address changes', async role => {
    await using scene = await setUp(role)
    await scene.caller.call('begin', null)
    await pause(ELECTION_MS)
    await scene.network.move(scene.home, { subnet: '10.0.0', gapMs: 2 * ELECTION_MS })
    const movedAt = now()
    // By then, a holder that could not renew has lost its lock.
    await pause(10 * ELECTION_MS)
    const { errors, times, counts, hasLock } = await scene.caller.call('end', null)
    const pausesMs = Object.values(times).map(ends => Math.round((ends.find(at => at > movedAt) ?? Infinity) - movedAt))
    show(`${role}: reads and writes go on ${pausesMs.join(' and ')} ms after the gap`)
    expect({ errors, hasLock }).toEqual({ errors: [], hasLock: true })
    expect(Math.max(...pausesMs)).toBeLessThan(4 * ELECTION_MS)
    const inOrder = counts.map((_, i) => i + 1)
    // A leader's own writes have no order across the end of its term.
    expect(role === 'leader' ? counts.toSorted((a, b) => a - b) : counts).toEqual(inOrder)
  })
})
