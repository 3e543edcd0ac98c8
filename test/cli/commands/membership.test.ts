import { describe, expect, it, vi } from 'vitest'
import { changeMembers, membershipCommands } from '../../../src/cli/commands/membership.js'
import { checkLeave, checkReady } from '../../../src/node/member/membership/member-changes.js'
import { checkVerify } from '../../../src/node/protocol/verification.js'
import type { Context, Parsed } from '../../../src/cli/command.js'
import type { Client, LeaveOptions, ReadyOptions, VerifyOptions, VoteResult } from '../../../src/api/api.js'

const reachNode = vi.hoisted(() => vi.fn())
vi.mock('../../../src/cli/reach.js', async original => ({ ...await original<object>(), reachNode, reachStartingNode: reachNode }))

async function add (result: VoteResult, json: boolean): Promise<string> {
  const lines: string[] = []
  const client = { addVoter: async () => result } as unknown as Client
  const parsed = { command: 'member add', positionals: ['/raft/a', 'D'], flag: () => false, text: () => undefined } as unknown as Parsed
  const context = { json, output: { out: (line: string) => lines.push(line) } } as unknown as Context
  expect(await changeMembers(client, parsed, context)).toBe(0)
  return lines.join('\n')
}

describe('raftmesh member add', () => {
  const late = { voter: false, reason: 'it has not caught up' }

  it('says if the node has joined without a vote', async () => {
    expect(await add({ voter: true }, false)).toBe('D is a member')
    expect(await add(late, false)).toMatch(/^D is a member, but has no vote: it has not caught up\. "raftmesh member promote"/)
  })

  it('has the outcome in its JSON', async () => {
    expect(JSON.parse(await add({ voter: true }, true))).toEqual({ changed: ['D'], voter: true })
    expect(JSON.parse(await add(late, true))).toEqual({ changed: ['D'], ...late })
  })
})

it.each([['ready', 7 * 24 * 60], ['leave', 7 * 24 * 60], ['verify', 10]] as const)('raftmesh %s --timeout 30d waits as long as it can', async (name, minutes) => {
  const checked: Array<{ timeoutMs: number }> = []
  const client = {
    ready: async (options: ReadyOptions) => checked.push(checkReady(options, ['member'])),
    leave: async (_: string, options: LeaveOptions) => checked.push(checkLeave(options)),
    verify: async (options: VerifyOptions) => ({ index: checked.push(checkVerify(options)), ok: true, members: [] }),
    [Symbol.asyncDispose]: async () => {}
  }
  reachNode.mockResolvedValue({ peerId: 'A', client: async () => client, [Symbol.asyncDispose]: async () => {} })
  const parsed = { positionals: ['/raft/a'], flag: () => false, text: () => undefined, list: () => [], number: () => 30 * 86_400_000 }
  const context = { signal: new AbortController().signal, output: { out: () => {}, err: () => {} } }
  expect(await membershipCommands[name].run(parsed as unknown as Parsed, context as unknown as Context)).toBe(0)
  expect(checked.map(({ timeoutMs }) => Math.round(timeoutMs / 60_000))).toEqual([minutes])
})
