import { afterEach, expect, it, vi } from 'vitest'
import { COMMAND_SET } from '../../../src/base/command-set.js'
import { OPERATIONS } from '../../../src/kv/definitions/operations.js'
import { encodeKvCommand } from '../../../src/kv/index.js'
import { CommandSets } from '../../../src/member/membership/command-sets.js'
import { inMacrotask } from './drain.js'
import { drawPlan, faultKinds } from './plan.js'
import { World } from './world.js'
import { Random } from '../random.js'
import type { Plan } from './plan.js'

const drawn = drawPlan(new Random(1))
const [namespace] = drawn.namespaces

/** Three nodes without faults, of which one is upgraded in the middle of the run. */
const plan: Plan = {
  ...drawn,
  nodes: 3,
  clients: 1,
  namespaces: [{ ...namespace, mode: 'expect', heartbeat: 30, election: 120, founders: [0, 1, 2], late: [], learners: [] }],
  thinkMs: 40,
  network: { meanMs: 1, loss: 0, duplicate: 0, reorder: 0, quiet: 0 },
  disk: { writeMs: 0, syncMs: 1 },
  founded: false,
  faultsFromStart: false,
  chaosMs: 700,
  outageMs: 20,
  meetAfterMs: undefined,
  every: Object.fromEntries(faultKinds.map(kind => [kind, Infinity])) as Plan['every'],
  programs: ['lockers'],
  older: [{ index: 1, upgradeAtMs: 300 }]
}

async function run (): Promise<World> {
  const world = new World(1, { plan })
  await inMacrotask(() => world.run())
  return world
}

afterEach(() => { vi.restoreAllMocks() })

it('the oracle notices a leader that takes an old member for a new one', async () => {
  const { heard } = CommandSets.prototype
  vi.spyOn(CommandSets.prototype, 'heard').mockImplementation(function (this: CommandSets, member) { heard.call(this, member, COMMAND_SET) })
  await expect(run()).rejects.toThrow(/requires command set \d+, and its member n1 knows 15/)
})

/** Proposes a command that counts as one of the newest set, while one member is old. Returns the error, if there is one. */
function proposeNew (world: World): unknown {
  vi.spyOn(OPERATIONS.replace, 'set', 'get').mockReturnValue(COMMAND_SET as never)
  const [first, , last] = world.nodes
  for (const node of world.nodes.slice(0, 3)) node.start()
  const key = Uint8Array.of(1)
  const command = encodeKvCommand({ type: 'txn', compare: [], then: [{ type: 'replace', key, value: key }], else: [] })
  const outcome = world.await('the new command ends', 10_000, async () => {
    return await first.hosts.get(namespace.name)?.cluster.propose('a write', command).catch((error: Error) => error)
  })
  world.await('a write ends', 10_000, async () => await last.hosts.get(namespace.name)?.cluster.set('key', 'value'))
  world.watch.finished()
  world.check()
  return outcome
}

it('a new command is refused while a member is too old for it', async () => {
  const world = new World(1, { plan })
  const refusal = await inMacrotask(() => proposeNew(world))
  expect(refusal).toMatchObject({ name: 'MembershipError', message: expect.stringContaining(world.nodes[1].peer) })
})

it('the oracle notices a new command before its set is required', async () => {
  vi.spyOn(CommandSets.prototype, 'current', 'get').mockReturnValue(COMMAND_SET)
  await expect(inMacrotask(() => proposeNew(new World(1, { plan })))).rejects.toThrow(/"txn" of set 16, and the group has set 15/)
})
