/** Returns whether the header `Accept` names a media type, and does not refuse it with `q=0`. Wildcards do not count. */
export function accepts ({ headers }: Request, type: string): boolean {
  return (headers.get('accept') ?? '').toLowerCase().split(',').some(range => {
    const [name = '', ...parameters] = range.split(';').map(part => part.trim())
    return name === type && !parameters.some(parameter => /^q=0(\.0*)?$/.test(parameter))
  })
}
