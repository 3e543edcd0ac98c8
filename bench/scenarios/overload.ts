/** Offers a group more writes than it can do, and measures what that costs the caller and a bystander. */
import { setTimeout as pause } from 'node:timers/promises'
import { latencyOf } from '../../integration/support/overload/bystander.js'
import { figure, table } from '../../test/support/table.js'
import { programsForBaseline } from '../support/baseline.js'
import { secretsFor } from '../support/secrets.js'
import { watchUsage } from '../support/usage.js'
import { floodedEtcd, floodedRaftmesh } from '../systems/flooded-systems.js'
import { findEtcd } from '../systems/peers.js'
import type { BenchOptions } from '../support/options.js'
import type { FloodCounts, FloodedSystem, Observed } from '../systems/flooded-systems.js'

/** Writes in flight while the capacity is measured. */
const CONCURRENCY = 1_024
/** A group has recovered when it acknowledges a write within this time. */
const PROMPT_MS = 250
const RECOVERY_LIMIT_MS = 120_000
const MIB = 1 << 20

export interface OverloadResult extends FloodCounts, Omit<Observed, 'writes'> {
  readonly system: string
  /** Writes per second in a closed loop. */
  readonly capacity: number
  readonly factor: number
  /** Lower than `factor` times `capacity` if the caller could not keep up. */
  readonly offeredRate: number
  /** Highest resident memory of the caller, and of any member. */
  readonly callerBytes: number
  readonly memberBytes: number
  /** The bystander's writes that began during the offer. Latencies are in ms. */
  readonly quiet: { readonly p50: number, readonly max: number, readonly failed: number }
  /** Time from the end of the offer until all calls have ended and a new write is prompt. */
  readonly recoveryMs: number
}

export async function compareOverload (options: BenchOptions, say: (text: string) => void): Promise<OverloadResult[]> {
  const { operation, seconds, factors } = options.overload
  await using baseline = options.baseline === undefined ? undefined : await programsForBaseline(options.baseline)
  const etcd = options.peers.includes('etcd') ? findEtcd(say) : undefined
  await using secrets = await secretsFor(options)
  const starts = new Map([['raftmesh', async () => await floodedRaftmesh(operation, options, { secrets })]])
  if (baseline !== undefined) starts.set('baseline', async () => await floodedRaftmesh(operation, options, { root: baseline.root, secrets }))
  if (etcd !== undefined) starts.set(`etcd ${etcd.server.version}`, async () => await floodedEtcd(etcd, options, secrets?.tls))
  const results: OverloadResult[] = []
  for (const [name, start] of starts) {
    await using system = await start()
    await system.flood({ concurrency: CONCURRENCY, ms: options.callersWarmupSeconds * 1_000 })
    const { usefulRate: capacity } = await system.flood({ concurrency: CONCURRENCY, ms: seconds * 1_000 / 2 })
    if (capacity === 0) throw new Error(`${name} acknowledged no write while its capacity was measured: give it more --seconds`)
    say(`${name}: capacity ${figure(capacity)}/s`)
    for (const factor of factors) {
      try {
        const result = await offer(system, factor * capacity, seconds * 1_000)
        say(`${name}, ${factor} times: ${figure(result.usefulRate)}/s, ${result.refused} refused, ${result.unknown} unknown`)
        results.push({ system: name, capacity, factor, ...result })
      } catch (error) {
        // For example, the caller has run out of memory. The results of the other systems are still of use.
        say(`${name} did not survive ${factor} times its capacity: ${String(error)}`)
        process.exitCode = 1
        break
      }
    }
  }
  return results
}

async function offer (system: FloodedSystem, rate: number, ms: number): Promise<Omit<OverloadResult, 'system' | 'capacity' | 'factor'>> {
  const endObservation = await system.observe()
  const endUsage = await watchUsage([...system.members, { name: 'caller', pid: system.callerPid }], { peaks: true })
  const start = Date.now()
  const counts = await system.flood({ rate, ms })
  await untilPrompt(system)
  const recoveryMs = Date.now() - start - ms
  const { caller, ...members } = await endUsage()
  const { writes, ...observed } = await endObservation()
  const during = writes.filter(({ began }) => began >= start && began < start + ms)
  return {
    ...counts,
    ...observed,
    offeredRate: counts.offered / ms * 1_000,
    callerBytes: caller?.peakRss ?? NaN,
    memberBytes: Math.max(...system.members.map(({ name }) => members[name]?.peakRss ?? NaN)),
    quiet: { p50: latencyOf(during, 0.5), max: latencyOf(during, 1), failed: during.filter(({ error }) => error !== undefined).length },
    recoveryMs
  }
}

async function untilPrompt (system: FloodedSystem): Promise<void> {
  for (const limit = performance.now() + RECOVERY_LIMIT_MS; performance.now() < limit; await pause(50)) {
    const began = performance.now()
    const { acknowledged } = await system.flood({ concurrency: 1, ms: 1 })
    if (acknowledged > 0 && performance.now() - began < PROMPT_MS) return
  }
  throw new Error(`No write took less than ${PROMPT_MS} ms in the ${RECOVERY_LIMIT_MS} ms after the flood`)
}

export function overloadReport (results: readonly OverloadResult[]): string {
  const percent = (count: number, all: number): string => count === 0 ? '0' : (100 * count / all).toPrecision(3)
  const caller = table(
    ['', 'capacity /s', 'times', 'offered /s', 'useful /s', '÷ capacity', 'refused %', 'unknown %', 'caller MiB', 'member MiB', 'recovery s'],
    results.map(({ system, capacity, factor, offeredRate, usefulRate, offered, refused, unknown, callerBytes, memberBytes, recoveryMs }) => [
      system, figure(capacity), String(factor), figure(offeredRate), figure(usefulRate), (usefulRate / capacity).toFixed(2),
      percent(refused, offered), percent(unknown, offered), figure(callerBytes / MIB), figure(memberBytes / MIB), (recoveryMs / 1_000).toFixed(1)
    ])
  )
  const bystander = table(
    ['bystander', 'times', 'median ms', 'longest ms', 'failed writes', 'lost', 'missed ticks', 'elections'],
    results.map(({ system, factor, quiet, losses, ticks, missedTicks = 0, elections }) => [
      system, String(factor), figure(quiet.p50), figure(quiet.max), String(quiet.failed), Object.keys(losses).join(', ') || 'nothing',
      ticks === undefined ? '–' : `${missedTicks} of ${ticks + missedTicks}`, String(elections)
    ])
  )
  return `${caller}\n\n${bystander}`
}
