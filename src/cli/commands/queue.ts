import { describe } from '../../base/arguments.js'
import { addLeaseGrace } from '../../recipes/shared/lease-ttl.js'
import { GRACE_MS, NOT_FOUND, runCommand } from '../child.js'
import { JSON_FILE, readTextOrInput, valueOrInput } from '../input-file.js'
import { nameHolders } from '../node-names.js'
import { printLines, table, textField, toJson } from '../output.js'
import { LinkedSignal } from '../../base/async/signals.js'
import { checkJsonShape } from '../../base/json-limits.js'
import { JsonSource } from '../../base/json-source.js'
import { shell } from '../../base/shell.js'
import { parseNumber } from '../../base/values.js'
import { InvalidArgumentError, messageOf } from '../../errors.js'
import { CONSUMER_LIMITS } from '../../kv/commands/queue-options.js'
import { MAX_TXN_OPS } from '../../kv/commands/txn-codec.js'
import { purgeStates } from '../../recipes/queue/queue-purging.js'
import { CommandResult, ITEM_FLAGS, namedItem, nameText, resultCommands, resultText, statusJson } from './queue-results.js'
import { timeOption, withTime } from '../times.js'
import { unsetOptions } from '../unset-options.js'
import { UsageError } from '../usage-error.js'
import { reach } from '../shared-options.js'
import { withClient } from '../with-client.js'
import { queueWarning } from './listings.js'
import type { NewItem, Pushed, QueueEntryDetails, QueueItem, QueueItemStatus } from '../../recipes/queue/queue.js'
import type { Recipes } from '../../recipes/recipes.js'
import type { MemberSource } from '../node-names.js'
import type { CommandOptions } from '../child.js'
import type { Command, DataContext, Parsed, RecipeHandler } from '../command.js'

const STATES: ReadonlyArray<QueueItemStatus['state']> = ['ready', 'delayed', 'taken', 'dead', 'done']
/** Columns of a list that appear only if an item has the field. */
const TIE_COLUMNS = [['PENDING ID', 'pendingId'], ['KEY', 'key'], ['BEHIND', 'behind']] as const
const LIMIT_HELP = {
  concurrency: 'at most N items are taken at a time', rate: 'at most N items are taken in one period', period: 'length of that period'
}

const pushedText = ({ sequence, fresh }: Pushed): string => fresh ? `item ${sequence}` : `item ${sequence}, which was there before`
const itemsText = (count: number): string => `${count} item${count === 1 ? '' : 's'}`

function toState (text: string, command: string): QueueItemStatus['state'] {
  const state = STATES.find(known => known === text)
  if (state === undefined) throw new UsageError(`The state of an item is one of ${STATES.join(', ')}, got ${describe(text)}`, command)
  return state
}

export async function pushItem (
  client: Recipes, { positionals: [, name = '', value = ''], ...parsed }: Parsed, { signal, output, json }: DataContext
): Promise<number> {
  const options = { priority: parsed.number('priority'), delay: parsed.number('delay'), at: timeOption(parsed, 'at') }
  const names = { id: parsed.text('id'), pendingId: parsed.text('pending-id'), key: parsed.text('key') }
  const pushed = await client.queue(name).push(await valueOrInput(value), { ...names, ...options, signal })
  output.out(json ? toJson(pushed) : pushedText(pushed))
  return 0
}

export const pushItems: RecipeHandler = async (client, { positionals: [, name = '', file = ''] }, { signal, output, json }) => {
  const pushed = await client.queue(name).pushMany(parseItems(await readTextOrInput(file, 'the items', JSON_FILE.bytes)), { signal })
  if (json) output.out(toJson(pushed))
  else printLines(output, pushed.map(pushedText))
  return 0
}

function parseItems (json: string): NewItem[] {
  checkJsonShape(json, { ...JSON_FILE, items: MAX_TXN_OPS }, 'The list of items')
  let items: unknown
  try {
    items = JsonSource.parse(json)
  } catch (cause) {
    throw new InvalidArgumentError(`${messageOf(cause)}. The items are JSON such as [{"value":"a"},{"value":"b","id":"b-1"}]`, { cause })
  }
  // `pushMany` checks everything else.
  return (Array.isArray(items) ? items.map(withTime) : items) as NewItem[]
}

