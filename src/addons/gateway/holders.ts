/** The header with which a holder names the group of its lease ids and tokens. requests/handle/outside-holders.ts has the rules. */
import { InvalidArgumentError } from '../../errors.js'
import { whyEnded, writeForHolder } from '../../requests/handle/outside-holders.js'
import { json } from './reply.js'
import type { NamespaceCall } from './endpoint.js'
import type { Reply } from './reply.js'
import type { HolderOptions, HolderScope } from '../../requests/handle/outside-holders.js'

type HolderCall = Pick<NamespaceCall, 'client' | 'request' | 'signal'>

/** The header in a request and in a response, for the description of the API. */
export const namesGroup = {
  'Raft-Cluster-Id': 'The group that the lease or token is from, as its response has named it. ' +
    'Without this header, an id from before a merge counts as ended'
}
export const fromGroup = { 'Raft-Cluster-Id': 'The group that the leases and tokens are from. Send it along with them' }

/** @throws InvalidArgumentError if the header is malformed */
export function holderOptions ({ request, signal }: HolderCall): HolderOptions {
  const clusterId = request.headers.get('Raft-Cluster-Id') ?? undefined
  if (clusterId === undefined || /^[0-9a-f]{64}$/.test(clusterId)) return { clusterId, signal }
  throw new InvalidArgumentError('Raft-Cluster-Id must be a cluster id of 64 hex digits: send it as the gateway has sent it')
}

/** Runs a write that names a lease. Throws an `Ended` if that lease must be treated as ended. */
export async function writeWithLease<T> (
  call: HolderCall, id: number, Ended: new (message: string) => Error, write: (handle: HolderScope['handle']) => Promise<T>
): Promise<T> {
  const options = holderOptions(call)
  return await writeForHolder(call.client, options, async ({ handle, hasEnded }) => {
    if (hasEnded(id)) throw new Ended(whyEnded(id, options.clusterId))
    return await write(handle)
  })
}

/** Responds with lease ids or tokens of a group. */
export function withGroup (body: object, clusterId: string | undefined): Reply {
  return json(body, 200, clusterId === undefined ? {} : { 'raft-cluster-id': clusterId })
}
