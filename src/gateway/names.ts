import { prefixEnd } from '../base/bytes.js'
import type { Client } from '../api/api.js'

/** Maximum number of names in a list. */
const MOST = 200

/**
 * Lists the names of all queues, locks and so on of a namespace. Their keys are `\0<kind>/<name>…\0…`. After each name, the search skips
 * all of its other keys.
 */
export async function listNames (client: Client, kind: 'queue' | 'lock' | 'config' | 'log', signal?: AbortSignal): Promise<string[]> {
  const root = Buffer.from(`\0${kind}/`)
  const to = prefixEnd(root)
  const names: string[] = []
  for (let from: Uint8Array = root; names.length < MOST;) {
    const { rows: [row] } = await client.scan({ from, to, limit: 1, keysOnly: true, consistency: 'stale', signal })
    if (row === undefined) break
    const end = row.key.indexOf(0, root.length)
    if (end === -1) {
      from = Buffer.concat([row.key, Buffer.of(0)])
      continue
    }
    names.push(Buffer.from(row.key.subarray(root.length, end)).toString())
    from = prefixEnd(row.key.subarray(0, end + 1))
  }
  return names
}
