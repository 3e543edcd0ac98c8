import { checkNamespace } from '../../api/validate.js'
import { UsageError } from '../usage-error.js'
import { keyOption } from '../../api/protections.js'
import { shell } from '../../base/shell.js'
import type { JoinOptions, PoolOptions } from '../../api/api.js'
import type { OptionSpec, Parsed } from '../command.js'

/** Options of `start` for a pool. */
export const startPoolOptions = {
  pool: { type: 'string', value: 'NS', help: 'host namespaces of this pool, such as /raft/tenants' },
  zone: { type: 'string', value: 'NAME', help: 'with --pool: rack or region of this node; the copies of a namespace spread over zones' },
  replicas: {
    type: 'string', value: 'N',
    help: 'with --pool: copies of each namespace: 1, 3 (default), 5, 7 or 9; the first node decides'
  },
  'pool-cluster': {
    type: 'string', value: 'ID',
    help: 'with --pool: use the directory with this cluster id in place of the known one, as after a restore'
  },
  'repair-after': {
    type: 'string', value: 'MS', least: 1_000,
    help: 'with --pool: make the copies of a node again elsewhere when it has been down for this long (default 300000)'
  }
} as const satisfies Record<string, OptionSpec>

/** The pool decides these for its own groups. */
const ONLY_FOR_NAMESPACES = ['cluster', 'learner', 'max-voters', 'min-voters', 'replace-after', 'remove-after', 'no-repair']

/** Returns the checked options of the pool. `join`: the options of the node's other namespaces. */
export async function poolOptionsOf (parsed: Parsed, join: JoinOptions): Promise<PoolOptions> {
  const pool = parsed.text('pool')
  const firstGiven = (names: string[]): string | undefined => names.find(name => parsed.flag(name) || typeof parsed.text(name) === 'string')
  if (pool === undefined) {
    const stray = firstGiven(['zone', 'replicas', 'pool-cluster', 'repair-after'])
    if (stray !== undefined) throw new UsageError(`--${stray} needs --pool, such as --pool /raft/tenants`, 'start')
    return {}
  }
  checkNamespace(pool)
  const namespaces = parsed.list('namespace')
  const own = namespaces.find(namespace => namespace === pool || namespace.slice(0, namespace.lastIndexOf('/')) === pool)
  if (own !== undefined) {
    throw new UsageError(shell`${own} belongs to the pool, which chooses its nodes: leave out --namespace ${own}`, 'start')
  }
  const idle = namespaces.length === 0 ? firstGiven(ONLY_FOR_NAMESPACES) : undefined
  if (idle === 'cluster') throw new UsageError('--cluster has no effect on a pool: choose its directory with --pool-cluster', 'start')
  if (idle !== undefined) throw new UsageError(`--${idle} has no effect on a pool: leave it out, or add a --namespace`, 'start')

  const { bootstrap, preset, timeouts, snapshots, encryptionKey, backups } = join
  const admission = join.admission as Extract<JoinOptions['admission'], string> | undefined
  const options = {
    zone: parsed.text('zone'),
    replicas: parsed.number('replicas'),
    repairAfter: parsed.number('repair-after'),
    ...keyOption(encryptionKey),
    backups,
    directory: { bootstrap, ...admission && { admission }, preset, timeouts, clusterId: parsed.text('pool-cluster') },
    namespaces: { preset, timeouts, snapshots }
  }
  const { resolvePoolOptions } = await import('../../addons/pool/options.js')
  resolvePoolOptions(options, true)
  return options
}
