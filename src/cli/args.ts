import { parseArgs } from 'node:util'
import { FORMS, parseDuration, parseNumber, parseSwitch } from '../base/values.js'
import { devCommand } from './commands/http-options.js'
import { kvCommands } from './commands/kv-specs.js'
import { operatorCommands } from './commands/operator-specs.js'
import { change, cronOptions, DASHES, reach, rights } from './shared-options.js'
import { startOptions } from './commands/start-options.js'
import type { CommandSpec, OptionSpec } from './shared-options.js'

/** The command line is wrong: exit code 2, and a hint at the help of `command`. */
export class UsageError extends Error {
  static override readonly name = 'UsageError'
  constructor (message: string, readonly command?: string) {
    super(message)
    this.name = 'UsageError'
  }
}

export const commands = {
  start: { positionals: [], summary: 'run a node that is a member of one or more namespaces', options: startOptions },
  dev: devCommand,
  ...kvCommands,
  lock: {
    positionals: ['NS', 'NAME'],
    rest: 'CMD',
    summary: 'run a command while holding a lock, and exit with its exit code',
    options: {
      ...reach,
      ttl: { type: 'string', value: 'MS', help: 'if raftmesh dies, others get the lock after this many ms (default 10000)' },
      try: { type: 'boolean', help: 'do not wait: exit with 75 if others hold the lock' },
      timeout: { type: 'string', value: 'MS', help: 'wait at most this many ms, then exit with 75 (default: no limit)' },
      grace: {
        type: 'string', value: 'MS',
        help: 'if the lock is lost (exit code 76): ms between SIGTERM and SIGKILL for the command (default 5000)'
      }
    }
  },
  'cron add': {
    positionals: ['NS', 'NAME'],
    summary: 'add a job, to be run by "cron run"',
    options: { ...cronOptions, paused: { type: 'boolean', help: 'add the job paused' }, ...reach }
  },
  'cron ls': { positionals: ['NS'], summary: 'list jobs', options: reach },
  'cron update': {
    positionals: ['NS', 'NAME'],
    summary: 'change the given options of a job',
    options: { ...cronOptions, ...reach }
  },
  'cron rm': { positionals: ['NS', 'NAME'], summary: 'remove a job', options: reach },
  'cron pause': { positionals: ['NS', 'NAME'], summary: 'start no more runs of a job', options: reach },
  'cron resume': { positionals: ['NS', 'NAME'], summary: 'end the pause of a job', options: reach },
  'cron history': {
    positionals: ['NS', 'NAME'],
    summary: 'list the runs of a job with their results',
    options: { limit: { type: 'string', value: 'N', least: 1, help: 'at most N runs (default 100)' }, ...reach }
  },
  'cron run': {
    positionals: ['NS', 'NAME'],
    rest: 'CMD',
    summary: 'run a command each time that a job is due; exit code 0 means success',
    options: {
      concurrency: { type: 'string', value: 'N', help: 'maximum number of commands at a time (default 1)' },
      ttl: { type: 'string', value: 'MS', help: 'if raftmesh dies, others take over after this many ms (default 10000)' },
      ...reach
    }
  },
  'queue push': {
    positionals: ['NS', 'NAME', 'VALUE'],
    summary: 'add an item to a queue (VALUE - reads standard input)',
    options: { id: { type: 'string', value: 'ID', help: 'id of the item: pushing the same id again adds nothing' }, ...reach }
  },
  'queue work': {
    positionals: ['NS', 'NAME'],
    rest: 'CMD',
    summary: 'run a command for each item, with the value as its standard input; exit code 0 acknowledges the item',
    options: {
      concurrency: { type: 'string', value: 'N', help: 'maximum number of commands at a time (default 1)' },
      visibility: { type: 'string', value: 'MS', help: 'if raftmesh dies, others get its items after this many ms (default 30000)' },
      backoff: { type: 'string', value: 'MS', help: 'pause before a failed item is tried again, doubled for each attempt (default 1000)' },
      ...reach
    }
  },
  'queue redrive': {
    positionals: ['NS', 'NAME'],
    summary: 'return dead letters to their places in the queue and reset their attempts',
    options: { limit: { type: 'string', value: 'N', help: 'only the first N (default: all)' }, ...reach }
  },
  'queue discard': { positionals: ['NS', 'NAME', 'ITEM'], summary: 'remove a dead letter, by its number', options: reach },
  'queue peek': {
    positionals: ['NS', 'NAME'],
    summary: 'list the next items of a queue without taking them',
    options: {
      limit: { type: 'string', value: 'N', least: 1, help: 'at most N items (default 10)' },
      dead: { type: 'boolean', help: 'list dead letters instead' },
      ...reach
    }
  },
  'queue length': { positionals: ['NS', 'NAME'], summary: 'print how many items of a queue are ready, taken and dead', options: reach },
  watch: {
    positionals: ['NS'],
    summary: 'print changes as they happen',
    options: {
      prefix: { type: 'string', value: 'PREFIX', help: 'only keys that start with this' },
      from: { type: 'string', value: 'REVISION', help: 'start at this revision (default: now)' },
      ...reach
    }
  },
  members: { positionals: ['NS'], summary: 'list the members of a namespace', options: reach },
  'member ls': { positionals: ['NS'], summary: 'same as members', options: reach },
  'member add': {
    positionals: ['NS', 'PEER'],
    summary: 'make a node a voter, even if it was removed; says so if it joins but gets no vote',
    options: {
      learner: { type: 'boolean', help: 'keep it a learner until it is promoted' },
      incarnation: { type: 'string', value: 'ID', help: 'add the node with this incarnation now, without waiting for its request' },
      ...change
    }
  },
  'member promote': { positionals: ['NS', 'PEER'], summary: 'give a learner a lasting vote, also a fourth one', options: change },
  'member demote': { positionals: ['NS', 'PEER'], summary: 'make a voter a learner until it is promoted', options: change },
  'member replace': { positionals: ['NS', 'OLD', 'NEW'], summary: 'give the vote of one member to another', options: change },
  'member remove': { positionals: ['NS', 'PEER'], summary: 'remove a member; it can only return after "member add"', options: change },
  leave: {
    positionals: ['NS'],
    summary: 'make the node of --data leave the group for good; afterwards its data may be deleted',
    options: {
      ...rights,
      ...reach,
      force: { type: 'boolean', help: 'leave even if the group refuses or cannot be reached' },
      timeout: { type: 'string', value: 'MS', least: 1, help: 'give up after this many ms (default 30000)' }
    }
  },
  transfer: {
    positionals: ['NS'],
    summary: 'transfer leadership to another voter',
    options: {
      to: { type: 'string', value: 'PEER', help: 'the new leader (default: the voter with the most complete log)' }, ...rights, ...reach
    }
  },
  ready: {
    positionals: ['NS'],
    summary: 'wait until the node of --data has caught up and the group can lose a voter, so that the next node may be redeployed',
    options: { ...reach, timeout: { type: 'string', value: 'MS', least: 1, help: 'give up after this many ms (default 300000)' } }
  },
  verify: {
    positionals: ['NS'],
    summary: 'have all members check their data and compare their states now; ends with 1 unless all agree',
    options: {
      ...rights, ...reach, timeout: { type: 'string', value: 'MS', least: 1, help: 'give up after this many ms (default 600000)' }
    }
  },
  'cancel-merge': {
    positionals: ['NS', 'CLUSTER'],
    summary: 'stop waiting for another group of the same name to give way, once all of its nodes are lost',
    options: { ...rights, ...reach }
  },
  keygen: {
    positionals: [],
    summary: 'generate an encryption key for a namespace',
    options: {
      out: {
        type: 'string', short: 'o', value: 'FILE',
        help: 'write the key to a new file that only its owner can read (default: print it)'
      }
    }
  },
  ...operatorCommands,
  status: { positionals: ['NS'], summary: 'print the state of one member of a namespace', options: reach }
} as const satisfies Record<string, CommandSpec>

