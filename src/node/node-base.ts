import { raceSignal } from 'race-signal'
import { checkReady } from '../api/ready-options.js'
import { checkBoolean, checkOptions, checkSignal } from '../base/arguments.js'
import { systemClock } from '../base/async/clock.js'
import { rethrowFor, traceCalls } from '../base/caller-stack.js'
import { GuardedEmitter } from '../base/guarded-emitter.js'
import { MembershipError } from '../errors.js'
import { INTERNALS } from '../member/context/internals.js'
import { checkGrace } from './stop/end-work.js'
import { isLossOfDirectory } from './readiness/node-failure.js'
import { describeSlowDrain, describeSlowStop, slowStopMs } from './stop/slow-stop.js'
import type { Drained, Raft, RaftNodeEvents, ShutdownOptions, StopCheck, StopOptions } from '../api/node.js'
import type { AbortOptions } from '../base/async/signals.js'
import type { NodeInternals, WithInternals } from '../member/context/internals.js'

/** The probes and the stop of a node, which `createNode` and `spawnNode` share. */
export abstract class NodeBase extends GuardedEmitter<RaftNodeEvents> {
  static { traceCalls(this.prototype) }

  #stopped: Promise<void> | undefined
  /** Whether the first call of `stop` has asked to leave. */
  #leaves = false
  #isShuttingDown = false
  #warning: string | undefined

  abstract get raft (): Pick<Raft, 'drain' | 'joined' | 'namespaces'> & WithInternals<NodeInternals>

  protected abstract get hasPools (): boolean

  /** Whether the node runs in another process, which does not respond. */
  protected get isSilent (): boolean { return false }

  protected get isStopping (): boolean { return this.#stopped !== undefined }

  isReady (): boolean { return this.raft[INTERNALS].whyNotReady().length === 0 }

  /** Bound, because programs pass it as a callback. */
  readonly safeToStop = async (options: AbortOptions = {}): Promise<StopCheck> => {
    checkSignal(options, 'safeToStop')
    const objections = await raceSignal(this.raft[INTERNALS].objectionsToStop(), options.signal).catch(rethrowFor(options))
    return { ok: objections.length === 0, reasons: Object.fromEntries(objections.map(({ namespace = 'node', why }) => [namespace, why])) }
  }

  async stop (options: StopOptions = {}): Promise<void> {
    checkOptions(options, ['leave', 'onProgress'], 'the options of stop')
    const leave = checkBoolean(options.leave, false, 'leave')
    const { onProgress } = checkReady({ onProgress: options.onProgress })
    if (this.#stopped === undefined) this.#leaves = leave
    await (this.#stopped ??= this.stopOnce(leave, onProgress))
    if (!leave || this.#leaves) return
    throw new MembershipError('This node has not left its groups, because an earlier call has stopped it without "leave". ' +
      'Keep its data, or remove it from another member with removeServer')
  }

  async shutdown (options: ShutdownOptions = {}): Promise<Drained> {
    checkOptions(options, ['grace', 'leave', 'onProgress'], 'the options of shutdown')
    const { onProgress } = checkReady({ onProgress: options.onProgress })
    const leave = checkBoolean(options.leave, false, 'leave')
    const warnsInMs = slowStopMs(checkGrace(options))
    // Each signal to the process may call `shutdown`, and only the grace of the first call counts.
    const notice = this.#isShuttingDown ? undefined : systemClock.setTimer(warnsInMs, () => { this.#warnOfSlowShutdown() })
    this.#isShuttingDown = true
    try {
      const drained = await this.raft.drain({ grace: options.grace })
      await this.stop({ leave, onProgress })
      return drained
    } finally {
      notice?.cancel()
    }
  }

  /**
   * Emits `failed`. Without a listener, it throws the error as an uncaught exception, because the workers of the application have stopped
   * for good. The loss of the data directory is not thrown: this process may have the last copy.
   */
  protected emitFailure (error: Error, otherListeners = 0): void {
    const isHandled = this.listenerCount('failed') + otherListeners > 0 || this.isStopping
    this.safeDispatchEvent('failed', { detail: error })
    if (!isHandled && !isLossOfDirectory(error)) process.nextTick(() => { throw error })
  }

  #warnOfSlowShutdown (): void {
    const { raft } = this
    if (this.isStopping || this.isSilent) this.warnOfSlowStop(false)
    else raft[INTERNALS].warn(describeSlowDrain(raft[INTERNALS].work(), raft), 'stop')
  }

  /** Both `shutdown` and the stop itself have a timer for this, so the same words are not repeated. */
  protected warnOfSlowStop (isDiskStalled: boolean): void {
    const warning = describeSlowStop({ isDiskStalled, isSilent: this.isSilent, leaves: this.#leaves, hasPools: this.hasPools })
    if (warning !== this.#warning) this.raft[INTERNALS].warn(warning, 'stop')
    this.#warning = warning
  }

  async [Symbol.asyncDispose] (): Promise<void> { await this.stop() }

  /** Stops the node. Only the first call of `stop` gets here. */
  protected abstract stopOnce (leave: boolean, onProgress: StopOptions['onProgress']): Promise<void>
}
