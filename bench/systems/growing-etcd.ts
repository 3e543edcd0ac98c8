import { execFile, spawnSync } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { findFreePorts } from '../../examples/shared/free-ports.js'
import { presets } from '../../src/index.js'
import { MARK_KEY, ORDERS_AT_A_TIME, orderValue, repeat, startQuietWriter, stockPair, waitFor, writeStock, writeValues } from '../support/growth-load.js'
import { base64, EtcdGateway, etcdKind, etcdUrl } from './etcd-system.js'
import { ServerCluster } from './server-cluster.js'
import { ServerProcess } from './server-process.js'
import type { Pair } from '../support/growth-load.js'
import type { Tls } from '../support/secrets.js'
import type { GrowingGroup, NewMember } from './growing-group.js'
import type { PeerProgram } from './peers.js'
import type { ServerKind, ServerPlan } from './server-cluster.js'

/** Number of log entries after which etcd takes a snapshot, and deletes all but the last 5,000. Its default is 10,000 or more. */
const SNAPSHOT_COUNT = 5_100
/** Time in ms between two log entries while a member is awaited. */
const NUDGE_MS = 1_000
/** Counts the snapshots that a member has received and saved. */
const SNAPSHOTS_METRIC = /^etcd_snap_db_save_total_duration_seconds_count (\d+)$/m

const put = (key: string, value: string | Uint8Array): object => ({ key: base64(key), value: base64(value) })

/** Starts three etcd members with the timeouts of raftmesh's default preset. All calls go through the JSON gateway of the leader. */
export async function startGrowingEtcd (program: PeerProgram, tls?: Tls): Promise<GrowingGroup> {
  const gateway = new EtcdGateway(program, tls)
  const usual = etcdKind(program, presets.regional, { tls })
  const kind: ServerKind = { ...usual, argumentsOf: (plan, all) => [...usual.argumentsOf(plan, all), '--snapshot-count', String(SNAPSHOT_COUNT)] }
  const cluster = await ServerCluster.start(kind)
  const learners: ServerProcess[] = []
  let mark = ''

  const transactAt = (member: ServerPlan) => async (pairs: Pair[]): Promise<unknown> =>
    await gateway.post(member, 'kv/txn', { success: pairs.map(({ key, value }) => ({ requestPut: put(key, value) })) })
  // Deleting a key that does not exist adds a log entry, and nothing to the state.
  const addEntry = async (member: ServerPlan): Promise<unknown> => await gateway.post(member, 'kv/deleterange', { key: base64('absent') })
  const awaitMark = async (member: ServerPlan, process: ServerProcess): Promise<void> => {
    const request = { key: base64(MARK_KEY), serializable: true }
    let nudgedAt = performance.now()
    await waitFor(`the mark on ${process.name}`, async () => {
      if (!process.running) throw new Error(`${process.name} has ended\n${process.output}`)
      // If no entry follows its snapshot, a new member of etcd 3.7.4 can refuse its own start with "too many requests", and never serves.
      if (performance.now() - nudgedAt > NUDGE_MS) {
        await addEntry(await cluster.leader())
        nudgedAt = performance.now()
      }
      return (await gateway.ask<{ kvs?: Array<{ value: string }> }>(member, 'kv/range', request))?.kvs?.[0].value === base64(mark)
    })
  }
  /** etcd refuses to change its members until they have been connected for five seconds. */
  const changeMembers = async <T>(path: string, body: object): Promise<T> => {
    let response: T | undefined
    await waitFor('a healthy etcd', async () => {
      try {
        response = await gateway.post<T>(await cluster.leader(), `cluster/member/${path}`, body)
      } catch (error) {
        if (!String(error).includes('unhealthy cluster')) throw error
      }
      return response !== undefined
    })
    return response as T
  }
  const prepareMember = async (): Promise<NewMember> => {
    const name = `learner-${learners.length + 1}`
    const port = await findFreePorts()
    const [client, peer, monitor] = [0, 1, 2].map(i => `127.0.0.1:${port + i}`)
    const plan: ServerPlan = { name, client, peer, monitor, data: join(dirname(cluster.members[0].data), name) }
    const { member: { ID } } = await changeMembers<{ member: { ID: string } }>('add', { peerURLs: [etcdUrl(peer, tls)], isLearner: true })
    const args = kind.argumentsOf(plan, [...cluster.members, plan])
    args[args.indexOf('--initial-cluster-state') + 1] = 'existing'
    let process: ServerProcess | undefined
    return {
      begin: () => {
        learners.push(process = new ServerProcess(name, program.command, args))
        return { name, pid: process.pid, dataDir: plan.data, ready: awaitMark(plan, process) }
      },
      source: async () => {
        const count = SNAPSHOTS_METRIC.exec(await gateway.metrics(plan))?.[1]
        if (count === undefined) throw new Error(`etcd ${program.version} has no metric that matches ${SNAPSHOTS_METRIC}`)
        return Number(count) > 0 ? 'snapshot' : 'log'
      },
      remove: async () => {
        await process?.kill()
        await changeMembers('remove', { ID })
        await rm(plan.data, { recursive: true })
      }
    }
  }
  // A backup avoids the gateway, which would encode the whole file as JSON.
  const backup = async (path: string): Promise<void> => {
    const trust = tls === undefined ? [] : ['--cacert', tls.certFile]
    await promisify(execFile)('etcdctl', ['--endpoints', etcdUrl((await cluster.leader()).client, tls), ...trust, 'snapshot', 'save', path])
  }

  return {
    maxLearners: 1,
    leader: async () => {
      const { name, process: { pid }, data } = await cluster.leader()
      return { name, pid, dataDir: data }
    },
    writeValues: async options => { await writeValues(transactAt(await cluster.leader()), options) },
    finishOrders: async count => {
      const leader = await cluster.leader()
      await writeStock(transactAt(leader))
      await repeat(count, ORDERS_AT_A_TIME, async n => {
        const [key, stock] = [`orders/${n}`, stockPair(n)]
        await gateway.post(leader, 'kv/put', put(key, orderValue()))
        await gateway.post(leader, 'kv/txn', { success: [{ requestDeleteRange: { key: base64(key) } }, { requestPut: put(stock.key, stock.value) }] })
      })
    },
    writeMark: async () => { await gateway.post(await cluster.leader(), 'kv/put', put(MARK_KEY, mark = randomUUID())) },
    dropLog: async () => {
      const leader = await cluster.leader()
      const { raftIndex } = await gateway.post<{ raftIndex: string }>(leader, 'maintenance/status', {})
      await repeat(SNAPSHOT_COUNT + 100 - Number(raftIndex), 64, async () => await addEntry(leader))
    },
    startQuietWriter: async () => {
      const leader = await cluster.leader()
      return startQuietWriter(async (key, value) => await gateway.post(leader, 'kv/put', put(key, value)))
    },
    prepareMember,
    killFollower: async () => {
      const leading = await cluster.leader()
      const [follower] = cluster.members.filter(member => member !== leading)
      await follower.process.kill()
      return async () => {
        follower.process.restart()
        await awaitMark(follower, follower.process)
      }
    },
    backup: spawnSync('etcdctl', ['version']).status === 0 ? backup : undefined,
    [Symbol.asyncDispose]: async () => {
      await Promise.all(learners.map(async process => await process.kill()))
      await cluster[Symbol.asyncDispose]()
    }
  }
}