export type CommandName = keyof typeof commands

/** A parsed command line. The functions return the values of options by name. */
export interface Parsed {
  readonly command: CommandName
  readonly positionals: readonly string[]
  /** Arguments after `--`. */
  readonly rest: readonly string[]
  readonly text: (name: string) => string | undefined
  readonly list: (name: string) => string[]
  readonly flag: (name: string) => boolean
  /** Returns a number, or a duration in ms. Undefined if the option is absent. Throws UsageError if it is malformed or too small. */
  readonly number: (name: string) => number | undefined
}

/**
 * Parses the command line. Options that it lacks are taken from the environment. `help` is the command or group of commands (such as
 * `cron`) to explain; undefined for all of them.
 */
export function parseCommand (
  argv: readonly string[], env: NodeJS.ProcessEnv = process.env
): Parsed | { help: string | undefined } | { version: true } {
  const [name, rest] = takeName(argv)
  if (name === undefined || name === '--help' || name === '-h' || name === 'help') {
    const [topic] = takeName(rest)
    if (topic !== undefined && !isCommand(topic) && subcommands(topic).length === 0) throw unknown(topic)
    return { help: topic }
  }
  if (name === '--version' || name === '-v') return { version: true }
  if (!isCommand(name)) {
    if (['--help', '-h'].includes(rest[0] ?? '') && subcommands(name).length > 0) return { help: name }
    throw unknown(name, rest[0])
  }

  const spec: CommandSpec = commands[name]
  const [own, behind] = spec.rest === undefined ? [rest, []] : splitAt(rest, '--')
  const { values: given, positionals } = parse(name, spec, own)
  const values = { ...fromEnvironment(name, spec, given, env), ...given }
  if (values.help === true) return { help: name }
  const unnamed = Object.keys(given).find(option => given[option] === '' && spec.options[option]?.value === 'FILE')
  if (unnamed !== undefined) throw new UsageError(`--${unnamed} is empty: give it the name of a file, or leave it out`, name)
  if (spec.rest !== undefined && behind.length === 0) throw new UsageError(`${name} needs "-- ${spec.rest}" at its end`, name)
  if (positionals.length !== spec.positionals.length) {
    const expected = spec.positionals.length === 0 ? 'no arguments' : spec.positionals.join(' ')
    throw new UsageError(`${name} takes ${expected}, got ${positionals.length} argument${positionals.length === 1 ? '' : 's'}`, name)
  }
  return {
    command: name,
    positionals,
    rest: behind,
    text: option => values[option] as string | undefined,
    list: option => (values[option] as string[] | undefined) ?? [],
    flag: option => values[option] === true,
    number: option => {
      const source = given[option] === undefined ? spec.options[option]?.env : undefined
      return toNumber(values[option], source ?? `--${option}`, name, spec.options[option])
    }
  }
}

