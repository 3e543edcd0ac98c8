import { generateKeyPairFromSeed } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import * as fc from 'fast-check'
import { TypedEventEmitter } from 'main-event'
import { describe, expect, it } from 'vitest'
import { RaftMeshError } from '../../src/errors.js'
import { encodeKvOk } from '../../src/kv/definitions/kv-result.js'
import { AddressBook } from '../../src/mesh/peers/address-book.js'
import { Client } from '../../src/requests/client/client.js'
import { resolveClientOptions } from '../../src/api/options.js'
import { PeerExchange } from '../../src/mesh/peers/peer-exchange.js'
import { MemoryOrderedStore, nodeKey } from '../../src/storage/index.js'
import { ManualClock } from '../node/support/manual-clock.js'
import { response, text } from './arbitraries.js'
import { attemptAsync, refused, runs } from './support.js'
import { silentLog } from '../../src/base/log.js'
import type { Clock, Timer } from '../../src/base/async/clock.js'
import type { Response } from '../../src/wire/index.js'
import type { PeerId } from '@libp2p/interface'

const makePeer = async (seed: number): Promise<PeerId> => peerIdFromPrivateKey(await generateKeyPairFromSeed('Ed25519', new Uint8Array(32).fill(seed)))
const [self, known, other] = await Promise.all([makePeer(1), makePeer(2), makePeer(3)])
const log = Object.assign(() => {}, { error: () => {}, trace: () => {} }) as never

/** Names that a peer may give to peers: valid ids and any other text. */
const name = fc.oneof(fc.constantFrom(known.toString(), other.toString()), text, fc.constantFrom('', '1', 'Qm', '12D3KooW', 'z'.repeat(4_000), 'bafzaajaiaejca'))

/** A clock without real waiting. A client repeats a request with an invalid response until its timeout. */
function hurried (): Clock {
  let now = 0
  const setTimer = (ms: number, fire: () => void): Timer => {
    const at = now + ms
    const handle = setImmediate(() => {
      now = Math.max(now, at)
      fire()
    })
    return { cancel: () => { clearImmediate(handle) } }
  }
  return { now: () => now, wall: () => now, setTimer, setImmediate: fire => setTimer(0, fire) }
}

function client (answer: () => Response): Client {
  return new Client({
    namespace: '/raft/fuzz',
    options: resolveClientOptions({}),
    clock: hurried(),
    random: () => 0.5,
    newId: () => '0123456789abcdef',
    log: silentLog,
    finder: routing => { routing.add(known); return { refresh: () => {}, search: () => {}, report: () => '', reach: async () => false, close: () => {} } },
    signJoin: async () => ({ body: new Uint8Array(0), publicKey: new Uint8Array(0), signature: new Uint8Array(0) }),
    port: { request: async () => answer() }
  })
}

const facts = { createRevision: 1, modRevision: 1, version: 1, lease: 0 }

