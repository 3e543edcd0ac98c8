import { parseArgs } from 'node:util'
import { describe, refuseDate } from '../base/arguments.js'
import { FORMS, parseDuration, parseNumber, parseSwitch } from '../base/values.js'
import { backupCommands } from './commands/backup.js'
import { compactCommands } from './commands/compact.js'
import { completionCommand } from './commands/completion.js'
import { cronCommands } from './commands/cron.js'
import { devCommands } from './commands/dev.js'
import { electionCommands } from './commands/election.js'
import { exportCommands } from './commands/export.js'
import { idCommands } from './commands/id.js'
import { importCommands } from './commands/import.js'
import { keygenCommands } from './commands/keygen.js'
import { kvCommands } from './commands/kv.js'
import { lockListCommands, queueListCommands } from './commands/listings.js'
import { lockCommands } from './commands/lock.js'
import { destroyCommands } from './commands/destroy.js'
import { membershipCommands } from './commands/membership.js'
import { migrateCommands } from './commands/migrate.js'
import { offlineCommands } from './commands/offline.js'
import { policyCommands } from './commands/policy.js'
import { poolCommands } from './commands/pool.js'
import { poolRestoreCommands } from './commands/pool-restore.js'
import { quarantineCommands } from './commands/quarantine.js'
import { queueCommands } from './commands/queue.js'
import { quotaCommands } from './commands/quota.js'
import { restoreCommands } from './commands/restore.js'
import { startCommands } from './commands/start.js'
import { memberListCommands, statusCommands } from './commands/status.js'
import { storedBackupCommands } from './commands/stored-backups.js'
import { watchCommands } from './commands/watch.js'
import { fileArgument, pathOption } from './path-arguments.js'
import { DASHES } from './shared-options.js'
import { UsageError } from './usage-error.js'
import type { Command, CommandSpec, OptionSpec, Parsed, RunContext } from './command.js'

/**
 * All commands. Each also needs a heading in `help.ts`. The help loads all their files, and libp2p takes half a second to load. So a
 * command imports everything that needs libp2p only when it runs.
 */
export const commands = {
  ...startCommands,
  ...devCommands,
  ...kvCommands,
  ...electionCommands,
  ...lockCommands,
  ...lockListCommands,
  ...cronCommands,
  ...queueCommands,
  ...queueListCommands,
  ...watchCommands,
  ...memberListCommands,
  ...membershipCommands,
  ...destroyCommands,
  ...poolCommands,
  ...poolRestoreCommands,
  ...keygenCommands,
  ...storedBackupCommands,
  ...backupCommands,
  ...compactCommands,
  ...quarantineCommands,
  ...importCommands,
  ...exportCommands,
  ...restoreCommands,
  ...offlineCommands,
  ...migrateCommands,
  ...idCommands,
  ...policyCommands,
  ...quotaCommands,
  completion: completionCommand((): Record<string, CommandSpec> => commands),
  ...statusCommands
} as const satisfies Record<string, Command>

export type CommandName = keyof typeof commands

/** Returns the command that a command line names. */
export function commandOf ({ command }: Parsed): Command { return commands[command as CommandName] }

