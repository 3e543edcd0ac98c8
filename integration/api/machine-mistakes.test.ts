import { expect, it } from 'vitest'
import { ExactlyOnce, InvalidArgumentError, openCommandSession } from '../../src/index.js'
import { Ledger } from '../../test/compatibility/ledger.js'
import { LocalNodes } from '../support/local-nodes.js'
import type { StateMachine } from '../../src/index.js'

const NS = '/raft/shop'
const FORCE = { preset: 'local', bootstrap: { mode: 'force' } } as const

/** Returns the JSON value of each command, as it is. */
const careless = (): StateMachine => ({
  apply: commands => commands.map(({ data }) => JSON.parse(Buffer.from(data).toString()) as Uint8Array),
  async * snapshot () {},
  async restore () {}
})

it('refuses a used machine that would apply the log twice, and a new one gets the state', async () => {
  await using nodes = await LocalNodes.start(['a'])
  const [a] = nodes.all
  const [used, fresh] = [Object.assign(new Ledger(), { reset: undefined }), new Ledger()]
  const cluster = await a.join(NS, { ...FORCE, machine: used })
  await cluster.apply(Buffer.from('a command'))
  await cluster.close()
  for (let i = 0; i < 2; i++) await expect(a.join(NS, { ...FORCE, machine: used })).rejects.toThrow(InvalidArgumentError)
  await (await a.join(NS, { ...FORCE, machine: fresh })).barrier()
  expect([used.entries.length, fresh.entries.length]).toEqual([1, 1])
})

it.each([false, true])('fails a call whose result is no Uint8Array, and goes on (ExactlyOnce: %s)', async isWrapped => {
  await using nodes = await LocalNodes.start(['a', 'outside'])
  const [a, outside] = nodes.all
  const cluster = await a.join(NS, { ...FORCE, machine: isWrapped ? new ExactlyOnce(careless()) : careless() })
  await cluster.setRole(outside.peerId, 'write')
  for (const handle of [cluster, outside.client(NS, { peers: a.addresses() })]) {
    const session = isWrapped ? await openCommandSession(handle) : undefined
    const apply = async (result: unknown): Promise<Uint8Array> => {
      const command = Buffer.from(JSON.stringify(result))
      return await session?.apply(command) ?? (await handle.apply(command)).result
    }
    for (const result of ['ok', 5, { a: 1 }, true]) {
      await expect(apply(result)).rejects.toMatchObject({ outcome: 'unknown', message: expect.stringContaining('The command was applied') })
    }
    expect([...await apply([1, 2]), ...await apply(null)]).toEqual([1, 2])
  }
})
