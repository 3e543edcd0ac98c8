import { expect, it } from 'vitest'
import { holdsWrites } from '../../../src/base/failures.js'
import { BusyError, ConflictError, NoLeaderError, UnknownNamespaceError } from '../../../src/errors.js'
import { ReturnedWrites } from '../../../src/requests/protocol/returned-writes.js'
import { serve } from '../../../src/requests/member/command-handlers.js'
import type { Propose } from '../../../src/wire/index.js'

const write = (sender: string, count: number, round?: number): Propose =>
  ({ command: new Uint8Array(1), kv: true, round, once: { id: sender.repeat(16) + String(count), after: 1, leftOut: [] } })

function refusalOf (writes: ReturnedWrites, peer: string, propose: Propose): unknown {
  try {
    return writes.check(peer, propose)
  } catch (error) {
    return error
  }
}

it('gives back the writes that left before their sender knew of one that was given back, and no others', () => {
  const writes = new ReturnedWrites()
  writes.failed('peer', write('a', 1, 0), new NoLeaderError('no leader'))
  expect(holdsWrites(refusalOf(writes, 'peer', write('a', 2, 0)))).toBe(true)
  const others = [['peer', write('a', 1, 1)], ['peer', write('b', 2, 0)], ['other', write('a', 2, 0)], ['peer', write('a', 2)]] as const
  expect(others.map(([peer, propose]) => refusalOf(writes, peer, propose))).toEqual([undefined, undefined, undefined, undefined])
})

it('a node asks for that before it serves a write', async () => {
  const returnedWrites = new ReturnedWrites()
  returnedWrites.failed('peer', write('a', 1, 0), new NoLeaderError('no leader'))
  const served = async (propose: Propose): Promise<unknown> =>
    await serve(new Map(), { returnedWrites } as never, { namespace: '/raft/a', propose } as never, { peer: 'peer' } as never)
  await expect(served(write('a', 2, 0))).rejects.toThrow('must be repeated first')
  await expect(served(write('a', 2, 1))).rejects.toThrow(UnknownNamespaceError)
})

it.each([new BusyError('overloaded'), new ConflictError('exists')])('lets writes pass one that has got a $name', error => {
  const writes = new ReturnedWrites()
  writes.failed('peer', write('a', 1, 0), error)
  expect(refusalOf(writes, 'peer', write('a', 2, 0))).toBeUndefined()
})
