import { internalsOf } from '../../node/internals-of.js'
import { nodeFailure } from '../../node/readiness/node-failure.js'
import { withFaults } from '../../node/readiness/node-readiness.js'
import type { Expected } from '../../member/context/internals.js'
import type { GatewayContext } from './gateway-context.js'

/** The result of a health check: 200 or 503, with a reason for each namespace that fails it, or for the whole `node`. */
export interface Health { readonly ok: boolean, readonly reasons: Readonly<Record<string, string>> }

type Context = Pick<GatewayContext, 'node' | 'options' | 'served' | 'pools'>
type Reason = readonly [subject: string, why: string]

/** In place of the names that HTTP clients may not know. Such namespaces count, because they need the node, too. */
const UNNAMED = 'a namespace that is not served here'

const healthOf = (reasons: readonly Reason[]): Health => ({ ok: reasons.length === 0, reasons: Object.fromEntries(reasons) })

export function checkAlive ({ node }: Context): Health {
  const why = nodeFailure(node.raft)
  return healthOf(why === undefined ? [] : [['node', why]])
}

/** Gives the answer of `isReady()`, except that the gateway's options say what the node must have opened. A hub opens nothing. */
export function checkReady (context: Context): Health {
  const { raft } = context.node
  const reasons = internalsOf(raft).whyNotReady(missingIn(context)).filter(({ isUnused }) => isUnused !== true)
  return healthOf(reasons.map(({ namespace, why }): Reason => {
    if (namespace === undefined) return ['node', why]
    return isNamed(context, namespace) ? [namespace, withFaults(why, raft.joined(namespace))] : [UNNAMED, why]
  }))
}

export async function checkSafeToStop (context: Context): Promise<Health> {
  const objections = await internalsOf(context.node.raft).objectionsToStop(missingIn(context))
  return healthOf(objections.map(({ namespace, why, summary }): Reason => {
    if (namespace === undefined) return ['node', why]
    return isNamed(context, namespace) ? [namespace, why] : [UNNAMED, summary]
  }))
}

const missingIn = ({ served, pools }: Context): Expected => ({ namespaces: served.missing(), pools: pools.missing() })

/** Returns whether HTTP clients may know a namespace or pool, and its members. */
function isNamed ({ options, served, pools }: Context, name: string): boolean {
  return options.namespaces?.includes(name) === true || options.pools?.includes(name) === true || pools.contains(name) ||
    served.find(name) !== undefined
}
