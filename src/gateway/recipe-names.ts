import { prefixEnd } from '../base/bytes.js'
import { NAMES_PER_PAGE } from '../recipes/shared/list-names.js'
import type { KeyValue } from '../recipes/key-value.js'

/** Lists the first names of configuration projects or event logs. Their keys begin with `\0<kind>/<name>\0`. */
export async function recipeNames (client: Pick<KeyValue, 'scan'>, kind: 'config' | 'log', signal: AbortSignal): Promise<string[]> {
  const root = Buffer.from(`\0${kind}/`)
  const names: string[] = []
  for (let from: Uint8Array = root; names.length < NAMES_PER_PAGE;) {
    const { rows: [row] } = await client.scan({ from, to: prefixEnd(root), limit: 1, keysOnly: true, signal })
    if (row === undefined) break
    const end = row.key.indexOf(0, root.length)
    if (end !== -1) names.push(Buffer.from(row.key.subarray(root.length, end)).toString())
    from = end === -1 ? Buffer.concat([row.key, Buffer.of(0)]) : prefixEnd(row.key.subarray(0, end + 1))
  }
  return names
}
