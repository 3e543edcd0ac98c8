import { HTTPException } from 'hono/http-exception'
import { z } from 'zod'
import { ConflictError, NotFoundError } from 'raftmesh'
import { createApp, sendEvents } from '../shared/http-app.js'
import { commands, configKey, describeVersion, parseContent, rollback, splitKey, toChange } from './commands.js'
import { diff } from './diff.js'
import { followConfig } from './follow.js'
import type { Context, Hono } from 'hono'
import type { Registry } from 'prom-client'
import type { NodeDirectory } from '../shared/node-directory.js'
import type { Cluster, Config, ConfigWritten, ReadOptions } from 'raftmesh'
import type { ConfigCommand } from './commands.js'
import type { Projects } from './projects.js'

export interface ConfigApiOptions {
  readonly projects: Projects
  /** HTTP addresses of all nodes. */
  readonly directory: NodeDirectory
  /** Name of this node in `/stats`. */
  readonly nodeId: string
  readonly metrics: Registry
  /** Secret that every request must have. Default: none. */
  readonly token?: string
}

const projectName = z.object({ project: z.string() })
const versions = z.object({ from: z.coerce.number(), to: z.coerce.number() })
const STATES: Record<string, string> = { leader: 'Leader', candidate: 'Candidate' }

/** The HTTP API of a node. All nodes accept all requests, because raftmesh passes writes on to the leader. */
export function configApi ({ projects, directory, nodeId, metrics, token }: ConfigApiOptions): Hono {
  const app = createApp({ token })

  // raftmesh passes a write on to the leader. Clients that write a lot can save the detour: `redirect=true` tells them where the leader is.
  const redirect = async (c: Context, cluster: Cluster): Promise<void> => {
    const leader = cluster.leader()
    if (c.req.query('redirect') !== 'true' || leader === undefined || cluster.isLeader()) return
    const address = await directory.find(leader)
    const { pathname, search } = new URL(c.req.url)
    if (address !== undefined) throw new HTTPException(307, { res: c.redirect(address + pathname + search, 307) })
  }
  const execute = async (c: Context, batch: ConfigCommand[]): Promise<ConfigWritten[]> => {
    const { project } = splitKey(batch[0].key)
    const creates = batch.some(({ type }) => type === 'CREATE_CONFIG')
    const { cluster, session } = creates ? await projects.getOrCreate(project) : await projects.get(project)
    await redirect(c, cluster)
    await fillSchemas(cluster.config(project), batch)
    return await (await session()).config(project).batch(batch.map(toChange)).catch((error: unknown) => {
      throw error instanceof ConflictError ? new ConflictError(`version mismatch: ${error.message}`, { cause: error }) : error
    })
  }
  const find = async (c: Context): Promise<{ cluster: Cluster, config: Config, key: string, full: string }> => {
    const full = configKey.parse(c.req.param('key'))
    const { project, key } = splitKey(full)
    const { cluster } = await projects.get(project)
    return { cluster, config: cluster.config(project), key, full }
  }

  // Creates, updates and deletes: one command, or several that succeed or fail together.
  app.post('/configs', async c => {
    const batch = commands.parse(await c.req.json())
    const written = await execute(c, batch)
    return c.json({ configs: batch.map(({ key }, i) => ({ key, version: written[i].version })) })
  })

  app.get('/configs', async c => {
    const { project } = projectName.parse(c.req.query())
    const { cluster } = await projects.get(project)
    const { entries } = await cluster.config(project).list(consistency(c, cluster))
    return c.json({ configs: entries.map(entry => ({ key: `${project}:${entry.key}`, ...describeVersion(entry) })) })
  })

  app.get('/configs/:key', async c => {
    const { cluster, config, key, full } = await find(c)
    const entry = await config.get(key, consistency(c, cluster))
    if (entry === undefined) throw new NotFoundError(`${full} does not exist`)
    return c.json({ key: full, ...describeVersion(entry) })
  })

  app.get('/configs/:key/history', async c => {
    const { config, key, full } = await find(c)
    return c.json({ key: full, versions: (await config.history(key)).map(describeVersion) })
  })

  app.get('/configs/:key/diff', async c => {
    const { config, key, full } = await find(c)
    const { from, to } = versions.parse(c.req.query())
    const [before, after] = await Promise.all([config.getVersion(key, from), config.getVersion(key, to)])
    return c.json({ key: full, from, to, differences: diff(parseContent(before.value), parseContent(after.value)) })
  })

  // Writes the content of an earlier version again, as a new version.
  app.post('/configs/:key/rollback', async c => {
    const { config, key, full } = await find(c)
    const { toVersion, expectedVersion, updatedByUserId } = rollback.parse(await c.req.json())
    const { value, metadata: { schemaId } } = await config.getVersion(key, toVersion)
    if (value === undefined) throw new NotFoundError(`Version ${toVersion} of ${full} is a deletion`)
    const content = parseContent(value)
    const [{ version }] = await execute(c, [{ type: 'UPDATE_CONFIG', key: full, schemaId, content, expectedVersion, updatedByUserId }])
    return c.json({ key: full, version })
  })

  // The whole configuration of a project, now and after each change.
  app.get('/watch', async c => {
    const { project } = projectName.parse(c.req.query())
    const { cluster } = await projects.get(project)
    return sendEvents(c, signal => followConfig(cluster.config(project), signal), all => ({ event: 'config', data: JSON.stringify(all) }))
  })

  const clusterOf = async (c: Context): Promise<Cluster> => {
    const project = c.req.query('project')
    return project === undefined ? projects.list : (await projects.get(project)).cluster
  }
  app.get('/stats', async c => {
    const cluster = await clusterOf(c)
    const leader = cluster.leader()
    const { state, term, lastIndex, appliedIndex, commitIndex, faultTolerance } = cluster.stats()
    return c.json({
      node_id: nodeId,
      state: STATES[state] ?? 'Follower',
      term,
      leader: leader === undefined ? null : await directory.find(leader),
      last_log_index: lastIndex,
      last_applied: appliedIndex,
      commit_index: commitIndex,
      num_peers: cluster.members().length,
      voter: cluster.members().some(({ self, voter }) => self && voter),
      fault_tolerance: faultTolerance
    })
  })
  app.get('/health', async c => {
    const leader = (await clusterOf(c)).leader()
    return leader === undefined ? c.json({ status: 'no leader' }, 503) : c.json({ status: 'ok' })
  })
  app.get('/metrics', async c => c.body(await metrics.metrics(), 200, { 'Content-Type': metrics.contentType }))
  return app
}

/** Gives each update that names no schema the one that its key has. If the key changes meanwhile, `expectedVersion` refuses the update. */
async function fillSchemas (config: Config, batch: ConfigCommand[]): Promise<void> {
  for (const command of batch) {
    if (command.type === 'UPDATE_CONFIG') command.schemaId ??= (await config.get(splitKey(command.key).key))?.metadata['schemaId']
  }
}

/** A follower answers from its own state, unless the caller wants the latest. The leader always answers with the latest. */
function consistency (c: Context, cluster: Cluster): ReadOptions {
  return { consistency: c.req.query('linearizable') === 'true' || cluster.isLeader() ? 'linearizable' : 'stale' }
}
