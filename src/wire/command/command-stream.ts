import { FEW_MESSAGES } from '../../scheduling/steps.js'
import { unshared } from '../../base/bytes.js'
import { tooOldError } from '../../base/old-releases.js'
import { SharedLimit } from '../../scheduling/shared-limit.js'
import {
  BusyError, ClosedError, MalformedFrameError, ProtocolVersionError, RaftMeshError, TooLargeError, UnknownOutcomeError, asError
} from '../../errors.js'
import { remoteRequest, responseKey, unsealedRequest, openCommands } from './command-opener.js'
import { COMMAND_BOX_OVERHEAD, CommandSeal, CommandFrameBuilder } from './command-seal.js'
import {
  COMMAND_MAJOR, COMMAND_MINOR, LEAST_COMMAND_MINOR, checkCommandHello, decodeCommandFrame, encodeCommandHello, failureOf, isRenewal,
  requestBytes, responseBytes, suitsAnyRelease
} from './commands.js'
import { FramedStream } from '../stream/framed-stream.js'
import { withHint } from './hints.js'
import { Outbox } from './outbox.js'
import { Request } from './pb/command.js'
import { frameBudget } from '../stream/reader.js'
import { RequestTurns } from './request-turns.js'
import type { FrameBudget } from '../stream/reader.js'
import type { FrameSource } from '../stream/framed-stream.js'
import type { PartialFrames } from '../stream/partial-frames.js'
import type { Clock, Timer } from '../../base/async/clock.js'
import type { Scheduler } from '../../scheduling/scheduler.js'
import type { Envelope, NamespaceKeys, SealRejection } from './command-opener.js'
import type { BoxRefusal, CommandFrame, Failure, Response, SealedCommands } from './pb/command.js'

/** Where a request came from, and when to stop working on it. */
export interface RequestContext {
  /** Peer id of the caller, authenticated by the connection. */
  readonly peer: string
  /** Aborts when the caller cancels the request, its stream ends, or the server closes. */
  readonly signal: AbortSignal
}

/** Limits what one peer may have in flight. `size` is the approximate size of a request in bytes. */
export interface RequestLimit {
  /** Counts a request. Returns an error if it exceeds the limit. */
  enter: (size: number, request: Request) => Error | undefined
  leave: (size: number, namespace: string) => void
}

export interface CommandStreamInit {
  readonly clock: Clock
  readonly maxFrameBytes: number
  readonly partial?: PartialFrames
  /** Gives turns to bursts of requests, and to backlogs of responses. Without it, they are handled at once. */
  readonly scheduler?: Pick<Scheduler, 'serving'> | undefined
  /** Maximum size of the responses that wait because the peer does not read them. See {@link SharedLimit} for its reserve. */
  readonly maxQueueBytes: number
  readonly limit: RequestLimit
  /** This node's peer id. */
  readonly self: string
  /** A new random salt for this stream. The keys for sealed requests and responses are derived from it. */
  readonly salt: Uint8Array
  readonly keys: NamespaceKeys
  /** Whether the stream may come from another machine. */
  readonly isRemote?: boolean
  /** The namespace of the stream's protocol, if the protocol serves only one. */
  readonly namespace?: string
  readonly onRaftmesh?: () => void
  /** Called when requests were refused because they were not sealed with the right key. */
  readonly onSealRejected: (wrong: SealRejection) => void
  readonly handle: (request: Request, context: RequestContext) => Promise<Omit<Response, 'id'>>
  /** Called with the stack of an unexpected error in a handler, which is a bug on this node. */
  readonly onError: (text: string) => void
  readonly onClose: (error?: Error) => void
}

/** A response with the envelope of its request, or the refusal of a sealed box. */
type Item = { readonly response: Response, readonly envelope: Envelope | undefined } | { readonly refusal: BoxRefusal }

const HELLO_TIMEOUT_MS = 10_000
/** The minor version that other clients of the documented protocol name. */
const DOCUMENTED_MINOR = 4

