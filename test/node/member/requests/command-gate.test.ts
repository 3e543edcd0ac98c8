import { describe, expect, it } from 'vitest'
import { proposeKnown } from '../../../../src/node/member/requests/command-gate.js'
import { decodeBundle, encodeBundle, encodeKvCommand, isBundle } from '../../../../src/machine/index.js'
import { outdatedError } from '../../../../src/node/protocol/outdated.js'
import type { Proposed } from '../../../../src/node/protocol/proposed.js'

const OLD = encodeKvCommand({ type: 'grant', ttl: 1_000 })
const echo = async (result: Uint8Array): Promise<Proposed> => ({ index: 1, result })
const behind = { current: 1, require: async (_set: number, feature: string) => { throw outdatedError(feature, '/raft/test', ['B']) } }

describe('a leader whose group lacks the newest command set', () => {
  it('proposes old commands at once, so that they keep their order', async () => {
    const proposed: Uint8Array[] = []
    const done = [OLD, encodeBundle([OLD, OLD])].map(async bytes => await proposeKnown(behind, bytes, async known => {
      proposed.push(known)
      return await echo(known)
    }))
    expect(proposed.map(bytes => isBundle(bytes) ? decodeBundle(bytes) : bytes)).toEqual([OLD, [OLD, OLD]])
    await Promise.all(done)
  })
})
