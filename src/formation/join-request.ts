import { randomBytes } from 'node:crypto'
import { publicKeyFromProtobuf, publicKeyToProtobuf } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey, peerIdFromPublicKey } from '@libp2p/peer-id'
import { COMMAND_SET } from '../base/command-set.js'
import { ForeignClusterError, InvalidArgumentError, MalformedFrameError, NotAuthorizedError } from '../errors.js'
import { checkedInteger, decoding } from '../wire/stream/checks.js'
import { checkedIncarnation, isIncarnation } from '../wire/link/member-id.js'
import { JoinBody } from '../wire/command/pb/command.js'
import type { JoinClaim, SignedJoin } from './types.js'
import type { PrivateKey, PublicKey } from '@libp2p/interface'

const NONCE_BYTES = 16
const MAX_BODY_BYTES = 16 * 1024
const MAX_KEY_BYTES = 4 * 1024
const MAX_SIGNATURE_BYTES = 1_024
const MAX_ADDRESS_LENGTH = 512
const MAX_NAMESPACE_LENGTH = 255

/** Prefix of the signed bytes. It prevents that another message signed with the same key is accepted as a join request. */
const PURPOSE = new TextEncoder().encode('raftmesh join v1\0')

/**
 * Creates a signed request to become a member. A peer that forwards it cannot change it, and cannot create one for another peer. It is
 * valid only for the configuration with the given index, so it cannot be replayed after that has changed. Each call uses a new nonce.
 */
export async function signJoin (
  privateKey: PrivateKey, claim: Omit<JoinClaim, 'peer' | 'nonce' | 'byHand'> & Partial<Pick<JoinClaim, 'byHand'>>
): Promise<SignedJoin> {
  if (!isIncarnation(claim.incarnation)) throw new InvalidArgumentError(`"${claim.incarnation}" is not a valid incarnation`)
  if (claim.clusterId.length !== 32) throw new InvalidArgumentError(`clusterId must have 32 bytes, got ${claim.clusterId.length}`)
  const body = JoinBody.encode({
    namespace: claim.namespace,
    clusterId: claim.clusterId.slice(),
    peer: peerIdFromPrivateKey(privateKey).toString(),
    incarnation: claim.incarnation,
    voter: claim.voter,
    // A few addresses are enough to reach the node.
    addresses: claim.addresses.filter(address => address.length <= MAX_ADDRESS_LENGTH).slice(0, JoinBody.limits.addresses),
    nonce: new Uint8Array(randomBytes(NONCE_BYTES)),
    configurationIndex: claim.configurationIndex,
    byHand: claim.byHand === true,
    commandSet: claim.commandSet ?? COMMAND_SET,
    machineVersion: claim.machineVersion,
    isBuiltIn: claim.isBuiltIn
  })
  return { body, publicKey: publicKeyToProtobuf(privateKey.publicKey), signature: await privateKey.sign(signed(body)) }
}

/**
 * Verifies a join request and returns its contents. Checks that the peer that it names has signed it, and that it is for this namespace and
 * group. Throws MalformedFrameError, NotAuthorizedError (wrong signature or namespace) or ForeignClusterError.
 */
export async function verifyJoin (join: SignedJoin, group: { namespace: string, clusterId: Uint8Array }): Promise<JoinClaim> {
  const { body, publicKey: key, signature } = join
  check(body.length <= MAX_BODY_BYTES && key.length <= MAX_KEY_BYTES && signature.length <= MAX_SIGNATURE_BYTES, 'is too long')
  const claim = decoding('a join request', () => JoinBody.decode(join.body))
  check(claim.nonce.length === NONCE_BYTES, `has a nonce of ${claim.nonce.length} bytes`)
  check(claim.clusterId.length === 32, `has a cluster id of ${claim.clusterId.length} bytes`)
  const isShort = claim.namespace.length <= MAX_NAMESPACE_LENGTH && claim.addresses.every(address => address.length <= MAX_ADDRESS_LENGTH)
  check(isShort, 'has a field that is too long')
  checkedIncarnation(claim.incarnation)
  checkedInteger(claim.configurationIndex, 'configuration index of a join request')
  const publicKey: PublicKey = decoding('the key of a join request', () => publicKeyFromProtobuf(join.publicKey))
  const signer = peerIdFromPublicKey(publicKey).toString()
  if (signer !== claim.peer) {
    throw new NotAuthorizedError(
      `a join request in the name of ${claim.peer} was signed by ${signer}: a node can only send requests for itself`
    )
  }
  if (!await verifies(publicKey, join)) throw new NotAuthorizedError(`a join request of ${claim.peer} has an invalid signature`)
  if (claim.namespace !== group.namespace) {
    throw new NotAuthorizedError(`a join request of ${claim.peer} for ${claim.namespace} was sent to ${group.namespace}`)
  }
  if (Buffer.compare(claim.clusterId, group.clusterId) !== 0) {
    throw new ForeignClusterError(
      `${claim.peer} wants to join another group of ${group.namespace}, not this one: it must discover this group first`
    )
  }
  return { ...claim, clusterId: claim.clusterId.slice(), nonce: claim.nonce.slice() }
}

/** Returns whether the signature is valid. Keys throw on some invalid signatures, for instance on a wrong length. */
async function verifies (publicKey: PublicKey, { body, signature }: SignedJoin): Promise<boolean> {
  try {
    return await publicKey.verify(signed(body), signature)
  } catch {
    return false
  }
}

function signed (body: Uint8Array): Uint8Array {
  const message = new Uint8Array(PURPOSE.length + body.length)
  message.set(PURPOSE)
  message.set(body, PURPOSE.length)
  return message
}

function check (ok: boolean, what: string): void {
  if (!ok) throw new MalformedFrameError(`a join request ${what}: the peer sent an invalid message`)
}
