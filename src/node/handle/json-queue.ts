import { logFailure } from '../../base/log.js'
import { consume } from '../../recipes/queue/queue-consumer.js'
import { checkFunction, whenReady } from './json-codec.js'
import type { JsonCodec } from './json-codec.js'
import type { JsonQueue, JsonQueueEntry, JsonQueueItem } from '../../recipes/json-types.js'
import type { PopOptions, Queue, QueueEntry, QueueItem } from '../../recipes/queue/queue.js'
import type { RecipeContext } from '../../recipes/shared/context.js'

/** Returns the view of a queue in which items are JSON. */
export function jsonQueue<T, Input> (context: RecipeContext, codec: JsonCodec<T>, queue: Queue): JsonQueue<T, Input> {
  const { name } = queue

  const toEntry = async ({ sequence, id, value, attempts }: QueueEntry): Promise<JsonQueueEntry<T>> =>
    await codec.decodeField({ sequence, id, value, attempts }, 'value', `Item ${sequence} of queue ${name}`)

  const toItem = async (item: QueueItem): Promise<JsonQueueItem<T>> => {
    const methods = {
      queue: name, token: item.token, errors: item.errors, ack: item.ack.bind(item), extend: item.extend.bind(item),
      release: item.release.bind(item), fail: item.fail.bind(item)
    }
    // A getter, because the item checks the clock whenever its signal is read.
    const signal = { enumerable: true, get: () => item.signal }
    return Object.defineProperty(Object.assign(await toEntry(item), methods), 'signal', signal) as JsonQueueItem<T>
  }

  return {
    name,
    taken: queue.taken,
    deadLetters: { ...queue.deadLetters, list: async options => await Promise.all((await queue.deadLetters.list(options)).map(toEntry)) },
    length: queue.length.bind(queue),
    settings: queue.settings.bind(queue),
    configure: queue.configure.bind(queue),
    push: async (value, options) =>
      await whenReady(codec.encode(value, `The item for queue ${name}`), async ({ text }) => await queue.push(text, options)),
    pop: async options => await Promise.all((await queue.pop(options)).map(toItem)),
    peek: async options => await Promise.all((await queue.peek(options)).map(toEntry)),
    consume: async (handler, options = {}) => {
      checkFunction(handler, 'The handler of consume')
      const source = `queue ${name}`
      const parsed = new WeakMap<QueueItem, JsonQueueItem<T>>()
      // An invalid item stays taken until its visibility ends. If it were released, it would be the first in the queue again.
      const popValid = async (popOptions: PopOptions): Promise<QueueItem[]> => {
        const taken = await queue.pop(popOptions)
        for (const [i, item] of (await Promise.all(taken.map(toItem))).entries()) {
          const { error, attempts } = item
          if (error === undefined) parsed.set(taken[i], item)
          else logFailure(context.log, { kind: 'handler', source, message: `an item was skipped on attempt ${attempts}`, error })
        }
        return taken.filter(item => parsed.has(item))
      }
      await consume({ name, pop: popValid }, context, item => handler(parsed.get(item) as JsonQueueItem<T>), options)
    }
  }
}
