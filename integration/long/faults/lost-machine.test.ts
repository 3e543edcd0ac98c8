import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, it, onTestFailed, onTestFinished } from 'vitest'
import { presets } from '../../../src/index.js'
import { now } from '../../../test/support/rpc.js'
import { table } from '../../../test/support/table.js'
import { LEDGER, POOL, SHOP, TENANT } from '../../faults/lost-machine/api.js'
import { placeMachines } from '../../faults/lost-machine/machines.js'
import { TTL_MS } from '../../faults/lost-machine/uses.js'
import { NamespaceNetwork, NamespacesMissing } from '../../faults/namespace-network.js'
import { until } from '../../faults/shop/until.js'
import type { Elected, NodeKind } from '../../faults/lost-machine/api.js'
import type { Machine, Machines } from '../../faults/lost-machine/machines.js'
import type { Mend, Network, Way } from '../../faults/network.js'

const ELECTION_TIMEOUT_MS = presets.regional.election
/** How much longer than the election a use may pause. */
const GRACE_MS = 1.5 * ELECTION_TIMEOUT_MS
const PATIENCE_MS = 45_000

interface Fault {
  readonly name: string
  readonly kinds: readonly NodeKind[]
  /** The victim is a leader that the group replaces, a leader that stays, or a follower. */
  readonly victimIs: 'replaced' | 'kept' | 'follower'
  readonly cause: (network: Network, victim: Machine) => Promise<Mend | void>
}

const bothWays = (...others: string[]): Way[] =>
  others.flatMap(other => [{ from: 'victim', to: other }, { from: other, to: 'victim' }])

const cut = (ways: readonly Way[]): Fault['cause'] => async network => await network.cut(ways)

const powerOff: Fault['cause'] = async (network, victim) => {
  const mend = await network.unplug(victim.name)
  await victim.kill()
  return mend
}

const freeze: Fault['cause'] = async (_network, victim) => {
  victim.signal('SIGSTOP')
  return async () => { victim.signal('SIGCONT') }
}

const KINDS = ['spawnNode', 'createNode'] as const
const FAULTS: readonly Fault[] = [
  { name: 'cut from clients', kinds: ['spawnNode'], victimIs: 'kept', cause: cut(bothWays('client')) },
  // The leader commits the client's writes, and only the responses are lost.
  { name: 'mute to clients', kinds: ['createNode'], victimIs: 'kept', cause: cut([{ from: 'victim', to: 'client' }]) },
  { name: 'SIGKILL', kinds: KINDS, victimIs: 'replaced', cause: async (_network, victim) => { await victim.kill() } },
  { name: 'frozen', kinds: ['spawnNode'], victimIs: 'replaced', cause: freeze },
  { name: 'no power', kinds: KINDS, victimIs: 'replaced', cause: powerOff },
  { name: 'silent follower', kinds: ['spawnNode'], victimIs: 'follower', cause: freeze },
  { name: 'cut from members', kinds: KINDS, victimIs: 'replaced', cause: cut(bothWays('a', 'b')) }
]

const namespaceOf = (use: string): string => ({ apply: LEDGER, tenant: `${POOL}/${TENANT}` })[use] ?? SHOP

/** Returns the time from `since` to the first election that one of the members has won. */
function electionMs (members: readonly Machine[], namespace: string, since: number): number | undefined {
  const won = members.flatMap(({ app }) => app.events)
    .filter(({ event, detail, at }) => event === 'elected' && at > since && (detail as Elected).namespace === namespace)
  return won.length === 0 ? undefined : Math.min(...won.map(({ at }) => at)) - since
}

/** Returns the longest time between two steps of a use after the fault, and its usual time for a step with its rest. */
function gapsOf (times: readonly number[], failedAt: number): { longest: number, usual: number } {
  const gaps = times.slice(1).map((at, i) => ({ at, ms: at - times[i] }))
  const before = gaps.filter(({ at }) => at <= failedAt).map(({ ms }) => ms)
  const after = gaps.slice(before.length).map(({ ms }) => ms)
  // The first steps are slow in a new process, and the last ones are slow if the use has not recovered.
  return { longest: Math.max(...after), usual: Math.min(Math.max(...before), Math.max(...after.slice(-3))) }
}

