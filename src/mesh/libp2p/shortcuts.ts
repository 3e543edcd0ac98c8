import { isBytes } from '../../base/realms.js'
import { hasFields } from './known-object.js'

/** The parts of libp2p's message streams that shortcuts use. Sockets, noise and yamux all have such streams. */
export interface MessageStream {
  readonly readStatus: string
  readonly remoteWriteStatus: string
  readonly readBuffer: Bytes
  readonly writeStatus: string
  readonly sendingData: boolean
  readonly writeBuffer: Bytes
  writableNeedsDrain: boolean
  send: (data: Bytes) => boolean
  /** Called by the layer below with the data that it has received. */
  onData: (data: Bytes) => void
  readonly abort: (error: Error) => void
  readonly listenerCount: (type: string) => number
}

interface Bytes { readonly byteLength: number }

const fields = {
  readStatus: 'string', remoteWriteStatus: 'string', readBuffer: 'object', writeStatus: 'string', sendingData: 'boolean',
  writeBuffer: 'object', writableNeedsDrain: 'boolean', send: 'function', onData: 'function', abort: 'function', listenerCount: 'function'
} as const

/** Whether a value has the expected form of a message stream. */
export function isMessageStream (value: unknown): value is MessageStream { return hasFields(value, fields) }

export interface SendShortcut {
  /** Returns whether `write` can send this data now, in one piece. Default: always. */
  readonly fits?: (data: Uint8Array) => boolean
  /** Gives the data to the layer below. Returns false if that is full. */
  readonly write: (data: Uint8Array) => boolean
}

/**
 * Lets data skip a stream's send queue if the queue is empty. libp2p puts all data into the queue and takes it out again, with several
 * copies of the list of buffers and an event that nobody needs. Returns false if the stream is not as expected.
 */
export function addSendShortcut (stream: unknown, { fits = () => true, write }: SendShortcut): boolean {
  // libp2p's metrics replace the method to count bytes.
  if (!isMessageStream(stream) || Object.hasOwn(stream, 'send')) return false
  const { send } = stream
  const isQueueEmpty = (): boolean => stream.writeStatus === 'writable' && !stream.writableNeedsDrain && !stream.sendingData &&
    stream.writeBuffer.byteLength === 0
  stream.send = data => {
    if (!isBytes(data) || data.byteLength === 0 || !isQueueEmpty() || !fits(data)) return send.call(stream, data)
    try {
      if (write(data)) return true
      stream.writableNeedsDrain = true
      return false
    } catch (error) {
      stream.abort(error as Error)
      throw error
    }
  }
  return true
}

/**
 * Gives received data directly to the stream's only reader, without an event. `read` returns how many bytes it has processed. The rest goes
 * to the reader as an event. Returns false if the stream is not as expected.
 */
export function addReadShortcut (stream: unknown, read: (data: Uint8Array) => number): boolean {
  // libp2p's metrics replace the method to count bytes.
  if (!isMessageStream(stream) || Object.hasOwn(stream, 'dispatchEvent')) return false
  const { onData } = stream
  const isReaderWaiting = (): boolean => stream.readStatus === 'readable' && stream.remoteWriteStatus === 'writable' &&
    stream.readBuffer.byteLength === 0 && stream.listenerCount('message') === 1
  stream.onData = data => {
    if (!isBytes(data) || !isReaderWaiting()) {
      onData.call(stream, data)
      return
    }
    const done = read(data)
    if (done < data.byteLength) onData.call(stream, data.subarray(done))
  }
  return true
}

/** Streams of patched muxers. */
const directlyReadable = new WeakSet<object>()

/** Lets `readDirectly` patch this stream. */
export function allowDirectReads (stream: MessageStream): void { directlyReadable.add(stream) }

/** Adds a read shortcut to a stream of a patched muxer. Leaves all other streams untouched. */
export function readDirectly (stream: object, read: (data: Uint8Array) => number): void {
  if (directlyReadable.has(stream)) addReadShortcut(stream, read)
}
