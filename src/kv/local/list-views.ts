import { hex } from '../../base/bytes.js'
import { CutOffError } from '../../base/request-errors.js'
import { CompactedError } from '../../errors.js'
import { EXPIRY_ROWS } from '../rules/expiry.js'
import { formatView, parseView, VIEW_IDLE_MS } from '../../requests/protocol/list-view.js'
import type { ReadingMember } from './fresh-state.js'
import type { ReadableKv } from './local-kv.js'
import type { Clock, Timer } from '../../base/async/clock.js'
import type { KeySpan, KvState, RowsView } from '../../machine/types.js'
import type { Query } from '../../requests/protocol/queries.js'
import type { PeerId } from '@libp2p/interface'

/** Maximum number of views of one peer in a namespace. One more closes the view that was read least recently. */
const MAX_VIEWS_OF_PEER = 128

export interface ListViewsInit {
  readonly member: ReadingMember
  readonly node: { readonly clock: Clock, readonly self: PeerId, readonly newId: () => string }
}

/** The view that a page is read from. */
export interface OpenView {
  readonly rows: RowsView
  /** Revision of the list. The view may be newer, if the rest of the list has not changed since. */
  readonly revision: number
  /** The list leaves out the keys that had expired at this time. The view has their expiries. */
  readonly expiredAt: number | undefined
  /** Keeps the view for the next page, and returns its name. */
  readonly keep: () => string
}

interface Kept { readonly view: OpenView, timer: Timer }

/** Keeps the views from which this member serves the pages of lists. `by`: the peer that reads, or undefined for this node's program. */
export class ListViews {
  /** By reader and name. Those that were read least recently come first. */
  readonly #kept = new Map<string | undefined, Map<string, Kept>>()

  constructor (private readonly init: ListViewsInit) {}

  /**
   * Returns the view for a page. If the list's view is not here, a new one takes its place, unless the rest of the list has changed.
   *
   * @throws CompactedError if it has changed, or if the history does not tell
   */
  async viewFor ({ kv, expiredAt }: ReadableKv, query: Query<'rows'>, by: string | undefined): Promise<OpenView> {
    const kept = this.#kept.get(by)?.get(query.view ?? '')?.view
    if (kept?.rows.narrow(query.span) === true) return kept
    const { member: { group, namespace }, node: { newId, self } } = this.init
    const [lost, clusterId] = [parseView(query.view), hex(group?.clusterId ?? new Uint8Array(0))]
    let name: string | undefined
    const rows = await kv.openView({
      span: query.span, keysOnly: query.keysOnly, companions: query.ttls === true || expiredAt !== undefined ? EXPIRY_ROWS : undefined,
      onClose: () => { this.#forget(name, by) }
    })
    const revision = lost?.revision ?? rows.revision
    const keep = (): string => this.#keep(name ??= formatView({ clusterId, revision, holder: self.toString(), id: newId() }), view, by)
    const view = { rows, revision, expiredAt, keep }
    try {
      if (lost === undefined || (lost.clusterId === clusterId && await isUnchanged(kv, query.span, revision, rows.revision))) return view
      throw lostViewError(namespace, revision)
    } catch (error) {
      rows.close()
      throw error
    }
  }

  /** Keeps a view for another {@link VIEW_IDLE_MS}, or closes it. */
  renew ({ view: name = '', keepsView }: Query<'rows'>, by: string | undefined): void {
    const kept = this.#kept.get(by)?.get(name)
    if (keepsView !== true) kept?.view.rows.close()
    else if (kept !== undefined) this.#renew(kept)
  }

  /** @throws CutOffError if the view is at the leader, as after a first page that this member could not serve by itself */
  checkNotAtLeader ({ view }: Query<'rows'>): void {
    const { member: { leader, namespace }, node: { self } } = this.init
    if (leader === undefined || parseView(view)?.holder !== leader.toString() || leader.equals(self)) return
    throw new CutOffError(`The leader of ${namespace} keeps the state of this list`)
  }

  #keep (name: string, view: OpenView, by: string | undefined): string {
    if (!view.rows.isOpen) return name
    const own = this.#kept.get(by) ?? new Map<string, Kept>()
    const kept = own.get(name) ?? { view, timer: { cancel: () => {} } }
    own.delete(name)
    this.#kept.set(by, own.set(name, kept))
    this.#renew(kept)
    if (by !== undefined && own.size > MAX_VIEWS_OF_PEER) own.values().next().value?.view.rows.close()
    return name
  }

  #renew (kept: Kept): void {
    kept.timer.cancel()
    kept.timer = this.init.node.clock.setTimer(VIEW_IDLE_MS, () => { kept.view.rows.close() })
  }

  #forget (name = '', by: string | undefined): void {
    const own = this.#kept.get(by)
    own?.get(name)?.timer.cancel()
    own?.delete(name)
    if (own?.size === 0) this.#kept.delete(by)
  }
}

export function lostViewError (namespace: string, revision: number): CompactedError {
  return new CompactedError(`Cannot go on with a list of ${namespace} as of revision ${revision}: its member is gone or no longer keeps ` +
    'that state, and the remaining keys may have changed. Begin the list again')
}

/** Returns whether the history shows that a span is the same at two revisions. */
async function isUnchanged (kv: KvState, span: KeySpan, first: number, last: number): Promise<boolean> {
  try {
    for (let from = first + 1; from <= last;) {
      const { changes: [change], next } = await kv.changes({ span, from, maxBytes: 1 })
      if (change !== undefined) return change.revision > last
      if (next <= from) return false
      from = next
    }
    return first <= last
  } catch (error) {
    if (error instanceof CompactedError) return false
    throw error
  }
}
