import { InvalidArgumentError, LeaseNotFoundError } from '../../errors.js'
import { checkOptions } from '../../base/arguments.js'
import { forCaller } from '../../base/caller-stack.js'
import { isBytes, isPromise } from '../../base/realms.js'
import { neededVersion } from '../../base/machine-version.js'
import { unshared } from '../../base/bytes.js'
import { copyCommands } from '../../wire/command/single-use.js'
import { decodeBundle, encodeBundle, MAX_BUNDLE_BYTES, MAX_BUNDLE_COMMANDS } from '../../kv/commands/bundle.js'
import { checkApplied } from '../../machine/machine-bytes.js'
import { givenUpError, resultsIn, unreadableResult } from '../protocol/kv-results.js'
import { withRefused } from '../protocol/refused-items.js'
import { OutgoingWrite } from '../protocol/outgoing-write.js'
import { PendingCommand } from '../protocol/pending-write.js'
import { loadOfCommand, loadOfMachineCommand } from '../protocol/write-load.js'
import { Backlog } from './backlog.js'
import type { BacklogContext } from './backlog.js'
import type { WindowLimits } from '../../scheduling/work-window.js'
import type { Proposed } from '../protocol/proposed.js'
import type { CommandSource, ProposeOptions } from './handle-context.js'

interface Write extends Pick<ProposeOptions, 'clusterId' | 'claims' | 'signal'> {
  readonly what: string
  command: Uint8Array
  /** Set while the write is in a request that does not end with its signal. */
  withdraw?: () => boolean | Promise<boolean>
}

/** Sends a command, or a bundle of them. `kv`: it is one for the key-value store. */
export type SendWrite = (what: string, command: Uint8Array, kv: boolean, options: ProposeOptions) => Promise<Proposed>

export interface GatheredWritesInit extends BacklogContext {
  readonly sendWrite: SendWrite
  /** Replaces `OutgoingWrite.withdraw`, if another process sends the writes. */
  readonly withdraw?: (outgoing: OutgoingWrite, position: number | undefined) => Promise<boolean>
  /** Called with each new bundle before it is sent. */
  readonly onBundle?: (bundle: Uint8Array) => void
  /** See `CommandPort.slowPathBytes`. Other namespaces cannot pass a bundle that has begun to leave. */
  readonly slowPathBytes?: () => number
}

/** The most bytes that a bundle adds to a command. */
const LENGTH_BYTES = 4
/** A bundle may have this size on the slowest path. */
const SMALL_BUNDLE_BYTES = 16 << 10
const PLAIN: ProposeOptions = {}
/** Unanswered writes of a handle. The largest window has fewer requests than a member accepts from one peer. */
const WINDOW: WindowLimits = { least: 512, first: 4_096, most: 49_152, delayMs: 200 }

function boundTo (options: ProposeOptions, clusterId: Write['clusterId'], claims: Write['claims']): ProposeOptions {
  return clusterId === undefined && claims === undefined ? options : { ...options, clusterId, claims }
}

/** A program does not see whether its command was repeated. */
function forProgram (done: Proposed): Proposed {
  checkApplied(done.result)
  return done.isRecorded === true ? { index: done.index, result: done.result, refused: [] } : done
}

/**
 * Sends the writes of a turn as one bundle: one request, one log entry and one response. Each write has a result or an error of its own.
 * Writes with different options do not share a bundle. Commands marked with `singleUse` are freed once a bundle has copied them.
 */
export class GatheredWrites {
  readonly #backlog: Backlog<Write, ProposeOptions, Proposed>
  #machineCommands: Backlog<Uint8Array, ProposeOptions, Proposed> | undefined
  /** Number of writes that had to travel alone or last. */
  #alone = 0
  /** Changes after a write that must be the last of its bundle. */
  #round = ''
  /** The option `clusterId` of the last write that had it. */
  #lastClusterId: string | undefined

