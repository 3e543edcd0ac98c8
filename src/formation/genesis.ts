import { encodeConfiguration, makeConfiguration } from '../raft/configuration.js'
import type { Entry, MemberId } from '../raft/types.js'

/**
 * Returns the first log entry of a new group. It is identical, byte for byte, at every founder. So each founder can put it in its own log
 * as committed, because the founders' promises have already decided on it, and elect a leader from there. Its time is 0 because the
 * founders' clocks differ.
 *
 * `policy` is text that is stored with the membership. Default: none. `commandSet`: see `Configuration`.
 */
export function genesisEntry (founders: readonly MemberId[], policy?: string, commandSet?: number): Entry {
  const configuration = { ...makeConfiguration(founders), policy, commandSet }
  return { index: 1, term: 1, kind: 'config', time: 0, data: encodeConfiguration(configuration) }
}
