import { InvalidArgumentError, messageOf, programCause, UnavailableError } from '../../errors.js'
import { checkQuerySize } from '../../api/kv-limits.js'
import { bounded } from '../../base/async/signals.js'
import { copyOf } from '../../base/bytes.js'
import { isBytes, isPromise } from '../../base/realms.js'
import { typeOf } from '../../machine/machine-bytes.js'
import { followAdmission, whenFresh } from './fresh-state.js'
import type { Share } from '../../scheduling/scheduler.js'
import type { FreshStateInit, OpenState } from './fresh-state.js'
import type { ResolvedJoinOptions } from '../../api/options.js'
import type { Deadlines } from '../../base/async/signals.js'
import type { GroupHandle } from '../../engine/index.js'
import type { RequestOptions } from '../../requests/protocol/leader-call.js'
import type { Answer, Query } from '../../requests/protocol/queries.js'
import type { MachineAdapter } from '../../machine/machine-adapter.js'

export interface MachineQueriesInit extends FreshStateInit {
  readonly deadlines: Deadlines
  readonly share: Share
  readonly options: Pick<ResolvedJoinOptions, 'limits' | 'query'>
}

/** Answers the queries of a program's own state machine on this member. */
export class MachineQueries {
  #open: OpenState & { readonly state: MachineAdapter } | undefined

  constructor (private readonly init: MachineQueriesInit) {}

  open (group: GroupHandle, state: MachineAdapter): void {
    this.#open = { state, readableFrom: 0 }
    followAdmission(this.#open, group)
  }

  close (): void { this.#open = undefined }

  async ask (query: Query<'machine'>, options: RequestOptions): Promise<Answer<'machine'>> {
    const { clock, deadlines, member, share, options: { limits } } = this.init
    const endsAt = clock.now() + options.timeoutMs
    const late = (): Error => new UnavailableError(`The state machine of ${member.namespace} on this node has not finished an apply() ` +
      'or a restore(), so it cannot answer a query: try again')
    checkQuerySize('The query', query.data, limits)
    const open = await whenFresh(this.init, () => this.#open, query, options, found => found)
    const { state } = open
    if (share.isOver) await share.turn()
    for (let awaited; !state.isWhole && awaited !== state.settled;) {
      awaited = state.settled
      await bounded(awaited, { deadlines, ms: endsAt - clock.now(), signal: options.signal, late })
    }
    member.checkOpen()
    if (!state.isWhole || open !== this.#open) throw late()
    return { result: this.#answer(query.data), index: state.appliedIndex }
  }

  #answer (data: Uint8Array): Uint8Array {
    const { member: { namespace }, options: { limits, query } } = this.init
    let result: unknown
    try {
      result = query?.(copyOf(data))
    } catch (cause) {
      throw new InvalidArgumentError(`The query function of ${namespace} has thrown: ${messageOf(cause)}`, programCause(cause))
    }
    if (!isBytes(result)) {
      // Its rejection would end the process, and the caller gets an error anyway.
      if (isPromise(result)) result.then(undefined, () => {})
      throw new InvalidArgumentError(`The query function of ${namespace} has returned a value of the type ${typeOf(result)}: ` +
        'it must be synchronous, and return a Uint8Array')
    }
    checkQuerySize('The answer to the query', result, limits)
    return copyOf(result)
  }
}