export async function listItems (
  client: Recipes & MemberSource, parsed: Parsed, { signal, output, json }: DataContext
): Promise<number> {
  const [, name = '', state = ''] = parsed.positionals
  const page = { limit: parsed.number('limit'), after: parsed.number('after'), signal }
  const wanted = toState(state, parsed.command)
  const newest = parsed.flag('newest')
  if (newest && (wanted !== 'done' || page.after !== undefined)) {
    throw new UsageError('--newest works only with the state done, and without --after', parsed.command)
  }
  if (wanted === 'done') {
    const done = await client.queue(name).finished.list({ ...page, newest, before: undefined })
    const ifKeyed = (cell: string): string[] => done.some(({ key }) => key !== undefined) ? [cell] : []
    const rows = done.map(item =>
      [String(item.sequence), item.id ?? '', ...ifKeyed(item.key ?? ''), String(item.attempts), item.holder ?? '', resultText(item)])
    if (json) output.out(toJson(done.map(statusJson)))
    else if (done.length > 0) printLines(output, table([['ITEM', 'ID', ...ifKeyed('KEY'), 'ATTEMPTS', 'HOLDER', 'RESULT'], ...rows]))
    await nameHolders(client, done, { signal, output, json })
    if (newest) await noteUnlisted(client, name, 'done', done.length, { signal, output, json })
    else await noteMore(client, parsed, 'done', done, { signal, output, json })
    return 0
  }
  const items = await client.queue(name).list(wanted, page)
  const seconds = (ms: number | undefined): string => ms === undefined ? '' : `${Math.ceil(ms / 1_000)} s`
  const isTaken = state === 'taken'
  const shown = TIE_COLUMNS.filter(([, field]) => items.some(item => item[field] !== undefined))
  const heads = [
    'ITEM', 'ID', ...shown.map(([head]) => head), 'ATTEMPTS', 'PRIORITY', ...isTaken ? ['HOLDER', 'AGE'] : ['DUE IN'], 'LAST ERROR', 'VALUE'
  ]
  const cells = ({ sequence, id, attempts, priority, dueIn, holder, age, errors, value, ...ties }: QueueEntryDetails): string[] => [
    String(sequence), id ?? '', ...shown.map(([, field]) => String(ties[field] ?? '')),
    String(attempts), String(priority), ...isTaken ? [holder ?? '', seconds(age)] : [seconds(dueIn)],
    errors.at(-1)?.message ?? '', Buffer.from(value).toString()
  ]
  if (json) output.out(toJson(items.map(({ value, ...item }) => ({ ...item, ...textField('value', value) }))))
  else if (items.length > 0) printLines(output, table([heads, ...items.map(cells)]))
  if (isTaken) await nameHolders(client, items, { signal, output, json })
  await noteMore(client, parsed, wanted, items, { signal, output, json })
  return 0
}

/** Says how to go on if a list has not reached the last item of its state. */
async function noteMore (
  client: Recipes, { positionals: [namespace, name = ''] }: Parsed, state: QueueItemStatus['state'],
  shown: ReadonlyArray<{ readonly sequence: number }>, { signal, output }: DataContext
): Promise<void> {
  const after = shown.at(-1)?.sequence
  if (after === undefined) return
  const [queue, next] = [client.queue(name), { after, limit: 1, signal }]
  if ((state === 'done' ? await queue.finished.list(next) : await queue.list(state, next)).length === 0) return
  const command = shell`raftmesh queue list --after ${after} ${namespace} ${name} ${state}`
  output.err(`There are more items: go on with "${command}"`, { isResult: true })
}

/** Says how to see all items if a list that no option continues lacks some. */
async function noteUnlisted (
  client: Recipes, name: string, state: 'ready' | 'done', shown: number, { signal, output }: DataContext
): Promise<void> {
  const { [state]: count = 0 } = await client.queue(name).counts({ signal })
  if (count > shown) output.err('There are more items: "raftmesh queue list" without --newest pages through all', { isResult: true })
}

