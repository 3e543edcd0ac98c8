/**
 * The objects that each applied write creates. They hold views of the log entry, and most stay alive until its whole bundle is applied.
 *
 * They are classes, because V8 watches object literals. If most objects of a literal survive one collection, V8 allocates all later ones in
 * its old generation. That happens by chance in the middle of a large bundle, and the node then needs 80 MB more.
 */
import type { CommandContext, KvChange, KvEvent, KvRow } from './kv-types.js'

export class PutCommand {
  readonly type = 'put'

  constructor (readonly key: Uint8Array, readonly value: Uint8Array) {}
}

export class AppliedContext implements CommandContext {
  constructor (readonly revision: number, readonly time: number, readonly commandSet: number) {}
}

export class WrittenRow implements KvRow {
  constructor (
    readonly key: Uint8Array, readonly value: Uint8Array, readonly createRevision: number, readonly modRevision: number,
    readonly version: number, readonly lease: number, readonly modTime: number | undefined
  ) {}
}

export class PutEvent {
  readonly type = 'put'

  constructor (readonly row: KvRow) {}
}

export class DeleteEvent {
  readonly type = 'delete'

  constructor (readonly key: Uint8Array) {}
}

export class AppliedChange implements KvChange {
  constructor (readonly revision: number, readonly events: readonly KvEvent[]) {}
}
