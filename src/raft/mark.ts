import type { Entry } from './types.js'

/** Data of a mark. It is a `noop` entry, so no state machine gets it. The `noop` that begins a term has no data. */
export const MARK = Uint8Array.of(1)

export const isMark = ({ kind, data }: Entry): boolean => kind === 'noop' && data.length > 0
