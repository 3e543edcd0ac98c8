import { systemClock } from '../../base/async/clock.js'
import { TaskLimit } from '../../scheduling/task-limit.js'
import { shell } from '../../base/shell.js'
import { NotAuthorizedError } from '../../errors.js'
import { lockState } from '../../recipes/lock/lock-state.js'
import { listNames, NAMES_PER_PAGE } from '../../recipes/shared/list-names.js'
import { durationText } from '../../base/duration-text.js'
import { nodeNames } from '../node-names.js'
import { printLines, table, toJson } from '../output.js'
import { reach } from '../shared-options.js'
import { UsageError } from '../usage-error.js'
import { withClient } from '../with-client.js'
import type { KeyValue } from '../../recipes/key-value.js'
import type { QueueCounts } from '../../recipes/queue/queue.js'
import type { Recipes } from '../../recipes/recipes.js'
import type { Command, DataContext, Parsed } from '../command.js'
import type { MemberSource } from '../node-names.js'

type Client = KeyValue & Pick<Recipes, 'queue'> & MemberSource

/** Describes the list of one kind of recipe. `read` returns undefined for a name that is no longer in use. */
interface Listing<Entry> {
  readonly kind: 'queue' | 'lock'
  readonly heads: readonly string[]
  readonly read: (
    client: Client, name: string, signal: AbortSignal, nodeName: (peer: string | undefined) => Promise<string | undefined>
  ) => Promise<Entry | undefined>
  readonly cells: (entry: Entry) => Array<string | number>
  /** Returns a line for standard error if the entry needs attention. */
  readonly warning?: (entry: Entry) => string | undefined
  /** Returns a last line for standard error. */
  readonly advice?: (entries: readonly Entry[], namespace: string) => string | undefined
}

const MAX_LIMIT = 10_000
/** Number of names whose state is read at the same time. */
const AT_ONCE = 16

/** Makes a command that prints one page of a list. */
const listing = <Entry> ({ kind, heads, read, cells, warning, advice }: Listing<Entry>) => async (
  client: Client, parsed: Parsed, { signal, output, json }: DataContext
): Promise<number> => {
  const limit = parsed.number('limit') ?? NAMES_PER_PAGE
  if (!Number.isInteger(limit) || limit > MAX_LIMIT) {
    throw new UsageError(`--limit must be a whole number up to ${MAX_LIMIT}, got ${limit}`, parsed.command)
  }
  // The additional name shows whether there is another page.
  const names = await listNames(client, kind, { after: parsed.text('after'), limit: limit + 1, signal }).catch((cause: unknown) => {
    if (!(cause instanceof NotAuthorizedError)) throw cause
    throw new NotAuthorizedError(`${cause.message}. A list of ${kind}s needs the right to read all of them`, { cause })
  })
  const next = names.length > limit ? names[limit - 1] : undefined
  const turns = new TaskLimit(AT_ONCE)
  let nodes: ReturnType<typeof nodeNames> | undefined
  const nodeName = async (peer: string | undefined): Promise<string | undefined> => (await (nodes ??= nodeNames(client, signal))).get(peer)
  const found = await Promise.all(names.slice(0, limit).map(async name =>
    await turns.run(async () => await read(client, name, signal, nodeName))))
  const entries = found.filter(entry => entry !== undefined)
  if (json) output.out(toJson({ [`${kind}s`]: entries, next }))
  else if (entries.length > 0) printLines(output, table([heads, ...entries.map(entry => cells(entry).map(String))]))
  const notes = [...entries.map(entry => warning?.(entry)), advice?.(entries, parsed.positionals[0])]
  if (!json) for (const line of notes) if (line !== undefined) output.err(line)
  if (!json && next !== undefined) output.err(`There are more ${kind}s: ` + shell`go on with --after=${next}`, { isResult: true })
  return 0
}

export function queueWarning (name: string, { unattendedFor, heldKeys }: QueueCounts): string | undefined {
  const unattended = unattendedFor === undefined
    ? []
    : [`The queue ${name} is unattended: nobody has taken its ready items for ${Math.round(unattendedFor / 1_000)} s. Start a consumer`]
  const held = heldKeys === undefined
    ? []
    : [`Dead letters hold ${heldKeys} of the keys of queue ${name}, so later items with those keys wait. Retry or discard them`]
  return [...unattended, ...held].join('. ') || undefined
}

export const listQueues = listing({
  kind: 'queue',
  heads: ['NAME', 'READY', 'DELAYED', 'TAKEN', 'DEAD', 'STATE'],
  read: async (client, name, signal) => ({ name, ...await client.queue(name).counts({ signal }) }),
  cells: ({ name, ready, delayed, taken, dead, paused }) => [name, ready, delayed, taken, dead, paused ? 'paused' : 'active'],
  warning: counts => queueWarning(counts.name, counts)
})

/** The list says how to free a lock if one is held for more ms than this. */
const LONG_HOLD_MS = 60_000

const heldFor = (since: string | undefined): number => since === undefined ? 0 : systemClock.wall() - Date.parse(since)

export const listLocks = listing({
  kind: 'lock',
  heads: ['NAME', 'HOLDER', 'TOKEN', 'LEASE', 'LEFT', 'HELD FOR', 'WAITING', 'NODE'],
  read: async (client, name, signal, nodeName) => {
    const { holder, heldSince, waiting } = await lockState(client, name, signal, 0)
    return holder === undefined ? undefined : { name, holder, heldSince, waiting, nodeName: await nodeName(holder.by) }
  },
  cells: ({ name, holder: { by = '', token, lease, remaining }, heldSince, waiting, nodeName = '' }) => [
    name, by, token, lease, remaining === undefined ? '' : `${Math.ceil(remaining / 1_000)} s`,
    heldSince === undefined ? '' : durationText(heldFor(heldSince)), waiting, nodeName
  ],
  advice: (locks, namespace) => locks.some(({ heldSince }) => heldFor(heldSince) > LONG_HOLD_MS)
    ? shell`To free a lock, stop its holder, or run "raftmesh lease revoke ${namespace} LEASE". That does not stop the holder: it may ` +
      'go on working beside the next one, unless its writes check the token'
    : undefined
})

const options = {
  limit: { type: 'string', value: 'N', least: 1, help: `at most N names (default ${NAMES_PER_PAGE})` },
  after: { type: 'string', value: 'NAME', help: 'only those after this name, which is the last one of the previous page' },
  ...reach
} as const

export const queueListCommands = {
  'queue ls': { positionals: ['NS'], summary: 'list queues with the numbers of their items', options, run: withClient(listQueues) }
} as const satisfies Record<string, Command>

export const lockListCommands = {
  'lock ls': { positionals: ['NS'], summary: 'list the locks that are held, with their holders', options, run: withClient(listLocks) }
} as const satisfies Record<string, Command>
