import { byteString, concatAll } from '../../../base/bytes.js'
import { messageOf, QuotaExceededError, RaftMeshError, TooLargeError } from '../../../errors.js'
import { RESERVATION_ROWS } from '../../../kv/commands/kv-types.js'
import type { Comparison, Row, TxnOperation, TxnResult, WriteOptions } from '../../../recipes/key-value.js'
import type { RecipeContext } from '../../../recipes/shared/context.js'

/** An update that has found its key reserved for this many ms goes on without a reservation. */
const PATIENCE_MS = 10_000
/** How long a handle remembers that others compete for a key, in ms. */
const CONTENDED_MS = 1_000

/** The last write of a handle to a key for which others compete. `keptMs` is how long its reservation could last. */
interface ContendedWrite { readonly revision: number, readonly keptMs: number }

const contended = new WeakMap<RecipeContext['kv'], Map<string, ContendedWrite>>()

/**
 * Makes the updates of other handles wait for one that has lost an attempt. Otherwise the caller nearest to the leader always wins.
 *
 * A reservation is a row with a ttl. One transaction creates it and reads the key, and the write of the key deletes it. Other updates
 * write only if that row does not exist, which costs them no request. A request for the row depends on no earlier read, so a distant caller
 * has the same chance as a near one.
 *
 * A reservation guards nothing, because each write still compares. So an update that cannot have one, as at a full quota, goes on without.
 */
export class Reservation implements Disposable {
  readonly #row: Uint8Array
  readonly #name: string
  readonly #earlier: ContendedWrite | undefined
  #hasLost = false
  #isUsable = true
  /** Set while this update has the reservation. */
  #keptMs: number | undefined
  #busySince: number | undefined

  /** @param refusal - aborts when the update must not write any more */
  constructor (
    private readonly context: RecipeContext, private readonly key: Uint8Array, private readonly options: WriteOptions,
    private readonly refusal: AbortSignal
  ) {
    this.#row = concatAll([RESERVATION_ROWS, key])
    this.#name = byteString(key)
    this.#earlier = contended.get(context.kv)?.get(this.#name)
    contended.get(context.kv)?.delete(this.#name)
  }

  /** Whether the previous update of this handle has just won against others. */
  get hasWonBefore (): boolean { return this.#earlier !== undefined }

  /** Whether the next attempt should begin with {@link take}. After a contended update, it would probably lose otherwise. */
  get isWanted (): boolean { return this.#isUsable && (this.#hasLost || this.hasWonBefore) }

  /** Reserves the key for at least `ms`, and reads it. Returns `busy` if another update has it, and undefined to go on without. */
  async take (ms: number): Promise<{ row: Row | undefined } | 'busy' | undefined> {
    const { kv, clock, log } = this.context
    const ttl = this.#hasLost ? ms : Math.max(ms, this.#earlier?.keptMs ?? 0)
    try {
      const { results: [, found] } = await kv.txn({
        compare: [{ key: this.#row, exists: false }],
        then: [{ type: 'set', key: this.#row, value: '', ttl }, { type: 'get', key: this.key }]
      }, this.options)
      if (found?.type === 'get') {
        this.#keptMs = ttl
        this.#busySince = undefined
        return found
      }
      if (clock.now() - (this.#busySince ??= clock.now()) < PATIENCE_MS) return 'busy'
    } catch (error) {
      // The value is unchanged in any case, so the caller must not get an unknown outcome.
      this.options.signal?.throwIfAborted()
      if (!(error instanceof RaftMeshError)) throw error
      log('an update goes on without a reservation: %s', error.message)
    }
    this.#isUsable = false
    return undefined
  }

  /** Runs `set` if the key is `unchanged`, and ends the reservation. Only the last attempt of an update ignores that of another one. */
  async write (unchanged: Comparison, set: TxnOperation, isLast: boolean): Promise<TxnResult> {
    const [{ kv }, keptMs] = [this.context, this.#keptMs]
    const release: TxnOperation[] = keptMs === undefined ? [] : [{ type: 'delete', key: this.#row }]
    const send = async (...more: Comparison[]): Promise<TxnResult> => {
      this.refusal.throwIfAborted()
      return await kv.txn({ compare: [unchanged, ...more], then: [set, ...release], else: release }, this.options)
    }
    const result = await (keptMs === undefined && this.#isUsable && !isLast ? this.#unlessReserved(send) : send())
    this.#keptMs = undefined
    const isAlone = unchanged.modRevision === this.#earlier?.revision
    if (!result.succeeded) this.#hasLost = true
    else if (keptMs !== undefined && !isAlone) this.#remember({ revision: result.revision, keptMs })
    return result
  }

  /** Frees the key after an attempt that has thrown. If that fails, the ttl does it. */
  [Symbol.dispose] (): void {
    if (this.#keptMs === undefined) return
    const [{ kv, log }, { forward, peer }] = [this.context, this.options]
    kv.delete(this.#row, { forward, peer }).catch((error: unknown) => { log('a reservation was not ended: %s', messageOf(error)) })
  }

  async #unlessReserved (send: (...more: Comparison[]) => Promise<TxnResult>): Promise<TxnResult> {
    try {
      return await send({ key: this.#row, exists: false })
    } catch (error) {
      // The name of the row is longer than the key, so it may exceed `limits.key`.
      if (!(error instanceof TooLargeError) || error instanceof QuotaExceededError) throw error
      this.#isUsable = false
      return await send()
    }
  }

  #remember (write: ContendedWrite): void {
    const { kv, clock } = this.context
    const writes = contended.get(kv) ?? new Map<string, ContendedWrite>()
    contended.set(kv, writes.set(this.#name, write))
    clock.setTimer(CONTENDED_MS, () => { if (writes.get(this.#name) === write) writes.delete(this.#name) })
  }
}
