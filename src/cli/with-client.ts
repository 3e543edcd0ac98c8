import { systemClock } from '../base/async/clock.js'
import { untilSettled } from '../base/async/signals.js'
import { NotAuthorizedError, UnknownNamespaceError } from '../errors.js'
import { checkNamespace, isNamespace } from '../api/validate.js'
import { whenCleanedUp } from '../recipes/shared/clean-up.js'
import { keyRing } from './key-file.js'
import { reachNode, REQUEST_MS, requestTimeout } from './reach.js'
import type { Command, Handler } from './command.js'
import type { ReachedNode } from './reached-node.js'

/** Time in which a clean-up, such as the cancellation of a ticket, can leave before the client closes, in ms. */
const CLEAN_UP_MS = 250

interface ClientUse {
  /** The command takes --timeout as the time to wait for others, not as that of a request. */
  readonly isPatient?: boolean
  /** The command is about the member on that node, so the other nodes of a pool cannot serve it. */
  readonly needsMember?: boolean
}

/** Makes a command that connects to a running node, and gives `handler` a client for the namespace in its first argument. */
export function withClient (handler: Handler, use: ClientUse = {}): Command['run'] {
  const { isPatient = false, needsMember = false } = use
  return async (parsed, { signal, output, reached }) => {
    const startedAt = reached?.startedAt ?? systemClock.now()
    const [namespace] = parsed.positionals
    checkNamespace(namespace)
    const timeoutMs = isPatient ? REQUEST_MS : requestTimeout(parsed)
    const encryptionKey = await keyRing(parsed)
    await using own = reached === undefined ? await reachNode(parsed, { signal, timeoutMs }) : undefined
    const node = reached?.node ?? own as ReachedNode
    const init = { encryptionKey, timeoutMs, signal }
    let isHosted = true
    await using client = await node.client(namespace, init).catch(async (error: unknown) => {
      const pool = namespace.slice(0, namespace.lastIndexOf('/'))
      if (!(error instanceof UnknownNamespaceError) || needsMember || !isNamespace(pool) || !node.mayBeIn(pool)) throw error
      const passed = await (await import('./passed-client.js')).passedClient(node, pool, namespace.slice(pool.length + 1), init)
      if (passed !== undefined) return passed
      isHosted = false
      return await (await import('./reach-pool.js')).clientInPool(node, namespace, init, error)
    })
    const context = { signal, output, node: node.peerId.toString(), json: parsed.flag('json'), startedAt }
    try {
      return await handler(client, parsed, context)
    } catch (error) {
      if (error instanceof NotAuthorizedError && !isHosted && node.asOperator !== undefined) {
        throw new NotAuthorizedError(`${error.message}. This node has no copy of ${namespace}, and does not pass the request on: ` +
          'run this on one of the nodes that "raftmesh pool ls" shows for it', { cause: error })
      }
      if (!(error instanceof NotAuthorizedError) || parsed.list('peer').length === 0 || parsed.text('token-file') !== undefined) throw error
      throw new NotAuthorizedError(`${error.message}. To act with the rights of a node, run this on its machine with --data DIR, ` +
        'or pass its operator token with --token-file', { cause: error })
    } finally {
      // A member that is cut off keeps a request for a while, and must get its cancellation too.
      const cleaning = whenCleanedUp(client)
      if (cleaning !== undefined) await untilSettled(systemClock, CLEAN_UP_MS, cleaning)
    }
  }
}
