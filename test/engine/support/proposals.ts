import type { Entry } from '../../../src/raft/types.js'

export const entry = (index: number, term: number): Entry => ({ index, term, kind: 'command', time: 0, data: new Uint8Array(0) })
export const result = (index: number): Uint8Array => Uint8Array.of(index)