export const peekItems: RecipeHandler = async (client, parsed, { signal, output, json }) => {
  const [, name = ''] = parsed.positionals
  // With `after`, a list that is too long ends without an error. The note below names the flags.
  const options = { limit: parsed.number('limit'), after: undefined, signal }
  const queue = client.queue(name)
  const items = parsed.flag('dead') ? await queue.deadLetters.list(options) : await queue.peek(options)
  if (json) output.out(toJson(items.map(({ value, ...item }) => ({ ...item, ...textField('value', value) }))))
  else if (items.length > 0) printLines(output, table([
    ['ITEM', 'ID', 'ATTEMPTS', 'VALUE'],
    ...items.map(({ sequence, id, attempts, value }) => [String(sequence), id ?? '', String(attempts), Buffer.from(value).toString()])
  ]))
  if (parsed.flag('dead')) await noteMore(client, parsed, 'dead', items, { signal, output, json })
  else await noteUnlisted(client, name, 'ready', items.length, { signal, output, json })
  return 0
}

export const queueLength: RecipeHandler = async (client, { positionals: [, name = ''] }, { signal, output, json }) => {
  const counts = await client.queue(name).counts({ signal })
  const { ready, taken, dead, delayed, blocked, done, paused } = counts
  const behind = blocked === undefined ? '' : ` (${blocked} behind a key)`
  const finished = done === undefined ? '' : `, ${done} done`
  const more = `${delayed > 0 ? `, ${delayed} delayed${behind}` : ''}${finished}${paused ? ', paused' : ''}`
  output.out(json ? toJson(counts) : `${ready} ready, ${taken} taken, ${dead} dead${more}`)
  const warning = queueWarning(name, counts)
  if (!json && warning !== undefined) output.err(warning)
  return 0
}

export const switchQueue = (action: 'pause' | 'resume') => async (
  client: Recipes, { positionals: [, name = ''] }: Parsed, { signal, output, json }: DataContext
): Promise<number> => {
  await client.queue(name)[action]({ signal })
  output.out(json ? toJson({ paused: action === 'pause' }) : `${action}d ${name}`)
  return 0
}

/** Changes the limits that are given, and prints all. */
export const limitQueue: RecipeHandler = async (client, { positionals: [, name = ''], ...parsed }, { signal, output, json }) => {
  const queue = client.queue(name)
  const unset = unsetOptions(parsed, CONSUMER_LIMITS.names)
  const changes = CONSUMER_LIMITS.map((_, name) => unset.includes(name) ? null : parsed.number(name))
  if (Object.values(changes).some(value => value !== undefined)) await queue.setLimits(changes, { signal })
  const limits = await queue.limits({ signal })
  const parts = [
    ...limits.concurrency > 0 ? [`at most ${itemsText(limits.concurrency)} at a time`] : [],
    ...limits.rate > 0 ? [`at most ${itemsText(limits.rate)} in ${limits.period} ms`] : []
  ]
  output.out(json ? toJson(limits) : parts.length === 0 ? 'no limits' : parts.join(', '))
  return 0
}

const LISTED = { listed: { type: 'boolean', help: 'the number is from a current list; needed for one from before a merge' } } as const

export const removeItem: RecipeHandler = async (client, { positionals: [, name = ''], ...parsed }, { signal, output, json }) => {
  const item = namedItem(parsed)
  const [queue, isDone] = [client.queue(name), parsed.flag('done')]
  const removed = await (isDone ? queue.finished : queue).remove(item, { listed: parsed.flag('listed'), signal })
  if (json) output.out(toJson({ removed: Number(removed) }))
  else if (removed) output.out(`item ${nameText(item)} removed`)
  else output.err(`queue ${name} has no ${isDone ? 'finished' : 'waiting'} item ${nameText(item)}`)
  return removed ? 0 : 1
}

export const promoteItems: RecipeHandler = async (client, { positionals: [, name = ''], ...parsed }, { signal, output, json }) => {
  const isAll = parsed.flag('all')
  if (isAll === Object.keys(ITEM_FLAGS).some(flag => parsed.text(flag) !== undefined)) {
    throw new UsageError(`${parsed.command} needs one of --id, --item, --pending-id and --all`, parsed.command)
  }
  const [queue, item] = [client.queue(name), isAll ? undefined : namedItem(parsed)]
  const listed = parsed.flag('listed')
  const promoted = item === undefined ? await queue.promoteAll({ signal }) : Number(await queue.promote(item, { listed, signal }))
  if (json) output.out(toJson({ promoted }))
  else if (item === undefined || promoted > 0) output.out(`promoted ${itemsText(promoted)}`)
  else output.err(`queue ${name} has no item ${nameText(item)} that waits for a time: "raftmesh queue get" shows its state`)
  return isAll || promoted > 0 ? 0 : 1
}

