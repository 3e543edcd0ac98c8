import { randomBytes } from 'node:crypto'
import { CommandConnection, DEFAULT_MAX_FRAME_BYTES, SALT_BYTES } from '../../wire/index.js'

const MAX_INFLIGHT = 8_192
const MAX_INFLIGHT_BYTES = 64 * 1024 * 1024

/** Opens the command service on a stream to `peer`, for single requests without a client. `self`: peer id of this end. */
export function requestConnection (
  stream: ConstructorParameters<typeof CommandConnection>[0], peer: string, self: string
): CommandConnection {
  return new CommandConnection(stream, peer, {
    maxFrameBytes: DEFAULT_MAX_FRAME_BYTES,
    maxInflight: MAX_INFLIGHT,
    maxInflightBytes: MAX_INFLIGHT_BYTES,
    self,
    salt: randomBytes(SALT_BYTES)
  })
}
