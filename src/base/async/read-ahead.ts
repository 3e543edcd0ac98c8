/**
 * Requests the next item while the caller works on the present one, so that two steps of a pipeline wait for their I/O at the same time.
 * When it ends, also early, the source has nothing in flight and is closed.
 */
export async function * readAhead<T> (source: AsyncIterable<T>): AsyncGenerator<T> {
  const iterator = source[Symbol.asyncIterator]()
  let next = iterator.next()
  try {
    for (let result = await next; result.done !== true; result = await next) {
      next = iterator.next()
      // The caller gets a failure with its next request. If it makes none, it has an error of its own or wants nothing more.
      next.catch(() => {})
      yield result.value
    }
  } finally {
    await Promise.allSettled([next])
    await iterator.return?.()
  }
}
