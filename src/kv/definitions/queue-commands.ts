import { NEEDED_SETS } from '../../base/command-set.js'
import { isBytes } from '../../base/realms.js'
import { CLAIM_BYTES, MAX_LEASE_TTL, MIN_LEASE_TTL } from '../commands/kv-types.js'
import {
  ITEM_TABLES, MAX_FAILURE_MESSAGE, MAX_FAILURE_STACK, MAX_QUEUE_DELAY, MAX_WORKER_NAME, readTable, readName
} from '../commands/queue-codec.js'
import { QUEUE_DEAD, QUEUE_KEEP, QUEUE_LIMITS, QUEUE_SETTINGS } from '../commands/queue-options.js'
import { MAX_PROGRESS_BYTES, readResult, resultTakesSpace, writeResult } from '../commands/result-codec.js'
import { writeClaim } from '../commands/txn-codec.js'
import { isItemId, Queue } from '../rules/queue.js'
import { MAX_QUEUE_ITEMS, queueKeys } from '../rules/queue-rows.js'
import { take } from '../rules/queue-take.js'
import { endingLoad, ITEM_WORK, noLeases, ONE_ITEM, RANGE_WORK } from './definition.js'
import type { Work } from '../../scheduling/steps.js'
import type { Input } from '../commands/kv-bytes.js'
import type { CommandOf, KvResult, QueueCommand, View } from '../commands/kv-types.js'
import type { CommandDefinition, Load } from './definition.js'

type OwnFacts = 'set' | 'needsTime' | 'takesSpace' | 'obeysQuota' | 'grantsLease' | 'load' | 'checksFirst' | 'write' | 'read'

interface QueueDefinition<C> extends Pick<CommandDefinition<C>, OwnFacts> {
  /** Names what it uses besides the queue. */
  readonly uses?: CommandDefinition<C>['uses']
  /** Checks the fields. The queue recipe checks them too, but commands also come from other nodes. */
  readonly isValid: (command: C) => boolean
  readonly run: (queue: Queue, command: C) => Work<KvResult>
}

/** Adds what all commands of queues have in common. */
function ofQueue<C extends QueueCommand> ({ uses: usesMore, isValid, run, ...facts }: QueueDefinition<NoInfer<C>>): CommandDefinition<C> {
  return {
    ...facts,
    leases: noLeases,
    uses: (uses, command) => { uses.queue(command.queue); usesMore?.(uses, command) },
    run: (view, command, context) => {
      return isValid(command) ? run(new Queue(view, queueKeys(command.queue), context), command) : { ok: false, reason: 'malformed' }
    }
  }
}

/** The facts of a command that only moves or deletes what a queue has. */
const TIDIES = { needsTime: false, takesSpace: false, obeysQuota: false, grantsLease: false } as const
const ONE_RANGE: Load = { work: RANGE_WORK, priority: 'plain' }
const loadOfLimit = ({ limit }: { limit: number }): Load => ({ work: ITEM_WORK + Math.min(limit, RANGE_WORK), priority: 'plain' })

const PUSH = 16
const PUSH_ID = 17

/** Returns whether an encoded command is a single push. */
export const isPush = (bytes: Uint8Array): boolean => bytes[0] === PUSH || bytes[0] === PUSH_ID

const isNewQueue = ({ queue }: QueueCommand, view: View): boolean => view.rowMetadata(queueKeys(queue).counters) === undefined
const isCount = (count: number): boolean => count >= 1 && count <= MAX_QUEUE_ITEMS

function readAck (input: Input): CommandOf<'queue-ack'> {
  return { type: 'queue-ack', queue: readName(input), lease: input.number(), items: input.numbers() }
}

function readRelease (input: Input): CommandOf<'queue-release'> {
  return { type: 'queue-release', queue: readName(input), lease: input.number(), items: input.numbers() }
}

function readFail (input: Input): CommandOf<'queue-fail'> {
  return {
    type: 'queue-fail', queue: readName(input), lease: input.number(), sequence: input.number(), final: input.flag(),
    delay: input.number(), worker: input.text(MAX_WORKER_NAME), message: input.text(MAX_FAILURE_MESSAGE)
  }
}

