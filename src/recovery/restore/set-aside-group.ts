import { appliedCommandSet } from '../../engine/index.js'
import { NotFoundError } from '../../errors.js'
import { KvMachine } from '../../kv/index.js'
import { CopyOnWriteStore, openEndedStorage, Slots } from '../../storage/index.js'
import { readStoredGroup, storedPages } from './stored-group.js'
import type { AbortOptions } from '../../base/async/signals.js'
import type { KeyRing } from '../../crypto/index.js'
import type { KvMachineOptions } from '../../kv/index.js'
import type { InitialState, SnapshotMeta } from '../../raft/types.js'
import type { GroupStorage, OldSlot, OrderedStore, SetAside } from '../../storage/index.js'

export interface SetAsideOptions extends AbortOptions {
  readonly keys?: KeyRing | undefined
  /** The membership's incarnation, or its beginning. Default: the newest membership that has data. */
  readonly incarnation?: string | undefined
  /** Whether to leave out the entries after the known commit index. Default false. */
  readonly committedOnly?: boolean | undefined
  readonly clock?: KvMachineOptions['clock'] | undefined
  /** Called after each page of the log that is applied. */
  readonly onProgress?: ((applied: number, last: number) => void) | undefined
}

/** The data of a membership that has ended. */
export interface SetAsideGroup extends AsyncDisposable {
  readonly membership: SetAside
  /** The other memberships whose data is kept, newest first. */
  readonly others: readonly SetAside[]
  /** Its snapshots and its log. */
  readonly storage: Pick<GroupStorage, 'chunks' | 'read' | 'snapshots'>
  /** The entries up to this index are known to be committed. Later ones may have been acknowledged, too. */
  readonly committed: number
  /** The revision at that index. Undefined for a program's own state machine. */
  readonly committedRevision: number | undefined
  /** The last index of the log. */
  readonly lastIndex: number
  /** The last entry that is included, and the configuration at that entry. */
  readonly end: SnapshotMeta
  /** The configuration of the newest snapshot, and the later ones up to `end`. */
  readonly configurations: InitialState['configurations']
  /** The built-in KV, with all entries up to `end`. Undefined for a program's own state machine, which only that program can run. */
  readonly kv: KvMachine | undefined
}

/**
 * Opens and checks data that a node has set aside, and applies its log in memory. It writes nothing to `original`. A namespace that is open
 * on that store must not drop or encrypt this data meanwhile.
 *
 * @throws NotFoundError if there is no such data; EncryptionKeyError if it needs another key; StoreCorruptError if it is damaged
 */
export async function openSetAside (original: OrderedStore, namespace: string, options: SetAsideOptions = {}): Promise<SetAsideGroup> {
  const store = new CopyOnWriteStore(original)
  const { membership, others } = await choose(new Slots(store, namespace), namespace, options.incarnation)
  const { keys, clock, committedOnly = false } = options
  const storage = await openEndedStorage(store, namespace, membership.slot, keys === undefined ? {} : { keys })
  const { isKv } = await readStoredGroup(storage)
  const { vault, slot } = storage
  const kv = isKv ? new KvMachine({ store, namespace, vault, slot, log: storage, ...clock === undefined ? {} : { clock } }) : undefined
  const close = async (): Promise<void> => {
    await kv?.close()
    await storage.close()
  }
  try {
    const initial = await storage.initial(await kv?.open() ?? storage.base?.index ?? 0)
    const { hardState: { commit: committed }, lastIndex } = initial
    const last = committedOnly ? committed : lastIndex
    if (last === 0) {
      throw new NotFoundError(`Incarnation ${membership.incarnation} of ${namespace} has no entry that is known to be committed: ` +
        'read its whole log, or the data of another node')
    }
    kv?.setCommandSet(appliedCommandSet(initial))
    const committedRevision = kv === undefined ? undefined : await applyUpTo(committed, kv, storage, options)
    if (kv !== undefined) await applyUpTo(last, kv, storage, options)
    const end = await metaAt(last, storage, initial)
    const configurations = initial.configurations.filter(({ index }) => index <= last)
    return { membership, others, storage, committed, committedRevision, lastIndex, end, configurations, kv, [Symbol.asyncDispose]: close }
  } catch (error) {
    await close()
    throw error
  }
}

async function choose (slots: Slots, namespace: string, incarnation = ''): Promise<{ membership: OldSlot, others: OldSlot[] }> {
  const kept: OldSlot[] = []
  for (const old of await slots.old()) if (!old.isDropped && await slots.hasData(old.slot)) kept.push(old)
  if (kept.length === 0) {
    throw new NotFoundError(`This node has set no data of ${namespace} aside: check the name with "raftmesh inspect", or try another node`)
  }
  const membership = kept.find(old => old.incarnation.startsWith(incarnation))
  if (membership === undefined) {
    throw new NotFoundError(`This node has set no data of ${namespace} aside as incarnation ${incarnation}: ` +
      `choose ${kept.map(old => old.incarnation).join(' or ')}`)
  }
  return { membership, others: kept.filter(old => old !== membership) }
}

/** Returns the revision at `last`. */
async function applyUpTo (last: number, kv: KvMachine, storage: GroupStorage, { signal, onProgress }: SetAsideOptions): Promise<number> {
  for await (const page of storedPages(storage, kv.appliedIndex + 1, last)) {
    signal?.throwIfAborted()
    await kv.apply(page)
    onProgress?.(kv.appliedIndex, last)
  }
  return kv.revision
}

async function metaAt (index: number, storage: GroupStorage, { snapshot, configurations }: InitialState): Promise<SnapshotMeta> {
  if (snapshot?.index === index) return snapshot
  const [{ term, time }] = await storage.read(index, 0)
  // Earlier versions could store a snapshot whose configuration is ahead of its state.
  const { configuration, index: configurationIndex } = configurations.findLast(each => each.index <= index) ?? configurations[0]
  return { index, term, time, configuration, configurationIndex }
}
