/** Compares writes that are spread over many namespaces with the same on key-value buckets of NATS JetStream. */
import { figure, table } from '../../test/support/table.js'
import { programsForBaseline } from '../support/baseline.js'
import { GoProgram } from '../support/go-program.js'
import { NodeLoader } from '../support/loader.js'
import { countErrors, describeErrors, median, sumErrors } from '../support/measure.js'
import { failureLines } from '../support/report.js'
import { secretsFor } from '../support/secrets.js'
import { watchUsage } from '../support/usage.js'
import { startNats } from '../systems/nats-system.js'
import { findNats } from '../systems/peers.js'
import { ManyNodes, namesOf } from './namespaces.js'
import { WRITE_CONCURRENCY } from './write-load.js'
import type { Loader } from '../support/loader.js'
import type { Measurement } from '../support/measure.js'
import type { BenchOptions } from '../support/options.js'
import type { Secrets } from '../support/secrets.js'
import type { PeerPrograms } from '../systems/peers.js'

/** The median round of one system. `errors` are those of all rounds and the warm-up. */
export interface GroupsScore extends Measurement {
  readonly name: string
  /** Writes per second of each round, in order. */
  readonly rounds: readonly number[]
  /** CPU time of the members and the load for each write, in µs. */
  readonly cpu: number
  /** Peak resident memory of the largest member, in bytes. */
  readonly peakRss: number
}

/** raftmesh is the first of `systems`. */
export interface GroupsResult { readonly groups: number, readonly systems: readonly GroupsScore[] }

interface Run { readonly groups: number, readonly options: BenchOptions, readonly secrets: Secrets | undefined, readonly say: (text: string) => void }

/** Time at the start of a measurement that is not counted. */
const SETTLE_MS = 250

/** Runs one system after the other, because idle groups take CPU time that another system would lack. */
export async function compareGroups (options: BenchOptions, say: Run['say']): Promise<GroupsResult[]> {
  await using baseline = options.baseline === undefined ? undefined : await programsForBaseline(options.baseline)
  const nats = options.nats ? findNats(say) : undefined
  await using secrets = await secretsFor(options)
  const results: GroupsResult[] = []
  for (const groups of options.groups) {
    const run = { groups, options, secrets, say: (text: string) => { say(`${figure(groups)} groups: ${text}`) } }
    const systems = [await measureRaftmesh('raftmesh', run)]
    if (baseline !== undefined) systems.push(await measureRaftmesh('baseline', run, baseline.root))
    if (nats !== undefined) systems.push(await measureNats(nats, run))
    results.push({ groups, systems })
  }
  return results
}

async function measureRaftmesh (name: string, run: Run, root?: string): Promise<GroupsScore> {
  run.say(`forming the namespaces of ${name}`)
  const namespaces = namesOf(run.groups)
  await using many = await ManyNodes.start(root)
  const encryptionKey = run.secrets?.encryptionKey
  await many.join(namespaces, encryptionKey)
  await using loader = new NodeLoader(name, root)
  await loader.open({ system: 'raftmesh-groups', addresses: many.addresses, namespaces, encryptionKey })
  return await measureWrites(name, many.nodes, loader, run)
}

async function measureNats ({ server, client }: PeerPrograms, run: Run): Promise<GroupsScore> {
  run.say('creating the buckets of NATS')
  await using nats = await startNats(server, run.secrets?.tls)
  await using loader = new GoProgram('load of NATS', client)
  await loader.call('open', { ...await nats.target(), groups: run.groups })
  return await measureWrites(`NATS ${server.version}`, nats.processes(), loader, run)
}

async function measureWrites (
  name: string, members: ReadonlyArray<{ name: string, pid: number }>, loader: Pick<Loader, 'pid' | 'measure'>, { options, say }: Run
): Promise<GroupsScore> {
  const { keys, valueBytes } = options
  const measure = async (what: string, warmupMs: number, seconds: number): Promise<Omit<GroupsScore, 'name' | 'rounds'>> => {
    const endUsage = await watchUsage([...members, { name: 'load', pid: loader.pid }], { peaks: true })
    const result = await loader.measure({ operation: 'write', concurrency: WRITE_CONCURRENCY, keys, valueBytes, warmupMs, measureMs: seconds * 1_000 })
    const usage = await endUsage()
    say([`${what}, ${name}: ${figure(result.perSecond)} writes/s`, ...describeErrors(result.errors)].join(', '))
    const cpu = Object.values(usage).reduce((sum, each) => sum + each.cpu, 0) / result.perSecond * 1e6
    return { ...result, cpu, peakRss: Math.max(...members.map(({ name }) => usage[name]?.peakRss ?? NaN)) }
  }
  const all = [await measure('warm-up', 0, options.warmupSeconds)]
  for (let round = 1; round <= options.rounds; round++) all.push(await measure(`round ${round}`, SETTLE_MS, options.seconds))
  const rounds = all.slice(1)
  return {
    ...median(rounds, ({ perSecond }) => perSecond),
    name,
    rounds: rounds.map(({ perSecond }) => perSecond),
    peakRss: Math.max(...all.map(({ peakRss }) => peakRss)),
    errors: sumErrors(all)
  }
}

export function groupsReport (results: readonly GroupsResult[]): string {
  const header = ['groups', '', 'writes/s', 'raftmesh ÷ this', 'p50 ms', 'p99 ms', 'CPU µs / write', 'largest member MB', 'failed']
  const rows = results.flatMap(({ groups, systems }) => systems.map(({ name, perSecond, p50, p99, cpu, peakRss, errors }, i) => [
    figure(groups), name, figure(perSecond), i === 0 ? '' : (systems[0].perSecond / perSecond).toFixed(2),
    ...[p50, p99, cpu, peakRss / 1e6, countErrors(errors)].map(figure)
  ]))
  const failures = results.flatMap(({ groups, systems }) => systems.map(({ name, errors }) => ({ what: `${figure(groups)} groups, ${name}`, errors })))
  return [table(header, rows), ...failureLines(failures)].join('\n\n')
}
