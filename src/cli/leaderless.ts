import type { Cluster } from '../api/api.js'
import type { Clock, Timer } from '../base/async/clock.js'

/** Time between two looks at a group without a leader. An ordinary election ends before the first one. */
const LOOK_MS = 5_000

/** Calls `onFaults` with the voters that a group without a leader misses, and again when they change. It ends with the handle. */
export function watchLeaderless (
  cluster: Pick<Cluster, 'addEventListener' | 'leader' | 'state' | 'stats'>, clock: Clock, onFaults: (faults: readonly string[]) => void
): void {
  let timer: Timer | undefined
  let reported = ''
  const plan = (): void => {
    timer?.cancel()
    if (cluster.leader() !== undefined || ['closed', 'failed'].includes(cluster.state())) reported = ''
    else timer = clock.setTimer(LOOK_MS, look)
  }
  const look = (): void => {
    const { faults = [] } = cluster.stats()
    if (faults.length > 0 && faults.join() !== reported) onFaults(faults)
    reported = faults.join()
    plan()
  }
  cluster.addEventListener('leader', plan)
  cluster.addEventListener('state', () => { if (['closed', 'failed'].includes(cluster.state())) plan() })
  plan()
}
