/**
 * Measures throughput, latency, CPU and memory of three real nodes with fsync on, and compares them with etcd, HashiCorp Raft, NATS
 * and BullMQ. The load comes from a separate process. `npm run bench -- --help` lists the options.
 */
import { mkdir, writeFile } from 'node:fs/promises'
import { cpus, platform, release } from 'node:os'
import { join, relative } from 'node:path'
import { Bench, TIMEOUTS } from './scenarios/bench.js'
import { compareCallers } from './scenarios/callers.js'
import { callersReport } from './scenarios/callers-report.js'
import { callsTable, measureCalls } from './scenarios/calls.js'
import { compareColdStarts } from './scenarios/cold.js'
import { compareDistances, distanceReport } from './scenarios/distance.js'
import { compareExpress, expressReport } from './scenarios/express.js'
import { compareGroups, groupsReport } from './scenarios/groups.js'
import { compareGrowth } from './scenarios/growth.js'
import { growthReport } from './scenarios/growth-report.js'
import { enduranceTable, measureEndurance } from './scenarios/endurance.js'
import { compareHosted, hostedReport } from './scenarios/hosted.js'
import { idleTable, measureIdle } from './scenarios/idle.js'
import { compareFoundings, foundingsTable } from './mesh/foundings.js'
import { measureMeshes } from './mesh/measure.js'
import { meshReport } from './mesh/report.js'
import { measureNamespaces, namespacesTable } from './scenarios/namespaces.js'
import { measureNeighbours, neighboursReport } from './scenarios/neighbours.js'
import { compareOverload, overloadReport } from './scenarios/overload.js'
import { measurePlanner, PLANNER_SIZES, plannerTable } from './scenarios/planner.js'
import { measurePool, poolTable } from './scenarios/pool.js'
import { help, parseOptions, UsageError } from './support/options.js'
import { askForTuning } from './support/tuned.js'
import { summarise } from './support/profile.js'
import { measureRanges, rangesTable } from './scenarios/ranges.js'
import { compareLocks, compareQueues, recipeTable } from './scenarios/recipes.js'
import { compareRoundTrips, ROUND_TRIP_MS, roundTripsTable } from './scenarios/round-trips.js'
import { failoverTable, loadTable, systemsTable, usageTable } from './support/report.js'
import { measureScale, scaleTable } from './scenarios/scale.js'
import { measureSizes, sizesTable } from './scenarios/sizes.js'
import { sourcePath } from './support/source-path.js'
import { WRITE_CONCURRENCY } from './scenarios/write-load.js'
import type { ManyResult } from './scenarios/namespaces.js'
import type { BenchOptions } from './support/options.js'

const began = performance.now()
const say = (text: string): void => { console.log(`${((performance.now() - began) / 1_000).toFixed(1).padStart(6)} s  ${text}`) }

