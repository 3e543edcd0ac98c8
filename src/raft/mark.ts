import type { Entry } from './types.js'

/** Data of a mark. It is a `noop` entry, so no state machine gets it. The `noop` that begins a term has no data. */
export const MARK = Uint8Array.of(1)

export const isMark = ({ kind, data }: Entry): boolean => kind === 'noop' && data.length > 0

/** Data of a mark at which the state machine also begins its fingerprint anew. */
export const FRESH_MARK = Uint8Array.of(2)

export const isFreshMark = (entry: Entry): boolean => isMark(entry) && entry.data[0] === FRESH_MARK[0]
