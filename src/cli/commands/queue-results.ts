import { NoResultError } from '../../errors.js'
import { systemClock } from '../../base/async/clock.js'
import { LinkedSignal } from '../../base/async/signals.js'
import { parseNumber } from '../../base/values.js'
import { MAX_RESULT_BYTES } from '../../kv/commands/result-codec.js'
import { nameHolders } from '../node-names.js'
import { printData, printLines, table, textField, toJson } from '../output.js'
import { UsageError } from '../usage-error.js'
import { reach } from '../shared-options.js'
import { withClient } from '../with-client.js'
import type { ItemName, QueueItemStatus } from '../../recipes/queue/queue.js'
import type { Recipes } from '../../recipes/recipes.js'
import type { Command, DataContext, Parsed, RecipeHandler } from '../command.js'
import type { MemberSource } from '../node-names.js'

/** Exit code if the wait for a result is over. */
const NOT_DONE = 75
/** Time in ms that the reads after a wait may take. */
const LOOKUP_MS = 2_000

/** The options that name one item. */
export const ITEM_FLAGS = {
  id: { type: 'string', value: 'ID', help: 'the id with which it was pushed' },
  item: { type: 'string', value: 'N', help: 'or its number' },
  'pending-id': { type: 'string', value: 'ID', help: 'or its pending id, until it is taken' }
} as const

/** Returns the item that {@link ITEM_FLAGS} name. */
export function namedItem (parsed: Pick<Parsed, 'command' | 'text' | 'number'>): ItemName {
  const pendingId = parsed.text('pending-id')
  const given = [parsed.text('id'), parsed.number('item'), pendingId === undefined ? undefined : { pendingId }]
  const names = given.filter(name => name !== undefined)
  if (names.length === 1) return names[0]
  throw new UsageError(`${parsed.command} needs one of --id, --item and --pending-id`, parsed.command)
}

export const nameText = (item: ItemName): string => typeof item === 'object' ? item.pendingId : String(item)

/** Collects the output of a command as the result of its item. It keeps only enough of a long output to know that it is too large. */
export class CommandResult {
  readonly #chunks: Uint8Array[] = []
  #length = 0

