import { expect, it, vi } from 'vitest'
import { GroupStage } from './stage.js'
import { inMacrotask } from '../drain.js'

it.each([
  { stallMs: 9_000, restMs: 3_000, warns: true },
  { stallMs: 9_000, restMs: 70_000, warns: false },
  { stallMs: 3_000, restMs: 3_000, warns: false }
])('a member whose link stalls for $stallMs ms after every $restMs ms warns: $warns', async ({ stallMs, restMs, warns }) => {
  await inMacrotask(() => {
    const stage = new GroupStage(1)
    const node = stage.leader
    const handle = stage.await('the handle opens', async () => await stage.open(node))
    const trace = vi.spyOn(stage.world, 'trace')
    for (let stall = 0; stall < 3; stall++) {
      stage.cut(node, stage.members.filter(other => other !== node))
      void handle.get('a').catch(() => { /* The call only keeps the group awake. */ })
      stage.pass(stallMs)
      stage.world.mesh.healAll()
      stage.pass(restMs)
    }
    expect(trace.mock.calls.some(([line]) => line.includes('in a row'))).toBe(warns)
  })
})