/** Runs a parsed command line. Returns the exit code. */
export async function execute (parsed: Parsed, context: RunContext): Promise<number> { return await commandOf(parsed).run(parsed, context) }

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
  // Arguments that begin with a dash stand between two marks: `lock NS -- -name -- CMD`.
  const missing = spec.positionals.length - positionals.length
  if (missing > 0 && behind[missing] === '--' && behind[0].startsWith('-')) positionals.push(...behind.splice(0, missing + 1).slice(0, -1))
  const values = { ...fromEnvironment(name, spec, given, env), ...given }
  if (values.help === true) return { help: name }
  const sourceOf = (option: string): string => (given[option] === undefined ? spec.options[option]?.env : undefined) ?? `--${option}`
  for (const [option, value] of Object.entries(values)) {
    const read = (text: string): string => pathOption(text, spec.options[option], sourceOf(option), name)
    if (typeof value === 'string') values[option] = read(value)
    else if (Array.isArray(value)) values[option] = value.map(read)
  }
  if (spec.rest !== undefined && behind.length === 0) {
    const listing = positionals[0] === 'list' && isCommand(`${name} ls`) ? `. Did you mean "${name} ls"?` : ''
    throw new UsageError(`${name} needs "-- ${spec.rest}" at its end${listing}`, name)
  }
  const least = spec.positionals.filter(argument => !argument.startsWith('[')).length
  if (positionals.length < least || positionals.length > spec.positionals.length) {
    const expected = spec.positionals.length === 0 ? 'no arguments' : spec.positionals.join(' ')
    throw new UsageError(`${name} takes ${expected}, got ${positionals.length} argument${positionals.length === 1 ? '' : 's'}`, name)
  }
  return {
    command: name,
    positionals: positionals.map((text, i) => spec.positionals[i].includes('FILE') ? fileArgument(text, name) : text),
    rest: behind,
    text: option => values[option] as string | undefined,
    list: option => (values[option] as string[] | undefined) ?? [],
    flag: option => values[option] === true,
    number: option => toNumber(values[option], sourceOf(option), name, spec.options[option])
  }
}

function parse (name: CommandName, spec: CommandSpec, argv: string[]): { values: Record<string, unknown>, positionals: string[] } {
  const all: Record<string, OptionSpec> = {
    ...spec.options, help: { type: 'boolean', short: 'h', help: '' }, 'allow-fffd': { type: 'boolean', help: '' }
  }
  const options = Object.fromEntries(Object.entries(all).map(([key, { type, multiple, short }]) => {
    return [key, { type, ...(multiple === true ? { multiple } : {}), ...(short === undefined ? {} : { short }) }]
  }))
  const { args, switches } = takeSwitches(name, spec, argv)
  // Node has decoded the arguments already.
  if (args.some(argument => argument.includes('\ufffd')) && !args.includes('--allow-fffd')) {
    throw new UsageError('An argument contains U+FFFD, which replaces all bytes that are not UTF-8, so two different names could become ' +
      'the same. Convert the argument to UTF-8, or add --allow-fffd if you mean this character', name)
  }
  const { values, positionals, tokens } = asUsage(name, spec, () => {
    return parseArgs({ args, options, allowPositionals: true, strict: true, tokens: true })
  })
  for (const token of tokens) {
    if (token.kind !== 'option' || token.value === undefined || all[token.name].multiple === true) continue
    if (token.value !== values[token.name]) throw repeated(token.name, name)
  }
  return { values: { ...values, ...switches }, positionals }
}

function asUsage<T> (name: CommandName, spec: CommandSpec, read: () => T): T {
  try {
    return read()
  } catch (error) {
    throw new UsageError(inOneLine((error as Error).message, spec), name)
  }
}

/** The message lacks the values, because they may be secrets. */
function repeated (option: string, name: CommandName): UsageError {
  return new UsageError(`--${option} is given twice, with different values: leave one out`, name)
}

/** Reads the switches, which may have a value as in `--mdns=off`. Returns the arguments without these values: `parseArgs` refuses them. */
function takeSwitches (name: CommandName, spec: CommandSpec, argv: string[]): { args: string[], switches: Record<string, boolean> } {
  const switches: Record<string, boolean> = {}
  const end = argv.includes('--') ? argv.indexOf('--') : argv.length
  const args = argv.map((argument, i) => {
    const [, option = '', text = 'true'] = /^--([\w-]+)(?:=(.*))?$/.exec(argument) ?? []
    if (i >= end || spec.options[option]?.type !== 'boolean') return argument
    const isOn = toSwitch(text, `--${option}`, name)
    if (switches[option] === !isOn) throw repeated(option, name)
    switches[option] = isOn
    return `--${option}`
  })
  return { args, switches }
}

function toSwitch (text: string, source: string, command: CommandName): boolean {
  const isOn = parseSwitch(text)
  if (isOn === undefined) throw new UsageError(`${source} must be ${FORMS.switch}, got ${describe(text)}`, command)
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
  if (number === undefined) throw new UsageError(`${source} must be ${form}, got ${describe(value)}`, command)
  if (spec?.value === 'MS') refuseDate(value, source)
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
