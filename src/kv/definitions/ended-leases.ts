import { hex } from '../../base/bytes.js'
import { decodeBundle, isBundle } from '../commands/bundle.js'
import { decodeKvCommand, isPlainWrite, KvCommandError } from './kv-command.js'
import type { KvCommand } from '../commands/kv-types.js'

/** Stands for leases that only the state can name. */
export const ANY_LEASE = Symbol('any lease')

/** The id of a lease, its claim in hex, or {@link ANY_LEASE}. */
export type LeaseName = number | string | typeof ANY_LEASE

const NONE: readonly LeaseName[] = []

/** Returns the leases that an encoded command or bundle may end, whatever the state is. */
export function leasesEndedBy (bytes: Uint8Array): readonly LeaseName[] {
  return isBundle(bytes) ? ifValid(() => decodeBundle(bytes).flatMap(endedByEncoded)) : endedByEncoded(bytes)
}

function endedByEncoded (bytes: Uint8Array): readonly LeaseName[] {
  return isPlainWrite(bytes) ? NONE : ifValid(() => endedBy(decodeKvCommand(bytes)))
}

/** The machine refuses an invalid command, so that ends nothing. */
function ifValid (find: () => readonly LeaseName[]): readonly LeaseName[] {
  try {
    return find()
  } catch (error) {
    if (error instanceof KvCommandError) return NONE
    throw error
  }
}

/** Has no default, so that a new command does not compile until it is listed. It ends a lease if its rule can reach `deleteLease`. */
function endedBy (command: KvCommand): readonly LeaseName[] {
  switch (command.type) {
    case 'revoke': return command.leases
    case 'line-cancel': return [hex(command.claim)]
    // The lease of a take ends with its last item.
    case 'queue-ack': case 'queue-release': case 'queue-fail': return [command.lease]
    case 'queue-purge': return command.table === 'taken' ? [ANY_LEASE] : NONE
    case 'txn': return [...command.then, ...command.else].filter(op => op.type === 'ack').map(({ lease }) => lease)
    case 'import': return endedBy(command.txn)
    case 'session': case 'owned': case 'stamped': return endedByEncoded(command.command)
    case 'put': case 'delete': case 'batch': case 'grant': case 'line-join': case 'tick': case 'date-tick': case 'compact': case 'raise':
    case 'jump-versions': case 'rewrite':
    case 'require': case 'quota-set': case 'quota-count': case 'queue-push': case 'queue-take': case 'queue-keep': case 'queue-progress':
    case 'queue-prune': case 'queue-erase': case 'queue-redrive': case 'queue-configure': case 'queue-discard': case 'queue-limit':
    case 'queue-delete': case 'queue-remove': case 'queue-retry': case 'shared-tick': case 'queue-dead-rules': case 'queue-promote':
    case 'queue-swap-keep':
      return NONE
  }
}
