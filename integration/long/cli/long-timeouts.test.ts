import { expect, it, vi } from 'vitest'
import { membershipCommands } from '../../../src/cli/commands/membership.js'
import { checkLeave } from '../../../src/requests/protocol/member-changes.js'
import { checkReady } from '../../../src/api/ready-options.js'
import { checkVerify } from '../../../src/requests/protocol/verification.js'
import type { Context, Parsed } from '../../../src/cli/command.js'
import type { LeaveOptions, ReadyOptions, VerifyOptions } from '../../../src/api/api.js'

// The files of the unit tests share their modules, so a module cannot be replaced there.
const reachNode = vi.hoisted(() => vi.fn())
vi.mock('../../../src/cli/reach.js', async original => ({ ...await original<object>(), reachNode, reachStartingNode: reachNode }))

it.each([['ready', 7 * 24 * 60], ['leave', 7 * 24 * 60], ['verify', 10]] as const)('raftmesh %s --timeout 30d waits as long as it can', async (name, minutes) => {
  const checked: Array<{ timeoutMs: number }> = []
  const client = {
    ready: async ({ timeout }: ReadyOptions) => checked.push(checkReady({ timeout })),
    leave: async (_: string, options: LeaveOptions) => checked.push(checkLeave(options)),
    verify: async (options: VerifyOptions) => ({ index: checked.push(checkVerify(options)), ok: true, members: [] }),
    [Symbol.asyncDispose]: async () => {}
  }
  reachNode.mockResolvedValue({ peerId: 'A', mayBeIn: () => false, client: async () => client, [Symbol.asyncDispose]: async () => {} })
  const parsed = { positionals: ['/raft/a'], flag: () => false, text: () => undefined, list: () => [], number: () => 30 * 86_400_000 }
  const context = { signal: new AbortController().signal, output: { out: () => {}, err: () => {} } }
  expect(await membershipCommands[name].run(parsed as unknown as Parsed, context as unknown as Context)).toBe(0)
  expect(checked.map(({ timeoutMs }) => Math.round(timeoutMs / 60_000))).toEqual([minutes])
})
