import { lpStream } from '@libp2p/utils'
import type { AbortOptions, MessageStream } from '@libp2p/interface'

const MAX_BYTES = 32 * 1_024

/** Sends one JSON message, and returns the one that the other side sends at the same time. The stream stays open. */
export async function exchange (stream: MessageStream, message: object, { signal }: AbortOptions = {}): Promise<unknown> {
  const messages = lpStream(stream, { maxDataLength: MAX_BYTES })
  await messages.write(Buffer.from(JSON.stringify(message)), { signal })
  const received = await messages.read({ signal })
  messages.unwrap()
  return JSON.parse(new TextDecoder().decode(received.subarray()))
}
