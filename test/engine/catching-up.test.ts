import { expect, it } from 'vitest'
import { timings, World } from './support/world.js'
import type { Share } from '../../src/scheduling/scheduler.js'

const WRITES = 200

it('a follower applies before it scans while it is behind, and only then, and no namespace starves', async () => {
  const world = await World.group(['a', 'b', 'c'])
  const [{ journal, node: { engine: { scheduler } } }] = world.followers()
  let resume = (): void => {}
  journal.gate = async () => { await new Promise<void>(resolve => { resume = resolve }) }
  for (let i = 0; i < WRITES; i++) await world.propose('write'.repeat(2_000))
  await world.pass(timings.electionMs)

  let used = { applying: 0, scans: 0 }
  let isFlooding = true
  const work = (kind: keyof typeof used): void => {
    world.clock.stall(1)
    used[kind]++
  }
  const flood = (share: Share, kind: keyof typeof used): void => {
    share.run(() => {
      work(kind)
      if (isFlooding) flood(share, kind)
    })
  }
  const apply = journal.apply.bind(journal)
  journal.gate = undefined
  journal.apply = commands => {
    work('applying')
    return apply(commands)
  }
  for (let i = 0; i < 16; i++) flood(scheduler.serving(`/raft/${'abcd'[i % 4]}`), 'scans')
  resume()
  await world.until(() => used.applying >= 20)
  const since = world.clock.now()
  const quietMs = await world.settle(scheduler.serving('/raft/quiet').turn().then(() => world.clock.now() - since))
  await world.until(() => journal.commands.length === WRITES)
  expect(used.scans / used.applying).toBeLessThan(1 / 2)
  expect(used.scans / used.applying).toBeGreaterThan(1 / 10)
  expect(quietMs).toBeLessThan(30)

  isFlooding = false
  await world.propose('caught up')
  await world.until(() => journal.commands.length > WRITES)
  used = { applying: 0, scans: 0 }
  isFlooding = true
  flood(scheduler.applying('/raft/a'), 'applying')
  flood(scheduler.serving('/raft/b'), 'scans')
  await world.until(() => used.applying >= 50)
  expect(used.scans / used.applying).toBeCloseTo(1, 0)
})
