import { printLines } from '../output.js'
import { UsageError } from '../usage-error.js'
import type { Command, CommandSpec } from '../command.js'
import type { Output } from '../output.js'

type Commands = Readonly<Record<string, CommandSpec>>
type Script = (commands: Commands) => string

/** Prints a script that completes commands and options. Returns the exit code. */
export function printCompletion (shell: string, commands: Commands, output: Output): number {
  const script = scripts[shell]
  if (script === undefined) {
    throw new UsageError(`There is no completion for "${shell}", only for ${Object.keys(scripts).join(', ')}`, 'completion')
  }
  printLines(output, script(commands).split('\n'))
  return 0
}

const scripts: Readonly<Record<string, Script>> = {
  // `complete` looks for the longest command that the line begins with, and offers its options or the next word of commands.
  bash: commands => [
    '_raftmesh () {',
    '  local current="${COMP_WORDS[COMP_CWORD]}" line="${COMP_WORDS[*]:1:COMP_CWORD-1}" words=""',
    '  case "$line" in',
    ...cases(commands).map(([line, words]) => `    ${line}) words="${words}" ;;`),
    '  esac',
    '  COMPREPLY=($(compgen -W "$words" -- "$current"))',
    '  [ ${#COMPREPLY[@]} -gt 0 ] || COMPREPLY=($(compgen -f -- "$current"))',
    '}',
    'complete -F _raftmesh raftmesh'
  ].join('\n'),
  zsh: commands => ['autoload -U +X bashcompinit && bashcompinit', (scripts['bash'] as Script)(commands)].join('\n'),
  fish: commands => Object.entries(commands).flatMap(([name, { summary, options }]) => {
    const words = name.split(' ')
    const seen = words.map(word => `__fish_seen_subcommand_from ${word}`)
    const before = seen.length === 1 ? '__fish_use_subcommand' : `'${seen[0]}'`
    return [
      `complete -c raftmesh -f -n ${before} -a ${words.at(-1)} -d ${quoted(summary)}`,
      ...Object.entries(options).map(([option, { help }]) => {
        return `complete -c raftmesh -n '${seen.join('; and ')}' -l ${option} -d ${quoted(help)}`
      })
    ]
  }).join('\n')
}

/** Returns patterns for the beginning of a line, the longest first, with the words that may follow. */
function cases (commands: Commands): Array<[string, string]> {
  const names = Object.keys(commands)
  const groups = [...new Set(names.filter(name => name.includes(' ')).map(name => name.split(' ')[0] as string))]
  const flagsOf = (name: string): string[] => Object.keys(commands[name]?.options ?? {}).map(option => `--${option}`)
  return [
    ['""', [...new Set(names.map(name => name.split(' ')[0]))].join(' ')],
    ...groups.map((group): [string, string] => {
      const subcommands = names.filter(name => name.startsWith(`${group} `)).map(name => name.slice(group.length + 1))
      // A group may be a command too, as `lock` is.
      return [`"${group}"`, [...subcommands, ...flagsOf(group)].join(' ')]
    }),
    ...names.toSorted((a, b) => b.length - a.length).map((name): [string, string] => [`"${name}"*`, flagsOf(name).join(' ')])
  ]
}

const quoted = (text: string): string => `'${text.replaceAll("'", "\\'")}'`

/** Makes the command `completion`. `all` returns all commands, including this one. */
export function completionCommand (all: () => Commands): Command {
  return {
    positionals: ['SHELL'],
    summary: 'print a script that completes commands in bash, zsh or fish',
    options: {},
    run: async ({ positionals: [shell = ''] }, { output }) => printCompletion(shell, all(), output)
  }
}
