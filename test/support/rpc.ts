/**
 * Calls and events between a process and its children over Node's IPC channel. Structured clone keeps Uint8Arrays as they are. Used by the
 * demo, the integration tests and the benchmark.
 */
export interface RpcCall { readonly id: number, readonly method: string, readonly args: unknown }
export interface RpcAnswer { readonly id: number, readonly result?: unknown, readonly error?: RpcFailure }
/** `at` is the wall time in ms. It can be compared between processes, because they run on one machine. */
export interface RpcEvent { readonly event: string, readonly detail: unknown, readonly at: number }
export interface RpcFailure {
  readonly name: string
  readonly message: string
  readonly stack?: string
  readonly outcome?: string
  readonly leader?: string
}

/** An error from a child process, with the name of the original error. */
export class RemoteError extends Error {
  readonly outcome: string | undefined
  readonly leader: string | undefined
  constructor (failure: RpcFailure, where: string) {
    super(`${where}: ${failure.message}`)
    this.name = failure.name
    this.outcome = failure.outcome
    this.leader = failure.leader
    if (failure.stack !== undefined) this.stack = `${this.name}: ${this.message}\n  in the child process: ${failure.stack}`
  }
}

/** A method of a child process. Its argument must support structured clone. */
export type Method = (args: never) => Promise<unknown>
export type MethodArgs<F> = F extends (args: infer A) => Promise<unknown> ? A : never
export type MethodResult<F> = F extends (args: never) => Promise<infer R> ? R : never

export const now = (): number => performance.timeOrigin + performance.now()

export function describeError (error: unknown): RpcFailure {
  if (!(error instanceof Error)) return { name: 'Error', message: String(error) }
  const { name, message, stack, outcome, leader } = error as Error & { outcome?: unknown, leader?: unknown }
  return {
    name,
    message,
    stack,
    outcome: typeof outcome === 'string' ? outcome : undefined,
    leader: typeof leader === 'string' ? leader : undefined
  }
}

/** Sends an event to the parent. Does nothing if the parent is gone. */
export function emit (event: string, detail: unknown): void {
  if (process.connected) process.send?.({ event, detail, at: now() } satisfies RpcEvent)
}

/**
 * Serves the parent's calls. This process exits when its parent does, so that no orphan keeps a port or a lock. It ignores Ctrl-C, which
 * reaches all processes of a terminal, because the parent handles it.
 */
export function serve (methods: Readonly<Record<string, Method>>): void {
  if (process.send === undefined) {
    throw new Error('Another process must start this script with an IPC channel. Run the demo, a test or the benchmark instead.')
  }
  process.on('disconnect', () => process.exit())
  process.on('SIGINT', () => {})
  process.on('message', (call: RpcCall) => { void answer(methods, call) })
}

async function answer (methods: Readonly<Record<string, Method>>, { id, method, args }: RpcCall): Promise<void> {
  let reply: RpcAnswer
  try {
    const run = methods[method]
    if (run === undefined) throw new Error(`There is no method ${method}`)
    reply = { id, result: await run(args as never) }
  } catch (error) {
    reply = { id, error: describeError(error) }
  }
  if (process.connected) process.send?.(reply)
}

/** Closes the IPC channel, so that the process ends by itself if nothing else keeps it alive. */
export function release (): void {
  process.removeAllListeners('disconnect')
  process.removeAllListeners('message')
  // After the response to the current call, which would otherwise be lost with the channel.
  setImmediate(() => { if (process.connected) process.disconnect?.() })
}
