import { fromString as bytes } from 'uint8arrays/from-string'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { encodeKvCommand } from '../../../src/kv/index.js'
import { SimClient } from '../../recipes/support/client.js'
import { World } from '../../recipes/support/world.js'

let world: World
let client: SimClient
beforeEach(() => {
  world = new World()
  client = new SimClient({ clock: world.clock, group: world.group, random: () => world.random.next(), delay: () => 5 })
})
afterEach(() => {
  client.close()
  world.close()
})

describe('a session that has expired in the group', () => {
  it('refuses new writes, also after a write with an unknown outcome', async () => {
    const session = await world.run(client.session())
    client.fate = what => what === 'set' ? 'unanswered' : 'done'
    const doubtful = session.set('k', '1').catch((error: unknown) => error)
    await world.until(() => client.sent.has('set'))
    await world.run(world.client().leases.revoke(session.id))
    client.fate = () => 'done'
    expect(await world.run(doubtful)).toMatchObject({ name: 'SessionExpiredError', outcome: 'unknown' })
    const sent = client.sent.get('set')
    await expect(session.set('k', '2')).rejects.toMatchObject({ name: 'SessionExpiredError', outcome: 'refused' })
    expect(session.signal.reason).toMatchObject({ outcome: 'refused' })
    expect(client.sent.get('set')).toBe(sent)
  })
})

describe('the recipes of a session', () => {
  it('write once, even if a response is lost', async () => {
    const session = await world.run(client.session())
    let lost = 0
    client.fate = what => what === 'txn' && lost++ < 2 ? 'unanswered' : 'done'
    await world.run(session.eventLog('log').append('event'))
    expect(await world.run(client.eventLog('log').count())).toBe(1)

    lost = 0
    expect(await world.run(session.config('shop').create('color', 'red'))).toMatchObject({ version: 1 })
    expect(lost).toBeGreaterThan(2)
    expect(await world.run(client.config('shop').history('color'))).toHaveLength(1)
  })
})

describe('a session in which another peer wrote first', () => {
  it('ends, and revokes its lease', async () => {
    const session = await world.run(client.session())
    world.group.apply(encodeKvCommand({ type: 'session', lease: session.id, sequence: 1, acknowledged: 1, secret: bytes('theirs'), command: encodeKvCommand({ type: 'delete', key: bytes('x') }) }))
    await expect(world.run(session.set('k', 'v'))).rejects.toMatchObject({ name: 'SessionExpiredError', outcome: 'refused' })
    expect(session.signal.aborted).toBe(true)
    await world.advance(1_000)
    expect(world.group.kv.leases().size).toBe(0)
    await world.run(session.close())
  })
})
