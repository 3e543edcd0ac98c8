import { spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { describe, expect, it } from 'vitest'
import { programPath } from '../../../test/support/program.js'
import { PORT, RoutedNetwork } from '../../support/routed-network.js'
import type { BulkPlan, BulkReport } from './bulk-process.js'
import type { Host } from '../../support/routed-network.js'

const missing = await RoutedNetwork.whyMissing()
const THREE_LARGE = { values: 3, valueBytes: 900_000 }

/** Runs a server, and a caller behind a link with this rate. */
async function run (kbit: number, plan: Omit<BulkPlan, 'dataDir' | 'server'>): Promise<BulkReport> {
  await using network = await RoutedNetwork.open()
  const kills: Array<() => Promise<unknown>> = []
  const firstLine = async (host: Host, server?: string): Promise<string> => {
    const args = [programPath('integration/long/networks/bulk-process.js'), JSON.stringify({ ...plan, server, dataDir: join(network.directory, host.name) })]
    const child = spawn(host.execPath, ['--no-warnings', ...args], { stdio: ['ignore', 'pipe', 'inherit'] })
    const closed = once(child, 'close')
    kills.push(async () => { child.kill('SIGKILL'); await closed })
    for await (const line of createInterface({ input: child.stdout })) return line
    throw new Error(`${host.name} has ended without a result`)
  }
  try {
    const [server, caller] = [await network.server('server'), await network.home('caller')]
    await network.limit(caller, kbit)
    const address = `/ip4/${server.publicAddress}/tcp/${PORT}/p2p/${await firstLine(server)}`
    return JSON.parse(await firstLine(caller, address)) as BulkReport
  } finally {
    await Promise.all(kills.map(async kill => await kill()))
  }
}

describe.skipIf(missing !== undefined).concurrent(`large data on a thin link${missing === undefined ? '' : ` (skipped: ${missing})`}`, { timeout: 180_000 }, () => {
  const encryptionKey = randomBytes(32).toString('base64')

  it.each([
    ['a client that writes', { work: 'write' }],
    ['a client that writes with a key', { work: 'write', encryptionKey }],
    ['a client that reads', { work: 'read' }],
    ['a member that forwards writes, and gets them back in the log', { work: 'write', isMember: true }],
    ['a member that catches up from the log', { work: 'join', isMember: true }],
    ['a member that gets a snapshot', { work: 'restore', isMember: true }]
  ] as const)('costs no lock of %s', async (_, plan) => {
    expect(await run(1_000, { ...THREE_LARGE, ...plan })).toMatchObject({ lostLocks: [], errors: [] })
  })

  it('lets the small writes of another namespace pass a flood', async () => {
    const plan = { work: 'write', values: 300, valueBytes: 50_000 } as const
    const { smallMs, workMs, errors } = await run(8_000, plan)
    expect(errors).toEqual([])
    const bytesAhead = smallMs.toSorted((a, b) => a - b)[smallMs.length >> 1] / workMs * plan.values * plan.valueBytes
    // Without a send window, it is over 1.3 MB.
    expect(bytesAhead).toBeLessThan(600_000)
  })
})
