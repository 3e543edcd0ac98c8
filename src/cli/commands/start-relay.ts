import { UsageError } from '../usage-error.js'
import type { RelayOptions } from '../../api/api.js'
import type { OptionSpec, Parsed } from '../command.js'

/** Options of `start` for a relay. */
export const startRelayOptions = {
  relay: { type: 'boolean', help: 'carry connections between nodes that cannot dial each other, and have the key of --key-file' },
  'relay-open': { type: 'boolean', help: 'with --relay: serve everybody who can connect, with any amount of data' },
  'relay-circuits': { type: 'string', value: 'N', help: 'with --relay: maximum number of connections that it carries (default 1024)' },
  'relay-reservations': { type: 'string', value: 'N', help: 'with --relay: maximum number of nodes behind it (default 256)' }
} as const satisfies Record<string, OptionSpec>

/** Returns the checked options of the relay, or undefined without `--relay`. */
export function relayOptionsOf (parsed: Parsed, encryptionKey: RelayOptions['encryptionKey']): RelayOptions | undefined {
  const [maxCircuits, maxReservations] = ['relay-circuits', 'relay-reservations'].map(name => {
    const count = parsed.number(name)
    if (count === undefined) return undefined
    if (!parsed.flag('relay')) throw new UsageError(`--${name} needs --relay`, 'start')
    if (Number.isInteger(count) && count >= 1 && count <= 65_536) return count
    throw new UsageError(`--${name} must be a whole number from 1 to 65536, got ${count}`, 'start')
  })
  const open = parsed.flag('relay-open')
  if (!parsed.flag('relay')) {
    if (open) throw new UsageError('--relay-open needs --relay', 'start')
    return undefined
  }
  if (!open && encryptionKey === undefined) {
    throw new UsageError('--relay needs the key of its users as --key-file, or --relay-open to serve everybody', 'start')
  }
  return { ...open ? { open } : { encryptionKey }, maxCircuits, maxReservations }
}
