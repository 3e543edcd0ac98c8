import { withSummary } from '../../../base/print-as.js'
import { formatConverted, parseJson } from '../../../base/json.js'
import { checkObject, describe } from '../../../base/arguments.js'
import { InvalidArgumentError } from '../../../errors.js'
import { consume } from '../../../recipes/queue/queue-consumer.js'
import { describeItem } from '../../../recipes/queue/queue-operations.js'
import { MAX_TXN_OPS } from '../../../kv/commands/txn-codec.js'
import { checkFunction, encodeList, whenReady } from './json-codec.js'
import { queueTarget } from '../write-targets.js'
import type { JsonCodec } from './json-codec.js'
import type { AsJson, JsonNewItem, JsonQueue, JsonQueueEntry, JsonQueueItem, JsonQueueItemStatus } from '../../../recipes/json-types.js'
import type { AckOptions, ItemName, NewItem, Queue, QueueEntry, QueueItem, QueueItemStatus } from '../../../recipes/queue/queue.js'
import type { RecipeContext } from '../../../recipes/shared/context.js'
import type { Target } from '../../../recipes/shared/call-order.js'

/** The properties of an item that `console.log` shows. */
const PRINTED = ['sequence', 'id', 'key', 'value', 'attempts', 'errors', 'error']

/** The facts about a JSON queue that a transaction of another view needs. */
interface Origin { readonly namespace: string, readonly name: string, readonly codec: JsonCodec<unknown> }

const origins = new WeakMap<object, Origin>()

/** @throws InvalidArgumentError if `queue` is no JSON queue of this namespace. `what` begins the message */
export function originOf (queue: unknown, namespace: string, what: string): Origin {
  const origin = origins.get(queue as object)
  if (origin === undefined) throw new InvalidArgumentError(`${what} must be a name or a queue of a JSON view, got ${describe(queue)}`)
  if (origin.namespace === namespace) return origin
  throw new InvalidArgumentError(`${what} belongs to ${origin.namespace}, and a transaction of ${namespace} cannot change it`)
}

/** Returns a handler's result as JSON text, or the error for which `toResult` drops it. The work is done, so this must not throw. */
function encodeResult (result: unknown): unknown {
  try {
    return formatConverted(result, 'The result')
  } catch (error) {
    return error
  }
}

/** Encodes the `result` of an acknowledgement. No schema applies to it. */
export function encodeAck (ack: AckOptions<unknown> | undefined): AckOptions | undefined {
  return (ack?.result === undefined ? ack : { ...ack, result: formatConverted(ack.result, 'The result') }) as AckOptions | undefined
}

