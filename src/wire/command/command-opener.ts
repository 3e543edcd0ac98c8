import { EncryptionKeyError, MalformedFrameError, UnknownNamespaceError } from '../../errors.js'
import { keyName } from '../stream/stream-seal.js'
import { servesOnlyItsMachine } from '../stream/errors.js'
import type { EncryptionKey, KeyRing } from '../../crypto/index.js'
import type { FrameBudget } from '../stream/reader.js'
import type { CommandSeal } from './command-seal.js'
import type { CommandFrame, SealedCommands } from './pb/command.js'

/** Gives access to the encryption keys of the namespaces on this node. */
export interface NamespaceKeys {
  /** Returns the keys of a namespace. Undefined if it has none, or is not on this node. */
  ringOf: (namespace: string) => KeyRing | undefined
  hosts: (namespace: string) => boolean
  /** Returns whether this node hosts the namespace, and has no group, promise or data of it. */
  isBlank?: (namespace: string) => boolean
  /** Returns whether the namespace or pool serves only this machine. */
  isLocalOnly?: (namespace: string) => boolean
}

/** How a request was sealed. Its response is sealed in the same way. */
export interface Envelope { readonly namespace: string, readonly ring: KeyRing, readonly keyId: string }

/**
 * Returns the key for a response: the key of the request, which the caller certainly has, or the current one if this
 * node has dropped that key.
 */
export function responseKey ({ ring, keyId }: Envelope): EncryptionKey { return ring.get(keyId) ?? ring.current }

/** Why requests were refused that were not sealed with a key that this node uses. */
export interface SealRejection { readonly reason: 'in clear' | 'no key' | 'other key' | 'remote', readonly error: EncryptionKeyError }

/** Returns the refusal of an unsealed request for a namespace that has a key. `self` is this node's peer id. */
export function unsealedRequest (self: string, namespace: string, ring: KeyRing): SealRejection {
  return {
    reason: 'in clear',
    error: new EncryptionKeyError(
      `${namespace} is sealed with key ${ring.current.id} on peer ${self}, but the request was not sealed: ` +
      "pass the namespace's key (encryptionKey, --key-file FILE or RAFTMESH_KEY_FILE)")
  }
}

/** Returns the refusal of a request from another machine for a namespace that serves only this one. */
export function remoteRequest (self: string, namespace: string): SealRejection {
  return { reason: 'remote', error: new EncryptionKeyError(servesOnlyItsMachine(self, namespace)) }
}

const MAX_NAMESPACE = 255

/**
 * Opens a sealed box of requests, or returns why it is refused. Throws MalformedFrameError if it is broken. The stream must then be closed.
 */
export function openCommands (
  box: SealedCommands, seal: CommandSeal | undefined, self: string, keys: NamespaceKeys, budget: FrameBudget
): { frame: CommandFrame, envelope: Envelope } | SealRejection | UnknownNamespaceError {
  const { namespace } = box
  // The refusal contains the name, so a peer must not choose its length.
  if (namespace.length > MAX_NAMESPACE) {
    throw new MalformedFrameError(`a sealed box has a namespace of ${namespace.length} characters, the limit is ${MAX_NAMESPACE}`)
  }
  const keyId = keyName(box.keyId)
  const ring = keys.ringOf(namespace)
  if (ring === undefined) {
    if (!keys.hosts(namespace)) {
      return new UnknownNamespaceError(`peer ${self} does not host ${namespace}: send the request to another peer`)
    }
    const error = new EncryptionKeyError(
      `${namespace} is not sealed on peer ${self}, but the request was sealed with key ${keyId}: ` +
      "give that node the namespace's key, or give none to this one (encryptionKey, --key-file FILE or RAFTMESH_KEY_FILE)")
    return { reason: 'no key', error }
  }
  const key = ring.get(keyId)
  if (key === undefined) {
    const error = new EncryptionKeyError(
      `${namespace} is sealed with key ${ring.current.id} on peer ${self}, but the request was sealed with key ${keyId}: ` +
      "pass the namespace's key (encryptionKey, --key-file FILE or RAFTMESH_KEY_FILE)")
    return { reason: 'other key', error }
  }
  if (seal === undefined) throw new MalformedFrameError('the peer sent a sealed box, but no salt in its hello')
  return { frame: seal.open(box, key, budget), envelope: { namespace, ring, keyId } }
}