  readonly add = (chunk: Uint8Array): void => {
    if (this.#length > MAX_RESULT_BYTES) return
    this.#chunks.push(chunk)
    this.#length += chunk.length
  }

  get bytes (): Uint8Array { return Buffer.concat(this.#chunks) }
}

export function statusJson ({ value, result, ...item }: QueueItemStatus): object {
  return { ...item, ...textField('value', value), ...result === undefined ? {} : textField('result', result) }
}

export function resultText ({ result, dropped }: QueueItemStatus): string {
  return dropped === undefined ? Buffer.from(result ?? []).toString().trimEnd() : `(dropped: ${dropped})`
}

/** Returns what has happened to an item in the order of time, and then the stack of its last error. */
function timelineLines ({ pushedAt, readyAt, startedAt, diedAt, finishedAt, errors }: QueueItemStatus): string[] {
  const events: Array<readonly [number | undefined, string]> = [
    [pushedAt, 'pushed'], ...errors.map(({ time, attempt, message }) => [time, `attempt ${attempt} failed: ${message}`] as const),
    [readyAt === pushedAt ? undefined : readyAt, 'ready'], [startedAt, 'started'], [diedAt, 'dead'], [finishedAt, 'done']
  ]
  const known = events.flatMap(([time, what]) => time === undefined ? [] : { time, what }).sort((a, b) => a.time - b.time)
  const blocks = [table(known.map(({ time, what }) => [new Date(time).toISOString(), what])), errors.at(-1)?.stack?.split('\n') ?? []]
  return blocks.flatMap(lines => lines.length === 0 ? [] : ['', ...lines])
}

export async function getItem (
  client: Recipes & MemberSource, { positionals: [, name = ''], ...parsed }: Parsed, { signal, output, json }: DataContext
): Promise<number> {
  const item = namedItem(parsed)
  const status = await client.queue(name).get(item, { signal })
  if (status === undefined) {
    output.err(`queue ${name} has no item ${nameText(item)}`)
    return 1
  }
  const { sequence, state, attempts, holder = '', progress, errors } = status
  if (json) output.out(toJson(statusJson(status)))
  else {
    printLines(output, table([
      ['ITEM', 'STATE', 'ATTEMPTS', 'HOLDER', 'PROGRESS', 'LAST ERROR', 'RESULT'],
      [String(sequence), state, String(attempts), holder, JSON.stringify(progress) ?? '', errors.at(-1)?.message ?? '', resultText(status)]
    ]))
    printLines(output, timelineLines(status))
    output.out('')
    if (parsed.flag('value')) printData(output, status.value)
    else output.out(`The value has ${status.value.length} byte${status.value.length === 1 ? '' : 's'}: --value shows it`)
    await nameHolders(client, [status], { signal, output, json })
  }
  return 0
}

export const awaitResult: RecipeHandler = async (client, { positionals: [, name = ''], ...parsed }, { signal: stop, output, json }) => {
  const [queue, item, wait] = [client.queue(name), namedItem(parsed), parsed.number('timeout')]
  const notDone = (why: string): number => {
    output.err(`item ${nameText(item)} of queue ${name} ${why}`)
    return NOT_DONE
  }
  const late = new Error('the lookup is late')
  using limit = new LinkedSignal([stop])
  if (wait !== undefined) limit.limit(systemClock, wait + LOOKUP_MS, () => late)
  const { signal } = limit
  try {
    const status = wait === undefined ? undefined : await queue.get(item, { wait, signal })
    if (status !== undefined && status.state !== 'done' && status.state !== 'dead') return notDone(`is still ${status.state}`)
    // A pending id no longer names an item that has ended.
    const result = await queue.result(typeof item === 'object' && status !== undefined ? status.sequence : item, { signal })
    if (json) output.out(toJson(result === undefined ? {} : textField('result', result)))
    else if (result !== undefined) printData(output, result, '')
    return 0
  } catch (error) {
    if (error instanceof NoResultError && error.reason === 'not-kept') {
      // Without the cause, whose advice is for programs and would be printed too.
      throw new NoResultError(`Queue ${name} keeps no results: ` +
        'run "raftmesh queue keep" with --count or --age before the push', 'not-kept')
    }
    if (signal.reason !== late) throw error
    return notDone('has no known result yet: the group did not respond in time')
  }
}

/** Makes a command that replaces a setting if an option is given, and prints it. The flag `unset` removes the setting. */
const keeping = (setting: 'keep' | 'keepDead', items: string, unset: 'none' | 'all'): RecipeHandler => async (
  client, { positionals: [, name = ''], ...parsed }, { signal, output, json }
) => {
  const queue = client.queue(name)
  const age = parsed.number('age')
  // An age with a unit stays a text, because a bare number is refused if it may mean seconds.
  const hasUnit = age !== undefined && parseNumber(parsed.text('age') ?? '') === undefined
  const wanted = { count: parsed.number('count'), age: hasUnit ? `${age}ms` as const : age }
  const isGiven = (wanted.count ?? wanted.age) !== undefined
  if (isGiven && parsed.flag(unset)) throw new UsageError(`Give either --${unset}, or --count and --age`, parsed.command)
  if (isGiven || parsed.flag(unset)) await queue.configure({ [setting]: isGiven ? wanted : null }, { signal })
  const { [setting]: keep } = await queue.settings({ signal })
  const limits = `${keep?.count === undefined ? '' : `, at most ${keep.count}`}${keep?.age === undefined ? '' : `, for ${keep.age} ms`}`
  const kept = keep === undefined ? `${unset === 'all' ? 'all' : 'no'} ${items}` : `${items}${limits}`
  output.out(json ? toJson({ [setting]: keep ?? null }) : `keeps ${kept}`)
  return 0
}

export const keepItems = keeping('keep', 'finished items', 'none')
export const keepDeadLetters = keeping('keepDead', 'dead letters', 'all')

const KEEP_FLAGS = {
  count: { type: 'string', value: 'N', least: 1, help: 'keep at most N items' },
  age: { type: 'string', value: 'MS', least: 1, help: 'keep each item for this long' }
} as const

export const resultCommands = {
  'queue keep': {
    positionals: ['NS', 'NAME'],
    summary: 'print or replace the setting that keeps finished items with their results',
    options: { ...KEEP_FLAGS, none: { type: 'boolean', help: 'keep none, and delete those that are there' }, ...reach },
    run: withClient(keepItems)
  },
  'queue keep-dead': {
    positionals: ['NS', 'NAME'],
    summary: 'print or replace the limits of dead letters; those beyond them are deleted, the oldest first',
    options: { ...KEEP_FLAGS, all: { type: 'boolean', help: 'keep all, which is the default' }, ...reach },
    run: withClient(keepDeadLetters)
  },
  'queue get': {
    positionals: ['NS', 'NAME'],
    summary: 'print the state, progress, result, times and errors of an item (exit code 1 if there is none)',
    options: { ...ITEM_FLAGS, value: { type: 'boolean', help: 'also print its value' }, ...reach },
    run: withClient(getItem)
  },
  'queue result': {
    positionals: ['NS', 'NAME'],
    summary: 'wait until an item is done, and print its result',
    options: {
      ...ITEM_FLAGS,
      ...reach,
      timeout: { type: 'string', value: 'MS', help: 'wait at most this many ms, then exit with 75 (default: no limit)' }
    },
    run: withClient(awaitResult, { isPatient: true })
  }
} as const satisfies Record<string, Command>
