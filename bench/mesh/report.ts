import { figure, table } from '../../test/support/table.js'
import { ENTRY_NODES } from './api.js'
import { total } from './requests.js'
import type { EventCost, MeshResult } from './api.js'

/** A tenfold mesh may multiply a cost by this factor. */
const TARGET = 3

interface Row {
  readonly name: string
  readonly value: (result: MeshResult) => number
  readonly hasTarget?: boolean
}

function idleRows (role: keyof MeshResult['idle'], name: string): Row[] {
  const hasTarget = role !== 'entry'
  return [
    { name: `${name}: connections`, value: ({ idle }) => idle[role].connections, hasTarget },
    { name: '  bytes/s, sent and received', value: ({ idle }) => idle[role].bytesPerSecond, hasTarget },
    { name: '  bytes/s without the added pings', value: ({ idle, pingBytes }) => idle[role].bytesPerSecond - pingBytes * idle[role].connections },
    { name: '  dials/min', value: ({ idle }) => idle[role].dialsPerMinute },
    { name: '  raftmesh requests/min', value: ({ idle }) => total(idle[role].requestsPerMinute, 'raftmesh') },
    { name: '  DHT requests/min', value: ({ idle }) => total(idle[role].requestsPerMinute, 'dht') }
  ]
}

function eventRows (samples: 'formings' | 'lookUps', name: string, senders: string): Row[] {
  const mean = (pick: (cost: EventCost) => number) => (result: MeshResult): number =>
    result[samples].reduce((sum, cost) => sum + pick(cost), 0) / result[samples].length
  return [
    { name: `${name}: requests`, value: mean(({ mesh }) => total(mesh)), hasTarget: true },
    { name: '  to raftmesh', value: mean(({ mesh }) => total(mesh, 'raftmesh')) },
    { name: '  to the DHT', value: mean(({ mesh }) => total(mesh, 'dht')) },
    { name: `  sent by ${senders}`, value: mean(({ own }) => total(own)) },
    { name: '  seconds', value: mean(({ ms }) => ms / 1_000) }
  ]
}

const IDLE_ROWS = [...idleRows('node', 'idle node'), ...idleRows('client', 'idle client'), ...idleRows('entry', 'idle entry node')]
const LOOK_UP_ROWS = eventRows('lookUps', 'new client', 'the client')
const RUN_ROWS: Row[] = [
  { name: 'namespaces with several groups for a while', value: ({ splits }) => splits },
  { name: 'real seconds of the run', value: ({ realSeconds }) => realSeconds }
]

function sizesTable (results: readonly MeshResult[]): string {
  const sizes = [...results].sort((a, b) => a.plan.nodes - b.plan.nodes)
  const [small, large] = [sizes[0], sizes[sizes.length - 1]]
  const growth = large.plan.nodes / small.plan.nodes
  const limit = TARGET ** Math.log10(growth)
  const compare = ({ value, hasTarget = false }: Row): string[] => {
    const ratio = value(large) / value(small)
    return [figure(ratio), hasTarget ? `${figure(limit)}: ${ratio <= limit ? 'met' : 'MISSED'}` : '']
  }
  const rows: Row[] = [
    { name: 'namespaces', value: ({ namespaces }) => namespaces },
    ...IDLE_ROWS, ...eventRows('formings', 'new namespace', 'its members'), ...LOOK_UP_ROWS, ...RUN_ROWS
  ]
  return table(
    ['', ...sizes.map(({ plan }) => `${plan.nodes} nodes`), ...growth > 1 ? ['ratio', 'target'] : []],
    rows.map(row => [row.name, ...sizes.map(result => figure(row.value(result))), ...growth > 1 ? compare(row) : []]))
}

function replicasTable (result: MeshResult): string {
  const rows: Row[] = [
    { name: 'seconds until all are members', value: ({ start }) => start.ms / 1_000 },
    { name: '  raftmesh requests', value: ({ start }) => total(start.mesh, 'raftmesh') },
    { name: '  DHT requests', value: ({ start }) => total(start.mesh, 'dht') },
    ...IDLE_ROWS, ...LOOK_UP_ROWS, ...RUN_ROWS
  ]
  return table(['', `${result.plan.nodes - ENTRY_NODES} replicas`], rows.map(({ name, value }) => [name, figure(value(result))]))
}

/** Returns a table that compares the sizes, one for the replicas, and the faults. */
export function meshReport (results: readonly MeshResult[]): string {
  const sizes = results.filter(({ plan }) => plan.kind === 'namespaces')
  const faults = results.flatMap(({ plan, faults }) => faults.map(fault => `FAILED with ${plan.nodes} nodes: ${fault}`))
  return [
    ...sizes.length > 0 ? [sizesTable(sizes)] : [],
    ...results.filter(({ plan }) => plan.kind === 'replicas').map(replicasTable),
    faults.length > 0 ? faults.join('\n') : 'Each namespace has one group with all its members, and each look-up has succeeded.'
  ].join('\n\n')
}
