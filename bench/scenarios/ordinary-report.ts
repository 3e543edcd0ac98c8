import { figure, table } from '../../test/support/table.js'
import { countErrors, describeErrors } from '../support/measure.js'
import { CALLS } from './ordinary.js'
import type { Call, OrdinaryResult, OrdinaryRow } from './ordinary.js'

const LABELS: Record<Call, string> = {
  write: 'write',
  read: 'linearizable read',
  lock: 'lock and release',
  job: 'job, from push to confirmed ack'
}

export function ordinaryReport ({ warmupSeconds, seconds, versions, rows }: OrdinaryResult): string {
  const systems = [...new Set(rows.map(({ system }) => system))]
  const cells = CALLS.map(call => [LABELS[call], ...systems.map(system => describe(rows.find(row => row.system === system && row.call === call)))])
  const counts = rows.map(({ samples }) => samples)
  const samples = [...new Set([Math.min(...counts), Math.max(...counts)])].join(' to ')
  const failures = rows.flatMap(({ system, call, errors }) => describeErrors(errors).map(error => `Failed: ${system}, ${call}: ${error}`))
  return [
    'An ordinary application: about ten calls a second in all. Latency in ms: p50, p95, p99',
    '',
    table(['call', ...systems], cells),
    '',
    `Each cell has ${samples} samples from ${figure(seconds)} s, after ${figure(warmupSeconds)} s of the same load.`,
    ...versions.length === 0 ? [] : [`Compared with ${versions.join(', and ')}.`],
    ...failures.length === 0 ? ['No call failed.'] : failures
  ].join('\n')
}

function describe (row: OrdinaryRow | undefined): string {
  if (row === undefined) return '–'
  const failed = countErrors(row.errors)
  return [row.p50, row.p95, row.p99].map(figure).join(', ') + (failed > 0 ? ` (${failed} failed)` : '')
}