  constructor (private readonly init: GatheredWritesInit) {
    this.#backlog = new Backlog(init, {
      window: WINDOW,
      maxCalls: MAX_BUNDLE_COMMANDS,
      mayGrowTo: bytes => bytes <= SMALL_BUNDLE_BYTES || bytes <= Math.min(MAX_BUNDLE_BYTES, init.slowPathBytes?.() ?? Infinity),
      send: (writes, options) => this.#sendTogether(writes, options),
      givenUp: ({ what }, reason) => givenUpError(`${what} in ${init.namespace}`, reason),
      withdraw: write => write.withdraw?.() ?? false
    })
  }

  propose (what: string, command: Uint8Array, options: ProposeOptions = PLAIN, source?: CommandSource): Promise<Proposed> {
    this.init.engine?.noteCall()
    const load = loadOfCommand(new PendingCommand(command, source))
    const { signal, timeoutMs, attemptMs, forward, peer, last, clusterId, claims, absorbed } = options
    // A bundle can be for one group only.
    const alone = options.alone === true || (clusterId !== undefined && clusterId !== (this.#lastClusterId ?? clusterId))
    this.#lastClusterId = clusterId ?? this.#lastClusterId
    const round = load.priority === 'cron' ? 'cron' : this.#round
    if (last === true) this.#round = `round ${++this.#alone}`
    const isPlain = timeoutMs === undefined && attemptMs === undefined && forward === undefined && peer === undefined &&
      absorbed === undefined
    const kind = isPlain ? round : `${round} ${timeoutMs} ${attemptMs} ${forward} ${String(peer)} ${absorbed}`
    return this.#backlog.call({ what, command, clusterId, claims, signal }, {
      kind: alone ? `alone ${++this.#alone}` : kind,
      options: isPlain ? PLAIN : { timeoutMs, attemptMs, forward, peer, absorbed },
      size: command.byteLength + LENGTH_BYTES,
      load,
      signal
    })
  }

  /** Sends a command for a program's own state machine. It shares no bundle, because it sees the index of its entry. */
  apply (command: Uint8Array, options: ProposeOptions = {}): Promise<Proposed> {
    this.init.engine?.noteCall()
    this.#machineCommands ??= new Backlog(this.init, {
      window: WINDOW,
      maxCalls: 1,
      send: async ([one], limits) => [forProgram(await this.init.sendWrite('apply', one, false, limits))]
    })
    const limits = { ...options, needsVersion: neededVersion(options) }
    const load = loadOfMachineCommand(command)
    return this.#machineCommands.call(command, { options: limits, signal: options.signal, size: command.byteLength, load })
  }

  async #sendTogether (writes: readonly Write[], shared: ProposeOptions): Promise<ReadonlyArray<Proposed | Error>> {
    const options = writes.every(({ signal }) => signal === shared.signal) ? shared : this.#withdrawable(writes, shared)
    if (writes.length === 1) {
      const [{ what, command, clusterId, claims }] = writes
      return [await this.init.sendWrite(what, unshared(command), true, boundTo(options, clusterId, claims))]
    }
    const clusterId = writes.find(write => write.clusterId !== undefined)?.clusterId
    const claims = writes.some(write => write.claims !== undefined) ? writes.flatMap(write => write.claims ?? []) : undefined
    const bundle = copyCommands(writes.map(({ command }) => command), encodeBundle)
    try {
      return await this.#sendBundle(writes, bundle, boundTo(options, clusterId, claims))
    } catch (error) {
      if (clusterId === undefined || !(error instanceof LeaseNotFoundError)) throw error
      // The handle has moved, and the other writes follow it. Only the bundle still has their commands.
      decodeBundle(bundle).forEach((command, i) => { writes[i].command = command })
      const follows = writes.map(write => write.clusterId === undefined && write.signal?.aborted !== true)
      const others = writes.filter((_, i) => follows[i])
      const results = others.length === 0 ? [] : await this.#sendTogether(others, shared)
      let next = 0
      return follows.map(isSent => isSent ? results[next++] : error)
    }
  }

  /** Lets the callers of a request withdraw their writes one by one. The request ends when none is left. */
  #withdrawable (writes: readonly Write[], shared: ProposeOptions): ProposeOptions {
    const outgoing = new OutgoingWrite()
    const emptied = writes.every(({ signal }) => signal !== undefined) ? new AbortController() : undefined
    let left = writes.length
    const count = (isWithdrawn: boolean): boolean => {
      if (isWithdrawn && --left === 0) emptied?.abort()
      return isWithdrawn
    }
    writes.forEach((write, i) => {
      if (write.signal === undefined) return
      const position = writes.length === 1 ? undefined : i
      write.withdraw = () => {
        const verdict = this.init.withdraw?.(outgoing, position) ?? outgoing.withdraw(position)
        return isPromise(verdict) ? verdict.then(count) : count(verdict)
      }
    })
    return { ...shared, outgoing, signal: emptied?.signal }
  }

  async #sendBundle (writes: readonly Write[], bundle: Uint8Array, options: ProposeOptions): Promise<ReadonlyArray<Proposed | Error>> {
    const [{ what }] = writes
    const name = writes.every(write => write.what === what) ? what : 'a write'
    this.init.onBundle?.(bundle)
    const { index, result, refused } = await this.init.sendWrite(name, bundle, true, options)
    const all = withRefused(resultsIn(result).map((result): Proposed => ({ index, result })), refused)
    if (all.length !== writes.length) throw unreadableResult(`${all.length} results for ${writes.length} commands`)
    return all
  }
}

/** Carries out `Client.apply`. Only the members know the limits and the state machine, so they check the command. */
export async function applyAsClient (writes: GatheredWrites, command: Uint8Array, options?: ProposeOptions): Promise<Proposed> {
  checkOptions(options, ['signal', 'peer', 'needsVersion', 'timeoutMs'], 'the options of apply')
  if (!isBytes(command)) throw new InvalidArgumentError('The command must be a Uint8Array')
  try {
    // Copied, because it may be sent later or again, and the caller may reuse its buffer.
    return await writes.apply(new Uint8Array(command), options)
  } catch (error) {
    throw forCaller(error, options)
  }
}
