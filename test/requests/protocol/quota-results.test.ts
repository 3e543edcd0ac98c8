import { expect, it } from 'vitest'
import { errorFromWire, QuotaExceededError, TooLargeError } from '../../../src/errors.js'
import { encodeBundle } from '../../../src/kv/index.js'
import { encodeKvOk, encodeKvResult } from '../../../src/kv/definitions/kv-result.js'
import { withQuotaErrors } from '../../../src/requests/protocol/quota-results.js'

const over = encodeKvResult({ ok: false, reason: 'quota-exceeded', excess: { unit: 'keys', limit: 3, used: 3, needed: 1 } })

it('a refusal by the quota reaches peers under a name that old clients know, at the position of its command', () => {
  const earlier = { position: 0, failure: { name: 'MembershipError', message: 'too new' } }
  const { result, refused = [] } = withQuotaErrors({ index: 1, result: encodeBundle([encodeKvOk(1), over]), refused: [earlier] }, '/raft/a')
  const message = expect.stringContaining('/raft/a uses 3 of its 3 keys')
  expect([result, refused]).toEqual([encodeBundle([encodeKvOk(1)]), [earlier, { position: 2, failure: { name: 'TooLargeError', message } }]])
  expect(errorFromWire('TooLargeError', refused[1].failure?.message ?? '')).toBeInstanceOf(QuotaExceededError)
  expect(errorFromWire('TooLargeError', 'The value is too large').constructor).toBe(TooLargeError)
})

it('a result that merely contains the bytes of such a refusal stays as it is', () => {
  const proposed = { index: 1, result: encodeBundle([encodeKvOk(over[0] * 256 + over[1])]) }
  expect(withQuotaErrors(proposed, '/raft/a')).toBe(proposed)
})
