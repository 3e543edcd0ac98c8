import type { Output } from './output.js'
import type { Parsed } from './args.js'
import type { Client } from '../api/api.js'

/** Input of a command, besides its arguments. */
export interface Context {
  readonly signal: AbortSignal
  readonly output: Output
  readonly json: boolean
  /** Peer id of the node that serves the command. */
  readonly node: string
  /** When the command began, in ms of the system clock's `now()`. */
  readonly startedAt: number
}

/** Runs a command against a running node. Returns the exit code. */
export type Handler = (client: Client, parsed: Parsed, context: Context) => Promise<number>
