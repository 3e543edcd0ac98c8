import { describe, expect, it } from 'vitest'
import { checkKnown } from '../../../src/requests/member/command-gate.js'
import { encodeBundle, encodeKvCommand } from '../../../src/kv/index.js'
import { InvalidArgumentError, MembershipError } from '../../../src/errors.js'
import { failureOf } from '../../../src/wire/index.js'
import { explainError, explainRefused, outdatedError } from '../../../src/requests/protocol/outdated.js'
import { PendingWrite } from '../../../src/requests/protocol/pending-write.js'
import { toIncrement, toTxn } from '../../../src/requests/handle/kv-operations.js'
import type { PeerId } from '@libp2p/interface'

const OLD = encodeKvCommand({ type: 'grant', ttl: 1_000 })
const NEW = encodeKvCommand({ type: 'rewrite', key: Uint8Array.of(1) })
const IN_SESSION = encodeKvCommand({ type: 'session', lease: 1, sequence: 1, acknowledged: 0, command: NEW })
const behind = { current: 14, require: async (_set: number, feature: string) => { throw outdatedError(feature, '/raft/test', ['B']) } }

const known = async (sets: Parameters<typeof checkKnown>[1], bytes: Uint8Array): Promise<PendingWrite> => await checkKnown(PendingWrite.of(bytes), sets)

describe('a leader whose group lacks the newest command set', () => {
  it('accepts old commands at once, so that they keep their order', () => {
    for (const write of [OLD, encodeBundle([OLD, OLD])].map(PendingWrite.of)) expect(checkKnown(write, behind)).toBe(write)
  })

  it.each([NEW, IN_SESSION])('refuses a new command, and names the old members', async command => {
    await expect(known(behind, command)).rejects.toThrow(/^The command "rewrite" needs a newer version .*: B\. Upgrade/)
  })

  it('proposes the other commands of a bundle', async () => {
    const rest = await known(behind, encodeBundle([NEW, OLD, IN_SESSION]))
    expect(rest.bytes).toEqual(encodeBundle([OLD]))
    expect(rest.settle().refused).toMatchObject([0, 2].map(position => ({ position, failure: { name: 'MembershipError' } })))
    expect((await known(behind, encodeBundle([NEW, NEW]))).commands).toEqual([])
  })

  it('proposes a new command once the group has moved to its set', async () => {
    const required: number[] = []
    expect((await known({ current: 14, require: async set => { required.push(set) } }, NEW)).bytes).toBe(NEW)
    expect(required).toEqual([15])
  })
})

describe('the refusal of a member that cannot decode a command', () => {
  const refusal = new InvalidArgumentError('Not a command of the KV: this version does not know command 64')
  const refuser = { namespace: '/raft/test', peer: 'B' as unknown as PeerId }

  it('names that member if the command is new', () => {
    expect(explainError(refusal, PendingWrite.of(NEW), refuser)).toEqual(outdatedError('The command "rewrite"', '/raft/test', ['B']))
    const refused = [new InvalidArgumentError('The key is too long'), refusal].map((error, position) => ({ position, failure: failureOf(error) }))
    const explained = explainRefused({ index: 0, result: encodeBundle([]), refused }, PendingWrite.of(encodeBundle([OLD, NEW])), refuser)
    expect(explained.refused?.map(({ failure }) => failure?.name)).toEqual([InvalidArgumentError.name, MembershipError.name])
  })

  it.each([toIncrement('k', -1, { min: 0 }), toTxn({ compare: [{ key: 'k', counter: 1 }] })])('explains a bound or a counter', async command => {
    const bytes = encodeKvCommand(command)
    expect(explainError(refusal, PendingWrite.of(bytes), refuser)).toBeInstanceOf(MembershipError)
    await expect(known(behind, bytes)).rejects.toThrow(MembershipError)
  })

  it('stays as it is if no version knows the command', () => {
    expect(explainError(refusal, PendingWrite.of(Uint8Array.of(250)), refuser)).toBe(refusal)
  })
})
