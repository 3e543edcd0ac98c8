import { holdingsOf, missing } from './holdings.js'
import { ClosedError, RaftMeshError, StoreCorruptError } from '../../../src/errors.js'
import { checkLinearizable } from '../../linearizability/check.js'
import type { LogReplay } from './replay.js'
import type { NamespacePlan } from './plan.js'
import type { SimNode } from './sim-node.js'
import type { World } from './world.js'
import type { Cluster } from '../../../src/member/cluster.js'

const text = new TextDecoder()
const READ_MS = 20_000

/** Compares the results of all clients with each other, and with the final data of each member. */
export function judge (world: World): void {
  const membersOf = ({ founders, late }: NamespacePlan): SimNode[] => [...founders, ...late].map(i => world.nodes[i])
  for (const namespace of world.plan.namespaces) judgeByHistory(world, namespace, membersOf(namespace))
  for (const namespace of world.plan.namespaces) judgeByLog(world, namespace, membersOf(namespace), world.watch.replayOf(namespace.group))
  world.watch.finished()
}

/** Checks that the history of all clients is linearizable, with a final read on each member. */
export function judgeByHistory (world: World, { name, group }: NamespacePlan, members: readonly SimNode[]): void {
  const history = world.workload.histories.get(group)
  if (history === undefined) return
  world.await(`every member reads all of ${group} in the end`, READ_MS, async () => {
    await Promise.all(members.flatMap(member => world.workload.keys.map(async key => {
      // These reads run at the same time, because a write with an unknown outcome may still take effect.
      const recorded = history.begin(member.name, { type: 'get', key })
      const value = await asSoonAsPossible(world, member, name, async cluster => await cluster.get(key))
      recorded.ok(value === undefined ? undefined : text.decode(value))
    })))
  })
  const verdict = checkLinearizable(history.operations())
  if (verdict.ok === 'gave up') world.fail('linearizability', `the check of ${verdict.key} in ${group} gave up after ${verdict.configurations} configurations`)
  else if (!verdict.ok) world.fail('linearizability', `${group}: ${verdict.explanation}`)
}

/** Compares the data of all members and the results of the programs with the log. */
export function judgeByLog (world: World, namespace: NamespacePlan, members: readonly SimNode[], replay: LogReplay): void {
  const { name, group } = namespace
  const all = world.await(`every member tells what it holds of ${group}`, READ_MS, async () => {
    return await Promise.all(members.map(async member => ({ member, holdings: await asSoonAsPossible(world, member, name, holdingsOf) })))
  })
  if (replay.revision < replay.applied.highest) world.fail('the log is known to its end', `${group} is known up to ${replay.revision}, and members have applied up to ${replay.applied.highest}`)
  for (const { member, holdings } of all) {
    const wrong = missing(holdings, replay)
    if (wrong !== undefined) world.fail('every member holds what the log says', `${member.name} of ${group} ${wrong}`)
  }
  for (const program of world.programs) program.judge(replay, namespace)
}

async function deathOf (member: SimNode): Promise<never> {
  return await new Promise<never>((_resolve, reject) => { member.life?.onDeath(() => { reject(new ClosedError(`${member.name} died`)) }) })
}

/** Calls `ask` with the member's own handle, and repeats it until it succeeds. */
async function asSoonAsPossible<T> (world: World, member: SimNode, namespace: string, ask: (cluster: Cluster) => Promise<T>): Promise<T> {
  for (;;) {
    const cluster = member.hosts.get(namespace)?.cluster
    try {
      // The member may still crash during the request, for example because of an earlier write error.
      if (cluster !== undefined) return await Promise.race([ask(cluster), deathOf(member)])
    } catch (error) {
      if (!(error instanceof RaftMeshError)) throw error
      // The request may be the first to read a flipped bit. The operator then follows the advice in the error.
      if (error instanceof StoreCorruptError) world.nemesis.failed(member, error)
      if (world.tracing) world.trace(`${member.name} cannot tell anything of ${namespace} yet: ${error.message}`)
    }
    // The member may be down, for example because of an earlier disk error.
    await world.sleep(20)
  }
}
