/** The words with which a node says what its stop waits for. */
import type { Raft } from '../../api/node.js'
import type { RunningWork } from '../../recipes/shared/running-work.js'

/** Maximum number of namespaces that a warning names. */
const MAX_NAMED = 3
const WAITS = 'The stop of this node waits for'

/** Returns the time after which a stop with this grace time warns, in ms. */
export const slowStopMs = (graceMs: number): number => graceMs + 2_000

/** Describes a stop that is past its drain, or whose child process is silent. */
export function describeSlowStop (facts: { isDiskStalled: boolean, isSilent: boolean, leaves: boolean, hasPools: boolean }): string {
  const harmless = 'Killing the process loses no acknowledged write'
  if (facts.isSilent) return `${WAITS} its child process, which does not respond. The child is killed if that lasts`
  if (facts.isDiskStalled) return `${WAITS} its disk, which does not finish a write. ${harmless}`
  if (facts.leaves) return `${WAITS} its groups to let it leave. Keep its disk until the stop has ended`
  const workers = facts.hasPools ? 'any workers of its pools to end within their own grace, for ' : ''
  return `${WAITS} ${workers}its groups to close, and for its disk to finish the last writes. ${harmless}`
}

/** Describes a drain that outlasts the grace time of `shutdown`. All its waits have limits. */
export function describeSlowDrain (work: RunningWork, raft: Pick<Raft, 'joined' | 'namespaces'>): string {
  if (!work.isClosed) return `${WAITS} its handlers and locks, which still have the longer grace of an earlier call of drain`
  const leaderless = raft.namespaces().filter(namespace => raft.joined(namespace)?.leader() === undefined)
  const named = `${leaderless.slice(0, MAX_NAMED).join(', ')}${leaderless.length > MAX_NAMED ? ' and others' : ''}`
  const trouble = leaderless.length === 0 ? '' : `, and there is no leader of ${named}`
  const { handlers } = work
  const held = work.positions.find(({ isHeld, isLeaving }) => isHeld && !isLeaving)
  if (handlers > 0) {
    return `${WAITS} ${handlers === 1 ? 'a handler that has' : `${handlers} handlers that have`} not obeyed the signal to end. ` +
      'It gives up within seconds. The items and locks of this process then stay until their ttl ends'
  }
  if (held === undefined) {
    return `${WAITS} its groups to confirm its last acknowledgements and releases${trouble}. It gives up within seconds`
  }
  return `${WAITS} the program to release ${held.label}${trouble}. It now gives up all locks, so another holder may begin while ` +
    'that work still runs: obey the signal of the lock, or raise grace'
}
