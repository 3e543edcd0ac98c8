import { keyAfter, prefixEnd } from '../../base/bytes.js'
import { checkName } from './names.js'
import type { Page, ReadOptions } from '../key-value.js'

/** Default number of names in a list. */
export const NAMES_PER_PAGE = 200

/** Number of rows in a scan. After a page with several names, the next page is large, because a scan costs as much as dozens of rows. */
const PAGE = { least: 8, most: 128 }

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
 * Lists the names of one kind of recipe in a namespace, in the order of their keys. These are `\0<kind>/<name>…\0…`. After each page,
 * the search skips the other keys of its last name.
 */
export async function listNames (kv: Scanner, kind: keyof typeof SUFFIXES, options: NamesOptions): Promise<string[]> {
  const { after, limit = NAMES_PER_PAGE, ...read } = options
  const [root, suffix] = [Buffer.from(`\0${kind}/`), SUFFIXES[kind]]
  const to = prefixEnd(root)
  const names: string[] = []
  let from = after === undefined ? root : prefixEnd(Buffer.from(`\0${kind}/${checkName(after, 'after')}${suffix}\0`))
  for (let size = Math.min(limit, PAGE.least); names.length < limit;) {
    const { rows } = await kv.scan({ from, to, limit: size, keysOnly: true, ...read })
    if (rows.length === 0) break
    const before = names.length
    for (const { key } of rows) {
      if (Buffer.compare(key, from) < 0) continue
      const end = key.indexOf(0, root.length)
      from = end === -1 ? keyAfter(key) : prefixEnd(key.subarray(0, end + 1))
      const name = Buffer.from(key.subarray(root.length, end)).toString()
      if (end !== -1 && name.endsWith(suffix)) names.push(name.slice(0, name.length - suffix.length))
    }
    size = names.length > before + 1 ? PAGE.most : PAGE.least
  }
  return names.slice(0, limit)
}