/** Returns the view of a queue in which items are JSON. */
export function jsonQueue<T, Input, Result> (context: RecipeContext, codec: JsonCodec<T>, queue: Queue): JsonQueue<T, Input, Result> {
  const [{ name }, { order }] = [queue, context]
  const targets = (): Target[] => [queueTarget(name)]

  const itemName = (sequence: number): string => `Item ${sequence} of queue ${name}`

  const toEntry = async ({ sequence, id, value, attempts }: QueueEntry): Promise<JsonQueueEntry<T>> =>
    await codec.decodeField({ sequence, id, value, attempts }, 'value', itemName(sequence))

  const parseResult = (result: Uint8Array | undefined, item: ItemName): AsJson<Result> =>
    (result && parseJson(result, `The result of item ${describeItem(item)} of queue ${name}`)) as AsJson<Result>

  const toStatus = async ({ result, ...fields }: QueueItemStatus): Promise<JsonQueueItemStatus<T, Result>> => {
    const status = await codec.decodeField(fields, 'value', itemName(fields.sequence))
    try {
      return result === undefined ? status : Object.assign(status, { result: parseResult(result, fields.sequence) })
    } catch (error) {
      // One invalid result must not hide the other items of a list.
      return Object.defineProperty(status, 'result', { enumerable: false, get: () => { throw error } })
    }
  }

  const toItem = async (item: QueueItem): Promise<JsonQueueItem<T>> => withMethods(item, await toEntry(item))

  /** Returns the view of an item whose schema check has not ended. */
  const toUnchecked = (item: QueueItem, error: unknown): JsonQueueItem<T> => {
    const { sequence, id, attempts } = item
    return withMethods(item, Object.defineProperty({ sequence, id, attempts, error }, 'value', { get: () => { throw error } }))
  }

  const withMethods = (item: QueueItem, entry: object): JsonQueueItem<T> => {
    const methods = {
      queue: name, token: item.token, errors: item.errors, progress: item.progress.bind(item), extend: item.extend.bind(item),
      ack: async (options?: AckOptions<unknown>) => { await item.ack(encodeAck(options)) },
      release: item.release.bind(item), fail: item.fail.bind(item), ...item.key === undefined ? {} : { key: item.key }
    }
    // A getter, because the item checks the clock whenever its signal is read.
    const signal = { enumerable: true, get: () => item.signal }
    return withSummary('JsonQueueItem', PRINTED, Object.defineProperty(Object.assign(entry, methods), 'signal', signal)) as JsonQueueItem<T>
  }

  /** Leaves all checks but that of the value to `pushMany` of the queue. */
  const encodeItem = (item: JsonNewItem<Input>, index: number): NewItem | Promise<NewItem> => {
    if (typeof item !== 'object' || item === null) {
      throw new InvalidArgumentError(`Each item of pushMany must be an object such as { value }, got ${describe(item)}`)
    }
    const own = { ...item }
    const what = `The ${'value' in own ? '' : 'missing field `value` of the '}item at index ${index} for queue ${name}`
    return whenReady(codec.encode(own.value, what), ({ text }) => ({ ...own, value: text }))
  }

  const view = withSummary<JsonQueue<T, Input, Result>>('JsonQueue', ['name'], {
    name,
    taken: { ...queue.taken, ack: async (token, sequences, options) => await queue.taken.ack(token, sequences, encodeAck(options)) },
    deadLetters: { ...queue.deadLetters, list: async options => await Promise.all((await queue.deadLetters.list(options)).map(toEntry)) },
    finished: { ...queue.finished, list: async options => await Promise.all((await queue.finished.list(options)).map(toStatus)) },
    get: async (item, options) => {
      const status = await queue.get(item, options)
      return status === undefined ? undefined : await toStatus(status)
    },
    result: async (item, options) => parseResult(await queue.result(item, options), item),
    counts: queue.counts.bind(queue),
    limits: queue.limits.bind(queue),
    setLimits: queue.setLimits.bind(queue),
    pause: queue.pause.bind(queue),
    resume: queue.resume.bind(queue),
    remove: queue.remove.bind(queue),
    promote: queue.promote.bind(queue),
    promoteAll: queue.promoteAll.bind(queue),
    purge: queue.purge.bind(queue),
    delete: queue.delete.bind(queue),
    settings: queue.settings.bind(queue),
    configure: queue.configure.bind(queue),
    push: async (value, options) => await order.send(codec.encode(value, `The item for queue ${name}`), {
      targets, signal: options?.signal, send: ({ text }) => queue.push(text, options)
    }),
    pushMany: async (items, options) => {
      if (!Array.isArray(items)) throw new InvalidArgumentError(`pushMany needs an array of items, got ${describe(items)}`)
      const encoded = encodeList(items, MAX_TXN_OPS, 'The list of pushMany', encodeItem)
      return await order.send(encoded, { targets, signal: options?.signal, send: async own => await queue.pushMany(own, options) })
    },
    list: async (state, options) => await Promise.all((await queue.list(state, options)).map(async entry =>
      await codec.decodeField(entry, 'value', itemName(entry.sequence)))),
    pop: async options => await Promise.all((await queue.pop(options)).map(toItem)),
    peek: async options => await Promise.all((await queue.peek(options)).map(toEntry)),
    consume: async (handler, given = {}) => {
      checkObject(given, 'the options of consume')
      const { onError, ...options } = given
      checkFunction(handler, 'The handler of consume')
      if (onError !== undefined) checkFunction(onError, 'onError')
      const parsed = new WeakMap<QueueItem, JsonQueueItem<T>>()
      const validate = async (item: QueueItem): Promise<Error | undefined> => {
        const view = await toItem(item)
        parsed.set(item, view)
        return view.error
      }
      const viewOf = (item: QueueItem): JsonQueueItem<T> => parsed.get(item) as JsonQueueItem<T>
      await consume({ name, validate, encodeResult }, context, item => handler(viewOf(item)), {
        ...options,
        onError: onError === undefined ? undefined : (error, item) => onError(error, parsed.get(item) ?? toUnchecked(item, error))
      })
    }
  })
  origins.set(view, { namespace: context.kv.namespace, name, codec })
  return view
}
