import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { Namespace } from '../faults/namespace.js'
import { enterScript } from '../faults/namespace-network.js'
import { absent } from '../faults/probe.js'
import { CliNode } from './cli-process.js'
import { checkout } from './mesh/checkout.js'

/** Port on which the nodes listen. */
export const PORT = 4_001
/** Reserved for documentation. No namespace has a route out of this network. */
const INTERNET = '198.51.100'
/** The command line of another built checkout, if the nodes are to run that. */
const MAIN = checkout === '' ? undefined : join(checkout, 'dist/src/cli/main.js')

/** A machine on a {@link RoutedNetwork}. */
export interface Host {
  readonly name: string
  /** Program that runs Node on this machine. */
  readonly execPath: string
  /** The address from which the others see it come: its own, or that of its router. */
  publicAddress: string
}

export interface HomeOptions {
  /** Port of the router that leads to `PORT` of the machine. Default: the router drops all connections from outside. */
  readonly forward?: number
  /** The first three numbers of the machine's own address. Default: the same in every home, as routers are sold. */
  readonly subnet?: string
}

/** A small internet in network namespaces: servers that everybody can dial, and homes behind masquerading routers. */
export class RoutedNetwork implements AsyncDisposable {
  readonly #namespaces: Namespace[] = []
  readonly #machines = new Map<Host, Namespace>()
  /** The router of each machine in a home, and the machine's address there. */
  readonly #routers = new Map<Namespace, { readonly router: Namespace, readonly address: string }>()
  readonly #nodes: CliNode[] = []
  #lastNumber = 0

  private constructor (readonly directory: string, private readonly hub: Namespace) {}

  static async open (): Promise<RoutedNetwork> {
    const hub = await Namespace.create()
    const network = new RoutedNetwork(await mkdtemp(join(tmpdir(), 'raftmesh-routed-')), hub)
    await hub.run(['ip', '-batch', '-'], 'link add switch type bridge\nlink set switch up\n')
    return network
  }

  /** Returns why this machine cannot build such a network, or undefined if it can. Only routers need nftables. */
  static async whyMissing ({ hasRouters = true } = {}): Promise<string | undefined> {
    const programs = await absent(['unshare', 'nsenter', 'setpriv', 'ip', 'tc', ...hasRouters ? ['nft'] : [], 'sysctl'])
    if (programs.length > 0) return `${programs.join(', ')} not found, of util-linux, iproute2, nftables and procps`
    try {
      await using network = await RoutedNetwork.open()
      await (hasRouters ? network.home('probe') : network.server('probe'))
      return undefined
    } catch (error) {
      return `no network namespaces with nftables: ${(error as Error).message.replaceAll('\n', ' ')}`
    }
  }

  /** `bridges`: number of addresses that the machine has before its real one, the same on every machine, as Docker gives them. */
  async server (name: string, { bridges = 0, subnet = INTERNET } = {}): Promise<Host> {
    const machine = await this.#create()
    const addresses = Array.from({ length: bridges }, (_, i) => `address add 172.17.${i}.1/24 dev lo\n`)
    if (bridges > 0) await machine.run(['ip', '-batch', '-'], addresses.join(''))
    return await this.#host(name, machine, await this.#plugIn(machine, subnet))
  }

  async home (name: string, options: HomeOptions = {}): Promise<Host> {
    const machine = await this.#create()
    return await this.#host(name, machine, await this.#addRouter(machine, options))
  }

  /** Adds a server as clouds rent them. It knows only its private address, and `port` of its public one leads to `PORT` there. */
  async cloudServer (name: string, port = PORT): Promise<Host> {
    return await this.home(name, { forward: port, subnet: `10.0.${this.#machines.size}` })
  }

  /** Carries a machine to another home. Its connections go silent, and nobody is notified. `gapMs`: its time without a link. */
  async move (host: Host, { gapMs = 0, ...options }: HomeOptions & { readonly gapMs?: number } = {}): Promise<void> {
    const machine = this.#machines.get(host) as Namespace
    await machine.run(['ip', 'link', 'delete', 'eth0'])
    await pause(gapMs)
    host.publicAddress = await this.#addRouter(machine, options)
  }

