import { expect, it } from 'vitest'
import { compareFoundings, foundingsTable } from '../../../bench/mesh/foundings.js'
import { measureMeshes } from '../../../bench/mesh/measure.js'
import { meshReport } from '../../../bench/mesh/report.js'
import { total } from '../../../bench/mesh/requests.js'

it('the part mesh forms each namespace, finds it, and counts what that costs', async () => {
  const results = await measureMeshes({ nodes: [9], replicas: 3, idleMinutes: 1, pings: false }, () => {})
  expect(results.map(({ namespaces, faults }) => [namespaces, faults])).toEqual([[4, []], [1, []]])
  for (const { idle, pingBytes, lookUps } of results) {
    expect(pingBytes).toBeGreaterThan(0)
    for (const { connections, bytesPerSecond } of Object.values(idle)) {
      expect(connections).toBeGreaterThanOrEqual(1)
      expect(bytesPerSecond).toBeGreaterThanOrEqual(connections * pingBytes)
    }
    expect(lookUps.map(({ own }) => own.raftmesh['get'] >= 1)).toEqual(Array(6).fill(true))
  }
  const [{ formings }] = results
  expect(formings).toHaveLength(6)
  for (const { own } of formings) {
    expect(own.raftmesh['formation']).toBeGreaterThan(0)
    expect(total(own, 'dht')).toBeGreaterThan(0)
  }
  expect(meshReport(results)).toMatch(/9 nodes[^]*3 replicas[^]*each look-up has succeeded/)
})

it('the part mesh measures the time and the CPU time of a founding', async () => {
  const results = await compareFoundings({ foundings: [{ nodes: 5, namespaces: 10, mode: 'expect' }], baseline: undefined, rounds: 1, warmupSeconds: 0.1 }, () => {})
  expect(results[0].raftmesh.cpuSeconds).toBeGreaterThan(0)
  expect(foundingsTable(results)).toMatch(/10 in expect among 5 nodes\W+\d+\.\d\d/)
})
