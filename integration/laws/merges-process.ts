import * as fc from 'fast-check'
import { checkWrites, hasConflict, RULES, Side } from './merges/ledger.js'
import { steps } from './merges/steps.js'
import { runLaws } from './support/run-laws.js'
import type { Rule } from './merges/ledger.js'
import type { OnSplit } from '../../src/index.js'
import type { World } from './support/world.js'

const NAMESPACE = '/raft/twins'
/** Time in which two groups that have met merge, if they can. */
const MERGE_MS = 30_000

const joinValues: OnSplit = ({ own, other }) => Buffer.concat([own, Buffer.from('+'), other])

/** Founds two groups of one name, on nodes that do not know of each other. */
async function found (world: World, rule: Rule): Promise<Side[]> {
  const nodes = [await world.startNode('left'), await world.startNode('right')].map(({ node }) => node)
  const { encryptionKey } = world
  const onSplit = rule === 'function' ? joinValues : rule
  return await Promise.all(nodes.map(async (node, i) => {
    const cluster = await node.join(NAMESPACE, { encryptionKey, useDht: false, bootstrap: { mode: 'auto' }, onSplit })
    await cluster.ready({ timeout: '3m' })
    // A node of `spawnNode` cannot be told to dial, but its clients do.
    return new Side(cluster, async () => await node.client(NAMESPACE, { encryptionKey, peers: nodes[1 - i].addresses() }).get('any'))
  }))
}

await runLaws({
  seeds: 3,
  setting: fc.constantFrom<Rule>(undefined, undefined, 'function', ...RULES),
  begin: async (world, rule) => ({ sides: await found(world, rule), rule, serial: 0 }),
  steps,
  maxSteps: 20,
  end: async (ledger, world) => {
    const { sides, rule } = ledger
    const [left, right] = sides.map(({ cluster }) => cluster)
    await sides[0].dial()
    const isMerged = await world.clock.until(() => left.clusterId === right.clusterId && left.members().length === 2, MERGE_MS)
    if (isMerged) return await checkWrites(world, left, sides, rule)
    world.check('no guess', rule === undefined && hasConflict(ledger), 'groups that have no conflict do not merge')
    world.check('nothing vanishes', world.warnings.some(line => line.includes(NAMESPACE)), 'the groups stay apart without a warning')
  }
})
