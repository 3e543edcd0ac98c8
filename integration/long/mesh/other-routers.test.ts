import { expect, it } from 'vitest'
import { runScenario } from '../../support/mesh/scenario.js'
import type { OtherRoutersResult, OtherRoutersSettings } from './other-routers-process.js'

const TROUBLES: Array<Omit<OtherRoutersSettings, 'mode'>> = [
  { trouble: 'empty DHT', hasHub: true, hasDht: true },
  { trouble: 'failing router', hasHub: true, hasDht: true },
  { trouble: 'hanging router', hasHub: true, hasDht: true },
  { trouble: 'failing router', hasHub: true, hasDht: false },
  { trouble: 'hanging router', hasHub: true, hasDht: false },
  { trouble: 'peer without identify', hasHub: false, hasDht: true },
  { trouble: 'peer without identify', hasHub: true, hasDht: true }
]

const cases = (['auto', 'founders'] as const).flatMap(mode => TROUBLES.map(trouble => ({ ...trouble, mode })))

it.for(cases)('$mode does not wait for a $trouble (hub: $hasHub, DHT: $hasDht), and a working router is still used', async (settings, { signal }) => {
  const { delay, calls, warnings } = await runScenario<OtherRoutersResult>('other-routers', settings, signal)
  expect(delay).toBeLessThan(5)
  expect(calls).toEqual(['cancelReprovide', 'findProviders', 'provide'])
  expect(warnings.includes('RAFTMESH_DHT')).toBe(!settings.hasDht)
})
