/**
 * Runs real nodes with real faults, and checks the results at the end. `npm run test:faults -- --help` lists the options.
 *
 * Exit code 0: no violation. 1: a violation, whose history and logs are kept. 2: an option that is wrong or not supported on this machine.
 */
import { figure, ms, table } from '../../test/support/table.js'
import { NamespacesMissing } from './namespace-network.js'
import { help, parseOptions, UsageError } from './options.js'
import { run } from './run.js'
import { levelsOf } from './shop/judge.js'
import { runShop } from './shop/run.js'
import type { FaultOptions, ShopOptions } from './options.js'
import type { Report } from './run.js'

const print = (line: string): void => { process.stdout.write(`${line}\n`) }

const list = (counts: ReadonlyMap<string, number>): string => [...counts].map(([name, count]) => `${name} ${figure(count)}`).join(', ') || 'none'

function countEach (names: readonly string[]): Map<string, number> {
  return new Map([...new Set(names)].map(name => [name, names.filter(other => other === name).length]))
}

function summary (report: Report): string {
  const { ok, refused, unknown } = report.operations
  return table(['', ''], [
    ['operations done', figure(ok)],
    ['refused', figure(refused)],
    ['unknown', figure(unknown)],
    ['why', list(report.errors)],
    ['increments that clients sent twice', figure(report.sentTwice)],
    ['faults', list(report.faults)],
    ['elections', figure(report.elections)],
    ['longest time without an acknowledged write', ms(report.longestGapMs)],
    ['longest time from peace until all serve', ms(report.longestRecoveryMs)],
    ['operations checked', figure(report.checked)]
  ].map(row => [row[0], row[1]]))
}

async function main (options: FaultOptions): Promise<void> {
  const report = await run(options, print)
  print(`\n${summary(report)}\n`)
  if (report.violations.length === 0) {
    print(`seed ${report.seed}: linearizable, and every acknowledged write is on every node`)
    return
  }
  print(`seed ${report.seed}: ${report.violations.length} violation${report.violations.length === 1 ? '' : 's'}\n\n${report.violations.join('\n\n')}\n`)
  print(`History (history.jsonl) and logs are kept in ${report.kept}`)
  print(`Again: npm run test:faults -- --minutes ${options.ms / 60_000} --seed ${options.seed} --nodes ${options.nodes} --only ${options.kinds.join(',')} --network ${options.network}`)
  process.exitCode = 1
}

async function mainOfShop (options: ShopOptions): Promise<void> {
  const { timeline: { requests, faults, alerts, usage, violations, longestRecoveryMs }, orders, results, kept } = await runShop(options, print)
  print(`\n${table(['', ''], [
    ['orders acknowledged', figure(orders)],
    ['results read', figure(results)],
    ['requests of customers', list(countEach(requests.map(({ outcome }) => outcome)))],
    ['faults', list(countEach(faults.map(({ title }) => title)))],
    ['alerts', list(countEach(alerts.map(({ title }) => title)))],
    ['longest time from peace until the shop serves', ms(longestRecoveryMs)],
    ...levelsOf(usage).map(({ replica, what, thirds }) => [`${what} of ${replica}, in each third of its life`, thirds.map(value => figure(value)).join(' / ')])
  ])}\n`)
  print(`seed ${options.seed}: ${violations.length} violation${violations.length === 1 ? '' : 's'}. The timeline is in ${options.page}`)
  if (kept === undefined) return
  print(`\n${violations.map(({ text }) => text).join('\n\n')}\n\nThe ledger and the logs are kept in ${kept}`)
  const release = options.release === undefined ? '' : ` --release ${options.release}`
  print(`Again: npm run test:faults -- --shop --minutes ${options.ms / 60_000} --seed ${options.seed} --only ${options.kinds.join(',')} --orders ${options.orders}${release}`)
  process.exitCode = 1
}

// process.exit() runs the exit handlers, which end the nodes.
for (const signal of ['SIGINT', 'SIGTERM'] as const) {
  process.once(signal, () => {
    print(`ended by ${signal}, without a verdict; data and logs are where the first line says`)
    process.exit(130)
  })
}

try {
  const options = parseOptions(process.argv.slice(2))
  if (options === undefined) print(help)
  else await ('page' in options ? mainOfShop(options) : main(options))
} catch (error) {
  process.stderr.write(`${error instanceof UsageError ? `${error.message}\n\n${help}` : error instanceof NamespacesMissing ? error.message : String((error as Error).stack)}\n`)
  process.exitCode = error instanceof UsageError || error instanceof NamespacesMissing ? 2 : 1
}
