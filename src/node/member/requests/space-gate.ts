import { decodeBundle, decodeKvCommand, encodeBundle, isBundle, takesSpace } from '../../../machine/index.js'
import { failureOf } from '../../../wire/index.js'
import { bothRefused } from '../../protocol/refused-items.js'
import type { ReserveAllowance } from './reserve-allowance.js'
import type { Proposed } from '../../protocol/proposed.js'

/**
 * Proposes a command of the KV, or a bundle, in a group that is short of disk space. A command that takes more gets `refusal`, and the
 * others of its bundle go on, as do those that `allowance` admits. `propose` is called at once, so writes keep their order.
 */
export async function proposeWithoutGrowth (
  bytes: Uint8Array, refusal: Error, propose: (bytes: Uint8Array) => Promise<Proposed>, allowance?: ReserveAllowance
): Promise<Proposed> {
  const parts = isBundle(bytes) ? decodeBundle(bytes) : [bytes]
  const grows = parts.map(part => decodeKvCommand(part)).map(command => takesSpace(command) && allowance?.admits(command) !== true)
  if (!grows.includes(true)) return await propose(bytes)
  if (!isBundle(bytes)) throw refusal
  const failure = failureOf(refusal)
  const refused = grows.flatMap((isRefused, position) => isRefused ? [{ position, failure }] : [])
  const rest = encodeBundle(parts.filter((_, position) => !grows[position]))
  if (refused.length === parts.length) return { index: 0, result: rest, refused }
  const done = await propose(rest)
  return { ...done, refused: bothRefused(refused, done.refused) }
}
