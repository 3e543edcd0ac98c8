import { randomBytes } from 'node:crypto'
import { generateKeyPairFromSeed } from '@libp2p/crypto/keys'
import { expect, vi } from 'vitest'
import { Nodes, WAIT } from './kinds.js'
import type { AnyNode } from './kinds.js'
import type { Cluster, JoinOptions } from '../../src/index.js'
import type { Kind } from '../../test/docs/either-kind.js'

export const [SHOP, MAIL, TENANTS] = ['/raft/shop', '/raft/mail', '/raft/tenants']
export const encryptionKey = randomBytes(32)
export const THREE = { encryptionKey, bootstrap: { mode: 'expect', expect: 3 } } as const
export const JOIN = { encryptionKey, bootstrap: { mode: 'join' } } as const

/** A version of the application opens what it has beside the shop. */
export type Version = (node: AnyNode) => Promise<unknown>
export const PLAIN: Version = async () => {}
export const withMail = (options: JoinOptions): Version => async node => await node.join(MAIL, options)
export const OPTIONAL = withMail({ ...THREE, optional: true })

/** Three replicas with lasting addresses and peer ids. Without volumes, each start has an empty disk. */
export class Replicas implements AsyncDisposable {
  readonly all: AnyNode[] = []
  readonly warnings: string[] = []
  readonly #addresses: string[] = []
  readonly #seeds: Uint8Array[] = []
  #starts = 0

  private constructor (readonly nodes: Nodes, private readonly kind: Kind, private readonly hasVolumes: boolean) {}

  static async start (kind: Kind, version: Version, { hasVolumes = true } = {}): Promise<Replicas> {
    const replicas = new Replicas(await Nodes.create(), kind, hasVolumes)
    for (const i of [0, 1, 2]) await replicas.start(i, version)
    await replicas.cluster(0, SHOP).ready()
    for (const i of [0, 1, 2]) await replicas.whenReady(i)
    return replicas
  }

  cluster (i: number, namespace = MAIL): Cluster { return this.all[i].raft.joined(namespace)! }

  async start (i: number, version: Version): Promise<void> {
    const logger = { debug: () => {}, info: () => {}, error: console.error, warn: (line: string) => { this.warnings.push(line) } }
    const privateKey = this.hasVolumes ? undefined : await generateKeyPairFromSeed('Ed25519', this.#seeds[i] ??= randomBytes(32))
    const node = this.all[i] = await this.nodes.add(this.kind, this.hasVolumes ? `web-${i}` : `disk-${this.#starts++}`, {
      name: `web-${i}`, logger, privateKey, listen: [this.#addresses[i] ?? '127.0.0.1:0'], bootstrap: this.#addresses
    })
    this.#addresses[i] = node.addresses()[0].toString().replace(/\/p2p\/.*/, '')
    await Promise.all([node.join(SHOP, THREE), version(node)])
  }

  async whenReady (i: number): Promise<void> { await vi.waitFor(() => { expect(this.all[i].isReady()).toBe(true) }, WAIT) }
  async whenSafe (i: number): Promise<void> { await vi.waitFor(async () => { expect((await this.all[i].safeToStop()).reasons).toEqual({}) }, WAIT) }

  /** Replaces these replicas one by one. The others must stay ready, which only an election in the shop may interrupt. */
  async roll (version: Version, order = [2, 1, 0]): Promise<void> {
    for (const i of order) {
      await this.whenSafe(i)
      await this.all[i].shutdown()
      await this.start(i, version)
      for (const each of [i, 0, 1, 2]) await this.whenReady(each)
    }
  }

  async [Symbol.asyncDispose] (): Promise<void> { await this.nodes[Symbol.asyncDispose]() }
}
