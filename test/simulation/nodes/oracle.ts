import type { Image, Stored } from './image.js'
import type { LogReplay, Step } from './replay.js'
import type { SimNode } from './sim-node.js'
import type { NamespaceHost } from '../../../src/member/namespace-host.js'
import type { Entry } from '../../../src/raft/types.js'
import type { GroupFrame } from '../../../src/wire/index.js'

export { Violation } from '../oracle.js'

/** The parts of the world that an oracle can see. */
export interface OracleWorld {
  readonly nodes: readonly SimNode[]
  readonly namespaces: readonly string[]
  readonly fail: (oracle: string, detail: string) => void
  readonly imageOf: (node: SimNode, namespace: string) => Image
  readonly committed: CommittedLog
}

/** Checks one promise for whole nodes. Each method is called at the moment that its name describes, and does nothing by default. */
export abstract class NodeOracle {
  abstract readonly name: string

  constructor (protected readonly world: OracleWorld) {}

  /** A batch of this group was written to the node's disk. `entries` are the new log entries in it. */
  landed (_node: SimNode, _namespace: string, _image: Image, _entries: readonly Entry[], _synced: boolean): void {}
  /** The node sends a frame. */
  sent (_node: SimNode, _namespace: string, _frame: GroupFrame): void {}
  /** The member has applied everything up to `index`. */
  applied (_node: SimNode, _host: NamespaceHost, _from: number, _index: number): void {}
  /** An entry is known to be committed for the first time. */
  committed (_cluster: string, _stored: Stored): void {}
  /** A committed command has run, in log order. `replay` has the state after it. */
  executed (_replay: LogReplay, _step: Step): void {}
  started (_node: SimNode): void {}
  /** The member has read its storage without an error. */
  opened (_node: SimNode, _host: NamespaceHost): void {}
  /** The run has healed and settled, and there are no more requests. */
  finished (): void {}

  protected fail (detail: string): void { this.world.fail(this.name, detail) }
}

/** The known committed entries of each group, as the first member applied them. */
export class CommittedLog {
  private readonly groups = new Map<string, Map<number, Stored>>()

  get all (): Iterable<ReadonlyMap<number, Stored>> { return this.groups.values() }

  of (cluster: string): Map<number, Stored> {
    let group = this.groups.get(cluster)
    if (group === undefined) this.groups.set(cluster, group = new Map())
    return group
  }
}

export const hex = (bytes: Uint8Array): string => Buffer.from(bytes.buffer, bytes.byteOffset, 6).toString('hex')
