// Two dozen nodes run for many hours, while nodes come and go. It logs each event to stderr.
import { Random } from '../../../test/simulation/random.js'
import { HOUR, realNow, SECOND } from '../../support/mesh/clock.js'
import { Mesh } from '../../support/mesh/mesh.js'
import { playScenario } from '../../support/mesh/scenario.js'
import { Census } from './old-mesh/census.js'
import { OtherServices } from './old-mesh/other-services.js'
import { Population } from './old-mesh/population.js'
import type { Sample } from './old-mesh/census.js'

export interface OldMeshSettings {
  readonly hours: number
  readonly seed: number
  /** Average time between two visits of a new client and a new member. */
  readonly visitMinutes: number
  /** Step in which idle time passes. Repeat a failure with a smaller one, to see whether the steps cause it. */
  readonly stepSeconds: number
  /** Whether libp2p's pings are sent or imitated. */
  readonly pings: boolean
}

export interface OldMeshResult {
  readonly lookUps: number
  readonly failures: string[]
  readonly samples: Sample[]
}

await playScenario(async ({ hours, seed, visitMinutes, stepSeconds, pings }: OldMeshSettings): Promise<OldMeshResult> => {
  const mesh = await Mesh.create({ seed, pings })
  const { clock } = mesh
  const random = new Random(seed)
  const start = clock.now()
  const log = (event: string): void => {
    console.error(`${((clock.now() - start) / HOUR).toFixed(2)} h, ${Math.round(realNow() / SECOND)} s of real time: ${event}`)
  }
  const population = new Population(mesh, random, log)
  await population.start(OtherServices.options)
  const services = new OtherServices(mesh, population.veterans)
  await services.start()
  const census = new Census(mesh, stepSeconds * SECOND)
  const samples: Sample[] = []

  const plan: Array<{ hour: number, act: () => Promise<void> }> = []
  for (let hour = 0; (hour += random.int(visitMinutes / 4, visitMinutes * 7 / 4) / 60) < hours;) {
    plan.push({ hour, act: async () => { await population.sendClient() } }, { hour, act: async () => { await population.replaceMember() } })
    if (random.chance(0.2)) plan.push({ hour, act: async () => { await population.foundBriefly() } })
    if (random.chance(0.1)) plan.push({ hour, act: async () => { await population.restartMember() } })
  }
  const entryHours = Math.min(7, hours / 2.5)
  for (let hour = entryHours; hour < hours; hour += entryHours) plan.push({ hour, act: async () => { await population.replaceEntry() } })
  // In a long run, the traveller is away for longer than `removeAfter`, so its group removes it.
  const leavesAt = hours / 10
  plan.push({ hour: leavesAt, act: async () => { await population.disconnectTraveller() } })
  plan.push({ hour: leavesAt + Math.min(25, hours / 2), act: async () => { await population.reconnectTraveller() } })
  for (let hour = 1; hour <= hours; hour++) {
    plan.push({
      hour,
      act: async () => {
        await services.check()
        const sample = await census.take()
        samples.push(sample)
        log(JSON.stringify({ ...sample, leftovers: sample.leftovers.length }))
      }
    })
  }

  for (const { hour, act } of plan.sort((a, b) => a.hour - b.hour)) {
    await clock.skip(Math.max(0, start + hour * HOUR - clock.now()), stepSeconds * SECOND)
    await act()
  }
  await population.checkMembers()
  return { lookUps: population.lookUps, failures: [...population.failures, ...services.failures], samples }
})
