import { asError } from '../../errors.js'
import { MAX_DIGESTS, MAX_NAMES } from '../../wire/index.js'
import type { Clock, Timer } from '../../base/async/clock.js'
import type { KeyRing } from '../../crypto/index.js'
import type { Absence, QuestionOptions } from '../../formation/index.js'

interface Subject { readonly keys: KeyRing | undefined }

interface Question<S> extends QuestionOptions {
  readonly subject: S
  readonly answer: PromiseWithResolvers<Absence | undefined>
}

/** The questions for one peer. */
interface Queue<S> {
  /** The questions that have not been sent. */
  readonly waiting: Array<Question<S>>
  /** Number of requests without a response. */
  running: number
  /** The time until which the first waiting question waits for further ones. */
  gatherUntil: number
  /** The time by which the waiting questions leave in any case. */
  deadline: number
  timer: Timer | undefined
}

export interface SharedQuestionsInit<S> {
  readonly clock: Pick<Clock, 'now' | 'setTimer'>
  /** Returns how long a question waits for further ones, in ms. */
  readonly gatherMs: () => number
  /** Sends one request, and resolves with an answer for each subject. */
  readonly send: (peer: string, subjects: readonly S[], timeoutMs: number) => Promise<ReadonlyArray<Absence | undefined>>
}

/**
 * Gathers the questions of forming namespaces to a peer, so that they share a request.
 *
 * A question is answered only by a request that leaves after it was asked. It never joins one that is under way: the peer may have met
 * another founder since it has responded, and a roll call must learn of that.
 */
export class SharedQuestions<S extends Subject> {
  readonly #queues = new Map<string, Queue<S>>()

  constructor (private readonly init: SharedQuestionsInit<S>) {}

  /** Waits for further questions and for the peer's earlier responses, but never for longer than `maxDelayMs`. */
  async ask (peer: string, subject: S, options: QuestionOptions): Promise<Absence | undefined> {
    const now = this.init.clock.now()
    const queue = this.#queues.get(peer) ?? { waiting: [], running: 0, gatherUntil: 0, deadline: Infinity, timer: undefined }
    this.#queues.set(peer, queue)
    const answer = Promise.withResolvers<Absence | undefined>()
    if (queue.waiting.push({ ...options, subject, answer }) === 1) queue.gatherUntil = now + this.init.gatherMs()
    if (now + options.maxDelayMs < queue.deadline) {
      queue.deadline = now + options.maxDelayMs
      this.#schedule(peer, queue)
    }
    return await answer.promise
  }

  /** Ends the questions that have not been sent, without an answer. */
  stop (): void {
    for (const { timer, waiting } of this.#queues.values()) {
      timer?.cancel()
      for (const { answer } of waiting.splice(0)) answer.resolve(undefined)
    }
  }

  #schedule (peer: string, queue: Queue<S>): void {
    const { clock } = this.init
    const at = queue.running > 0 ? queue.deadline : Math.min(queue.gatherUntil, queue.deadline)
    queue.timer?.cancel()
    queue.timer = clock.setTimer(Math.max(0, at - clock.now()), () => {
      queue.deadline = Infinity
      while (queue.waiting.length > 0) void this.#send(peer, queue, take(queue.waiting))
    })
  }

  /** Never rejects. */
  async #send (peer: string, queue: Queue<S>, questions: ReadonlyArray<Question<S>>): Promise<void> {
    queue.running++
    try {
      for (const { onSent } of questions) onSent()
      const timeoutMs = Math.max(...questions.map(question => question.timeoutMs))
      const answers = await this.init.send(peer, questions.map(({ subject }) => subject), timeoutMs)
      for (const [i, { answer }] of questions.entries()) answer.resolve(answers[i])
    } catch (error) {
      for (const { answer } of questions) answer.reject(asError(error))
    }
    if (--queue.running > 0) return
    if (queue.waiting.length > 0) this.#schedule(peer, queue)
    else this.#queues.delete(peer)
  }
}

/** Returns the number of rendezvous digests of a namespace. */
export const digestCount = ({ keys }: Subject): number => keys?.keys.length ?? 1

/** Removes as many questions as fit into one request. */
function take<S extends Subject> (waiting: Array<Question<S>>): Array<Question<S>> {
  let digests = 0
  const end = waiting.findIndex(({ subject }, i) => (digests += digestCount(subject)) > MAX_DIGESTS || i === MAX_NAMES)
  return waiting.splice(0, end < 0 ? waiting.length : Math.max(1, end))
}
