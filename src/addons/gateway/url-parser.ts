import { isUtf8 } from 'node:buffer'
import { InvalidArgumentError } from '../../errors.js'
import { hasNames, pathEncodingQuery, PathParams, percentDecode, positionsIn } from './endpoint.js'
import { hideSecrets } from '../../secrets.js'
import type { Endpoint, ParamPositions } from './endpoint.js'

interface ParsedQuery {
  /** The parameter `ns`. */
  readonly ns: string | undefined
  readonly pathEncoding: 'base64url' | undefined
  /** The parameters of the endpoint. Frozen, because requests share them. */
  readonly query: unknown
}

/** Number of queries that one path remembers, and their maximum length. */
const MAX_QUERIES = 64
const MAX_QUERY_LENGTH = 300

/** Checks and decodes the URLs of one path of an endpoint. Most requests repeat a few queries, so it remembers those. */
export class UrlParser {
  readonly #queries = new Map<string, ParsedQuery>()
  readonly #positions: ParamPositions

  constructor (private readonly endpoint: Endpoint) { this.#positions = positionsIn(endpoint.path) }

  /** @throws InvalidArgumentError or ZodError for a wrong parameter */
  parse (text: string): Pick<ParsedQuery, 'ns' | 'query'> & { params: PathParams } {
    const url = new URL(text)
    const { ns, query, pathEncoding } = this.#queries.get(url.search) ?? this.#parseQuery(url)
    return { ns, query, params: new PathParams(this.#positions, url.pathname, pathEncoding) }
  }

  #parseQuery (url: URL): ParsedQuery {
    const { endpoint } = this
    const { ns, ...parameters } = parametersOf(url)
    const { pathEncoding } = hasNames(endpoint.path) ? pathEncodingQuery.parse(parameters) : {}
    if (pathEncoding !== undefined) delete parameters['pathEncoding']
    const given = endpoint.scope === 'node' && ns !== undefined ? { ...parameters, ns } : parameters
    // In a read, an empty parameter is absent, unless it has a meaning of its own.
    const isReadWithEmpty = endpoint.method === 'GET' && Object.values(given).includes('')
    const meaningless = isReadWithEmpty ? endpoint.query?.safeParse(given).error?.issues.map(({ path }) => path.at(0)) : undefined
    const query = endpoint.query?.parse(Object.fromEntries(Object.entries(given).filter(([name, value]) => {
      return value !== '' || meaningless?.includes(name) !== true
    })))
    const parsed = { ns, pathEncoding, query: Object.freeze(query) }
    if (this.#queries.size >= MAX_QUERIES) this.#queries.clear()
    if (url.search.length <= MAX_QUERY_LENGTH) this.#queries.set(url.search, parsed)
    return parsed
  }
}

/** @throws InvalidArgumentError if a parameter is there twice, or is not text: it would not be clear what is meant */
function parametersOf ({ search, searchParams }: URL): Record<string, string> {
  if (search.includes('%') && !isUtf8(percentDecode(search))) {
    throw new InvalidArgumentError('A parameter is not UTF-8: send other bytes in a parameter such as prefixBase64')
  }
  const found: Record<string, string> = {}
  for (const [name, value] of searchParams) {
    if (Object.hasOwn(found, name)) throw new InvalidArgumentError(`The parameter ${hideSecrets(name).slice(0, 40)} is there twice`)
    found[name] = value
  }
  return found
}
