import { LeaseNotFoundError } from '../../errors.js'
import { neededVersion } from '../../base/machine-version.js'
import { unshared } from '../../base/bytes.js'
import { copyCommands } from '../../wire/command/single-use.js'
import { Gatherer } from '../../base/async/gatherer.js'
import { decodeBundle, encodeBundle, MAX_BUNDLE_BYTES, MAX_BUNDLE_COMMANDS } from '../../kv/commands/bundle.js'
import { checkApplied } from '../../machine/machine-bytes.js'
import { givenUpError, resultsIn, unreadableResult } from '../protocol/kv-results.js'
import { withRefused } from '../protocol/refused-items.js'
import { PendingCommand } from '../protocol/pending-write.js'
import { loadOfCommand, loadOfMachineCommand, totalLoad } from '../protocol/write-load.js'
import { Backlog } from './backlog.js'
import { SingleRequests } from '../../handle/single-requests.js'
import type { BacklogContext } from './backlog.js'
import type { ProposeOptions } from './handle.js'
import type { WindowLimits } from '../../scheduling/work-window.js'
import type { KvCommand } from '../../machine/index.js'
import type { Load } from '../protocol/write-load.js'
import type { Proposed } from '../protocol/proposed.js'

interface Write extends Pick<ProposeOptions, 'clusterId' | 'claims'> {
  readonly what: string, readonly command: Uint8Array, readonly load: Load
}

export interface GatheredWritesInit extends BacklogContext {
  /** Sends a command, or a bundle of them. `kv`: it is one for the key-value store. */
  readonly sendWrite: (what: string, command: Uint8Array, kv: boolean, options: ProposeOptions, load: Load) => Promise<Proposed>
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
  readonly #gatherer: Gatherer<Write, ProposeOptions, Proposed>
  readonly #backlog: Backlog<Write, ProposeOptions>
  #machineCommands: SingleRequests | undefined
  /** Number of writes that had to travel alone or last. */
  #alone = 0
  /** Changes after a write that must be the last of its bundle. */
  #round = ''
  /** The option `clusterId` of the last write that had it. */
  #lastClusterId: string | undefined

  constructor (private readonly init: GatheredWritesInit) {
    this.#backlog = new Backlog(init, { window: WINDOW, loadOf: ({ load }) => load })
    this.#gatherer = new Gatherer({
      dispatcher: this.#backlog,
      clock: init.clock,
      maxCalls: MAX_BUNDLE_COMMANDS,
      maxBytes: MAX_BUNDLE_BYTES,
      mayGrowTo: bytes => bytes <= SMALL_BUNDLE_BYTES || bytes <= (init.slowPathBytes?.() ?? Infinity),
      sendBatch: (writes, options, signal) => this.#sendTogether(writes, signal === undefined ? options : { signal, ...options }),
      givenUp: ({ what }, reason) => givenUpError(`${what} in ${init.namespace}`, reason)
    })
  }

  /** `decoded`: the command, if the caller has decoded it already. */
  propose (what: string, command: Uint8Array, options: ProposeOptions = PLAIN, decoded?: KvCommand): Promise<Proposed> {
    this.init.engine?.noteCall()
    return this.#gather(what, command, loadOfCommand(new PendingCommand(command, decoded)), options)
  }

  /** Sends what another handle has gathered. It may be a bundle, so it shares none. */
  readonly passOn = (what: string, command: Uint8Array, load: Load, options: ProposeOptions): Promise<Proposed> => {
    return this.#gather(what, command, load, { ...options, alone: true })
  }

  #gather (what: string, command: Uint8Array, load: Load, options: ProposeOptions): Promise<Proposed> {
    const { signal, timeoutMs, attemptMs, forward, peer, last, clusterId, claims, absorbed } = options
    // A bundle can be for one group only.
    const alone = options.alone === true || (clusterId !== undefined && clusterId !== (this.#lastClusterId ?? clusterId))
    this.#lastClusterId = clusterId ?? this.#lastClusterId
    const round = load.priority === 'cron' ? 'cron' : this.#round
    if (last === true) this.#round = `round ${++this.#alone}`
    const isPlain = timeoutMs === undefined && attemptMs === undefined && forward === undefined && peer === undefined &&
      absorbed === undefined
    const kind = isPlain ? round : `${round} ${timeoutMs} ${attemptMs} ${forward} ${String(peer)} ${absorbed}`
    return this.#gatherer.call({ what, command, load, clusterId, claims }, {
      kind: alone ? `alone ${++this.#alone}` : kind,
      options: isPlain ? PLAIN : { timeoutMs, attemptMs, forward, peer, absorbed },
      size: command.byteLength + LENGTH_BYTES,
      signal
    })
  }

  /** Sends a command for a program's own state machine. It shares no bundle, because it sees the index of its entry. */
  apply (command: Uint8Array, options: ProposeOptions = {}): Promise<Proposed> {
    this.init.engine?.noteCall()
    this.#machineCommands ??= new SingleRequests(this.init, WINDOW)
    const load = loadOfMachineCommand(command)
    const needsVersion = neededVersion(options)
    const apply = (limits: ProposeOptions): Promise<Proposed> => {
      const all = limits.needsVersion === needsVersion ? limits : { ...limits, needsVersion }
      return this.init.sendWrite('apply', command, false, all, load).then(forProgram)
    }
    return this.#machineCommands.run(apply, options, load, command.byteLength)
  }

  /** Lets later writes wait for those in flight. Call it when they will take a shorter path, on which they could overtake them. */
  drain (): void {
    this.#backlog.drain()
    this.#machineCommands?.drain()
  }

  async #sendTogether (writes: readonly Write[], shared: ProposeOptions): Promise<ReadonlyArray<Proposed | Error>> {
    const { what, command, load } = writes[0]
    const clusterId = writes.find(write => write.clusterId !== undefined)?.clusterId
    const claims = writes.some(write => write.claims !== undefined) ? writes.flatMap(write => write.claims ?? []) : undefined
    const options = clusterId === undefined && claims === undefined ? shared : { ...shared, clusterId, claims }
    if (writes.length === 1) return [await this.init.sendWrite(what, unshared(command), true, options, load)]
    const bundle = copyCommands(writes.map(({ command }) => command), encodeBundle)
    try {
      return await this.#sendBundle(writes, bundle, options)
    } catch (error) {
      if (clusterId === undefined || !(error instanceof LeaseNotFoundError)) throw error
      // The handle has moved, and the other writes follow it. Only the bundle still has their commands.
      const commands = decodeBundle(bundle)
      const others = writes.map((write, i) => ({ ...write, command: commands[i] })).filter(write => write.clusterId === undefined)
      const results = others.length === 0 ? [] : await this.#sendTogether(others, shared)
      let next = 0
      return writes.map(write => write.clusterId === undefined ? results[next++] : error)
    }
  }

  async #sendBundle (writes: readonly Write[], bundle: Uint8Array, options: ProposeOptions): Promise<ReadonlyArray<Proposed | Error>> {
    const [{ what }] = writes
    const name = writes.every(write => write.what === what) ? what : 'a write'
    this.init.onBundle?.(bundle)
    const { index, result, refused } = await this.init.sendWrite(name, bundle, true, options, totalLoad(writes, write => write.load))
    const all = withRefused(resultsIn(result).map((result): Proposed => ({ index, result })), refused)
    if (all.length !== writes.length) throw unreadableResult(`${all.length} results for ${writes.length} commands`)
    return all
  }
}