function parse (name: CommandName, spec: CommandSpec, argv: string[]): { values: Record<string, unknown>, positionals: string[] } {
  const all: Record<string, OptionSpec> = { ...spec.options, help: { type: 'boolean', short: 'h', help: '' } }
  const options = Object.fromEntries(Object.entries(all).map(([key, { type, multiple, short }]) => {
    return [key, { type, ...(multiple === true ? { multiple } : {}), ...(short === undefined ? {} : { short }) }]
  }))
  const { args, switches } = takeSwitches(name, spec, argv)
  try {
    const { values, positionals } = parseArgs({ args, options, allowPositionals: true, strict: true })
    return { values: { ...values, ...switches }, positionals }
  } catch (error) {
    throw new UsageError(inOneLine((error as Error).message, spec), name)
  }
}

/** Reads the switches, which may have a value as in `--mdns=off`. Returns the arguments without these values: `parseArgs` refuses them. */
function takeSwitches (name: CommandName, spec: CommandSpec, argv: string[]): { args: string[], switches: Record<string, boolean> } {
  const switches: Record<string, boolean> = {}
  const end = argv.includes('--') ? argv.indexOf('--') : argv.length
  const args = argv.map((argument, i) => {
    const [, option = '', text = 'true'] = /^--([\w-]+)(?:=(.*))?$/.exec(argument) ?? []
    if (i >= end || spec.options[option]?.type !== 'boolean') return argument
    switches[option] = toSwitch(text, `--${option}`, name)
    return `--${option}`
  })
  return { args, switches }
}

