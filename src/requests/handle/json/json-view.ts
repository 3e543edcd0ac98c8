import { printAs, withSummary } from '../../../base/print-as.js'
import { rethrowFor } from '../../../base/caller-stack.js'
import { describe } from '../../../base/arguments.js'
import { TaskLimit } from '../../../scheduling/task-limit.js'
import { InvalidArgumentError } from '../../../errors.js'
import { MAX_BATCH_OPERATIONS } from '../../../base/size-limits.js'
import { encodeList, JsonCodec } from './json-codec.js'
import { jsonCron } from './json-cron.js'
import { mirroredJson } from './json-mirror.js'
import { jsonQueue } from './json-queue.js'
import { checkScan, encodeOperation, toRow, valueOf, withKeyFields } from './json-rows.js'
import { transactJson } from './json-txn.js'
import { updateJson } from './json-update.js'
import { toKey } from '../kv-operations.js'
import { targetsOf } from '../write-targets.js'
import type {
  JsonBatchOperation, JsonLiveEvent, JsonLiveSubscription, JsonRow, JsonView, JsonWatch, JsonWatchEvent, StandardSchema
} from '../../../recipes/json-types.js'
import type { Mirror, MirrorOptions, PrepareValue } from '../../../recipes/mirror-types.js'
import type { Recipes } from '../../../recipes/recipes.js'
import type { BatchOperation, LiveEvent, LiveSubscription, Row, Watch, WatchEvent } from '../../../recipes/key-value.js'
import type { RecipeContext } from '../../../recipes/shared/context.js'

/** Returns the view of a handle in which values are JSON. */
export function jsonView<T, Input> (
  context: RecipeContext, recipes: Pick<Recipes, 'queue' | 'cron'>, schema: StandardSchema<Input, T> | undefined,
  openMirror: (options: MirrorOptions | undefined, prepare: PrepareValue<T>) => Promise<Mirror<T>>
): JsonView<T, Input> {
  const { kv, order } = context
  const codec = new JsonCodec(schema)
  return withSummary<JsonView<T, Input>>('JsonView', [], {
    delete: kv.delete.bind(kv),
    deleteRange: kv.deleteRange.bind(kv),
    increment: kv.increment.bind(kv),
    keys: kv.keys.bind(kv),
    touch: kv.touch.bind(kv),
    set: async (key, value, options) => {
      const own = toKey(key)
      return await order.send(codec.encode(value, valueOf(own), own), {
        targets: () => [own, { lease: options?.lease }], signal: options?.signal, send: ({ text }) => kv.set(own, text, options)
      })
    },
    get: async (key, options) => {
      const own = toKey(key)
      const bytes = await kv.get(own, options)
      return bytes === undefined ? undefined : await codec.decode(bytes, valueOf(own), own)
    },
    read: async (key, options) => {
      const { row, revision, age } = await kv.read(key, options)
      return { row: row === undefined ? undefined : await toRow(codec, row), revision, age }
    },
    update: async (key, change, options) => await updateJson(context, codec, toKey(key), change, options),
    batch: async (operations, options) => {
      if (!Array.isArray(operations)) throw new InvalidArgumentError(`batch needs an array of operations, got ${describe(operations)}`)
      const encode = (operation: JsonBatchOperation<unknown>): BatchOperation | Promise<BatchOperation> => encodeOperation(codec, operation)
      return await order.send(encodeList(operations, MAX_BATCH_OPERATIONS, 'The batch', encode), {
        targets: () => targetsOf(operations), signal: options?.signal, send: async own => await kv.batch(own, options)
      })
    },
    txn: async (txn, options) => await transactJson(context, codec, txn, options),
    scan: async options => {
      const page = await kv.scan(checkScan(options))
      return { ...page, rows: await Promise.all(page.rows.map(async row => await toRow(codec, row))) }
    },
    rows: options => toRows(codec, kv.rows(checkScan(options))),
    watch: async options => new ParsedWatch(codec, await kv.watch(options)),
    mirror: async options => await openMirror(options, mirroredJson(codec)).catch(rethrowFor(options)),
    publish: async (topic, data, options) => await order.send(codec.encode(data, `The message for topic "${topic}"`), {
      targets: () => [`topic ${topic}`], signal: options?.signal, send: async ({ text }) => await kv.publish(topic, text, options)
    }),
    subscribe: async (topic, options) => new ParsedSubscription(codec, await kv.subscribe(topic, options)),
    queue: (...args) => jsonQueue(context, codec, recipes.queue(...args)),
    cron: jsonCron(codec, recipes.cron)
  })
}

async function * toRows<T> (codec: JsonCodec<T>, rows: AsyncIterable<Row>): AsyncGenerator<JsonRow<T>> {
  for await (const row of rows) yield await toRow(codec, row)
}

/** Parses the events of a watch or a subscription. It is no generator, whose `return` would wait for a pending `next`. */
abstract class ParsedEvents<Source extends AsyncIterator<Raw> & AsyncDisposable, Raw, Parsed> {
  /** Calls run one after another, because asynchronous checks could finish in another order. */
  protected readonly turns = new TaskLimit(1)

  constructor (protected readonly source: Source) {}

  protected abstract parse (event: Raw): Promise<Parsed>

  async next (): Promise<IteratorResult<Parsed>> {
    return await this.turns.run(async () => {
      const next = await this.source.next()
      return next.done === true ? next : { done: false, value: await this.parse(next.value) }
    })
  }

  async return (): Promise<IteratorResult<Parsed>> {
    await this[Symbol.asyncDispose]()
    return { done: true, value: undefined }
  }

  [Symbol.asyncIterator] (): this { return this }

  async [Symbol.asyncDispose] (): Promise<void> { await this.source[Symbol.asyncDispose]() }
}

class ParsedWatch<T> extends ParsedEvents<Watch, WatchEvent, JsonWatchEvent<T>> implements JsonWatch<T> {
  static { printAs(this, 'JsonWatch', []) }

  /** Revision of the first event that the source has delivered and that is still being checked. */
  #checking: number | undefined

  constructor (private readonly codec: JsonCodec<T>, source: Watch) { super(source) }

  get revision (): number { return this.#checking ?? this.source.revision }

  async nextBatch (): Promise<ReadonlyArray<JsonWatchEvent<T>>> {
    return await this.turns.run(async () => await this.#parseAll(await this.source.nextBatch()))
  }

  protected async parse (event: WatchEvent): Promise<JsonWatchEvent<T>> { return (await this.#parseAll([event]))[0] }

  async #parseAll (events: readonly WatchEvent[]): Promise<Array<JsonWatchEvent<T>>> {
    this.#checking = events[0].revision
    const parsed = await Promise.all(events.map(async (event): Promise<JsonWatchEvent<T>> => event.type === 'set'
      ? withKeyFields({ ...event, row: await toRow(this.codec, event.row) }, event.key)
      : withKeyFields({ ...event }, event.key)))
    this.#checking = undefined
    return parsed
  }
}

class ParsedSubscription<T> extends ParsedEvents<LiveSubscription, LiveEvent, JsonLiveEvent<T>> implements JsonLiveSubscription<T> {
  static { printAs(this, 'JsonLiveSubscription', ['missed']) }

  constructor (private readonly codec: JsonCodec<T>, source: LiveSubscription) { super(source) }

  get missed (): number { return this.source.missed }

  protected async parse (event: LiveEvent): Promise<JsonLiveEvent<T>> {
    return await this.codec.decodeField(event, 'data', `A message of ${event.publisher} on topic "${event.topic}"`)
  }
}
