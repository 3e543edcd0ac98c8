import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createNode, generateEncryptionKey } from '../../../src/index.js'
import { CORE, ControlPlane } from './control-plane.js'
import { asClient, Customers, overHttp } from './customers.js'
import { buildEarlierImages, buildImages, retag } from './images.js'
import { Kubelet } from './kubelet.js'
import { PodNetwork } from './pod-network.js'
import { note, until } from './timeline.js'
import type { Client } from '../../../src/index.js'
import type { Hold } from './customers.js'
import type { StatefulSet } from './objects.js'
import type { RunningPod } from './running-pod.js'

/** The shipped manifests, by the names of their StatefulSets. */
const MANIFESTS = {
  shop: { file: 'app/kubernetes.yaml', peers: 'shop-peers', key: 'shop', namespace: '/raft/shop' },
  raftmesh: { file: 'kubernetes.yaml', peers: 'raftmesh', key: 'orders', namespace: '/raft/orders' }
}
export type SetName = keyof typeof MANIFESTS

const readManifest = (root: string, name: SetName): string => readFileSync(join(root, 'examples/deploy', MANIFESTS[name].file), 'utf8')

/** The figures of one step of a story. */
export interface Step {
  readonly step: string
  readonly seconds: number
  /** The fewest pods that a Service had at any time. */
  readonly fewestReady: number
  /** The fewest containers that ran, and had got no signal. */
  readonly fewestRunning: number
  readonly writes: number
  readonly holds: number
  readonly failedCalls: number
  /** The longest time without an acknowledged write, in seconds. */
  readonly longestGap: number
}

export interface Outcome {
  readonly steps: readonly Step[]
  readonly lostWrites: readonly string[]
  readonly overlaps: readonly Hold[]
  readonly warnings: readonly string[]
}

/** A shipped manifest in a cluster of its own, with customers. */
export class Deployment {
  /** The text of the shipped manifest. */
  readonly manifest: string
  readonly #key = generateEncryptionKey()
  readonly #steps: Step[] = []
  #customers!: Customers

  private constructor (
    readonly name: SetName, readonly root: string, readonly directory: string, readonly plane: ControlPlane,
    private readonly kubelet: Kubelet, private readonly sets: ReadonlyMap<string, StatefulSet>
  ) {
    this.manifest = readManifest(root, name)
  }

  /**
   * Starts a cluster that enforces the level "restricted", and applies the manifest as it is shipped.
   *
   * @param earlier - a built checkout, whose manifest and images run instead. The cluster then enforces nothing yet
   */
  static async start (name: SetName, root: string, directory: string, earlier?: string): Promise<Deployment> {
    const network = await PodNetwork.open(directory)
    const plane = await ControlPlane.start(directory)
    const earlierImages = earlier === undefined ? [] : buildEarlierImages(earlier, join(directory, 'earlier-images'))
    const kubelet = await Kubelet.start(plane, network, directory, new Map([...buildImages(root, join(directory, 'images')), ...earlierImages]))
    const deployment = new Deployment(name, root, directory, plane, kubelet, await plane.watch('/apis/apps/v1/namespaces/default/statefulsets'))
    if (earlier === undefined) await deployment.restrict()
    await deployment.#install(earlier === undefined ? deployment.manifest : retag(readManifest(earlier, name), 'earlier'))
    return deployment
  }

  get pods (): RunningPod[] { return [...this.kubelet.running.values()] }
  /** Number of pods to which a Service sends requests. */
  get readyCount (): number { return this.kubelet.endpoints(`${this.name}-ready`).length }

  pod (ordinal: number): RunningPod {
    const pod = this.kubelet.running.get(`${this.name}-${ordinal}`)
    if (pod === undefined) throw new Error(`There is no pod ${ordinal}`)
    return pod
  }

  /** Returns the pods that have the latest template, and do not terminate. */
  updatedPods (): RunningPod[] {
    const revision = this.sets.get(this.name)?.status.updateRevision
    return this.pods.filter(({ pod, isTerminating }) => !isTerminating && pod.metadata.labels['controller-revision-hash'] === revision)
  }

  async apply (manifest: string): Promise<void> {
    const path = join(this.directory, 'manifest.yaml')
    writeFileSync(path, manifest)
    await this.#change('apply', '--filename', path)
  }

  /** Enforces the level "restricted" of Pod Security for new pods. */
  async restrict (): Promise<void> {
    await this.plane.kubectl('label', 'namespace', 'default', 'pod-security.kubernetes.io/enforce=restricted')
    const plain = { containers: [{ name: 'plain', image: 'plain' }] }
    await until('a pod without settings is refused', async () => (await this.refusalOf(plain)).includes('violates PodSecurity "restricted'))
  }

