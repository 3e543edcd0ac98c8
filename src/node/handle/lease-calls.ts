import { checkOptions, checkSignal } from '../../base/arguments.js'
import { LeaseNotFoundError } from '../../errors.js'
import { checkLease, encode, toGrant } from './kv-operations.js'
import { readResultOf } from '../protocol/kv-results.js'
import type { KvHandle } from './handle.js'
import type { KeptLeases } from './lease.js'

/** Maximum number of leases in one page of a list. */
const LEASES_PAGE = 10_000

/** The operations on leases of a handle. */
export function leaseCalls (handle: Pick<KvHandle, 'ask' | 'namespace' | 'propose'>): KeptLeases {
  const noLease = (id: number): LeaseNotFoundError => {
    return new LeaseNotFoundError(`There is no lease ${id} in ${handle.namespace} (any more): it has expired or was revoked`)
  }
  return {
    grant: async options => {
      checkOptions(options, ['ttl', 'signal'], 'the options of grant')
      const command = toGrant(options?.ttl)
      const { result } = await handle.propose('grant', encode(command), options)
      return { id: readResultOf('written', result).revision, ttl: command.ttl }
    },
    keepAlive: async (id, options) => {
      checkOptions(options, ['signal', 'timeoutMs'], 'the options of keepAlive')
      const [kept] = await handle.ask({ type: 'keepAlive', leases: [checkLease(id)] }, options)
      if (kept === undefined || kept.ttl === 0) throw noLease(id)
      return { ttl: kept.ttl }
    },
    revoke: async (id, options) => {
      checkSignal(options, 'revoke')
      const { result } = await handle.propose('revoke', encode({ type: 'revoke', leases: [checkLease(id)], expired: false }), options)
      if (readResultOf('counted', result).count === 0) throw noLease(id)
    },
    timeToLive: async (id, options) => {
      checkSignal(options, 'timeToLive')
      const { ttl, remaining, keys } = await handle.ask({ type: 'leaseStatus', lease: checkLease(id) }, options)
      if (ttl === 0) throw noLease(id)
      return { id, ttl, remaining, keys }
    },
    list: async options => {
      checkSignal(options, 'list')
      const found: Array<{ id: number, ttl: number }> = []
      for (;;) {
        const { leases, more } = await handle.ask({ type: 'leases', after: found.at(-1)?.id ?? 0, limit: LEASES_PAGE }, options)
        found.push(...leases)
        if (!more || leases.length === 0) return found
      }
    }
  }
}
