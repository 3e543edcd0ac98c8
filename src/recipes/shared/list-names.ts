import { prefixEnd } from '../../base/bytes.js'
import { checkName } from './names.js'
import type { Page, ReadOptions } from '../key-value.js'

/** Default number of names in a list. */
export const NAMES_PER_PAGE = 200

/** The keys of a queue have a slash after its name. */
const SUFFIXES = { queue: '/', lock: '', config: '', log: '' }

export interface NamesOptions extends Pick<ReadOptions, 'consistency' | 'maxAge' | 'signal'> {
  /** Lists only the names that come after this one. */
  after?: string | undefined
  limit?: number | undefined
}

interface Scanner {
  readonly scan: (range: { from: Uint8Array, to: Uint8Array, limit: number, keysOnly: true }) => Promise<Pick<Page, 'rows'>>
}

/**
 * Lists the names of one kind of recipe in a namespace, in the order of their keys. These are `\0<kind>/<name>…\0…`. After each name,
 * the search skips all of its other keys.
 */
export async function listNames (kv: Scanner, kind: keyof typeof SUFFIXES, options: NamesOptions): Promise<string[]> {
  const { after, limit = NAMES_PER_PAGE, ...read } = options
  const [root, suffix] = [Buffer.from(`\0${kind}/`), SUFFIXES[kind]]
  const to = prefixEnd(root)
  const names: string[] = []
  let from = after === undefined ? root : prefixEnd(Buffer.from(`\0${kind}/${checkName(after, 'after')}${suffix}\0`))
  while (names.length < limit) {
    const { rows: [row] } = await kv.scan({ from, to, limit: 1, keysOnly: true, ...read })
    if (row === undefined) break
    const end = row.key.indexOf(0, root.length)
    if (end === -1) {
      from = Buffer.concat([row.key, Buffer.of(0)])
      continue
    }
    const name = Buffer.from(row.key.subarray(root.length, end)).toString()
    if (name.endsWith(suffix)) names.push(name.slice(0, name.length - suffix.length))
    from = prefixEnd(row.key.subarray(0, end + 1))
  }
  return names
}
