/**
 * Every view gets its data from a feed, so one rule tells loading, failed, old and empty apart. Feeds poll, because a browser has only six
 * connections to a host for all its tabs, and an event stream would keep one of them.
 */
import { NotAuthorized } from './api.js'
import { drawWarning, el } from './dom.js'
import { fullTime } from './format.js'

/** How long a read may take before the view says so, in ms. */
const PATIENCE_MS = 4_000
/** Timeout of a read, in ms. It is longer than the gateway's own, whose error names the cause. */
const TIMEOUT_MS = 20_000
/** Longest pause after a failure, in ms. */
const RETRY_MS = 2_000

export class Feed {
  /** The result of the last read that succeeded. */
  value
  /** The error of the last read, if it failed. */
  error
  isStopped = false
  /** When `value` arrived. Before that, when the feed began. */
  #at = Date.now()
  #reading
  #timer
  #init

  /**
   * `subject` names the data in notices. `read(signal, before)` returns it, and gets the last result if that is still current.
   * `onChange` is called after each read.
   */
  constructor (init) {
    this.#init = init
    void this.refresh()
  }

  /** Whether the last read has succeeded, and the next one is not overdue. */
  get isCurrent () { return this.value !== undefined && this.#problem === undefined }

  get #problem () {
    return this.error?.message ?? (Date.now() - this.#at > this.#init.everyMs + PATIENCE_MS ? 'The node has not answered yet' : undefined)
  }

  /** Reads now, in the place of a read that is under way. It never rejects. */
  async refresh () {
    if (this.isStopped) return
    this.#cancel()
    const { signal } = this.#reading = new AbortController()
    const { read, everyMs, onChange } = this.#init
    const { value, error } = await read(AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]), this.isCurrent ? this.value : undefined)
      .then(value => ({ value }), error => ({ error }))
    if (signal.aborted) return
    // Ends the other requests of a read that has failed.
    this.#cancel()
    this.error = error
    if (error === undefined) [this.value, this.#at] = [value, Date.now()]
    else if (error instanceof NotAuthorized) this.value = undefined
    // A hidden tab rests. The app refreshes its feeds when it is shown again.
    this.#timer = setTimeout(() => { if (!document.hidden) void this.refresh() }, error === undefined ? everyMs : Math.min(everyMs, RETRY_MS))
    onChange()
  }

  stop () {
    this.isStopped = true
    this.#cancel()
  }

  #cancel () {
    clearTimeout(this.#timer)
    this.#reading?.abort()
  }

  /** Returns a notice if the data is old or cannot be read. */
  drawNotice (hasData = this.value !== undefined) {
    const [problem, failure] = [this.#problem, `Cannot read ${this.#init.subject}`]
    if (problem === undefined) return undefined
    return hasData
      ? drawWarning('notice', 'warn', `This is old data, from ${fullTime(this.#at)}`, `${failure}. ${problem}`)
      : drawWarning('notice', 'bad', failure, problem)
  }

  /** Draws the data with `drawValue`, which returns a list. If that is empty and the data is current, the view says `emptyText`. */
  draw (drawValue, emptyText) {
    const parts = this.value === undefined ? [] : drawValue(this.value).flat(3).filter(Boolean)
    if (parts.length > 0) return [this.drawNotice(), ...parts]
    const text = this.value === undefined ? 'Loading…' : emptyText
    return [this.drawNotice(false) ?? (text && el('p', { class: 'empty', 'data-key': 'empty' }, text))]
  }
}