describe('a client with invalid responses', () => {
  const strange = fc.tuple(response, name, name, fc.array(name, { maxLength: 3 })).map(([r, a, b, list]): Response => ({
    ...r,
    leader: a,
    memberList: {
      members: list.map(peer => ({ peer, incarnation: 'x', voter: true, addresses: [a] })), clusterId: new Uint8Array(3), configurationIndex: 1, term: 1,
      provisional: false, pending: false, ...(b === '' ? {} : { leader: b })
    },
    proposed: { index: 1, result: r.proposed?.result ?? encodeKvOk(7), refused: r.proposed?.refused ?? [] },
    got: r.got ?? { found: true, value: new Uint8Array(2) },
    rowList: r.rowList ?? { rows: [], more: false },
    stats: r.stats ?? { json: '{}' },
    peerList: { peers: list.map(peer => ({ peer, record: new TextEncoder().encode(a + b), ageMs: 1, member: true })), clusterId: new Uint8Array(0), configurationIndex: 1 },
    index: { index: 3 },
    joined: { clusterId: new Uint8Array(1) },
    failure: undefined
  }))
  const calls: Record<string, (on: Client) => Promise<unknown>> = {
    set: async on => await on.set('k', 'v'),
    get: async on => await on.get('k'),
    members: async on => await on.members(),
    stats: async on => await on.stats(),
    exchangePeers: async on => await on.exchangePeers(),
    barrier: async on => await on.barrier(),
    joinVoter: async on => { await on.joinVoter() }
  }

  it.each(Object.keys(calls))('returns a result or an error of raftmesh: %s', async call => {
    await fc.assert(fc.property(strange, async answer => {
      await attemptAsync(async () => await calls[call](client(() => answer)), [RaftMeshError])
    }), runs(50))
  })

  it('does not list keys forever if each page says that there are more', async () => {
    const page = fc.array(fc.uint8Array({ minLength: 1, maxLength: 2 }), { maxLength: 4 })
    await fc.assert(fc.property(fc.array(page, { minLength: 1, maxLength: 4 }), async pages => {
      let asked = 0
      const on = client(() => {
        // There are fewer keys of two bytes than this, so the list would never end.
        if (++asked > 70_000) throw new Error('it goes on asking')
        return { id: 1, rowList: { rows: (pages[(asked - 1) % pages.length] ?? []).map(key => ({ key: key as Uint8Array<ArrayBuffer>, value: new Uint8Array(0), facts })), more: true } }
      })
      const keys = await attemptAsync(async () => await on.keys(), [RaftMeshError])
      if (keys !== refused) expect(keys.length).toBeLessThanOrEqual(asked * 4)
    }), runs(60))
  })
})

describe('the peers in the response of a peer', () => {
  const infos = fc.array(fc.record({ peer: name, record: fc.uint8Array({ maxLength: 40 }), ageMs: fc.nat(), member: fc.boolean() }), { maxLength: 6 })
  const places = fc.array(fc.record({ peers: fc.array(fc.nat(8)), report: fc.option(fc.uint8Array({ maxLength: 70 }), { nil: undefined }) }), { maxLength: 3 })

  it('are accepted if their ids are valid, whatever else is in the list', async () => {
    await fc.assert(fc.property(infos, places, async (peers, places) => {
      const named: string[] = []
      const clock = new ManualClock()
      const exchange = new PeerExchange({
        clock, log, store: undefined,
        components: { peerId: self, connectionManager: { getConnections: () => [] } } as never,
        addresses: { own: async () => new Uint8Array(0), learn: async () => false },
        port: { request: async () => ({ id: 1, met: { peers, places, dormant: false } }) }
      })
      const presence = {
        namespace: '/raft/fuzz', keys: undefined, clusterId: () => undefined, isForming: () => false, onContact: () => {}, onHost: () => {},
        onNamed: (peer: string) => { named.push(peer) }
      }
      exchange.enter(presence)
      exchange.tell(other.toString(), presence)
      await clock.advance(100)
      const valid = (places[0]?.peers ?? []).flatMap(position => peers[position] ?? []).filter(({ peer }) => [known, other].some(id => id.toString() === peer))
      expect(named.filter(peer => [known, other].some(id => id.toString() === peer))).toEqual(valid.map(({ peer }) => peer))
    }), runs(80))
  })
})

describe('the stored addresses', () => {
  it('are ignored if they cannot be read', async () => {
    await fc.assert(fc.property(fc.array(fc.tuple(name, fc.uint8Array({ maxLength: 100 })), { maxLength: 4 }), async entries => {
      const on = new MemoryOrderedStore()
      await on.batch(entries.map(([peer, value]) => ({ type: 'put', key: nodeKey(`address/${peer}`), value })), { sync: true })
      const book = new AddressBook({
        store: on, peerStore: {} as never, keeper: { learn: async () => false, keep: () => {} }, storedNamespaces: async () => [], otherPeers: async () => [],
        events: new TypedEventEmitter(), clock: new ManualClock(), self, log
      })
      await book.start()
      for (const peer of [known, other]) expect(book.addressesOf(peer.toString())).toEqual([])
      await book.stop()
    }), runs(80))
  })
})