async function untilAllProgress (machines: readonly Machine[]): Promise<void> {
  const since = now()
  await Promise.all(machines.map(async ({ name, app }) => {
    await expect.poll(async () => await app.call('waiting', since), { timeout: PATIENCE_MS, message: name }).toEqual([])
  }))
}

describe.each(KINDS)('a lost machine costs the callers of %s one election, and no call', kind => {
  const faults = FAULTS.filter(({ kinds }) => kinds.includes(kind))
  const rows = new Map<string, Map<Fault, number>>()
  let directory: string
  let network: NamespaceNetwork | undefined
  let machines: Machines | undefined
  let missing: string | undefined

  function record (row: string, fault: Fault, ms: number): void {
    const cells = rows.get(row) ?? new Map<Fault, number>()
    rows.set(row, cells.set(fault, Math.max(ms / 1_000, cells.get(fault) ?? 0)))
  }

  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), 'raftmesh-lost-'))
    try {
      network = await NamespaceNetwork.open(directory)
      machines = await placeMachines(network, directory, kind)
    } catch (error) {
      if (!(error instanceof NamespacesMissing)) throw error
      missing = error.message
    }
  })

  afterAll(async () => {
    await Promise.all(Object.values(machines ?? {}).map(async machine => { await machine.kill() }))
    await network?.[Symbol.asyncDispose]()
    await rm(directory, { recursive: true, force: true })
    if (rows.size === 0) return
    const lines = [...rows].sort(([x], [y]) => x.localeCompare(y))
      .map(([row, cells]) => [row, ...faults.map(fault => cells.get(fault)?.toFixed(1) ?? '-')])
    process.stdout.write(`\n${table([`${kind}: longest gap in s`, ...faults.map(({ name }) => name)], lines)}\n\n`)
  })

  it.for(faults)('$name', { timeout: 180_000 }, async (fault, { skip }) => {
    if (network === undefined || machines === undefined) return skip(missing)
    const { a, b, victim, client } = machines
    const healthy = [a, b, client]
    await Promise.all([a, b, victim].map(async machine => { await machine.start() }))
    // The group may still be recovering from the previous fault.
    await until('the planned leader leads', PATIENCE_MS, async () => {
      await (fault.victimIs === 'follower' ? a : victim).app.call('lead', null)
      return true
    })
    // Each fault gets a new client, because the previous one has learned to avoid the victim.
    onTestFinished(async () => { await client.kill() })
    await client.start()
    // The uses of a failed test must not go on in the next one.
    onTestFailed(async () => { await Promise.all([a.kill(), b.kill()]) })
    await Promise.all(healthy.map(async ({ name, app }) => {
      await app.call('begin', { prefix: `${name}-${faults.indexOf(fault)}`, usesCommandLine: name === a.name })
    }))
    for (let step = 0; step < 2; step++) await untilAllProgress(healthy)
    await Promise.all(healthy.map(async ({ app }) => { await app.call('hurry', null) }))

    const failedAt = now()
    const mend = await fault.cause(network, victim)
    onTestFinished(async () => { await mend?.() })
    // By then, a holder that could not renew has lost its lock or item.
    await pause(TTL_MS)
    await untilAllProgress(healthy)

    await Promise.all(healthy.map(async ({ name, app }) => {
      const { progress, violations } = await app.call('end', null)
      expect.soft(violations, name).toEqual([])
      for (const [use, times] of progress) {
        const namespace = namespaceOf(use)
        const election = electionMs([a, b], namespace, failedAt)
        const { longest, usual } = gapsOf(times, failedAt)
        if (election !== undefined) record(`(election in ${namespace})`, fault, election)
        record(`${name === client.name ? 'client' : 'member'}: ${use}`, fault, longest)
        expect.soft(election !== undefined, `an election in ${namespace}`).toBe(fault.victimIs === 'replaced')
        // A caller needs an election timeout to notice silence, also if the election is quicker or there is none.
        const limit = Math.max(election ?? 0, ELECTION_TIMEOUT_MS) + GRACE_MS
        expect.soft(longest - usual, `pause of ${use} at ${name}`).toBeLessThan(limit)
      }
    }))
  })
})
