import { checkDuration, checkOptions } from '../../base/arguments.js'
import { MAX_VERIFY_MS } from '../../api/presets.js'
import { requireField } from './requests.js'
import type { Verification, VerifyOptions } from '../../api/api.js'
import type { Response } from '../../wire/index.js'
import type { PeerId } from '@libp2p/interface'

/** @throws InvalidArgumentError */
export function checkVerify (options: VerifyOptions | undefined): { timeoutMs: number, signal: AbortSignal | undefined } {
  checkOptions(options, ['signal', 'timeout'], 'the options of verify')
  return { timeoutMs: checkDuration(options?.timeout, MAX_VERIFY_MS, 'timeout', { min: 1, max: MAX_VERIFY_MS }), signal: options?.signal }
}

export function verificationOf (response: Response, peer: PeerId): Verification {
  return JSON.parse(requireField(response.verified, 'the result of a check', peer).json) as Verification
}