  /** Limits the rate of a machine's link in each direction, in kbit/s. Packets are dropped if they would wait for over 400 ms. */
  async limit (host: Host, upKbit: number, downKbit = upKbit): Promise<void> {
    const machine = this.#machines.get(host) as Namespace
    const router = this.#routers.get(machine)?.router
    const bucket = (device: string, kbit: number): string[] => `tc qdisc replace dev ${device} root tbf rate ${kbit}kbit burst 8kb latency 400ms`.split(' ')
    await machine.run(bucket('eth0', upKbit))
    await (router ?? this.hub).run(bucket(router === undefined ? `port${host.publicAddress.split('.')[3]}` : 'lan', downKbit))
  }

  /** Has the router of a home forward `PORT` from now on. */
  async forward (host: Host): Promise<void> {
    const home = this.#routers.get(this.#machines.get(host) as Namespace)
    if (home === undefined) throw new Error(`${host.name} is behind no router`)
    await home.router.run(['nft', '--file', '-'], `add rule ip router inward iifname eth0 tcp dport ${PORT} dnat to ${home.address}:${PORT}\n`)
  }

  /** Runs `raftmesh start` on a machine. A second call for that machine uses the same data directory. Without a key, it is open. */
  start (host: Host, ...args: string[]): CliNode {
    const admission = args.includes('--key-file') || args.includes('--admission') ? [] : ['--admission', 'open']
    const node = new CliNode(join(this.directory, host.name), ['--name', host.name, '--listen', `0.0.0.0:${PORT}`, ...admission, ...args], { ...host, main: MAIN })
    this.#nodes.push(node)
    return node
  }

  /** Returns the prefix that runs any command on a machine. */
  entranceOf (host: Host): Namespace['entrance'] { return (this.#machines.get(host) as Namespace).entrance }

  async [Symbol.asyncDispose] (): Promise<void> {
    await Promise.all(this.#nodes.map(async node => { await node.kill() }))
    await Promise.all([...this.#namespaces, this.hub].map(async namespace => { await namespace[Symbol.asyncDispose]() }))
    await rm(this.directory, { recursive: true, force: true })
  }

  async #create (): Promise<Namespace> {
    const namespace = await Namespace.create(this.hub)
    this.#namespaces.push(namespace)
    return namespace
  }

  async #host (name: string, machine: Namespace, publicAddress: string): Promise<Host> {
    const host = { name, execPath: join(this.directory, `enter-${name}`), publicAddress }
    await writeFile(host.execPath, enterScript(machine), { mode: 0o700 })
    this.#machines.set(host, machine)
    return host
  }

  /** Connects a namespace to the internet, and returns its address. Packets for private addresses vanish there without a response. */
  async #plugIn (namespace: Namespace, subnet = INTERNET): Promise<string> {
    const number = ++this.#lastNumber
    await this.hub.run(['ip', '-batch', '-'], `link add port${number} type veth peer name eth0 netns ${namespace.pid}\nlink set port${number} master switch up\n`)
    await namespace.run(['ip', '-batch', '-'], [
      'link set lo up', `address add ${subnet}.${number}/24 dev eth0`, 'link set eth0 up',
      `neighbour add ${subnet}.254 lladdr 02:00:00:00:00:fe dev eth0`, `route add default via ${subnet}.254`, ''
    ].join('\n'))
    return `${subnet}.${number}`
  }

  async #addRouter (machine: Namespace, { forward, subnet = '192.168.1' }: HomeOptions): Promise<string> {
    const router = await this.#create()
    this.#routers.set(machine, { router, address: `${subnet}.2` })
    const publicAddress = await this.#plugIn(router)
    await router.run(['ip', '-batch', '-'], `link add lan type veth peer name eth0 netns ${machine.pid}\naddress add ${subnet}.1/24 dev lan\nlink set lan up\n`)
    await router.run(['sysctl', '--quiet', 'net.ipv4.ip_forward=1'])
    await router.run(['nft', '--file', '-'], `table ip router {
      chain inward { type nat hook prerouting priority dstnat; ${forward === undefined ? '' : `iifname eth0 tcp dport ${forward} dnat to ${subnet}.2:${PORT};`} }
      chain outward { type nat hook postrouting priority srcnat; oifname eth0 masquerade; }
      chain input { type filter hook input priority filter; iifname eth0 drop; }
    }\n`)
    await machine.run(['ip', '-batch', '-'], `link set lo up\naddress add ${subnet}.2/24 dev eth0\nlink set eth0 up\nroute add default via ${subnet}.1\n`)
    return publicAddress
  }
}
