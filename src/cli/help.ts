import { commands, isCommand, subcommands } from './args.js'
import { DASHES } from './shared-options.js'
import { FORMS } from '../base/values.js'
import type { CommandName } from './args.js'
import type { CommandSpec } from './command.js'

/** The headings of the help with their commands, the everyday ones first. Every command belongs to exactly one heading. */
const COMMAND_GROUPS: Readonly<Record<string, readonly CommandName[]>> = {
  'Run and check nodes': ['dev', 'start', 'status', 'members', 'ready', 'safe-to-stop', 'keygen', 'id'],
  'Read and write keys': ['get', 'set', 'del', 'keys', 'watch', 'increment', 'touch', 'txn', 'import', 'export'],
  'Hold locks and elect leaders': ['lock', 'lock ls', 'election run', 'election leader'],
  'Schedule jobs': [
    'cron add', 'cron run', 'cron ls', 'cron history', 'cron trigger', 'cron update', 'cron pause', 'cron resume', 'cron rewind', 'cron rm'
  ],
  'Use queues': [
    'queue push', 'queue push-many', 'queue work', 'queue ls', 'queue length', 'queue peek', 'queue list', 'queue get', 'queue result'
  ],
  'Manage queues': [
    'queue pause', 'queue resume', 'queue limits', 'queue keep', 'queue keep-dead', 'queue promote', 'queue retry', 'queue redrive',
    'queue discard', 'queue remove', 'queue purge', 'queue delete'
  ],
  'Use leases': ['lease grant', 'lease renew', 'lease revoke', 'lease show', 'lease ls'],
  'Change members': ['member ls', 'member add', 'member promote', 'member demote', 'member replace', 'member remove', 'leave', 'transfer'],
  'Set rights and quotas': ['policy', 'authorize', 'deauthorize', 'role', 'quota'],
  'Back up and restore': ['backup', 'backup ls', 'backup verify', 'backup choose', 'restore'],
  'Manage pools': ['pool status', 'pool ls', 'pool create', 'pool rm', 'pool drain', 'pool backup', 'pool restore', 'pool recover'],
  'Check, repair and erase data': [
    'verify', 'inspect', 'compact', 'recover', 'cancel-merge', 'quarantine', 'migrate', 'drop-data', 'destroy'
  ],
  'Set up the shell': ['completion']
}

const VALUE_NOTES = {
  MS: FORMS.duration,
  MULTIADDR: 'an address such as node1:4001, 10.0.0.7:4001, [::1]:4001 or /ip4/10.0.0.7/tcp/4001'
}

/** Returns the help for a command, for a group of commands or, without a topic, for all commands. */
export function helpText (topic?: string): string {
  return topic !== undefined && isCommand(topic) ? helpOn(topic) : overview(topic)
}

/** Lists all commands under their headings, or the subcommands of a group such as `cron`. */
function overview (group: string | undefined): string {
  const sections = Object.entries(group === undefined ? COMMAND_GROUPS : { Usage: subcommands(group) })
  const width = Math.max(...sections.flatMap(([, names]) => names).map(name => usage(name, commands[name]).length))
  const line = (name: CommandName): string => `  raftmesh ${usage(name, commands[name]).padEnd(width)}   ${commands[name].summary}`
  return [
    'raftmesh: peer-to-peer, namespaced consensus', '',
    ...sections.flatMap(([heading, names]) => [`${heading}:`, ...names.map(line), '']),
    'raftmesh help COMMAND (or COMMAND --help) lists its options.',
    `${DASHES[0]?.toUpperCase()}${DASHES.slice(1)}`,
    'Exit codes: 0 success, 1 failure (get: no value), 2 wrong usage. ' +
    'lock: that of its command; 75 not free, 76 lost, 127 command not found.',
    'With --json, an error is a line of JSON on standard error.'
  ].join('\n')
}

function helpOn (command: CommandName): string {
  const spec: CommandSpec = commands[command]
  const rows = Object.entries(spec.options).map(([name, { short, value, env, help }]) => {
    const left = `${short === undefined ? '    ' : `-${short}, `}--${name}${value === undefined ? '' : ` ${value}`}`
    return [left, env === undefined ? help : `${help} [${env}]`]
  })
  const notes = Object.entries(VALUE_NOTES).flatMap(([name, note]) => {
    return Object.values(spec.options).some(({ value }) => value === name) ? [`${name} is ${note}.`] : []
  })
  const width = Math.max(...rows.map(([left]) => left?.length ?? 0))
  return [
    `raftmesh ${usage(command, spec, ['[options]'])}: ${spec.summary}`, '',
    'Options:',
    ...rows.map(([left = '', right]) => `  ${left.padEnd(width)}   ${right}`),
    ...notes.length === 0 ? [] : ['', ...notes]
  ].join('\n')
}

function usage (name: string, spec: CommandSpec, options: readonly string[] = []): string {
  return [name, ...spec.positionals, ...options, ...(spec.rest === undefined ? [] : ['--', spec.rest])].join(' ')
}