/** The server's end of one command stream. All responses of a turn leave in one send. */
export class CommandStream {
  readonly #framed: FramedStream
  readonly #outbox: Outbox<Item>
  readonly #unread: SharedLimit
  readonly #turns: RequestTurns | undefined
  readonly #contexts = new Map<number, Context>()
  readonly #helloTimer: Timer
  #seal: CommandSeal | undefined
  #helloReceived = false
  #isTooOld = false

  constructor (stream: FrameSource, private readonly peer: string, private readonly init: CommandStreamInit) {
    this.#turns = init.scheduler && new RequestTurns(init.scheduler, error => { this.#framed.abort(asError(error)) })
    this.#unread = new SharedLimit(init.maxQueueBytes)
    this.#outbox = new Outbox<Item>(() => this.#framed, {
      maxFrameBytes: init.maxFrameBytes,
      limit: this.#unread,
      scheduler: init.scheduler,
      encode: items => this.#encode(items)
    })
    this.#helloTimer = init.clock.setTimer(HELLO_TIMEOUT_MS, () => {
      this.#framed.abort(new MalformedFrameError(`the peer sent no hello within ${HELLO_TIMEOUT_MS} ms`))
    })
    this.#framed = new FramedStream(stream, {
      maxFrameBytes: init.maxFrameBytes,
      partial: init.partial,
      onFrame: bytes => { this.#onFrame(bytes) },
      onDrain: () => { this.#outbox.flush() },
      onClose: error => {
        this.#helloTimer.cancel()
        this.#outbox.end()
        for (const c of this.#contexts.values()) c.abort(error ?? new ClosedError('the caller closed the stream'))
        this.#contexts.clear()
        init.onClose(error)
      }
    })
    this.#framed.send([encodeCommandHello(COMMAND_MAJOR, COMMAND_MINOR, init.salt)])
  }

  async close (): Promise<void> {
    this.#outbox.finish()
    await this.#framed.close()
  }

  #onFrame (bytes: Uint8Array): void {
    const budget = frameBudget()
    const frame = decodeCommandFrame(bytes, budget)
    if (!this.#helloReceived) {
      try {
        this.#onHello(checkCommandHello(frame))
      } catch (err) {
        if (!(err instanceof ProtocolVersionError)) throw err
        // The peer knows this node's version from the hello that was sent already.
        void this.#framed.close()
        return
      }
      this.#helloReceived = true
      this.#helloTimer.cancel()
      const minor = frame.hello?.minor ?? 0
      if (minor > DOCUMENTED_MINOR) this.init.onRaftmesh?.()
      this.#isTooOld = minor > DOCUMENTED_MINOR && minor < LEAST_COMMAND_MINOR
    }
    this.#serve(frame, undefined)
    for (const box of frame.sealed?.boxes ?? []) this.#onBox(box, budget)
  }

  #onHello (openerSalt: Uint8Array | undefined): void {
    const { self, salt } = this.init
    const ends = { side: 'acceptor', opener: this.peer, acceptor: self } as const
    if (openerSalt !== undefined) this.#seal = new CommandSeal({ ...ends, openerSalt, acceptorSalt: salt })
  }

  #onBox (box: SealedCommands, budget: FrameBudget): void {
    const opened = openCommands(box, this.#seal, this.init.self, this.init.keys, budget)
    if ('frame' in opened) {
      this.#serve(opened.frame, opened.envelope)
      return
    }
    const wrong = 'error' in opened ? opened : undefined
    if (wrong !== undefined) this.init.onSealRejected(wrong)
    const { namespace, keyId, sequence } = box
    const failure = wrong === undefined ? failureOf(opened) : this.#keyFailure(wrong, namespace)
    const size = COMMAND_BOX_OVERHEAD + 3 * (namespace.length + failure.message.length)
    this.#push(namespace, { refusal: { namespace, keyId: keyId.slice(), sequence, failure } }, size)
  }

  #serve ({ cancels, requests }: CommandFrame, envelope: Envelope | undefined): void {
    for (const id of cancels) {
      const context = this.#contexts.get(id)
      // A sealed request can only be cancelled by a sealed message of the same namespace.
      if (context?.envelope?.namespace === envelope?.namespace) context?.abort(new ClosedError('the caller cancelled the request'))
    }
    for (const request of requests) this.#take(request, envelope, requests.length > FEW_MESSAGES)
  }

  #take (request: Request, envelope: Envelope | undefined, isBurst: boolean): void {
    if (envelope === undefined && this.#refuseUnsealed(request)) return
    if (this.#isTooOld && !suitsAnyRelease(request)) {
      this.#answer(request, { failure: failureOf(tooOldError(this.peer)) }, envelope)
      return
    }
    const size = requestBytes(request)
    const { namespace } = request
    const refused = this.#contexts.has(request.id)
      ? new BusyError(`request id ${request.id} is in use: wait for its response, or use another id`)
      : this.#isHeldBack(request) ? this.#unreadError() : this.init.limit.enter(size, request)
    if (refused !== undefined) {
      this.#answer(request, { failure: failureOf(refused) }, envelope)
      return
    }
    const context = new Context(this.peer, envelope)
    this.#contexts.set(request.id, context)
    // A value in the log or store, or a request that waits for a long time, would otherwise keep the whole frame in memory.
    Request.replaceBytes(request, unshared)
    if (isRenewal(request) || this.#turns?.mustWait(namespace, isBurst) !== true) this.#begin(request, context, size)
    else this.#turns.add(namespace, () => { this.#begin(request, context, size) })
  }

  #begin (request: Request, context: Context, size: number): void {
    // The handler may fill in the namespace.
    const { namespace } = request
    const { envelope } = context
    this.init.handle(request, context).then(response => {
      this.#leave(request.id, context, size, namespace)
      this.#answer(request, response, envelope)
    }, err => {
      this.#leave(request.id, context, size, namespace)
      if (!(err instanceof RaftMeshError) && !context.aborted) this.init.onError(asError(err).stack ?? asError(err).message)
      this.#answer(request, { failure: failureOf(err) }, envelope)
    })
  }

  /** Refuses an unsealed request if its namespace has a key, or does not serve the sender's machine. Returns whether it did. */
  #refuseUnsealed (request: Request): boolean {
    const namespace = request.namespace === '' ? this.init.namespace ?? '' : request.namespace
    const ring = this.init.keys.ringOf(namespace)
    const wrong = ring === undefined ? this.#refusalIfRemote(request, namespace) : unsealedRequest(this.init.self, namespace, ring)
    if (wrong === undefined) return false
    this.init.onSealRejected(wrong)
    this.#answer(request, { failure: this.#keyFailure(wrong, namespace) }, undefined)
    return true
  }

  #refusalIfRemote ({ backupPiece, poolQuestion }: Request, namespace: string): SealRejection | undefined {
    const { isRemote, keys, self } = this.init
    if (isRemote !== true) return undefined
    const name = [namespace, backupPiece?.pool, poolQuestion?.pool].find(each => each !== undefined && keys.isLocalOnly?.(each))
    return name === undefined ? undefined : remoteRequest(self, name)
  }

  #keyFailure ({ error }: SealRejection, namespace: string): Failure {
    return { ...failureOf(error), isBlank: this.init.keys.isBlank?.(namespace) }
  }

  #leave (id: number, context: Context, size: number, namespace: string): void {
    this.init.limit.leave(size, namespace)
    if (this.#contexts.get(id) === context) this.#contexts.delete(id)
  }

  /** Returns whether a request must not begin, because the responses of its namespace have a large part in a full queue. */
  #isHeldBack (request: Request): boolean {
    const { maxQueueBytes } = this.init
    return this.#unread.total > maxQueueBytes && this.#outbox.bytesOf(request.namespace) > maxQueueBytes / 8 && !isRenewal(request)
  }

  #unreadError (): Error {
    return new BusyError(`${this.#unread.total} bytes of responses are waiting for you on this node: request less data at a time`)
  }

  #answer (request: Pick<Request, 'id' | 'namespace'>, body: Omit<Response, 'id'>, envelope: Envelope | undefined): void {
    if (this.#framed.closed) return
    const { id, namespace } = request
    const response: Response = { id, ...body }
    // Set again, because nothing in the body may replace it.
    response.id = id
    const size = this.#sizeOf(response) + (envelope === undefined ? 0 : COMMAND_BOX_OVERHEAD + envelope.namespace.length)
    if (size > this.init.maxFrameBytes) {
      const what = `the response has about ${size} bytes, over the frame limit of ${this.init.maxFrameBytes} bytes`
      // A write whose result is too large has happened, so it must not count as refused.
      const error = body.proposed === undefined
        ? new TooLargeError(`${what}: request less data at a time`)
        : withHint(new UnknownOutcomeError(`${what}: the write may have happened, so read the data to find out`), 'no-result')
      this.#answer(request, { failure: failureOf(error) }, envelope)
      return
    }
    if (isOfRead(response) && this.#unread.total > 0 && !this.#unread.admits(namespace, size)) {
      this.#answer(request, { failure: failureOf(this.#unreadError()) }, envelope)
      return
    }
    // The queue keeps the name, which the peer has chosen.
    this.#push(namespace, { response, envelope }, size + namespace.length)
  }

  #push (namespace: string, item: Item, size: number): void {
    this.#outbox.push(namespace, item, size)
    // Refusals and the results of writes cannot be refused. Closing hits all namespaces, so they may first use up the reserve.
    if (this.#outbox.bytes <= 2 * this.init.maxQueueBytes) return
    this.#framed.abort(
      new BusyError(`${this.peer} does not read its responses: closing the stream with ${this.#outbox.bytes} bytes queued`))
  }

  #encode (items: Item[]): Uint8Array {
    const builder = new CommandFrameBuilder()
    const refusals: BoxRefusal[] = []
    for (const item of items) {
      if ('refusal' in item) refusals.push(item.refusal)
      else {
        const key = item.envelope === undefined ? undefined : responseKey(item.envelope)
        builder.commandsFor(item.envelope?.namespace ?? '', key).responses.push(item.response)
      }
    }
    return builder.build(this.#seal, refusals)
  }

  /**
   * Returns the response's size. If a handler returned an invalid response, reports that and replaces it by an error, so
   * that the process goes on.
   */
  #sizeOf (response: Response): number {
    try {
      return responseBytes(response)
    } catch (err) {
      this.init.onError(`a handler returned an invalid response: ${asError(err).stack}`)
      for (const field in response) if (field !== 'id') Reflect.deleteProperty(response, field)
      response.failure = failureOf(err)
      return responseBytes(response)
    }
  }
}

/** Returns whether a response has data that the caller can simply request again. */
const isOfRead = ({ got, gotMany, rowList, changeList, machineAnswer }: Response): boolean =>
  (got ?? gotMany ?? rowList ?? changeList ?? machineAnswer) !== undefined

/** Creates its AbortController only when the signal is read, because controllers are expensive and few handlers use the signal. */
class Context implements RequestContext {
  #controller: AbortController | undefined
  #reason: Error | undefined

  constructor (readonly peer: string, readonly envelope: Envelope | undefined) {}

  get signal (): AbortSignal {
    if (this.#controller === undefined) {
      this.#controller = new AbortController()
      if (this.#reason !== undefined) this.#controller.abort(this.#reason)
    }
    return this.#controller.signal
  }

  get aborted (): boolean { return this.#reason !== undefined }

  abort (reason: Error): void {
    if (this.#reason !== undefined) return
    this.#reason = reason
    this.#controller?.abort(reason)
  }
}
