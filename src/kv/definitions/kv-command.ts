import { andThen, finishSteps } from '../../scheduling/steps.js'
import { varintSize, writeVarint } from '../../base/varint.js'
import { allocateShared } from '../../base/bytes.js'
import { isBundle } from '../commands/bundle.js'
import { Input, KvCommandError, Output, Refused } from '../commands/kv-bytes.js'
import { MAX_OWNER_BYTES, MAX_SESSION_SECRET, MAX_TIME } from '../commands/kv-types.js'
import { readLease } from '../commands/txn-codec.js'
import { runStamped } from '../rules/clock.js'
import { runMetered } from '../rules/quota.js'
import { runSession } from '../rules/sessions.js'
import { factOf, noLeases, ONE_ITEM, readersByTag } from './definition.js'
import { DELETE, KEY_COMMANDS, PUT, PUT_LEASED } from './key-commands.js'
import { encodeKvRefused, encodeKvResult } from './kv-result.js'
import { QUEUE_COMMANDS } from './queue-commands.js'
import { advancesClock, UPKEEP_COMMANDS } from './upkeep-commands.js'
import type { Work } from '../../scheduling/steps.js'
import type { CommandContext, CommandOf, KvCommand, KvResult, View } from '../commands/kv-types.js'
import type { CommandDefinition, Load, Uses, WrapperDefinition } from './definition.js'

export { KvCommandError, Refused } from '../commands/kv-bytes.js'
export type { KvCommand, KvOp } from '../commands/kv-types.js'

type Wrapper = Extract<KvCommand, { command: Uint8Array }>
type Definition<C> = [C] extends [Wrapper] ? WrapperDefinition<C> : CommandDefinition<C, KvCommand>

const SESSION = 9
const OWNED = 11
const STAMPED = 15
const NO_SECRET = new Uint8Array(0)

/** Size from which on the command inside another one stays decoded, in bytes. Each fact would otherwise decode it again. */
const KEPT_INNER_BYTES = 4_096
const decodedInner = new WeakMap<Wrapper, KvCommand>()

/**
 * Returns the command inside another one.
 *
 * @throws KvCommandError
 */
export function innerOf (wrapper: Wrapper): KvCommand {
  if (wrapper.command.length < KEPT_INNER_BYTES) return decodeKvCommand(wrapper.command)
  const inner = decodedInner.get(wrapper) ?? decodeKvCommand(wrapper.command)
  decodedInner.set(wrapper, inner)
  return inner
}

/** The facts that a command takes over from the one inside it. */
const AS_INNER = {
  set: (wrapper: Wrapper) => neededSet(innerOf(wrapper)),
  needsTime: (wrapper: Wrapper) => !isPlainWrite(wrapper.command) && needsTime(innerOf(wrapper)),
  takesSpace: (wrapper: Wrapper) => takesSpace(innerOf(wrapper))
}

/** All commands of the KV machine. Tag 12 is a bundle of them: see bundle.ts. */
const COMMANDS: { readonly [T in KvCommand['type']]: Definition<CommandOf<T>> } = {
  ...KEY_COMMANDS,
  ...QUEUE_COMMANDS,
  ...UPKEEP_COMMANDS,
  session: {
    ...AS_INNER,
    load: (session, byteWork) => loadOfDecoded(innerOf(session), byteWork),
    grantsLease: session => grantsLease(innerOf(session)), leases: session => leasesOf(innerOf(session)),
    uses: (uses, { command }) => { uses.inner(command) },
    write: (out, { lease, sequence, acknowledged, secret = NO_SECRET, command }) => {
      return out.byte(SESSION).number(lease).number(sequence).number(acknowledged).bytes(secret).raw(command)
    },
    read: { [SESSION]: readSession },
    runInner: (view, session, context) => {
      const running = runSession(view, session, inner => startCommand(view, inner, context))
      return andThen(running, answer => typeof answer === 'string' ? encodeKvRefused(answer) : answer)
    }
  },
  owned: {
    ...AS_INNER, grantsLease: false, leases: noLeases, load: ONE_ITEM,
    uses: uses => { uses.leader('grant leases for another peer', 'add the owner of a lease to a command: send the command without it') },
    write: (out, { owner, command }) => out.byte(OWNED).text(owner).raw(command),
    read: { [OWNED]: readOwned },
    runInner: (view, { owner, command }, context) => startCommand(view, command, { ...context, owner })
  },
  stamped: {
    ...AS_INNER, needsTime: false, grantsLease: false, leases: noLeases, load: ONE_ITEM, uses: advancesClock,
    write: (out, { stamp, command }) => out.byte(STAMPED).number(stamp.now).number(stamp.wall).number(stamp.term).raw(command),
    read: { [STAMPED]: readStamped },
    runInner: (view, { stamp, command }, context) => runStamped(view, stamp, context, timed => startCommand(view, command, timed))
  }
}

