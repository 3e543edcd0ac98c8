import { expect, it } from 'vitest'
import { decodeCommandFrame, onWire, requestBytes } from '../../../src/wire/command/commands.js'
import { CommandFrame, Request } from '../../../src/wire/command/pb/command.js'
import type { WriteId } from '../../../src/wire/index.js'

const write = (once?: WriteId): Request => {
  return { id: 1, namespace: '', forwarded: false, timeoutMs: 0, propose: { command: Uint8Array.of(7), kv: true, once } }
}
const hexOf = (request: Request): string => Buffer.from(Request.encode(onWire(request))).toString('hex')

it('a write travels in field 10, or with an id only in field 170, which an older node skips', () => {
  expect(hexOf(write())).toBe(['0801', '5205', '0a01071001'].join(''))
  expect(hexOf(write({ id: 'a', after: 9, leftOut: [] }))).toBe(['0801', 'd20a0c', '0a01071001', '2a050a01611009'].join(''))
})

it('a write with an id arrives as it was sent, and is no larger than its estimate', () => {
  const leftOut = Array.from({ length: 50 }, (_, position) => ({ position, failure: { name: 'NotAuthorizedError', message: 'größe' } }))
  const request = write({ id: 'a'.repeat(32), after: 2 ** 50, leftOut })
  const bytes = CommandFrame.encode({ requests: [onWire(request)] })
  expect(decodeCommandFrame(new Uint8Array(bytes)).requests).toEqual([request])
  expect(bytes.length).toBeLessThanOrEqual(requestBytes(request))
})
