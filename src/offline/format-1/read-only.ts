import type { OrderedStore } from '../../storage/index.js'

/**
 * Returns a view of a store that discards all writes. Opening a group's storage tidies it, and encrypts records again in a form that the
 * old version cannot read. Neither is needed to read the group.
 */
export function withoutWrites (store: OrderedStore): OrderedStore {
  const discard = async (): Promise<void> => {}
  return {
    batch: discard,
    largeBatch: discard,
    rewrite: discard,
    compact: discard,
    close: discard,
    get: store.get.bind(store),
    getNow: store.getNow.bind(store),
    range: store.range.bind(store),
    preload: store.preload.bind(store),
    snapshot: store.snapshot.bind(store),
    onFailure: store.onFailure.bind(store),
    get failure () { return store.failure }
  }
}