export const purgeItems: RecipeHandler = async (client, { positionals: [, name = ''], ...parsed }, { signal, output, json }) => {
  const states = parsed.list('state').map(state => toState(state, parsed.command))
  const deleted = await purgeStates(client.queue(name), states.length === 0 ? undefined : states, signal)
  output.out(json ? toJson({ deleted }) : `deleted ${itemsText(deleted)}`)
  return 0
}

export const deleteQueue: RecipeHandler = async (client, { positionals: [, name = ''] }, { signal, output, json }) => {
  const deleted = await client.queue(name).delete({ signal })
  output.out(json ? toJson({ deleted }) : `deleted queue ${name} with ${itemsText(deleted)}`)
  return 0
}

export const retryItem: RecipeHandler = async (client, { positionals: [, name = '', item = ''] }, { signal, output, json }) => {
  const redriven = await client.queue(name).deadLetters.retry([parseNumber(item) ?? NaN], { signal })
  if (json) output.out(toJson({ redriven }))
  else if (redriven === 1) output.out(`item ${item} is ready again`)
  else output.err(`queue ${name} has no dead letter ${item}`)
  return redriven === 1 ? 0 : 1
}

/** Returns dead letters to their positions in the queue. */
export const redriveItems: RecipeHandler = async (client, { positionals: [, name = ''], ...parsed }, { signal, output, json }) => {
  const redriven = await client.queue(name).deadLetters.redrive({ limit: parsed.number('limit'), signal })
  output.out(json ? toJson({ redriven }) : `${redriven} dead letter${redriven === 1 ? '' : 's'} redriven`)
  return 0
}

export const discardItem: RecipeHandler = async (client, { positionals: [, name = '', item = ''] }, { signal, output, json }) => {
  const removed = await client.queue(name).deadLetters.remove([parseNumber(item) ?? NaN], { signal })
  if (json) output.out(toJson({ removed }))
  else if (removed === 1) output.out(`item ${item} removed`)
  else output.err(`queue ${name} has no dead letter ${item}`)
  return removed === 1 ? 0 : 1
}

/** Default of `--later`, in ms. */
const LATER_MS = 60_000

/**
 * Runs a command for each item, with its value as standard input. The item is acknowledged if the command ends with 0. After a stop signal,
 * no more items are taken, and current commands continue to their end.
 */
export async function runWorker (
  client: Recipes, { positionals: [, name = ''], rest, ...parsed }: Parsed,
  { signal, output, node }: DataContext & { readonly node?: string }
): Promise<number> {
  // Loaded here, because it needs the storage packages, and the help must start without them.
  const { FinalError } = await import('../../recipes/queue/queue-failures.js')
  const [delay, maxDelay, finalCode] = [parsed.number('retry'), parsed.number('max-retry'), parsed.number('final-code')]
  const [laterCode, later = LATER_MS] = [parsed.number('later-code'), parsed.number('later')]
  if (laterCode === undefined && parsed.text('later') !== undefined) throw new UsageError('--later needs --later-code', parsed.command)
  const wantsResult = parsed.flag('result')
  if (wantsResult && (await client.queue(name).settings({ signal })).keep === undefined) {
    throw new InvalidArgumentError(`Queue ${name} keeps no results, so --result would lose the output: ` +
      'run "raftmesh queue keep" with --count or --age first')
  }
  addLeaseGrace(client, GRACE_MS)
  const missing = new AbortController()
  using stopped = new LinkedSignal([signal, missing.signal])
  output.err(`raftmesh: working on queue ${name}`)
  await client.queue(name).consume(async item => {
    let there = true
    const result = wantsResult ? new CommandResult() : undefined
    const code = await runFor(name, item, { command: rest, output, onMissing: () => { there = false }, onOutput: result?.add })
    if (code === 0) return result?.bytes
    if (there && code === laterCode && !item.signal.aborted) return await item.release({ untried: true, delay: later })
    // A missing command is not the item's fault. Continuing would turn all items into dead letters.
    if (!there) {
      missing.abort()
      await item.release({ untried: true })
    } else output.err(`raftmesh: item ${item.sequence}, attempt ${item.attempts}: the command ended with ${code}`)
    // The stack of this process says nothing about the command.
    throw Object.assign(new (code === finalCode ? FinalError : Error)(`the command ended with ${code}`), { stack: undefined })
  }, {
    concurrency: parsed.number('concurrency'), visibility: parsed.number('visibility'),
    timeout: parsed.number('timeout-run'),
    backoff: parsed.number('backoff'), retry: (delay ?? maxDelay) === undefined ? undefined : { delay, maxDelay },
    // Through a data directory, the command has no peer id of its own.
    worker: parsed.text('worker') ?? (parsed.list('peer').length === 0 ? node : undefined),
    signal: stopped.signal
  })
  return missing.signal.aborted ? NOT_FOUND : 0
}

