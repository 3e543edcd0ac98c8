import { describe, expect, it } from 'vitest'
import { changeMembers } from '../../../src/cli/commands/membership.js'
import type { Context, Parsed } from '../../../src/cli/command.js'
import type { Client, VoteResult } from '../../../src/api/api.js'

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
