import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { startChild } from '../spawn.js'
import type { Child } from '../../../test/support/child.js'
import type { Network } from '../network.js'
import type { AppConfig, AppMethods, NodeKind } from './api.js'

/** An application with its node, in a network namespace. */
export class Machine {
  #app: Child<AppMethods> | undefined
  #nodePid: number | undefined

  constructor (readonly name: string, private readonly execPath: string | undefined, private readonly config: AppConfig) {}

  get app (): Child<AppMethods> {
    if (this.#app === undefined) throw new Error(`${this.name} has not been started`)
    return this.#app
  }

  /** Does nothing if the machine runs. */
  async start (): Promise<void> {
    if (this.#app?.running === true) return
    this.#nodePid = undefined
    this.#app = startChild({ name: this.name, script: 'lost-machine/app-process', execPath: this.execPath })
    this.#nodePid = await this.#app.call('start', this.config)
  }

  /** The child of `spawnNode` comes first, because it would hand its leadership over when the application ends. */
  signal (signal: NodeJS.Signals): void {
    if (this.#app?.running !== true) return
    if (this.#nodePid !== undefined) process.kill(this.#nodePid, signal)
    this.#app.signal(signal)
  }

  async kill (): Promise<void> {
    this.signal('SIGKILL')
    await this.#app?.exited
  }
}

/** `a`, `b` and `victim` are the members. */
export type Machines = Readonly<Record<'a' | 'b' | 'victim' | 'client', Machine>>

/** Connects the machines to the network, and starts none. */
export async function placeMachines (network: Network, directory: string, kind: NodeKind): Promise<Machines> {
  const names = ['a', 'b', 'victim']
  const places = await Promise.all(names.map(async name => await network.node(name)))
  const config = { kind, encryptionKey: randomBytes(32).toString('base64'), bootstrap: places.map(({ listen }) => listen) }
  const [a, b, victim] = places.map(({ execPath, listen }, i) => new Machine(names[i], execPath, {
    ...config,
    bootstrap: config.bootstrap.filter(address => address !== listen),
    member: { dataDir: join(directory, names[i]), listen }
  }))
  return { a, b, victim, client: new Machine('client', (await network.client('client')).execPath, config) }
}
