import { afterEach, beforeEach, expect, it } from 'vitest'
import { parseCommand } from '../../../src/cli/args.js'
import { NOT_FREE, reportRelease, runLock } from '../../../src/cli/commands/lock.js'
import { UnavailableError } from '../../../src/errors.js'
import { World } from '../../recipes/support/world.js'
import type { SimClient } from '../../recipes/support/client.js'

let world: World
let said: string[]
beforeEach(() => {
  world = new World()
  said = []
})
afterEach(() => { world.close() })

async function lock (client: SimClient, ...options: string[]): Promise<unknown> {
  const parsed = parseCommand(['lock', '/raft/simulated', 'x', ...options, '--', 'true'])
  if (!('command' in parsed)) throw new Error('not a command')
  const output = { out: (line: string) => { said.push(line) }, err: (line: string) => { said.push(line) } }
  return await world.run(runLock(client, parsed, { signal: new AbortController().signal, json: parsed.flag('json'), output }).catch((error: unknown) => error))
}

it('reports that the lock is not free after the timeout', async () => {
  await world.run(world.client().lock('x'))
  expect(await lock(world.client(), '--timeout', '500')).toBe(NOT_FREE)
  expect(said).toEqual(['the lock "x" is not free'])
})

it.each([['NOT_FREE', 'done'], [undefined, 'refused']] as const)('prints the code %s if its last request is %s', async (code, fate) => {
  await world.run(world.client().lock('x'))
  const client = world.client()
  client.fate = what => what === 'revoke' ? fate : 'done'
  expect(await lock(client, '--timeout', '500', '--json')).toBe(NOT_FREE)
  expect(JSON.parse(said[0])).toEqual({ lock: 'x', held: false, code })
})

it('reports that no peer was reachable, and not that the lock is taken', async () => {
  const client = world.client()
  const nobody = new UnavailableError('no reachable peer serves /raft/simulated')
  client.propose = async () => { throw nobody }
  for (const timeout of ['500', '60000']) expect(await lock(client, '--timeout', timeout)).toStrictEqual(nobody)
  expect(said).toEqual([])
})

it('says that it could not release the lock', async () => {
  const client = world.client()
  client.fate = what => what === 'revoke' ? 'refused' : 'done'
  const held = await world.run(client.lock('x'))
  const output = { out: () => {}, err: (line: string) => { said.push(line) } }
  await world.run(reportRelease('x', held.release(), output, world.clock))
  expect(said).toEqual(['"x" was not released, so others may wait for its ttl: revoke: there is no leader'])
})

it.each([1_000, 3_000])('says what it waits for only if a release takes more than two seconds: %d ms', async ms => {
  const release = new Promise<void>(resolve => { world.clock.setTimer(ms, resolve) })
  await world.run(reportRelease('x', release, { out: () => {}, err: line => { said.push(line) } }, world.clock))
  await world.advance(10_000)
  expect(said).toEqual(ms < 2_000 ? [] : ['waiting for the group to confirm the release of "x"'])
})
