import { InvalidArgumentError, TooLargeError, UnknownOutcomeError } from '../../errors.js'
import { CommandChecks } from './command-checks.js'
import { bothRefused, partition, partitionInTurns } from '../protocol/refused-items.js'
import { decodeBundle, encodeBundle, isBundle, MAX_BUNDLE_BYTES } from '../../machine/index.js'
import { failureOf } from '../../wire/index.js'
import type { Proposed } from '../protocol/proposed.js'
import type { RequestHost } from './command-handlers.js'
import type { RequestOptions } from '../protocol/leader-call.js'
import type { RefusedItem } from '../protocol/refused-items.js'

/** Result of the checks of a peer's command. */
export interface CheckedWrite {
  /** The command, or the bundle without the commands that were refused. Undefined if all were. */
  readonly command: Uint8Array | undefined
  readonly refused: readonly RefusedItem[]
  /** Whether it may grant a lease to a peer that is no member. */
  readonly grantsLease: boolean
  /** Whether it only gives up leases of the peer itself, which needs no role. */
  readonly onlyGivesUp: boolean
}

/**
 * Checks a command of a peer, or each command of its bundle, against the limits and the peer's rights. A command stays in the log for good,
 * so this runs even if another member has done it already: any peer can claim to be one.
 *
 * @throws the error of a command that came alone. Those of a bundle are refused one by one.
 */
export async function checkWrite (host: RequestHost, bytes: Uint8Array, options: RequestOptions, by: string): Promise<CheckedWrite> {
  const checks = new CommandChecks(host, by)
  const check = (one: Uint8Array): void => { checks.checkNow(one) }
  if (!isBundle(bytes)) {
    check(bytes)
    for (const refusal of (await checks.checkLeases(options)).values()) throw refusal
    return { command: checks.toPropose(bytes), refused: [], grantsLease: checks.grantsLease, onlyGivesUp: checks.givesUp(bytes) }
  }
  const checked = partitionInTurns(commandsIn(bytes), check, host.node.turns)
  const first = checked instanceof Promise ? await checked : checked
  const refusals = await checks.checkLeases(options)
  const second = partition(first.accepted, one => {
    const refusal = refusals.get(one)
    if (refusal !== undefined) throw refusal
  })
  const refused = bothRefused(first.refused, second.refused)
  const accepted = second.accepted.map(one => checks.toPropose(one))
  const isUnchanged = refused.length === 0 && accepted.every((one, i) => one === second.accepted[i])
  const command = accepted.length === 0 ? undefined : isUnchanged ? bytes : encodeBundle(accepted)
  return { command, refused, grantsLease: checks.grantsLease, onlyGivesUp: second.accepted.every(one => checks.givesUp(one)) }
}

/** Maximum bytes of the results of a bundle in one response. It is well below the size of a frame. */
const MAX_RESULT_BYTES = 4 << 20

/**
 * Removes the results of a bundle that do not fit into a response. Their commands are done, so the outcome must not be reported as refused.
 * This is rare, because commands with large results travel alone.
 */
export function fitResults (proposed: Proposed): Proposed {
  if (!isBundle(proposed.result) || proposed.result.byteLength <= MAX_RESULT_BYTES) return proposed
  let bytes = 0
  const { accepted, refused } = partition(decodeBundle(proposed.result), result => {
    if (bytes + result.byteLength > MAX_RESULT_BYTES) throw new TooLargeError('The result does not fit')
    bytes += result.byteLength
  })
  const failure = failureOf(new UnknownOutcomeError('The result of this write does not fit into the response: ' +
    'read the data to find out what it did'))
  return {
    ...proposed,
    result: encodeBundle(accepted),
    refused: bothRefused(proposed.refused ?? [], refused.map(({ position }) => ({ position, failure })))
  }
}

function commandsIn (bytes: Uint8Array): Uint8Array[] {
  if (bytes.byteLength > MAX_BUNDLE_BYTES) {
    throw new TooLargeError(`The bundle has ${bytes.byteLength} bytes, at most ${MAX_BUNDLE_BYTES} are allowed: ` +
      'send fewer commands at a time')
  }
  try {
    return decodeBundle(bytes)
  } catch (cause) {
    throw new InvalidArgumentError(`Not a bundle of commands: ${(cause as Error).message}`, { cause })
  }
}
