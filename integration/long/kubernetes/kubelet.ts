import { CORE } from './control-plane.js'
import { GONE, RunningPod } from './running-pod.js'
import type { ControlPlane } from './control-plane.js'
import type { Image } from './images.js'
import type { EndpointSlice, Pod } from './objects.js'
import type { PodNetwork } from './pod-network.js'
import type { Machine } from './running-pod.js'

const MACHINE = 'machine'

/** A ready pod behind a Service. */
export interface Endpoint { readonly service: string, readonly address: string, readonly port: number | undefined, readonly hostname: string | undefined }

/** Stands in for the scheduler, the kubelets and the DNS of a cluster. It ignores affinities, resources, users and seccomp. */
export class Kubelet {
  /** The pods that have a sandbox, by their names. */
  readonly running = new Map<string, RunningPod>()
  readonly #seen = new Set<string>()

  private constructor (readonly machine: Machine, private readonly network: PodNetwork, private readonly slices: ReadonlyMap<string, EndpointSlice>) {
    setInterval(() => { this.#sync() }, 50)
  }

  static async start (plane: ControlPlane, network: PodNetwork, directory: string, images: ReadonlyMap<string, Image>): Promise<Kubelet> {
    // Pods on an unknown machine get no endpoints.
    await plane.call('POST', '/api/v1/nodes', { metadata: { name: MACHINE } })
    const pods = await plane.watch<Pod>(`${CORE}/pods`)
    const slices = await plane.watch<EndpointSlice>('/apis/discovery.k8s.io/v1/namespaces/default/endpointslices')
    return new Kubelet({ plane, directory, images, pods, warnings: [] }, network, slices)
  }

  /** Returns the endpoints that the real controller lists as ready, for one Service or for all. */
  endpoints (only?: string): Endpoint[] {
    return [...this.slices.values()].flatMap(({ metadata, ports, endpoints }) => {
      const service = metadata.labels['kubernetes.io/service-name']
      const ready = only === undefined || only === service ? endpoints?.filter(({ conditions }) => conditions.ready) ?? [] : []
      return ready.map(({ addresses: [address], hostname }) => ({ service, address, port: ports?.[0].port, hostname }))
    })
  }

  #sync (): void {
    for (const pod of this.machine.pods.values()) {
      if (this.#seen.has(pod.metadata.uid)) continue
      this.#seen.add(pod.metadata.uid)
      void this.#run(pod)
    }
    this.network.publish(this.endpoints().map(({ service, address, hostname }) => `${address} ${hostname === undefined ? '' : `${hostname}.${service} `}${service}`))
  }

  async #run (pod: Pod): Promise<void> {
    const { name, uid } = pod.metadata
    const { status } = await this.machine.plane.call('POST', `${CORE}/pods/${name}/binding`, { metadata: { name, uid }, target: { name: MACHINE } }, GONE)
    if (GONE.includes(status)) return
    const running = new RunningPod(this.machine, pod, await this.network.createSandbox(name))
    this.running.set(name, running)
    await running.run()
    if (this.running.get(name) === running) this.running.delete(name)
  }
}
