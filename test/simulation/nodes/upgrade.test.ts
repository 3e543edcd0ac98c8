import { afterEach, expect, it, vi } from 'vitest'
import { COMMAND_SET } from '../../../src/base/command-set.js'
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
  older: [{ index: 1, commandSet: 1, upgradeAtMs: 300 }]
}

async function run (): Promise<World> {
  const world = new World(1, { plan })
  await inMacrotask(() => world.run())
  return world
}

afterEach(() => { vi.restoreAllMocks() })

it('locks are taken with the old commands before an upgrade, and with the new one after it', async () => {
  const types = [...(await run()).watch.replayOf(namespace.group).steps.values()].map(({ command }) => command?.type)
  expect(types.find(type => type === 'grant' || type === 'line-join')).toBe('grant')
  expect(types.filter(type => type === 'line-join').length).toBeGreaterThan(3)
})

it('the oracle notices a leader that takes an old member for a new one', async () => {
  const { heard } = CommandSets.prototype
  vi.spyOn(CommandSets.prototype, 'heard').mockImplementation(function (this: CommandSets, member) { heard.call(this, member, COMMAND_SET) })
  await expect(run()).rejects.toThrow(/requires command set \d+, and its member n1 knows 1/)
})

it('the oracle notices a new command before its set is required', async () => {
  vi.spyOn(CommandSets.prototype, 'current', 'get').mockReturnValue(COMMAND_SET)
  await expect(run()).rejects.toThrow(/has a command "[\w-]+" of set \d+, and the group has set 1/)
})

it('a namespace is not deleted while a member is too old for that', async () => {
  const world = new World(1, { plan })
  await inMacrotask(() => {
    const [first, old, last] = world.nodes
    old.installedSet = 4
    for (const node of [first, old, last]) node.start()
    const refusal = world.await('destroy ends', 10_000, async () => {
      return await first.hosts.get(namespace.name)?.cluster.destroy().catch((error: Error) => error)
    })
    expect(refusal).toMatchObject({ name: 'MembershipError', message: expect.stringContaining(old.peer) })
    world.await('a write ends', 10_000, async () => await last.hosts.get(namespace.name)?.cluster.set('key', 'value'))
  })
})
