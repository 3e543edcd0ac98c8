/** Says which releases are still served. Peers of older ones are refused, and their stored data still opens. */
import { ProtocolVersionError } from '../errors.js'

/** The command set of 0.8.0, which every running node knows. No leader serves with an older one, so only stored data has those. */
export const LEAST_COMMAND_SET = 15

export const REFUSED_RELEASES = 'raftmesh 0.7.0 or earlier'
export const HOW_TO_UPGRADE =
  'Upgrade all nodes and programs to 0.8.0 first, or stop them all and upgrade them together: see docs/upgrades.md'

export function tooOldError (peer: string): ProtocolVersionError {
  return new ProtocolVersionError(`node ${peer} runs ${REFUSED_RELEASES}, which does not work with 0.9.0 or later. ${HOW_TO_UPGRADE}`)
}
