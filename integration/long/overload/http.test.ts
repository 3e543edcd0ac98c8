import { it } from 'vitest'
import { OverloadGroup } from '../../support/overload/overload-group.js'
import { checkedFlood } from './expectations.js'

/** More than the 1,000 requests that a gateway serves at a time. */
const CONNECTIONS = 1_500
/** Connections that are opened at a time. More could overflow the queue of the operating system, which then resets them. */
const NEW_CONNECTIONS = 250

it.each(['leader', 'follower'] as const)('a flood of pushes through the gateway of a %s costs a bystander nothing', async role => {
  await using group = await OverloadGroup.start()
  const url = await (await group.member(role)).call('serveHttp', null)
  const caller = await group.client()
  const pushes = { namespace: group.namespace, operation: 'push', url } as const
  for (let count = NEW_CONNECTIONS; count <= CONNECTIONS; count += NEW_CONNECTIONS) await caller.call('flood', { ...pushes, name: 'ramp', shape: { count } })
  await checkedFlood(group, caller, { ...pushes, name: 'flood', shape: { concurrency: CONNECTIONS, ms: 12_000 } })
})
