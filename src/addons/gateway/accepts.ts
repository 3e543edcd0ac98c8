import type { RequestHead } from './exchange.js'

/** Returns whether the header `Accept` names a media type, and does not refuse it with `q=0`. Wildcards do not count. */
export function accepts ({ headers }: RequestHead, type: string): boolean {
  const ranges = (headers.get('accept') ?? '').toLowerCase()
  return ranges.includes(type) && ranges.split(',').some(range => {
    const [name = '', ...parameters] = range.split(';').map(part => part.trim())
    return name === type && !parameters.some(parameter => /^q=0(\.0*)?$/.test(parameter))
  })
}
