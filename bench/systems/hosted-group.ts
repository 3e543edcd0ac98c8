import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Child } from '../../test/support/child.js'
import { programPath } from '../../test/support/program.js'
import { etcdUrl } from './etcd-system.js'
import type { Secrets } from '../support/secrets.js'
import type { HostedMethods } from './hosted-process.js'
import type { Kind } from './hosted-stores.js'
import type { ServerCluster } from './server-cluster.js'

export type App = Child<HostedMethods>

/** Three applications that use the same system, each in its own process. */
export interface HostedGroup extends AsyncDisposable {
  readonly apps: readonly App[]
  /** The processes of the first application: its own, and its child if it has one. */
  readonly pids: readonly number[]
  /** A temporary directory, which disposal deletes. */
  readonly directory: string
  /** Starts a fourth process, which is a client and no member. */
  readonly startClient: () => Promise<App>
}

export async function etcdUrls (etcd: ServerCluster, secrets: Secrets | undefined): Promise<string[]> {
  return (await etcd.target()).endpoints.map(endpoint => etcdUrl(endpoint, secrets?.tls))
}

/** `servers` are the URLs of etcd or Redis. raftmesh needs none, because the applications are its members. */
export async function startHostedGroup (kind: Kind, servers: readonly string[], secrets: Secrets | undefined): Promise<HostedGroup> {
  const directory = await mkdtemp(join(tmpdir(), 'raftmesh-hosted-'))
  const processes: App[] = []
  const startProcess = (name: string): App => {
    const app: App = new Child({ name, script: programPath('bench/systems/hosted-process.js') })
    processes.push(app)
    return app
  }
  const stop = async (): Promise<void> => {
    await Promise.all(processes.map(async app => await app.kill()))
    await rm(directory, { recursive: true, force: true })
  }
  const peers = [...servers]
  const common = { peers, encryptionKey: secrets?.encryptionKey, cert: secrets?.tls.cert }
  const startClient = async (): Promise<App> => {
    const client = startProcess('client')
    await client.call('start', { kind: kind === 'spawnNode' ? 'createNode' : kind, ...common })
    await client.call('join', undefined)
    return client
  }
  try {
    const apps = ['a', 'b', 'c'].map(startProcess)
    const pids: number[][] = []
    for (const app of apps) {
      const { address, childPid } = await app.call('start', { kind, dataDir: join(directory, app.name), ...common })
      if (address !== undefined) peers.push(address)
      pids.push(childPid === undefined ? [app.pid] : [app.pid, childPid])
    }
    await Promise.all(apps.map(async app => { await app.call('join', undefined) }))
    return { apps, pids: pids[0], directory, startClient, [Symbol.asyncDispose]: stop }
  } catch (error) {
    await stop()
    throw error
  }
}
