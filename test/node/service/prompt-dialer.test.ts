import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { TypedEventEmitter } from 'main-event'
import { beforeEach, describe, expect, it, vi } from 'vitest'
import { promptDialer } from '../../../src/node/service/prompt-dialer.js'
import { UnavailableError } from '../../../src/errors.js'
import type { Dialer } from '../../../src/wire/index.js'
import type { Connection, Libp2pEvents, PeerId } from '@libp2p/interface'

const connection = {} as Connection

let peer: PeerId
let events: TypedEventEmitter<Libp2pEvents>
let addresses: unknown[]
let live: Connection[]
/** Ends the search of the DHT, which hangs until then. */
let endSearch: (error?: Error) => void
let openConnection: ReturnType<typeof vi.fn>
let dialer: Dialer

beforeEach(async () => {
  peer = peerIdFromPrivateKey(await generateKeyPair('Ed25519'))
  events = new TypedEventEmitter()
  addresses = []
  live = []
  openConnection = vi.fn(async () => connection)
  dialer = promptDialer({
    events,
    connectionManager: { getConnections: () => live, openConnection },
    peerStore: { get: async () => ({ addresses }) },
    peerRouting: {
      findPeer: async (_: PeerId, { signal }: { signal: AbortSignal }) => {
        await new Promise<void>((resolve, reject) => {
          endSearch = error => { if (error === undefined) resolve(); else reject(error) }
          signal.addEventListener('abort', () => { reject(signal.reason as Error) })
        })
      }
    }
  } as never)
})

const settle = async (): Promise<void> => { await new Promise(resolve => { setImmediate(resolve) }) }

describe('a peer without an address', () => {
  it('is dialled as soon as somebody has named its address, although the DHT still searches for it', async () => {
    const opening = dialer.openConnection(peer)
    await settle()
    expect(openConnection).not.toHaveBeenCalled()
    events.safeDispatchEvent('peer:update', { detail: { peer: { id: peer, addresses: [{}] } } as never })
    expect(await opening).toBe(connection)
  })

  it('is used as soon as it has connected itself', async () => {
    const opening = dialer.openConnection(peer)
    await settle()
    events.safeDispatchEvent('peer:connect', { detail: peer })
    expect(await opening).toBe(connection)
  })

  it('is dialled after the DHT has found its address', async () => {
    const opening = dialer.openConnection(peer)
    await settle()
    endSearch()
    expect(await opening).toBe(connection)
  })

  it('is not dialled if the DHT finds none, or if the caller gives up', async () => {
    const failing = expect(dialer.openConnection(peer)).rejects.toThrow(UnavailableError)
    await settle()
    endSearch(new Error('not found'))
    await failing
    const caller = new AbortController()
    const ending = expect(dialer.openConnection(peer, { signal: caller.signal })).rejects.toThrow('enough')
    await settle()
    caller.abort(new Error('enough'))
    await ending
    expect(openConnection).not.toHaveBeenCalled()
  })
})

it('a peer with an address or a connection is not searched', async () => {
  addresses = [{}]
  expect(await dialer.openConnection(peer)).toBe(connection)
  addresses = []
  live = [connection]
  expect(await dialer.openConnection(peer)).toBe(connection)
})
