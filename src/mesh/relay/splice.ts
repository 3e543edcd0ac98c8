import { asError } from '../../errors.js'
import type { Stream } from '@libp2p/interface'

/**
 * Joins two streams in both directions, and resolves when both are closed. A stream is paused while the other one is full, so each
 * direction holds at most two windows of data. The `pipe` of libp2p's own relay reads on, and queues without a limit.
 */
export async function splice (a: Stream, b: Stream, onBytes: (count: number) => void): Promise<void> {
  const abort = (error: unknown): void => { for (const stream of [a, b]) stream.abort(asError(error)) }
  const closed = [a, b].map(async stream => {
    if (stream.status !== 'open') {
      abort(new Error('one side of the circuit has closed'))
      return
    }
    await new Promise<void>(resolve => {
      stream.addEventListener('close', ({ error }) => {
        if (error !== undefined) abort(error)
        resolve()
      }, { once: true })
    })
  })
  forward(a, b, onBytes, abort)
  forward(b, a, onBytes, abort)
  await Promise.all(closed)
}

function forward (from: Stream, to: Stream, onBytes: (count: number) => void, abort: (error: unknown) => void): void {
  let isResuming = false
  const pauseIfFull = (): void => { if (to.writableNeedsDrain && from.readStatus === 'readable' && from.status === 'open') from.pause() }
  const guarded = (step: () => void): void => {
    try {
      step()
    } catch (error) {
      abort(error)
    }
  }
  const resume = (): void => {
    if (to.writableNeedsDrain || from.readStatus !== 'paused') return
    // `resume` delivers the buffered data first, and then opens yamux's window. It would undo a pause in between.
    isResuming = true
    from.resume()
    isResuming = false
    pauseIfFull()
  }
  const end = (): void => { to.close().catch(abort) }

  from.addEventListener('message', ({ data }) => {
    onBytes(data.byteLength)
    guarded(() => {
      to.send(data)
      if (!isResuming) pauseIfFull()
    })
  })
  // The stream sends its own queue in a microtask, and may be full again after that.
  to.addEventListener('drain', () => { queueMicrotask(() => { guarded(resume) }) })
  guarded(resume)
  if (from.readableEnded) end()
  else from.addEventListener('end', end, { once: true })
}
