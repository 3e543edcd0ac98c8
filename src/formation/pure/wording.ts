import { hex } from '../../base/bytes.js'
import { peerOf } from '../../wire/link/member-id.js'

/** Returns the first digits of a cluster id. */
export function shortId (clusterId: Uint8Array): string { return hex(clusterId.subarray(0, 4)) }

/** Returns the end of a peer id. The beginning is the same for all keys of one type. */
export function short (peer: string): string { return peer.length > 8 ? `…${peer.slice(-6)}` : peer }

/** Returns a list of shortened peer ids. Accepts peer ids and member ids. */
export function names (list: readonly string[]): string {
  return list.map(item => item.startsWith('/') ? item : short(item.includes('.') ? peerOf(item) : item)).join(', ')
}

export function elapsed (ms: number): string { return `${Math.round(ms)} ms` }
