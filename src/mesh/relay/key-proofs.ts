import { pbStream } from '@libp2p/utils'
import { limited } from '../../base/async/signals.js'
import { hex } from '../../base/bytes.js'
import { asError } from '../../errors.js'
import { REQUEST_MS } from './circuit.js'
import { KeyProofs } from './pb/circuit.js'
import type { RelayContext } from './relay-context.js'
import type { EncryptionKey, KeyRing } from '../../crypto/index.js'
import type { Connection, PeerId, Stream } from '@libp2p/interface'

export const KEY_PROTOCOL = '/raft/relay-key/1.0.0'
const PROOF_BYTES = 16
/** Maximum number of keys that a peer proves to a relay. */
const MAX_PROOFS = 1_024
const FRAMING = { maxDataLength: MAX_PROOFS * PROOF_BYTES + 8 }

/** Returns the proof that `peer` has a key. It is valid only from this peer to this relay, and Noise has authenticated both. */
export function keyProof (key: EncryptionKey, peer: PeerId, relay: PeerId): Uint8Array {
  return key.derive('relay proof', new Uint8Array(0), [peer.toMultihash().bytes, relay.toMultihash().bytes]).subarray(0, PROOF_BYTES)
}

/** Returns the different keys of some rings, by id. */
export function keysOf (rings: ReadonlyArray<KeyRing | undefined>): Map<string, EncryptionKey> {
  const keys = new Map<string, EncryptionKey>()
  for (const ring of rings) for (const key of ring?.keys ?? []) keys.set(key.id, key)
  return keys
}

/** Proves the keys of this node to relays. */
export class KeyProver {
  readonly #sent = new WeakMap<Connection, { readonly ids: string, readonly done: Promise<void> }>()

  /** `own`: the key of this node's own relay. */
  constructor (private readonly context: RelayContext, private readonly own: KeyRing | undefined) {}

  /** Sends the proofs, unless the relay has them already. Resolves with true if they were new. */
  async prove (connection: Connection): Promise<boolean> {
    const { joined, clients } = this.context.keys()
    const keys = [...keysOf([this.own, ...joined, ...clients]).values()].slice(0, MAX_PROOFS)
    const ids = keys.map(({ id }) => id).join()
    const last = this.#sent.get(connection)
    if (keys.length === 0 || last?.ids === ids) {
      await last?.done
      return false
    }
    const send = async (): Promise<void> => { await this.#send(connection, keys) }
    // In order, because each message replaces the one before.
    const sending = { ids, done: last?.done.then(send, send) ?? send() }
    this.#sent.set(connection, sending)
    try {
      await sending.done
      return true
    } catch (error) {
      if (this.#sent.get(connection) === sending) this.#sent.delete(connection)
      throw error
    }
  }

  async #send (connection: Connection, keys: readonly EncryptionKey[]): Promise<void> {
    const { clock, components, signal: stopping } = this.context
    const proofs = Buffer.concat(keys.map(key => keyProof(key, components.peerId, connection.remotePeer)))
    await limited(clock, REQUEST_MS, stopping, async signal => {
      let stream: Stream | undefined
      try {
        stream = await connection.newStream(KEY_PROTOCOL, { signal })
        const messages = pbStream(stream, FRAMING).pb(KeyProofs)
        await messages.write({ proofs }, { signal })
        await messages.read({ signal })
        await stream.close({ signal })
      } catch (error) {
        stream?.abort(asError(error))
        // Relays of other implementations need no key.
        if (asError(error).name !== 'UnsupportedProtocolError') throw error
      }
    })
  }
}

interface Received {
  readonly proofs: ReadonlySet<string>
  /** Whether the peer has proved a key, by the id of the key. */
  readonly checked: Map<string, boolean>
}

/** Receives the proofs of a relay's peers. It keeps them, because the relay's own keys may change later. */
export class KeyChecker {
  readonly #received = new WeakMap<Connection, Received>()

  constructor (private readonly context: RelayContext) {}

  readonly onStream = async (stream: Stream, connection: Connection): Promise<void> => {
    await limited(this.context.clock, REQUEST_MS, this.context.signal, async signal => {
      const messages = pbStream(stream, FRAMING).pb(KeyProofs)
      const bytes = (await messages.read({ signal })).proofs
      const proofs = new Set<string>()
      for (let at = 0; at < bytes.length; at += PROOF_BYTES) proofs.add(hex(bytes.subarray(at, at + PROOF_BYTES)))
      this.#received.set(connection, { proofs, checked: new Map() })
      await messages.write({ proofs: new Uint8Array(0) }, { signal })
      await stream.close({ signal })
    })
  }

  hasProved (connection: Connection, keys: ReadonlyMap<string, EncryptionKey>): boolean {
    const received = this.#received.get(connection)
    if (received === undefined) return false
    const { proofs, checked } = received
    for (const [id, key] of keys) {
      if (!checked.has(id)) checked.set(id, proofs.has(hex(keyProof(key, connection.remotePeer, this.context.components.peerId))))
      if (checked.get(id) === true) return true
    }
    return false
  }
}