function readAgedFail (input: Input): CommandOf<'queue-fail'> {
  return { ...readFail(input), stack: input.text(MAX_FAILURE_STACK), age: input.number() }
}

/** The commands of queues. Each has the queue's name after its tag. */
export const QUEUE_COMMANDS: { readonly [T in QueueCommand['type']]: CommandDefinition<CommandOf<T>> } = {
  'queue-push': ofQueue({
    needsTime: false, takesSpace: true, obeysQuota: true, grantsLease: false, checksFirst: true, load: ONE_ITEM,
    uses: (uses, { id, value }) => {
      if (id !== undefined) uses.itemId(id)
      uses.value(value)
    },
    write: (out, { queue, id, value }) =>
      (id === undefined ? out.byte(PUSH).text(queue) : out.byte(PUSH_ID).text(queue).bytes(id)).raw(value),
    read: {
      [PUSH]: input => ({ type: 'queue-push', queue: readName(input), value: input.rest() }),
      [PUSH_ID]: input => ({ type: 'queue-push', queue: readName(input), id: input.bytes(), value: input.rest() })
    },
    isValid: ({ id }) => id === undefined || isItemId(id),
    run: (queue, command) => queue.push(command)
  }),
  // A take needs the time, because it may have to obey a rate.
  'queue-take': ofQueue({
    needsTime: true, takesSpace: false, obeysQuota: false, grantsLease: true, load: loadOfLimit,
    write: (out, { queue, limit, visibility, taker }) => {
      out.byte(taker === undefined ? 18 : 31).text(queue).number(limit).number(visibility)
      return taker === undefined ? out : writeClaim(out, taker.claim).flag(taker.repeated).text(taker.worker)
    },
    read: {
      18: input => ({ type: 'queue-take', queue: readName(input), limit: input.number(), visibility: input.number() }),
      31: input => ({
        type: 'queue-take', queue: readName(input), limit: input.number(), visibility: input.number(),
        taker: { claim: input.raw(CLAIM_BYTES), repeated: input.flag(), worker: input.text(MAX_WORKER_NAME) }
      })
    },
    isValid: ({ limit, visibility }) => isCount(limit) && visibility >= MIN_LEASE_TTL && visibility <= MAX_LEASE_TTL,
    run: take
  }),
  'queue-ack': ofQueue({
    ...TIDIES, takesSpace: resultTakesSpace, load: ({ items }) => endingLoad(items.length),
    uses: (uses, { result }) => { if (isBytes(result)) uses.value(result) },
    write: (out, { queue, lease, items, result }) => {
      out.byte(result === undefined ? 19 : 32).text(queue).number(lease).numbers(items)
      return result === undefined ? out : writeResult(out, result)
    },
    read: { 19: readAck, 32: input => ({ ...readAck(input), result: readResult(input) }) },
    isValid: ({ items, result }) => result === undefined ? items.length <= MAX_QUEUE_ITEMS : items.length === 1,
    run: (queue, command) => queue.ack(command)
  }),
  'queue-keep': ofQueue({
    needsTime: false, takesSpace: false, obeysQuota: isNewQueue, grantsLease: false, load: ONE_ITEM,
    write: (out, command) => QUEUE_KEEP.write(out.byte(33).text(command.queue), command),
    read: { 33: input => ({ type: 'queue-keep', queue: readName(input), ...QUEUE_KEEP.read(input) }) },
    isValid: command => QUEUE_KEEP.allows(command),
    run: (queue, command) => queue.finished.configure(command)
  }),
  'queue-dead-rules': ofQueue({
    needsTime: false, takesSpace: false, obeysQuota: isNewQueue, grantsLease: false, load: ONE_ITEM,
    write: (out, command) => QUEUE_DEAD.write(out.byte(103).text(command.queue), command),
    read: { 103: input => ({ type: 'queue-dead-rules', queue: readName(input), ...QUEUE_DEAD.read(input) }) },
    isValid: command => QUEUE_DEAD.allows(command),
    run: (queue, command) => queue.configureDead(command)
  }),
  'queue-swap-keep': ofQueue({
    set: NEEDED_SETS.swappedKeeps, needsTime: false, takesSpace: false, obeysQuota: isNewQueue, grantsLease: false, load: ONE_ITEM,
    write: (out, { queue, setting, expected, changes }) =>
      QUEUE_KEEP.write(QUEUE_KEEP.write(out.byte(108).text(queue).flag(setting === 'keepDead'), expected), changes),
    read: {
      108: input => ({
        type: 'queue-swap-keep', queue: readName(input), setting: input.flag() ? 'keepDead' : 'keep',
        expected: QUEUE_KEEP.read(input), changes: QUEUE_KEEP.read(input)
      })
    },
    isValid: ({ changes }) => QUEUE_KEEP.allows(changes),
    run: (queue, command) => queue.swapKeep(command)
  }),
  'queue-promote': ofQueue({
    ...TIDIES, load: ONE_RANGE,
    write: (out, { queue, from, to }) => out.byte(104).text(queue).number(from).number(to),
    read: { 104: input => ({ type: 'queue-promote', queue: readName(input), from: input.number(), to: input.number() }) },
    isValid: ({ from, to }) => from < to,
    run: (queue, command) => queue.promoteRange(command)
  }),
  'queue-progress': ofQueue({
    needsTime: false, takesSpace: true, obeysQuota: true, grantsLease: false, load: ONE_ITEM,
    write: (out, { queue, lease, sequence, value }) => out.byte(34).text(queue).number(lease).number(sequence).raw(value),
    read: {
      34: input => ({
        type: 'queue-progress', queue: readName(input), lease: input.number(), sequence: input.number(), value: input.rest()
      })
    },
    isValid: ({ value }) => value.length <= MAX_PROGRESS_BYTES,
    run: (queue, command) => queue.finished.setProgress(command)
  }),
  'queue-prune': ofQueue({
    ...TIDIES, load: ONE_RANGE,
    write: (out, { queue, to }) => out.byte(35).text(queue).number(to),
    read: { 35: input => ({ type: 'queue-prune', queue: readName(input), to: input.number() }) },
    isValid: () => true,
    run: (queue, { to }) => queue.finished.purge(to)
  }),
  'queue-erase': ofQueue({
    ...TIDIES, load: ONE_ITEM,
    write: (out, { queue, sequence }) => out.byte(36).text(queue).number(sequence),
    read: { 36: input => ({ type: 'queue-erase', queue: readName(input), sequence: input.number() }) },
    isValid: () => true,
    run: (queue, { sequence }) => queue.finished.erase(sequence)
  }),
  'queue-release': ofQueue({
    ...TIDIES, needsTime: ({ delay = 0 }) => delay > 0, load: ({ items }) => endingLoad(items.length),
    write: (out, { queue, lease, items, untried, delay }) => {
      out.byte(delay !== undefined ? 106 : untried === true ? 24 : 20).text(queue).number(lease).numbers(items)
      return delay === undefined ? out : out.flag(untried === true).number(delay)
    },
    read: {
      20: readRelease,
      24: input => ({ ...readRelease(input), untried: true }),
      106: input => ({ ...readRelease(input), untried: input.flag(), delay: input.number() })
    },
    isValid: ({ items, delay = 0 }) => items.length <= MAX_QUEUE_ITEMS && delay <= MAX_QUEUE_DELAY,
    run: (queue, command) => queue.release(command)
  }),
  'queue-redrive': ofQueue({
    ...TIDIES, load: loadOfLimit,
    write: (out, { queue, limit }) => out.byte(21).text(queue).number(limit),
    read: { 21: input => ({ type: 'queue-redrive', queue: readName(input), limit: input.number() }) },
    isValid: ({ limit }) => isCount(limit),
    run: (queue, { limit }) => queue.redrive(queue.first(at => queue.keys.item('dead', at), 0, Number.MAX_SAFE_INTEGER, limit))
  }),
  'queue-configure': ofQueue({
    needsTime: false, takesSpace: false, obeysQuota: isNewQueue, grantsLease: false, load: ONE_ITEM,
    write: (out, command) => QUEUE_SETTINGS.write(out.byte(22).text(command.queue), command),
    read: { 22: input => ({ type: 'queue-configure', queue: readName(input), ...QUEUE_SETTINGS.read(input) }) },
    isValid: command => QUEUE_SETTINGS.allows(command),
    run: (queue, command) => queue.configure(command)
  }),
  'queue-discard': ofQueue({
    ...TIDIES, load: ONE_ITEM,
    write: (out, { queue, items }) => out.byte(23).text(queue).numbers(items),
    read: { 23: input => ({ type: 'queue-discard', queue: readName(input), items: input.numbers() }) },
    isValid: ({ items }) => isCount(items.length),
    run: (queue, { items }) => queue.discard(items)
  }),
  'queue-fail': ofQueue({
    ...TIDIES, needsTime: ({ delay }) => delay > 0, load: endingLoad(1),
    write: (out, { queue, lease, sequence, final, delay, worker, message, stack, age, interrupted }) => {
      const code = interrupted === true ? 105 : age !== undefined ? 38 : stack === undefined ? 25 : 37
      out.byte(code).text(queue).number(lease).number(sequence).flag(final).number(delay)
      out.text(worker).text(message)
      if (age !== undefined || interrupted === true) return out.text(stack ?? '').number(age ?? 0)
      return stack === undefined ? out : out.text(stack)
    },
    read: {
      25: readFail,
      37: input => ({ ...readFail(input), stack: input.text(MAX_FAILURE_STACK) }),
      38: readAgedFail,
      105: input => ({ ...readAgedFail(input), interrupted: true })
    },
    isValid: ({ delay }) => delay <= MAX_QUEUE_DELAY,
    run: (queue, command) => queue.settle(command.lease, [command.sequence], command)
  }),
  'queue-limit': ofQueue({
    needsTime: false, takesSpace: false, obeysQuota: isNewQueue, grantsLease: false, load: ONE_ITEM,
    write: (out, command) => QUEUE_LIMITS.write(out.byte(26).text(command.queue), command),
    read: { 26: input => ({ type: 'queue-limit', queue: readName(input), ...QUEUE_LIMITS.read(input) }) },
    isValid: command => QUEUE_LIMITS.allows(command),
    run: (queue, command) => queue.limit(command)
  }),
  'queue-purge': ofQueue({
    ...TIDIES, load: ONE_RANGE,
    write: (out, { queue, table, from, to }) => out.byte(27).text(queue).byte(ITEM_TABLES.indexOf(table)).number(from).number(to),
    read: {
      27: input => ({ type: 'queue-purge', queue: readName(input), table: readTable(input), from: input.number(), to: input.number() })
    },
    isValid: ({ from, to }) => from <= to,
    run: (queue, command) => queue.purge(command)
  }),
  'queue-delete': ofQueue({
    ...TIDIES, load: ONE_RANGE,
    write: (out, { queue, to }) => out.byte(28).text(queue).number(to),
    read: { 28: input => ({ type: 'queue-delete', queue: readName(input), to: input.number() }) },
    isValid: () => true,
    run: (queue, { to }) => queue.dissolve(to)
  }),
  'queue-remove': ofQueue({
    ...TIDIES, load: ONE_ITEM,
    write: (out, { queue, items }) => out.byte(29).text(queue).numbers(items),
    read: { 29: input => ({ type: 'queue-remove', queue: readName(input), items: input.numbers() }) },
    isValid: ({ items }) => isCount(items.length),
    run: (queue, { items }) => queue.withdraw(items)
  }),
  'queue-retry': ofQueue({
    ...TIDIES, load: ONE_ITEM,
    write: (out, { queue, items }) => out.byte(30).text(queue).numbers(items),
    read: { 30: input => ({ type: 'queue-retry', queue: readName(input), items: input.numbers() }) },
    isValid: ({ items }) => isCount(items.length),
    run: (queue, { items }) => queue.redrive(queue.existing('dead', items))
  })
}