const READERS = readersByTag<KvCommand>(Object.values(COMMANDS))

function definitionOf ({ type }: KvCommand): CommandDefinition<KvCommand> | WrapperDefinition<KvCommand> {
  // A put is the most frequent command, and a fixed name is found faster.
  return (type === 'put' ? COMMANDS.put : COMMANDS[type]) as CommandDefinition<KvCommand> | WrapperDefinition<KvCommand>
}

// definition.ts explains these facts. Each lookup throws KvCommandError if the command contains one that cannot be decoded.
export const neededSet = (command: KvCommand): number => factOf(definitionOf(command).set ?? 1, command)
export const needsTime = (command: KvCommand): boolean => factOf(definitionOf(command).needsTime, command)
export const takesSpace = (command: KvCommand): boolean => factOf(definitionOf(command).takesSpace, command)
export const grantsLease = (command: KvCommand): boolean => factOf(definitionOf(command).grantsLease, command)
export const leasesOf = (command: KvCommand): readonly number[] => definitionOf(command).leases(command)
export function tellUses (uses: Uses, command: KvCommand): void { definitionOf(command).uses(uses, command) }
export function loadOfDecoded (command: KvCommand, byteWork: number): Load {
  const { load } = definitionOf(command)
  return typeof load === 'function' ? load(command, byteWork) : load
}

/** Names a command in the error about members that lack its command set. */
export function featureOf (command: KvCommand): string {
  if ('command' in command) return featureOf(innerOf(command))
  return command.type === 'txn' ? 'An operation of this write' : `The command "${command.type}"`
}

/** Returns whether an encoded command is a put without a ttl, or a delete. */
export const isPlainWrite = (bytes: Uint8Array): boolean => bytes[0] === PUT || bytes[0] === DELETE || bytes[0] === PUT_LEASED

const UPKEEP_TAGS = new Set((['revoke', 'tick', 'date-tick', 'shared-tick', 'compact', 'quota-count'] as const).flatMap(type => {
  return Object.keys(COMMANDS[type].read).map(Number)
}))

/** Returns whether an encoded command is of a kind that a leader also appends without any caller, such as the expiry of a lease. */
export function isUpkeep (bytes: Uint8Array): boolean {
  let at = 0
  // A stamp has three numbers, and the last byte of each is below 0x80.
  if (bytes[0] === STAMPED) for (let ends = 0; ends < 4 && at < bytes.length; at++) if (bytes[at] < 0x80) ends++
  return UPKEEP_TAGS.has(bytes[at])
}

export function encodeKvCommand (command: KvCommand): Uint8Array {
  if (command.type === 'put' && (command.lease ?? 0) === 0 && command.ttl === undefined) return encodePut(command.key, command.value)
  // Pushes come in bursts, and are copied into a bundle like puts.
  return definitionOf(command).write(new Output(), command).finish(command.type === 'queue-push' ? allocateShared : undefined)
}

/**
 * Encodes a put without a lease. This is the most frequent command, and an `Output` would be slower. The result may share its buffer,
 * because it is mostly copied into a bundle at once.
 */
function encodePut (key: Uint8Array, value: Uint8Array): Uint8Array {
  const out = allocateShared(1 + varintSize(key.length) + key.length + value.length)
  out[0] = PUT
  const start = writeVarint(out, 1, key.length)
  out.set(key, start)
  out.set(value, start + key.length)
  return out
}

const malformed = (what: string): KvCommandError => new KvCommandError(`malformed command: ${what}`, Refused.malformed)

