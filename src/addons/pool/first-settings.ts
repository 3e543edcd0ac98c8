import { ConflictError } from '../../errors.js'
import { checkQuota } from '../../api/validate.js'
import type { PoolNamespaceSettings } from '../../api/api.js'

type Quota = PoolNamespaceSettings['quota']

export function isSameQuota (a: Quota, b: Quota): boolean {
  const [first, second] = [checkQuota(a ?? {}), checkQuota(b ?? {})]
  return first.bytes === second.bytes && first.keys === second.keys
}

/** @throws ConflictError if a call has given a namespace that exists a setting which it does not have */
export function checkHasSettings (namespace: string, given: PoolNamespaceSettings, { quota, preset }: PoolNamespaceSettings): void {
  if (given.preset !== undefined && given.preset !== preset) {
    throw new ConflictError(`${namespace} exists already, and was not created with the preset ${given.preset}: leave the preset out`)
  }
  if (given.quota !== undefined && !isSameQuota(given.quota, quota)) {
    throw new ConflictError(`${namespace} exists already, and was not created with this quota: ` +
      'leave the quota out, and change it with setQuota(), "raftmesh quota" or PUT /v1/quota')
  }
}
