/** Measures the first writes of a group whose processes have just started, before V8 has compiled their code. */
import { figure } from '../../test/support/table.js'
import { programsForBaseline } from '../support/baseline.js'
import { countErrors, describeErrors, median } from '../support/measure.js'
import { secretsFor } from '../support/secrets.js'
import { findEtcd } from '../systems/peers.js'
import { etcdContestant, raftmeshContestant } from './caller-contestants.js'
import type { Contestant } from './caller-contestants.js'
import type { RecipeResult } from './recipes.js'
import type { BenchOptions } from '../support/options.js'

/** Each round starts every system again, and writes one value after the other. */
export async function compareColdStarts (options: BenchOptions, say: (text: string) => void): Promise<RecipeResult[]> {
  const { baseline, peers, rounds, seconds, keys, valueBytes } = options
  await using programs = baseline === undefined ? undefined : await programsForBaseline(baseline)
  const etcd = peers.includes('etcd') ? findEtcd(say) : undefined
  await using secrets = await secretsFor(options)
  const starts: Array<() => Promise<Contestant>> = [async () => await raftmeshContestant('raftmesh', { secrets })]
  if (programs !== undefined) starts.push(async () => await raftmeshContestant('baseline', { root: programs.root, secrets }))
  if (etcd !== undefined) starts.push(async () => await etcdContestant(etcd, secrets))
  const rates = new Map<string, number[]>()
  for (let round = 0; round < rounds; round++) {
    for (const start of starts) {
      await using contestant = await start()
      const load = { operation: 'write', concurrency: 1, keys, valueBytes, warmupMs: 0, measureMs: seconds * 1_000 } as const
      const { perSecond, errors } = await (await contestant.loader()).measure(load)
      if (countErrors(errors) > 0) throw new Error(`Writes to a new ${contestant.name} failed: ${describeErrors(errors).join(', ')}`)
      say(`new group, ${contestant.name}: ${figure(perSecond)}/s`)
      rates.set(contestant.name, [...rates.get(contestant.name) ?? [], perSecond])
    }
  }
  return [{ load: '1', systems: [...rates].map(([name, each]) => ({ name, perSecond: median(each, rate => rate), rounds: each })) }]
}
