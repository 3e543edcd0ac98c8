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
  help: string
}

export interface CommandSpec {
  /** Names of the arguments, such as `NS KEY VALUE`. */
  readonly positionals: readonly string[]
  /** Name of what follows `--`, such as `CMD`. It is passed on unread. */
  readonly rest?: string
  readonly summary: string
  readonly options: Readonly<Record<string, OptionSpec>>
}

export const keyFile = {
  'key-file': {
    type: 'string',
    value: 'FILE',
    env: 'RAFTMESH_KEY_FILE',
    help: 'file with the encryption key of the namespaces, one line of base64; further lines are other keys still in use'
  }
} as const satisfies Record<string, OptionSpec>

export const reach = {
  ...keyFile,
  data: {
    type: 'string', value: 'DIR', env: 'RAFTMESH_DATA',
    help: 'use the node that runs on this data directory (default ./raftmesh-data)'
  },
  peer: {
    type: 'string', multiple: true, value: 'MULTIADDR', env: 'RAFTMESH_PEER', unless: 'data',
    help: 'or use the node at this address, such as node1:4001 or /ip4/10.0.0.1/tcp/4001 (repeatable)'
  },
  timeout: { type: 'string', value: 'MS', least: 1, help: 'give up after this many ms (default 10000)' },
  json: { type: 'boolean', help: 'print JSON' }
} as const satisfies Record<string, OptionSpec>

export const rights = {
  'token-file': {
    type: 'string',
    value: 'FILE',
    env: 'RAFTMESH_TOKEN_FILE',
    help: 'with --peer: file with the operator token of that node, to act with its rights (--data needs none)'
  }
} as const satisfies Record<string, OptionSpec>

export const change = {
  force: { type: 'boolean', help: 'accept that no voter may fail afterwards; a change that cannot commit is still refused' },
  ...rights,
  ...reach
} as const satisfies Record<string, OptionSpec>

export const consistency = {
  consistency: { type: 'string', value: 'HOW', help: 'linearizable (default), lease, bounded or stale' }
} as const satisfies Record<string, OptionSpec>

/** Options of a cron job. */
export const cronOptions = {
  schedule: { type: 'string', short: 's', value: 'CRON', help: 'a cron expression of five fields, or six with seconds in front' },
  every: { type: 'string', value: 'MS', help: 'or an interval' },
  at: { type: 'string', value: 'TIME', help: 'or a single time, such as 2030-01-01T00:00:00Z or 2030-01-01T09:30:00+02:00' },
  'time-zone': { type: 'string', value: 'ZONE', help: 'time zone of the expression, such as Europe/Berlin (default UTC)' },
  delivery: { type: 'string', value: 'HOW', help: 'at-most-once or at-least-once (cron add needs it)' },
  missed: { type: 'string', value: 'HOW', help: 'what to do with ticks while nothing could run them: skip (default), once or all' },
  overlap: {
    type: 'string', value: 'HOW',
    help: 'what to do with a tick while an earlier run is unfinished: skip (default), queue or allow'
  },
  retries: { type: 'string', value: 'N', help: 'number of retries of an at-least-once job (default 5)' },
  backoff: { type: 'string', value: 'MS', help: 'pause before the first retry, doubled for each further one (default 1000)' },
  'timeout-run': { type: 'string', value: 'MS', help: 'abort a run that takes longer; it has then failed' },
  history: { type: 'string', value: 'N', help: 'number of finished runs to keep (default 20)' },
  input: { type: 'string', value: 'TEXT', help: 'standard input for the command' }
} as const satisfies Record<string, OptionSpec>

/** Advice for an argument that looks like an option. */
export const DASHES = 'write an argument that begins with a dash after --, for example: raftmesh set NS KEY -- -1'