interface Run extends Pick<CommandOptions, 'output' | 'onMissing' | 'onOutput'> { readonly command: readonly string[] }

/** Runs the command for one item. Ends it at its timeout or if the item is lost, but not because of a stop signal. */
async function runFor (queue: string, item: QueueItem, { command, ...options }: Run): Promise<number> {
  const env = {
    RAFTMESH_QUEUE_NAME: queue,
    RAFTMESH_QUEUE_ITEM: String(item.sequence),
    // A variable cannot contain a zero byte. Undefined removes the variable that an outer worker may have set.
    RAFTMESH_QUEUE_ID: item.id?.includes('\0') === true ? undefined : item.id ?? '',
    RAFTMESH_QUEUE_KEY: item.key?.includes('\0') === true ? undefined : item.key ?? '',
    RAFTMESH_QUEUE_ATTEMPTS: String(item.attempts),
    RAFTMESH_QUEUE_TOKEN: String(item.token)
  }
  const renew = async (signal: AbortSignal): Promise<void> => { await item.extend({ signal }) }
  return await runCommand(command, { env, input: item.value, until: [item.signal], renew, ...options })
}

export const queueCommands = {
  'queue push': {
    positionals: ['NS', 'NAME', 'VALUE'],
    summary: 'add an item to a queue (VALUE - reads standard input)',
    options: {
      id: { type: 'string', value: 'ID', help: 'id of the item: pushing the same id again adds nothing' },
      'pending-id': { type: 'string', value: 'ID', help: 'pushing the same pending id again adds nothing until the item is taken' },
      key: { type: 'string', value: 'KEY', help: 'items with the same key are handled one at a time, in the order of their pushes' },
      priority: { type: 'string', value: 'N', help: 'from 0 (default) to 255: items with a higher priority are taken first' },
      delay: { type: 'string', value: 'MS', help: 'the item is not taken for this long' },
      at: { type: 'string', value: 'TIME', help: 'or not before this time, such as 2030-01-01T09:30:00+02:00' },
      ...reach
    },
    run: withClient(pushItem)
  },
  'queue push-many': {
    positionals: ['NS', 'NAME', 'FILE'],
    summary: 'add several items, all or none: a JSON array as for the method pushMany (FILE - reads standard input)',
    options: reach,
    run: withClient(pushItems)
  },
  'queue work': {
    positionals: ['NS', 'NAME'],
    rest: 'CMD',
    summary: 'run a command for each item, with the value as its standard input; exit code 0 acknowledges the item',
    options: {
      concurrency: { type: 'string', value: 'N', help: 'maximum number of commands at a time (default 1)' },
      visibility: { type: 'string', value: 'MS', help: 'if raftmesh dies, others get its items after this time (default 30000) plus 5 s' },
      'timeout-run': { type: 'string', value: 'MS', least: 1, help: 'end a command that takes longer; its attempt has then failed' },
      backoff: { type: 'string', value: 'MS', help: 'pause before a failed item is tried again, doubled for each attempt (default 1000)' },
      retry: { type: 'string', value: 'MS', help: 'instead of --backoff: a failed item waits this long in the group, not in the worker' },
      'max-retry': { type: 'string', value: 'MS', help: 'the wait of --retry doubles for each attempt, up to this (default 3600000)' },
      'final-code': { type: 'string', value: 'N', least: 1, help: 'this exit code makes the item a dead letter at once' },
      'later-code': { type: 'string', value: 'N', least: 1, help: 'this exit code puts the item back, and uses no attempt' },
      later: { type: 'string', value: 'MS', least: 1, help: 'time for which an item waits after --later-code (default 60000)' },
      result: { type: 'boolean', help: 'store the standard output of the command as the result of its item (see queue keep)' },
      worker: { type: 'string', value: 'NAME', help: 'name of this worker as the holder of items and in errors (default: a peer id)' },
      ...reach
    },
    run: withClient(runWorker)
  },
  'queue retry': {
    positionals: ['NS', 'NAME', 'ITEM'],
    summary: 'return one dead letter to the queue, by its number',
    options: reach,
    run: withClient(retryItem)
  },
  'queue redrive': {
    positionals: ['NS', 'NAME'],
    summary: 'return dead letters to their places in the queue and reset their attempts',
    options: { limit: { type: 'string', value: 'N', help: 'only the first N (default: all)' }, ...reach },
    run: withClient(redriveItems)
  },
  'queue discard': {
    positionals: ['NS', 'NAME', 'ITEM'],
    summary: 'remove a dead letter, by its number',
    options: reach,
    run: withClient(discardItem)
  },
  'queue peek': {
    positionals: ['NS', 'NAME'],
    summary: 'list the ready items of a queue in the order in which they would be taken',
    options: {
      limit: { type: 'string', value: 'N', least: 1, help: 'at most N items (default: all)' },
      dead: { type: 'boolean', help: 'list dead letters instead' },
      ...reach
    },
    run: withClient(peekItems)
  },
  'queue length': {
    positionals: ['NS', 'NAME'],
    summary: 'print how many items of a queue are ready, taken, dead and delayed',
    options: reach,
    run: withClient(queueLength)
  },
  'queue list': {
    positionals: ['NS', 'NAME', 'STATE'],
    summary: 'list the items that are ready, delayed, taken, dead or done, with their errors and holders',
    options: {
      limit: { type: 'string', value: 'N', least: 1, help: 'at most N items (default: all)' },
      after: { type: 'string', value: 'N', help: 'only items with a higher number' },
      newest: { type: 'boolean', help: 'for done: begin with the item that has finished last' },
      ...reach
    },
    run: withClient(listItems)
  },
  ...resultCommands,
  'queue pause': {
    positionals: ['NS', 'NAME'],
    summary: 'hand out no more items; pushes and acknowledgements go on',
    options: reach,
    run: withClient(switchQueue('pause'))
  },
  'queue resume': {
    positionals: ['NS', 'NAME'],
    summary: 'end the pause of a queue',
    options: reach,
    run: withClient(switchQueue('resume'))
  },
  'queue limits': {
    positionals: ['NS', 'NAME'],
    summary: 'print or change the limits for all consumers of a queue together',
    options: {
      ...CONSUMER_LIMITS.map(({ isDuration, default: fallback }, name) => ({
        type: 'string' as const,
        value: isDuration === true ? 'MS' : 'N',
        help: `${LIMIT_HELP[name]} (${fallback === 0 ? '0: no limit' : `default ${fallback}`})`
      })),
      unset: { type: 'string', value: 'NAME', multiple: true, help: 'remove one of these three, such as rate (repeatable)' },
      ...reach
    },
    run: withClient(limitQueue)
  },
  'queue remove': {
    positionals: ['NS', 'NAME'],
    summary: 'remove an item that is ready or delayed (exit code 1 if there is none)',
    options: { ...ITEM_FLAGS, ...LISTED, done: { type: 'boolean', help: 'remove a finished item with its result instead' }, ...reach },
    run: withClient(removeItem)
  },
  'queue promote': {
    positionals: ['NS', 'NAME'],
    summary: 'end the delay of an item, or of all; items with a key keep their order (exit code 1 if the item has no delay)',
    options: { ...ITEM_FLAGS, ...LISTED, all: { type: 'boolean', help: 'or all delayed items' }, ...reach },
    run: withClient(promoteItems)
  },
  'queue purge': {
    positionals: ['NS', 'NAME'],
    summary: 'delete all items that are ready or delayed',
    options: {
      state: { type: 'string', value: 'STATE', multiple: true, help: 'instead: ready, delayed, taken, dead or done (repeatable)' },
      ...reach
    },
    run: withClient(purgeItems)
  },
  'queue delete': {
    positionals: ['NS', 'NAME'],
    summary: 'delete a queue with its items, ids, settings and limits',
    options: reach,
    run: withClient(deleteQueue)
  }
} as const satisfies Record<string, Command>
