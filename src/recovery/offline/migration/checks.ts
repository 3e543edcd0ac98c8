import { hex } from '../../../base/bytes.js'
import { ConflictError, EncryptionKeyError, InvalidArgumentError, NotFoundError } from '../../../errors.js'
import { checkMajority } from './majority.js'
import type { Request } from './options.js'
import type { MigrationState } from './states.js'
import type { MachineKind, Predecessor } from './types.js'

/**
 * Throws unless each requested namespace is waiting, or was migrated in the requested way by an earlier call.
 *
 * @throws NotFoundError, ConflictError
 */
export function checkStates ({ dataDir, keep, follow }: Request, states: ReadonlyMap<string, MigrationState>): void {
  for (const namespace of [...keep, ...follow.keys()]) {
    const found = states.get(namespace)
    if (found === undefined) {
      const known = states.size === 0 ? 'It has none at all' : `It has these: ${[...states.keys()].join(', ')}`
      throw new NotFoundError(`${dataDir} has no namespace ${namespace} of format 1. ${known}`)
    }
    const { state, successor } = found
    const isDone = follow.has(namespace) ? state === 'followed' && successor === follow.get(namespace) : state === 'kept'
    if (state === 'waiting' || isDone) continue
    throw new ConflictError(`${namespace} is ${state} on this node already, as cluster ${successor}. To join another group, ` +
      'start the node with --cluster ID, or with the option clusterId')
  }
}

/**
 * Throws unless this node may keep the namespace. Returns the kind of its state machine.
 *
 * @throws ConflictError, EncryptionKeyError, InvalidArgumentError
 */
export async function checkKeep (request: Request, namespace: string, self: string, old: Predecessor): Promise<MachineKind> {
  checkMajority(namespace, self, old, request.reports)
  // One ring may have the keys of several namespaces. The data would be encrypted with a key that the namespace's program lacks.
  if (old.keyId !== undefined && old.keyId !== request.keys?.current.id) {
    throw new EncryptionKeyError(`${namespace} is encrypted with key ${old.keyId}, and stays so: make that key the first one of the key ` +
      'file or ring. Migrate namespaces with different keys one after the other')
  }
  const machine = await old.machine() ?? request.machine
  if (machine !== undefined) return machine
  throw new InvalidArgumentError(`The data of ${namespace} does not show which state machine it has: pass --machine own if the program ` +
    'joins it with the option machine, and otherwise --machine built-in')
}

/** @throws InvalidArgumentError if `clusterId` is that of the old group, which would never accept the node */
export function checkFollow (namespace: string, clusterId: string, old: Predecessor): void {
  if (clusterId !== hex(old.identity.clusterId)) return
  throw new InvalidArgumentError(`${clusterId} is the old cluster id of ${namespace}: follow the new one, which --keep printed on the ` +
    'node that kept the namespace')
}