async function run (options: BenchOptions): Promise<void> {
  const results = sourcePath('results')
  await mkdir(results, { recursive: true })
  const startedAt = new Date().toISOString()
  const machine = { cpu: cpus()[0]?.model ?? 'unknown', cores: cpus().length, platform: `${platform()} ${release()}`, node: process.version }
  // The processes of the nodes inherit these.
  if (options.tuned) await askForTuning()
  const key = options.key ? 'with a key and TLS' : 'without a key or TLS'
  const method = `median of ${options.rounds} × ${options.seconds} s, ${machine.cores} cores, fsync on, ${key}`
  const setting = `${machine.cores} cores for everything, ${key}`
  if (options.plain && options.parts.some(part => ['callers', 'locks', 'growth'].includes(part))) say('"plain" is this tree without a key or TLS')
  const callers = options.parts.includes('callers') ? await compareCallers(options, say) : []
  if (callers.length > 0) console.log(`\nIndependent callers, values of ${options.valueBytes} B, ${method}\n\n${callersReport(callers)}\n`)
  const bench = new Bench(options, results, say)
  if (options.parts.some(part => ['writes', 'reads', 'failover'].includes(part))) {
    await using running = bench
    await running.run()
    console.log(`\n${systemsTable(bench.systems)}`)
    if (options.key && bench.systems.some(({ name }) => name === 'hashicorp-raft')) console.log('\nhashicorp-raft runs without TLS.')
  }
  const groups = options.parts.includes('groups') ? await compareGroups(options, say) : []
  if (groups.length > 0) console.log(`\nWrites of ${options.valueBytes} B to groups in turn, ${WRITE_CONCURRENCY} at a time, ${method}\n\n${groupsReport(groups)}`)
  const namespaces: ManyResult[] = []
  if (options.parts.includes('namespaces')) {
    for (const count of options.namespaces) namespaces.push(await measureNamespaces(count, say))
    console.log(`\nNamespaces on the same three nodes, ${setting}\n\n${namespacesTable(namespaces)}`)
  }
  const idle = options.parts.includes('idle') ? await measureIdle(options, say) : []
  if (idle.length > 0) console.log(`\nCPU time of the busiest of three nodes, with its application, ${method}\n\n${idleTable(idle)}`)
  const neighbours = options.parts.includes('neighbours') ? await measureNeighbours(options, results, say) : []
  if (neighbours.length > 0) {
    const cores = options.neighbours.oneCore ? 'one core for all nodes' : `${machine.cores} cores for everything`
    console.log(`\nA bystander beside other namespaces, in ms, ${cores}, with a key\n\n${await neighboursReport(neighbours)}`)
  }
  const pool = options.parts.includes('pool') ? await measurePool(options.pool, say) : undefined
  if (pool !== undefined) {
    const { nodes, namespaces } = pool.sizes
    console.log(`\nA pool of ${nodes} processes with ${namespaces} namespaces, ${setting}\n\n${poolTable(pool)}`)
    if (pool.faults.length > 0) process.exitCode = 1
  }
  const planner = options.parts.includes('planner') ? measurePlanner(PLANNER_SIZES) : []
  if (planner.length > 0) console.log(`\nThe planner alone: 1,000 nodes in three zones, a million namespaces\n\n${plannerTable(planner)}`)

  const writing = `Writes, ${WRITE_CONCURRENCY} at a time, ${setting}`
  const sizes = options.parts.includes('sizes') ? await measureSizes(options, say) : []
  if (sizes.length > 0) console.log(`\n${writing}\n\n${sizesTable(sizes)}`)
  const growth = options.parts.includes('growth') ? await compareGrowth(options, say) : undefined
  if (growth !== undefined) console.log(`\nGrowing groups of three voters, ${setting}, fsync on\n\n${growthReport(growth, options.valueBytes)}`)
  const ranges = options.parts.includes('ranges') ? await measureRanges(options, say) : []
  if (ranges.length > 0) console.log(`\nRanges, on a group of one member, ${key}\n\n${rangesTable(ranges)}`)
  const scale = options.parts.includes('scale') ? await measureScale(options, say) : []
  if (scale.length > 0) console.log(`\nCPU time for each unit of a step, on a group of one member, ${key}\n\n${scaleTable(scale)}`)
  const endurance = options.parts.includes('endurance') ? await measureEndurance(options, say) : undefined
  if (endurance !== undefined) console.log(`\n${writing}\n\n${enduranceTable(endurance)}`)
  const locks = options.parts.includes('locks') ? await compareLocks(options, say) : []
  const queues = options.parts.includes('queues') ? await compareQueues(options, say) : []
  if (locks.length > 0) console.log(`\nLock and release per second, ${method}\n\n${recipeTable(locks)}`)
  if (queues.length > 0) console.log(`\nJobs of ${options.valueBytes} B pushed and done per second, ${method}\n\n${recipeTable(queues)}`)
  if (queues[0]?.systems.some(({ name }) => name.startsWith('BullMQ'))) {
    console.log(`\nRedis ${options.key ? 'runs without TLS, and ' : ''}responds without waiting for its replicas. raftmesh waits for a majority.`)
  }
  const cold = options.parts.includes('cold') ? await compareColdStarts(options, say) : []
  if (cold.length > 0) console.log(`\nWrites per second in the first ${options.seconds} s of a new group, ${method}\n\n${recipeTable(cold)}`)
  const distance = options.parts.includes('distance') ? await compareDistances(options, say) : []
  if (distance.length > 0) console.log(`\nLong distances, ${setting}\n\n${distanceReport(distance)}`)
  const roundTrips = options.parts.includes('round-trips') ? await compareRoundTrips(options, say) : []
  if (roundTrips.length > 0) {
    console.log(`\nRound trips of ${ROUND_TRIP_MS} ms, on a follower of three voters, spawnNode with a key\n\n${roundTripsTable(roundTrips)}`)
  }
  const overload = options.parts.includes('overload') ? await compareOverload(options, say) : []
  if (overload.length > 0) console.log(`\nFloods of ${options.overload.seconds} s, ${setting}\n\n${overloadReport(overload)}`)
  const hosted = options.parts.includes('hosted') ? await compareHosted(options, say) : undefined
  if (hosted !== undefined) console.log(`\nThree applications, ${setting}\n\n${hostedReport(hosted)}`)
  const express = options.parts.includes('express') ? await compareExpress(options, say) : []
  if (express.length > 0) console.log(`\nThree replicas of an Express application, ${options.sessions} sessions, ${method}\n\n${expressReport(express)}`)
  const calls = options.parts.includes('calls') ? await measureCalls(options, say) : []
  if (calls.length > 0) console.log(`\nThe work of one call from a follower, on all three members, ${key}\n\n${callsTable(calls)}`)
  const mesh = options.parts.includes('mesh') ? await measureMeshes(options.mesh, say) : []
  if (mesh.length > 0) console.log(`\nMeshes in memory, in test time, idle for ${options.mesh.idleMinutes} min\n\n${meshReport(mesh)}`)
  if (mesh.some(({ faults }) => faults.length > 0)) process.exitCode = 1
  const foundings = options.parts.includes('mesh') ? await compareFoundings(options, say) : []
  if (foundings.length > 0) console.log(`\nFoundings with a key, median of ${options.rounds}, ${machine.cores} cores for everything\n\n${foundingsTable(foundings)}`)

  for (const operation of ['write', 'read'] as const) {
    if (!options.parts.includes(`${operation}s`)) continue
    const what = operation === 'write' ? 'Writes' : 'Linearizable reads'
    console.log(`\n${what} of ${options.valueBytes} B, ${method}\n`)
    console.log(loadTable(bench.loads, operation))
  }
  if (bench.loads.length > 0) console.log(`\nCPU (in cores) and memory of each process, ${key}\n\n${usageTable(bench.loads)}`)
  if (bench.failovers.length > 0) {
    const timeouts = `heartbeat ${TIMEOUTS.heartbeat} ms, election timeout ${TIMEOUTS.election} ms`
    console.log(`\nTime from the failure of the leader to the next acknowledged write (${timeouts}), ${key}\n\n${failoverTable(bench.failovers)}`)
  }

  const path = join(results, `${startedAt.replaceAll(':', '-')}.json`)
  const { loads, failovers } = bench
  const report = {
    startedAt, machine, options, timeouts: TIMEOUTS, callers, loads, failovers, groups, namespaces, pool, planner, sizes, ranges, endurance, locks, queues,
    growth, cold, distance, roundTrips, overload, hosted, calls, mesh, foundings, idle, neighbours, scale, express
  }
  await writeFile(path, JSON.stringify(report, (_, value: unknown) => value instanceof RegExp ? value.source : value, 2))
  console.log(`\nResults as JSON: ${relative(process.cwd(), path)}`)
  for (const { name, path } of bench.profiles) {
    console.log(`\nCPU profile of ${name} (open ${relative(process.cwd(), path)} in a browser's developer tools): ${await summarise(path)}`)
  }
}

for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => { process.exit(130) })

try {
  const options = parseOptions(process.argv.slice(2))
  if (options === undefined) console.log(help)
  else await run(options)
} catch (error) {
  console.error(error instanceof UsageError ? `${error.message}\n\n${help}` : error)
  process.exit(error instanceof UsageError ? 2 : 1)
}
