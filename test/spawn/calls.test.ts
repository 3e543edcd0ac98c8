import { expect, it } from 'vitest'
import { generateEncryptionKey, KeyRing } from '../../src/crypto/key-ring.js'
import { Calls } from '../../src/spawn/calls.js'
import type { Message } from '../../src/spawn/calls.js'
import type { Pipe } from '../../src/spawn/pipe.js'

/** Returns the caller's side of two that are connected. */
function connect<Served extends Record<string, (...args: never[]) => unknown>> (served: Served): Calls<Served> {
  const pipeTo = (other: () => Pick<Calls<Served>, 'receive'>): Pipe<Message> => {
    const send: Pipe<Message>['send'] = (message, { lane }) => { queueMicrotask(() => { other().receive(structuredClone(message), lane) }) }
    return { send } as Pipe<Message>
  }
  const caller: Calls<Served> = new Calls(pipeTo(() => server), {})
  const server = new Calls<Served>(pipeTo(() => caller), served)
  return caller
}

it('returns the bytes and the decisions of a lent function, but no other object', async () => {
  const calls = connect({ run: async (lent: () => unknown) => await lent() })
  const results = await Promise.all([Uint8Array.of(1), false, undefined, { large: 1 }].map(async value => await calls.call('run', [() => value])))
  expect(results).toEqual([Uint8Array.of(1), false, undefined, {}])
})

it('follows a key ring beyond its call for as long as it is lent', async () => {
  let borrowed: KeyRing | undefined
  const calls = connect({ keep: (ring: KeyRing) => { borrowed = ring }, ids: () => borrowed?.keys.map(({ id }) => id) })
  const ring = new KeyRing(generateEncryptionKey())
  const old = ring.current.id
  await calls.call('keep', [ring], { loans: [] })
  ring.use(ring.add(generateEncryptionKey()))
  ring.drop(old)
  expect(await calls.call('ids', [])).toEqual([ring.current.id])
})
