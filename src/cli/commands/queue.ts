import { NOT_FOUND, runCommand } from '../child.js'
import { valueOrInput } from '../input-file.js'
import { printLines, table, textField, toJson } from '../output.js'
import { LinkedSignal } from '../../base/async/signals.js'
import { parseNumber } from '../../base/values.js'
import { reach } from '../shared-options.js'
import { withClient } from '../with-client.js'
import type { QueueItem } from '../../recipes/queue/queue.js'
import type { Recipes } from '../../recipes/recipes.js'
import type { Command, Parsed } from '../command.js'
import type { Output } from '../output.js'

interface Context { readonly signal: AbortSignal, readonly output: Output, readonly json: boolean }

async function pushItem (
  client: Recipes, { positionals: [, name = '', value = ''], ...parsed }: Parsed, { signal, output, json }: Context
): Promise<number> {
  const pushed = await client.queue(name).push(await valueOrInput(value), { id: parsed.text('id'), signal })
  output.out(json ? toJson(pushed) : pushed.fresh ? `item ${pushed.sequence}` : `item ${pushed.sequence}, which was there before`)
  return 0
}

export async function peekItems (
  client: Recipes, { positionals: [, name = ''], ...parsed }: Parsed, { signal, output, json }: Context
): Promise<number> {
  const options = { limit: parsed.number('limit'), signal }
  const queue = client.queue(name)
  const items = parsed.flag('dead') ? await queue.deadLetters.list(options) : await queue.peek(options)
  if (json) output.out(toJson(items.map(({ value, ...item }) => ({ ...item, ...textField('value', value) }))))
  else if (items.length > 0) printLines(output, table([
    ['ITEM', 'ID', 'ATTEMPTS', 'VALUE'],
    ...items.map(({ sequence, id, attempts, value }) => [String(sequence), id ?? '', String(attempts), Buffer.from(value).toString()])
  ]))
  return 0
}

async function queueLength (
  client: Recipes, { positionals: [, name = ''] }: Parsed, { signal, output, json }: Context
): Promise<number> {
  const length = await client.queue(name).length({ signal })
  output.out(json ? toJson(length) : `${length.ready} ready, ${length.taken} taken, ${length.dead} dead`)
  return 0
}

/** Returns dead letters to their places in the queue. */
export async function redriveItems (
  client: Recipes, { positionals: [, name = ''], ...parsed }: Parsed, { signal, output, json }: Context
): Promise<number> {
  const redriven = await client.queue(name).deadLetters.redrive({ limit: parsed.number('limit'), signal })
  output.out(json ? toJson({ redriven }) : `${redriven} dead letter${redriven === 1 ? '' : 's'} redriven`)
  return 0
}

export async function discardItem (
  client: Recipes, { positionals: [, name = '', item = ''] }: Parsed, { signal, output, json }: Context
): Promise<number> {
  const removed = await client.queue(name).deadLetters.remove([parseNumber(item) ?? NaN], { signal })
  if (json) output.out(toJson({ removed }))
  else if (removed === 1) output.out(`item ${item} removed`)
  else output.err(`queue ${name} has no dead letter ${item}`)
  return removed === 1 ? 0 : 1
}

/**
 * Runs a command for each item, with its value as standard input. The item is acknowledged if the command ends with 0. After a stop signal,
 * no more items are taken, and current commands continue to their end.
 */
export async function runWorker (
  client: Recipes, { positionals: [, name = ''], rest, ...parsed }: Parsed, { signal, output }: Context
): Promise<number> {
  const missing = new AbortController()
  using stopped = new LinkedSignal([signal, missing.signal])
  output.err(`raftmesh: working on queue ${name}`)
  await client.queue(name).consume(async item => {
    let there = true
    const code = await runFor(name, item, { command: rest, output, onMissing: () => { there = false } })
    if (code === 0) return
    // A missing command is not the item's fault. Continuing would turn all items into dead letters.
    if (!there) {
      missing.abort()
      await item.release({ untried: true })
    } else output.err(`raftmesh: item ${item.sequence}, attempt ${item.attempts}: the command ended with ${code}`)
    throw new Error(`the command ended with ${code}`)
  }, {
    concurrency: parsed.number('concurrency'), visibility: parsed.number('visibility'),
    backoff: parsed.number('backoff'), signal: stopped.signal
  })
  return missing.signal.aborted ? NOT_FOUND : 0
}

interface Run { readonly command: readonly string[], readonly output: Output, readonly onMissing: () => void }

/** Runs the command for one item. Ends it if the item is lost, because another consumer may have it, but not because of a stop signal. */
async function runFor (queue: string, item: QueueItem, { command, output, onMissing }: Run): Promise<number> {
  const env = {
    RAFTMESH_QUEUE_NAME: queue,
    RAFTMESH_QUEUE_ITEM: String(item.sequence),
    // A variable cannot contain a zero byte. Undefined removes the variable that an outer worker may have set.
    RAFTMESH_QUEUE_ID: item.id?.includes('\0') === true ? undefined : item.id ?? '',
    RAFTMESH_QUEUE_ATTEMPTS: String(item.attempts),
    RAFTMESH_QUEUE_TOKEN: String(item.token)
  }
  return await runCommand(command, { env, input: item.value, until: [item.signal], output, onMissing })
}

export const queueCommands = {
  'queue push': {
    positionals: ['NS', 'NAME', 'VALUE'],
    summary: 'add an item to a queue (VALUE - reads standard input)',
    options: { id: { type: 'string', value: 'ID', help: 'id of the item: pushing the same id again adds nothing' }, ...reach },
    run: withClient(pushItem)
  },
  'queue work': {
    positionals: ['NS', 'NAME'],
    rest: 'CMD',
    summary: 'run a command for each item, with the value as its standard input; exit code 0 acknowledges the item',
    options: {
      concurrency: { type: 'string', value: 'N', help: 'maximum number of commands at a time (default 1)' },
      visibility: { type: 'string', value: 'MS', help: 'if raftmesh dies, others get its items after this many ms (default 30000)' },
      backoff: { type: 'string', value: 'MS', help: 'pause before a failed item is tried again, doubled for each attempt (default 1000)' },
      ...reach
    },
    run: withClient(runWorker)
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
    summary: 'list the next items of a queue without taking them',
    options: {
      limit: { type: 'string', value: 'N', least: 1, help: 'at most N items (default 10)' },
      dead: { type: 'boolean', help: 'list dead letters instead' },
      ...reach
    },
    run: withClient(peekItems)
  },
  'queue length': {
    positionals: ['NS', 'NAME'],
    summary: 'print how many items of a queue are ready, taken and dead',
    options: reach,
    run: withClient(queueLength)
  }
} as const satisfies Record<string, Command>
