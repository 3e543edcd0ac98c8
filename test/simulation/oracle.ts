import type { Core, Entry, InitialState, MemberId, Message, Ready, SnapshotMeta, StorageWrite } from '../../src/raft/types.js'
import type { CommittedLog } from './committed-log.js'
import type { CoreDisk } from './core-disk.js'

/** A broken promise of the protocol. The runner adds the seed and how to replay it. */
export class Violation extends Error {
  override readonly name = 'Violation'
  constructor (readonly oracle: string, readonly detail: string) { super(`${oracle}: ${detail}`) }
}

/** The parts of a node that an oracle can see. */
export interface NodeView {
  readonly id: MemberId
  readonly raft: Core
  readonly up: boolean
  /** The durable data, and the data when all writes are complete. */
  readonly disk: CoreDisk
  readonly image: CoreDisk
  readonly applied: number
  /** Digest of all applied entries, in order. */
  readonly digest: number
  /** Ticks since the last start. */
  readonly ticks: number
  readonly waitingWrites: number
}

export interface WorldView {
  readonly now: number
  readonly nodes: readonly NodeView[]
  readonly committed: CommittedLog
  /** Duration of a leader's lease by a correct clock. Undefined without lease reads. */
  readonly leaseMs: number | undefined
}

export interface Write { readonly id: number, readonly index: number, readonly term: number, readonly beganAt: number }
export interface Read {
  readonly context: number
  readonly lease: boolean
  readonly beganAt: number
  /** Ticks of the node when the read began. */
  readonly beganTick: number
  /** Highest index that any node had handed out as committed when the read began. */
  readonly floor: number
}

/** Checks one promise. Each method is called at the moment that its name describes, and does nothing by default. */
export abstract class Oracle {
  abstract readonly name: string

  constructor (protected readonly world: WorldView) {}

  started (_node: NodeView, _initial: InitialState): void {}
  crashed (_node: NodeView): void {}
  ticked (_node: NodeView): void {}
  /** The core was replaced by one that was made from its state at rest. */
  rested (_node: NodeView): void {}
  /** A ready was taken. Its entries are already in `node.image`, but nothing else has happened yet. */
  ready (_node: NodeView, _ready: Ready): void {}
  stored (_node: NodeView, _write: StorageWrite): void {}
  /** The node sends a message. */
  sent (_node: NodeView, _message: Message): void {}
  /** The node gets a message, which is the object that was sent. */
  received (_node: NodeView, _message: Message): void {}
  applied (_node: NodeView, _entry: Entry): void {}
  installed (_node: NodeView, _meta: SnapshotMeta): void {}
  acknowledged (_node: NodeView, _write: Write): void {}
  readBegan (_node: NodeView, _read: Read): void {}
  /** The core has returned the index of the read, or refused it. */
  readAnswered (_node: NodeView, _read: Read, _index: number | undefined): void {}
  /** The read was refused, or its index is now applied. */
  readDone (_node: NodeView, _read: Read, _index: number | undefined): void {}
  /** The run has healed and settled. */
  finished (): void {}

  protected fail (detail: string): never {
    throw new Violation(this.name, detail)
  }
}