  /** Returns why the API server would refuse a pod, or an empty string. */
  async refusalOf (spec: object): Promise<string> {
    const { status, body } = await this.plane.call('POST', `${CORE}/pods?dryRun=All`, { metadata: { name: 'trial' }, spec }, [403])
    return status === 403 ? (JSON.parse(body) as { message: string }).message : ''
  }

  async undo (): Promise<void> { await this.#change('rollout', 'undo', `statefulset/${this.name}`) }

  async scale (replicas: number): Promise<void> { await this.#change('scale', `statefulset/${this.name}`, `--replicas=${replicas}`) }

  /** Asks for an eviction, as `kubectl drain` does. Returns whether the disruption budget has allowed it. */
  async evict (ordinal: number): Promise<boolean> {
    const { name } = this.pod(ordinal)
    const { status } = await this.plane.call('POST', `${CORE}/pods/${name}/eviction`, { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name } }, [429])
    return status !== 429
  }

  /** Waits until the set has exactly its pods, and all have the latest template and are ready. */
  async rolledOut (): Promise<void> {
    await until('the rollout has ended', () => {
      const { replicas } = this.sets.get(this.name)?.spec ?? {}
      return [this.pods.length, this.updatedPods().filter(pod => pod.isReady).length, this.readyCount].every(count => count === replicas)
    })
  }

  /** Returns a client with a node of its own. */
  async client (namespace = MANIFESTS[this.name].namespace): Promise<Client> {
    const node = await createNode({ bootstrap: [`${MANIFESTS[this.name].peers}:4001`] })
    return node.client(namespace, { encryptionKey: this.#key })
  }

  /** Runs a step, and records its figures. The step ends when customers have written and held the lock again. */
  async step (step: string, action: () => Promise<void>): Promise<void> {
    note(step)
    const { orders, holds, failedCalls } = this.#customers
    const [began, ordersBefore, holdsBefore] = [Date.now(), orders.length, holds.length]
    let [fewestReady, fewestRunning] = [Infinity, Infinity]
    const sampler = setInterval(() => {
      fewestReady = Math.min(fewestReady, this.readyCount)
      fewestRunning = Math.min(fewestRunning, this.pods.filter(pod => pod.isRunning).length)
    }, 20)
    await action()
    const ended = Date.now()
    await until('customers are served', () => (orders.at(-1)?.at ?? 0) > ended && (holds.at(-1)?.began ?? 0) > ended)
    clearInterval(sampler)
    const times = [began, ...orders.slice(ordersBefore).map(({ at }) => at)]
    this.#steps.push({
      step, seconds: Math.round((ended - began) / 1_000), fewestReady, fewestRunning, writes: times.length - 1, holds: holds.length - holdsBefore,
      failedCalls: this.#customers.failedCalls - failedCalls, longestGap: Math.max(...times.slice(1).map((at, i) => at - times[i])) / 1_000
    })
    note(JSON.stringify(this.#steps.at(-1)))
  }

  /** Stops the customers, and compares what they were told with what the group has. */
  async finish (): Promise<Outcome> {
    await this.#customers.stop()
    const stored = new Set(await (await this.client()).keys({ prefix: 'orders/' }))
    const lostWrites = this.#customers.orders.map(({ id }) => id).filter(id => !stored.has(`orders/${id}`))
    return { steps: this.#steps, lostWrites, overlaps: this.#customers.overlaps(), warnings: this.kubelet.machine.warnings }
  }

  async #install (manifest: string): Promise<void> {
    const { key } = MANIFESTS[this.name]
    const keyFile = join(this.directory, `${key}.key`)
    writeFileSync(keyFile, `${this.#key}\n`, { mode: 0o600 })
    await this.plane.kubectl('create', 'secret', 'generic', `${key}-key`, `--from-file=${keyFile}`)
    await this.apply(manifest)
    await this.rolledOut()
    const http = overHttp(this.kubelet, this.name)
    this.#customers = new Customers(this.name === 'shop' ? [http, http] : [asClient(await this.client()), asClient(await this.client())])
  }

  /** Runs kubectl, and waits until the controller has seen the change. */
  async #change (...args: string[]): Promise<void> {
    note(`  kubectl ${args.slice(0, 3).join(' ')}`)
    await this.plane.kubectl(...args)
    const { body } = await this.plane.call('GET', `/apis/apps/v1/namespaces/default/statefulsets/${this.name}`)
    const { generation } = (JSON.parse(body) as StatefulSet).metadata
    await until('the controller has seen the change', () => this.sets.get(this.name)?.status.observedGeneration === generation)
  }
}