/**
 * Decodes a command. Keys and values in it are views of `bytes`.
 *
 * @param maxItems - longest list to accept. Only for commands that are not in the log yet: all members must read a command in the log the
 *   same way, whatever their options.
 * @throws KvCommandError if the command is not valid
 * @throws TooManyItemsError if a list is longer than `maxItems`
 */
export function decodeKvCommand (bytes: Uint8Array, maxItems?: number): KvCommand {
  const input = new Input(bytes, malformed, maxItems)
  const read = READERS[input.byte()]
  if (read === undefined) {
    if (isBundle(bytes)) throw malformed('a bundle is damaged, or within another command')
    throw new KvCommandError(`this version does not know command ${bytes[0]}`, Refused.unknownCommand)
  }
  const command = read(input)
  input.end()
  return command
}

/**
 * Runs an encoded command and returns its encoded result. Changes of the view last in any case: a refused command has made none, but its
 * session remembers the refusal.
 *
 * Throws only what the view throws, and ProtocolVersionError at a `require` of a newer version. Invalid bytes are a refusal.
 */
export function startCommand (view: View, bytes: Uint8Array, context: CommandContext): Work<Uint8Array> {
  let command: KvCommand
  try {
    command = decodeKvCommand(bytes)
  } catch (error) {
    if (error instanceof KvCommandError) return encodeKvRefused(error.reason)
    throw error
  }
  const definition = definitionOf(command)
  if (definition.runInner !== undefined) return definition.runInner(view, command, context)
  const before = view.writes
  const running = (view.hasQuota ? runWithQuota : runRule)(view, definition, command, context)
  return andThen(running, result => encodeKvResult(view.writes === before && result.ok ? { ...result, revision: view.revision } : result))
}

/** Like {@link startCommand}, without pauses. */
export function runEncoded (view: View, bytes: Uint8Array, context: CommandContext): Uint8Array {
  return finishSteps(startCommand(view, bytes, context))
}

type Rule = CommandDefinition<KvCommand>

function runWithQuota (view: View, rule: Rule, command: KvCommand, context: CommandContext): Work<KvResult> {
  const { obeysQuota } = rule
  const isLimited = typeof obeysQuota === 'function' ? obeysQuota(command, view) : obeysQuota
  return runMetered(view, isLimited, context, metered => runRule(metered, rule, command, context))
}

function runRule (view: View, { checksFirst, run }: Rule, command: KvCommand, context: CommandContext): Work<KvResult> {
  return checksFirst === true ? run(view, command, context) : view.attempt(() => run(view, command, context))
}

function readSession (input: Input): CommandOf<'session'> {
  const [lease, sequence, acknowledged] = [readLease(input), input.number(), input.number()]
  if (acknowledged > sequence) throw malformed('a session confirms the result of a command that it only sends now')
  const secret = input.bytes()
  if (secret.length > MAX_SESSION_SECRET) throw malformed(`a secret has ${secret.length} bytes, more than ${MAX_SESSION_SECRET}`)
  const command = input.rest()
  if (command.length === 0 || command[0] === SESSION || command[0] === OWNED || command[0] === STAMPED) {
    throw malformed('a session has no command, or one that a session cannot run')
  }
  return { type: 'session', lease, sequence, acknowledged, ...(secret.length === 0 ? {} : { secret }), command }
}

function readOwned (input: Input): CommandOf<'owned'> {
  const owner = input.text(MAX_OWNER_BYTES)
  const command = input.rest()
  if (owner === '' || command.length === 0 || command[0] === OWNED || command[0] === STAMPED) {
    throw malformed('an owned command has no owner or no command, or two owners')
  }
  return { type: 'owned', owner, command }
}

function readStamped (input: Input): CommandOf<'stamped'> {
  const stamp = { now: input.number(), wall: input.number(), term: input.number() }
  const command = input.rest()
  if (stamp.now >= MAX_TIME) throw malformed(`a stamp has the time ${stamp.now}`)
  if (command.length === 0 || command[0] === STAMPED) throw malformed('a stamped command has no command, or two stamps')
  return { type: 'stamped', stamp, command }
}
