/** The systems of the part `callers`. Each takes the same loads, through its own client or over HTTP. */
import { ETCD_HTTP, EtcdGateway, startEtcd } from '../systems/etcd-system.js'
import { RAFTMESH_HTTP, RaftmeshSystem } from '../systems/raftmesh-system.js'
import { EtcdLoader, NodeLoader } from '../support/loader.js'
import { TIMEOUTS } from './bench.js'
import type { HttpApi } from '../support/http-load.js'
import type { Loader } from '../support/loader.js'
import type { LoopDelay } from '../support/loop-delay.js'
import type { Secrets, Variant } from '../support/secrets.js'
import type { PeerPrograms } from '../systems/peers.js'
import type { System } from '../systems/system.js'

export interface Contestant extends AsyncDisposable {
  readonly name: string
  readonly system: System
  readonly api: HttpApi
  /** Returns the URL of the leader's HTTP API. */
  readonly url: () => Promise<string>
  /** Returns the load process, with its clients at the present leader. */
  readonly loader: () => Promise<Loader>
  /** Starts to sample the delay of the leader's event loop. Only raftmesh has one. */
  readonly watchLoop?: () => Promise<() => Promise<LoopDelay>>
}

export async function raftmeshContestant (name: string, variant: Variant = {}): Promise<Contestant> {
  const system = await RaftmeshSystem.start(TIMEOUTS, variant)
  const loader = new NodeLoader(name, variant.root, variant.env)
  return {
    name,
    system,
    api: RAFTMESH_HTTP,
    url: async () => await system.httpUrl(),
    loader: following(system, loader),
    watchLoop: async () => await system.watchLoopDelay(),
    [Symbol.asyncDispose]: async () => {
      await loader[Symbol.asyncDispose]()
      // A node that stops leaves its process to the next part, whose figures for memory would then include this one's.
      await Promise.all(system.mesh.nodes.map(async node => await node.kill()))
      await system[Symbol.asyncDispose]()
    }
  }
}

export async function etcdContestant ({ server, client }: PeerPrograms, secrets?: Secrets): Promise<Contestant> {
  const system = await startEtcd(server, TIMEOUTS, secrets?.tls)
  const loader = new EtcdLoader(client)
  return {
    name: 'etcd',
    system,
    api: ETCD_HTTP,
    url: async () => new EtcdGateway(server, secrets?.tls).url(await system.leader()),
    loader: following(system, loader),
    [Symbol.asyncDispose]: async () => {
      await loader[Symbol.asyncDispose]()
      await system[Symbol.asyncDispose]()
    }
  }
}

/** Returns a function that opens the loader again only if its target has changed, so that warm connections stay. */
function following (system: System, loader: Loader): Contestant['loader'] {
  let opened: string | undefined
  return async () => {
    const target = await system.target()
    if (JSON.stringify(target) !== opened) await loader.open(target)
    opened = JSON.stringify(target)
    return loader
  }
}
