/** Follows docs/operating/members-differ.md. */
import { rename } from 'node:fs/promises'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { expect, it, vi } from 'vitest'
import { openBackups } from '../../../src/index.js'
import { GroupSnapshots } from '../../../src/engine/group/group-snapshots.js'
import { KvMachine } from '../../../src/kv/index.js'
import { directory, form, NS, PATIENCE, start, stop, useDamagedGroup } from '../../storage/damaged-group.js'
import { FaultySum } from '../../storage/faulty-sum.js'
import { runCli } from '../../support/cli-process.js'
import type { Member } from '../../storage/damaged-group.js'

useDamagedGroup()

const NAMES = ['a', 'b', 'c']
const cli = async (name: string, ...args: string[]): ReturnType<typeof runCli> => await runCli([...args, '--data', join(directory, name)])
const disputes = (members: readonly Member[]): number => members.filter(({ cluster }) => cluster.stats().dispute !== undefined).length

it('the page leads to the state of the chosen member', async () => {
  const members = await form(name => ({ machine: new FaultySum(name.charCodeAt(0)) }))
  await members[0].cluster.apply(Uint8Array.of(0))
  expect((await cli('a', 'verify', NS)).code).toBe(1)
  await expect.poll(() => disputes(members), PATIENCE).toBe(3)
  expect(await cli('a', 'status')).toMatchObject({ code: 1, out: expect.stringContaining('members-differ.md') })
  const [chosen, file] = [members[2].name, join(directory, 'member.backup')]
  expect(await cli(chosen, 'backup', NS, file)).toMatchObject({ code: 0 })
  await Promise.all(NAMES.map(stop))
  for (const name of NAMES) await rename(join(directory, name), join(directory, `${name}.old`))
  expect(await cli('a', 'restore', file, '--namespace', NS)).toMatchObject({ code: 0, err: expect.stringContaining('differed') })
  for (const name of NAMES) {
    const machine = new FaultySum()
    const { cluster } = await start(name, { machine })
    await cluster.ready({ timeout: PATIENCE.timeout })
    await cluster.barrier()
    expect(machine.sum).toBe(chosen.charCodeAt(0))
  }
  expect(await cli('a', 'verify', NS)).toMatchObject({ code: 0 })
  await expect.poll(async () => await cli('a', 'status'), PATIENCE).toMatchObject({ code: 0 })
})

it('a member that has missed the comparison deletes no backup until the dispute ends', async () => {
  const machines = NAMES.map((_, i) => new FaultySum(i))
  const members = await form(name => ({ machine: machines[NAMES.indexOf(name)], snapshots: { trailing: 0 } }))
  const [{ cluster }, to] = [members[0], join(directory, 'backups')]
  await cluster.apply(Uint8Array.of(0))
  await cluster.verify()
  await expect.poll(() => disputes(members), PATIENCE).toBe(3)
  // The logs are compacted past the mark, as after a long dispute.
  const keepsLog = vi.spyOn(GroupSnapshots.prototype, 'isDisputed', 'get').mockReturnValue(false)
  for (const member of members) await buffer(member.cluster.backup())
  keepsLog.mockRestore()
  machines.push(new FaultySum())
  const late = await start('d', { machine: machines[3], role: 'learner', bootstrap: { mode: 'join' }, backups: { to, every: '1s', keep: 1 } })
  const count = async (): Promise<number> => (await openBackups(to).list()).length
  await expect.poll(async () => await cluster.apply(Uint8Array.of(1)).then(count), PATIENCE).toBeGreaterThan(2)
  expect(disputes([late])).toBe(0)
  for (const member of [...members, late]) await member.cluster.barrier()
  for (const machine of machines) machine.sum = 0
  await cluster.verify()
  await expect.poll(count, PATIENCE).toBe(1)
})

it('the key-value store keeps a dispute and its backups across a restart', async () => {
  const backups = { to: join(directory, 'backups'), every: '1s', keep: 1 }
  let members = await form(() => ({ backups }))
  let digests = 0
  const scrub = vi.spyOn(KvMachine.prototype, 'scrub').mockImplementation(async () => String(++digests).padStart(64, '0'))
  await members[0].cluster.verify()
  await expect.poll(() => disputes(members), PATIENCE).toBe(3)
  scrub.mockRestore()
  await Promise.all(NAMES.map(stop))
  members = await form(() => ({ backups }))
  const count = async (): Promise<number> => (await openBackups(backups.to).list()).length
  await expect.poll(async () => await members[0].cluster.set('k', 'v').then(count), PATIENCE).toBeGreaterThan(3)
  expect(disputes(members)).toBe(3)
  await members[0].cluster.verify()
  await expect.poll(async () => [disputes(members), await count()], PATIENCE).toEqual([0, 1])
})

it('a dispute outlasts a restart of all members, and so does its end', async () => {
  let members = await form(name => ({ machine: new FaultySum(name.charCodeAt(0)) }))
  await members[0].cluster.apply(Uint8Array.of(0))
  for (const expected of [3, 0]) {
    await members[0].cluster.verify()
    await expect.poll(() => disputes(members), PATIENCE).toBe(expected)
    await Promise.all(NAMES.map(stop))
    members = await form(() => ({ machine: new FaultySum() }))
    expect(disputes(members)).toBe(expected)
  }
})
