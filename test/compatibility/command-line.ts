import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { compareEntries } from './compare-http.js'
import { importBuilt } from './old-version.js'
import type { CommandSpec, OptionSpec } from '../../src/cli/command.js'

type Flag = Omit<OptionSpec, 'help' | 'value' | 'unless'>

/** The commands by name. `rest` is what follows `--`. */
export type Commands = Record<string, { arguments: readonly string[], rest?: string, flags: Record<string, Flag> }>

export async function readCommands (checkout: string): Promise<Commands> {
  const { commands } = await importBuilt<{ commands: Record<string, CommandSpec> }>(checkout, 'cli/args.js')
  return Object.fromEntries(Object.entries(commands).map(([name, { positionals, rest, options }]) => {
    const flags = Object.entries(options).map(([flag, { type, multiple, short, least, env }]) => [flag, { type, multiple, short, least, env }] as const)
    return [name, { arguments: positionals, rest, flags: Object.fromEntries(flags) }]
  }))
}

/** Returns the variables that belong to no flag: those that the commands read directly, or set for the programs that they run. */
export async function readVariables (checkout: string): Promise<string[]> {
  const folder = join(checkout, 'src/cli')
  const files = (await readdir(folder, { recursive: true })).filter(file => file.endsWith('.ts'))
  const source = (await Promise.all(files.map(async file => await readFile(join(folder, file), 'utf8')))).join('\n')
  return [...new Set(source.match(/(?<=env(?:\.|\['))RAFTMESH_\w+|RAFTMESH_\w+(?=: )/g))].sort()
}

/** Returns the changes of the commands that can break a script. */
export function compareCommands (before: Commands, after: Commands): string[] {
  return compareEntries(before, after, name => `raftmesh ${name}`, (old, next, command) => [
    ...old.arguments.length === next.arguments.length && (old.rest === undefined) === (next.rest === undefined) ? [] : [`${command} takes other arguments`],
    ...compareEntries(old.flags, next.flags, flag => `${command} --${flag}`, compareFlags)
  ])
}

function compareFlags (old: Flag, next: Flag, path: string): string[] {
  const breaks: string[] = []
  if (old.type !== next.type) breaks.push(`${path} changed from ${old.type} to ${next.type}`)
  if (old.multiple === true && next.multiple !== true) breaks.push(`${path} can no longer be repeated`)
  if (old.short !== undefined && old.short !== next.short) breaks.push(`${path} lost its short form -${old.short}`)
  if (old.env !== undefined && old.env !== next.env) breaks.push(`${path} no longer reads ${old.env}`)
  if ((next.least ?? -Infinity) > (old.least ?? -Infinity)) breaks.push(`${path} must now be at least ${next.least}`)
  return breaks
}
