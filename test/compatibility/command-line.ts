import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { importBuilt } from './old-version.js'
import type { CommandSpec, OptionSpec } from '../../src/cli/command.js'

type Flag = Omit<OptionSpec, 'help' | 'value' | 'unless'>

/** The commands by name. `rest` is what follows `--`. */
type Commands = Record<string, { arguments: readonly string[], rest?: string, flags: Record<string, Flag> }>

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