function toSwitch (text: string, source: string, command: CommandName): boolean {
  const isOn = parseSwitch(text)
  if (isOn === undefined) throw new UsageError(`${source} must be ${FORMS.switch}, got "${text}"`, command)
  return isOn
}

/** Returns the values of options that were not given, but are set in the environment. An empty variable counts as not set. */
function fromEnvironment (
  name: CommandName, spec: CommandSpec, given: Readonly<Record<string, unknown>>, env: NodeJS.ProcessEnv
): Record<string, unknown> {
  const found: Record<string, unknown> = {}
  for (const [option, { type, multiple, env: variable, unless }] of Object.entries(spec.options)) {
    if (variable === undefined) continue
    const text = env[variable] ?? ''
    if (text === '' || given[option] !== undefined || (unless !== undefined && given[unless] !== undefined)) continue
    if (type === 'boolean') found[option] = toSwitch(text, variable, name)
    else found[option] = multiple === true ? text.split(',').map(part => part.trim()).filter(part => part !== '') : text
  }
  return found
}

/** Shortens a message of `parseArgs` to one line. Its further advice is partly wrong for these commands. */
function inOneLine (message: string, { rest, positionals }: CommandSpec): string {
  const [firstLine = ''] = message.split(/[.\n]/)
  const ambiguous = /^Option '(?:-\w, )?(--[\w-]+)[^']*' argument is ambiguous/.exec(firstLine)
  if (ambiguous !== null) return `${ambiguous[1]} has a value that begins with a dash: write it as ${ambiguous[1]}=VALUE`
  // Arguments after -- are only read as positionals if the command has no `rest`.
  return rest === undefined && positionals.length > 1 && firstLine.startsWith('Unknown option') ? `${firstLine}: ${DASHES}` : firstLine
}

/** `source`: the flag or the variable that the value came from. */
function toNumber (given: unknown, source: string, command: CommandName, spec: OptionSpec | undefined): number | undefined {
  if (given === undefined) return undefined
  const value = String(given)
  const [number, form] = spec?.value === 'MS' ? [parseDuration(value), FORMS.duration] : [parseNumber(value), FORMS.number]
  if (number === undefined) throw new UsageError(`${source} must be ${form}, got "${value}"`, command)
  const least = spec?.least ?? -Infinity
  if (number < least) throw new UsageError(`${source} must be at least ${least}, got ${value}`, command)
  return number
}

/** Splits off the command's name, which has one or two words. */
function takeName (argv: readonly string[]): [string | undefined, string[]] {
  const two = argv.slice(0, 2).join(' ')
  return isCommand(two) ? [two, argv.slice(2)] : [argv[0], argv.slice(1)]
}

/** Returns the commands of a group, such as `cron`. */
export function subcommands (group: string): CommandName[] {
  return (Object.keys(commands) as CommandName[]).filter(name => name.startsWith(`${group} `))
}

function unknown (name: string, sub?: string): UsageError {
  const all = subcommands(name)
  if (all.length === 0) return new UsageError(`There is no command "${name}"`)
  const what = sub === undefined || sub.startsWith('-') ? `"${name}" needs a subcommand` : `There is no command "${name} ${sub}"`
  return new UsageError(`${what}: use one of ${all.join(', ')}`, name)
}

export function isCommand (name: string): name is CommandName {
  return Object.hasOwn(commands, name)
}

function splitAt (argv: readonly string[], mark: string): [string[], string[]] {
  const at = argv.indexOf(mark)
  return at === -1 ? [[...argv], []] : [argv.slice(0, at), argv.slice(at + 1)]
}
