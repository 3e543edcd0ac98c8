import { lowerBound } from '../../base/binary-search.js'
import { byteString } from '../../base/bytes.js'
import { inSpan } from '../history/history.js'
import { keyOf } from '../history/kv-change.js'
import type { KvChange, KvEvent } from '../commands/kv-types.js'
import type { KeySpan } from '../../machine/types.js'

/** Number of searches that go through all changes. For more, it is faster to sort the keys. */
const FEW = 8

interface IndexedEvent { readonly key: string, readonly position: number, readonly revision: number, readonly event: KvEvent }

/** Finds the changes of many spans in one page of the history. */
export class ChangeIndex {
  #searches = 0
  #sorted: { readonly keys: string[], readonly events: IndexedEvent[] } | undefined

  constructor (private readonly changes: readonly KvChange[]) {}

  /** Returns the changes in a span from the revision `from` on, in their order. */
  within (span: KeySpan, from: number): KvChange[] {
    const found: Array<{ revision: number, events: KvEvent[] }> = []
    const add = (revision: number, event: KvEvent): void => {
      const last = found.at(-1)
      if (last?.revision === revision) last.events.push(event)
      else if (revision >= from) found.push({ revision, events: [event] })
    }
    if (this.#searches++ < FEW || this.changes.length === 0) {
      for (const { revision, events } of this.changes) for (const event of events) if (inSpan(event, span)) add(revision, event)
      return found
    }
    const { keys, events } = this.#sorted ??= sortByKey(this.changes)
    const end = span.to === undefined ? keys.length : lowerBound(keys, byteString(span.to))
    const matching = events.slice(lowerBound(keys, byteString(span.from)), end).filter(({ revision }) => revision >= from)
    for (const { revision, event } of matching.sort((a, b) => a.position - b.position)) add(revision, event)
    return found
  }
}

function sortByKey (changes: readonly KvChange[]): { keys: string[], events: IndexedEvent[] } {
  const all: IndexedEvent[] = []
  for (const { revision, events } of changes) {
    for (const event of events) all.push({ key: byteString(keyOf(event)), position: all.length, revision, event })
  }
  all.sort((a, b) => a.key < b.key ? -1 : a.key > b.key ? 1 : 0)
  return { keys: all.map(({ key }) => key), events: all }
}
