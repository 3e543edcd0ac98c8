import type { Output } from './output.js'
import type { ReachedNode } from './reached-node.js'
import type { Client } from '../api/api.js'
import type { Recipes } from '../recipes/recipes.js'

/** An option of a command. `value` names its value in the help: `MS` makes it a duration. `least` is the minimum of a number. */
export interface OptionSpec {
  type: 'string' | 'boolean'
  multiple?: boolean
  short?: string
  value?: string
  least?: number
  /** Environment variable to use if the option is absent. A list is separated by commas. */
  env?: string
  /** The variable is ignored if this option was given. */
  unless?: string
  /** The path may be `-`, for standard input or output. */
  takesStream?: boolean
  help: string
}

export interface CommandSpec {
  /** Names of the arguments, such as `NS KEY VALUE`. A last one in brackets is optional. */
  readonly positionals: readonly string[]
  /** Name of what follows `--`, such as `CMD`. It is passed on unread. */
  readonly rest?: string
  readonly summary: string
  readonly options: Readonly<Record<string, OptionSpec>>
}

/** A command with its implementation. */
export interface Command extends CommandSpec {
  /** Runs the command. Returns the exit code. */
  readonly run: (parsed: Parsed, context: RunContext) => Promise<number>
}

/** A parsed command line. The functions return the values of options by name. */
export interface Parsed {
  readonly command: string
  readonly positionals: readonly string[]
  /** Arguments after `--`. */
  readonly rest: readonly string[]
  readonly text: (name: string) => string | undefined
  readonly list: (name: string) => string[]
  readonly flag: (name: string) => boolean
  /** Returns a number, or a duration in ms. Undefined if the option is absent. Throws UsageError if it is malformed or too small. */
  readonly number: (name: string) => number | undefined
}

/** Input of every command, besides its arguments. */
export interface RunContext {
  readonly signal: AbortSignal
  readonly output: Output
  /** Set if an earlier part of the command has connected to the node. That part also closes the connection. */
  readonly reached?: { readonly node: ReachedNode, readonly startedAt: number }
}

/** Input of a command that uses a running node. */
export interface Context extends RunContext {
  readonly json: boolean
  /** Peer id of the node that serves the command. */
  readonly node: string
  /** When the command began, in ms of the system clock's `now()`. */
  readonly startedAt: number
}

/** Runs a command against a running node. Returns the exit code. */
export type Handler = (client: Client, parsed: Parsed, context: Context) => Promise<number>

/** Input of a command that only uses data, whichever node serves it. */
export type DataContext = Pick<Context, 'signal' | 'output' | 'json'>

/** A {@link Handler} that uses only recipes. */
export type RecipeHandler = (client: Recipes, parsed: Parsed, context: DataContext) => Promise<number>
