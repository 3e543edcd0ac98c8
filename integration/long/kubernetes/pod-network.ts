import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { networkInterfaces } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'

const SUBNET = '10.244.0'
const LOCALHOST = '127.0.0.1 localhost\n'

/** The network stack and the host name of one pod. */
export interface Sandbox {
  readonly address: string
  /** Prefix that runs a command in the sandbox. */
  readonly entrance: readonly string[]
  close: () => void
}

const shell = async (script: string, entrance: readonly string[] = []): Promise<unknown> => {
  const [program, ...args] = [...entrance, 'sh', '-ec', script]
  return await promisify(execFile)(program, args)
}

/** A bridge between the pods, without a route to anything else. Names are in `/etc/hosts`, which only the story's processes see. */
export class PodNetwork {
  #lastNumber = 1
  #hosts = LOCALHOST

  private constructor (private readonly directory: string) {}

  static async open (directory: string): Promise<PodNetwork> {
    if (process.pid !== 1 || Object.keys(networkInterfaces()).length > 0) {
      throw new Error('A story changes the network and the mounts, so it needs namespaces of its own: start it with kubernetes.test.ts')
    }
    for (const [name, text] of Object.entries({ 'hosts': LOCALHOST, 'host.conf': 'multi on\n', 'nsswitch.conf': 'hosts: files\n' })) {
      writeFileSync(join(directory, name), text)
      await promisify(execFile)('mount', ['--bind', join(directory, name), `/etc/${name}`])
    }
    // Without an address of its own, a bridge takes that of a port, and changes it when that pod goes.
    await shell(`ip link set lo up; ip link add pods address 02:00:00:00:00:01 type bridge; ip address add ${SUBNET}.1/24 dev pods; ip link set pods up`)
    return new PodNetwork(directory)
  }

  /** Each sandbox gets a new address, as a new pod does. */
  async createSandbox (hostname: string): Promise<Sandbox> {
    const number = ++this.#lastNumber
    const address = `${SUBNET}.${number}`
    const keeper = spawn('unshare', ['--net', '--uts', 'sh', '-ec', `hostname ${hostname}; echo; exec cat`], { stdio: ['pipe', 'pipe', 'inherit'] })
    await once(keeper.stdout, 'data')
    const entrance = ['nsenter', `--target=${keeper.pid}`, '--net', '--uts', '--']
    await shell(`ip link add pod${number} type veth peer name eth0 netns ${keeper.pid}; ip link set pod${number} master pods up`)
    await shell(`ip link set lo up; ip address add ${address}/24 dev eth0; ip link set eth0 up`, entrance)
    return { address, entrance, close: () => { keeper.stdin.end() } }
  }

  /** Replaces all names. Each line has an address and its names. */
  publish (lines: readonly string[]): void {
    // A rename would not reach the mount, and a truncation would show an empty file to readers.
    const hosts = `${LOCALHOST}${lines.join('\n')}\n`.padEnd(this.#hosts.length, '\n')
    if (hosts !== this.#hosts) writeFileSync(join(this.directory, 'hosts'), hosts, { flag: 'r+' })
    this.#hosts = hosts
  }
}
