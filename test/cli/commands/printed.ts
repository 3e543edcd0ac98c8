import { parseCommand } from '../../../src/cli/args.js'
import type { DataContext, Parsed } from '../../../src/cli/command.js'

/** Runs the handler of a command, and returns what it has printed. */
export async function printed<Client> (
  handler: (client: Client, parsed: Parsed, context: DataContext) => Promise<number>, client: Client, line: string
): Promise<{ out: string, err: string }> {
  const parsed = parseCommand(line.split(' '))
  if (!('command' in parsed)) throw new Error(`"${line}" is not a command`)
  const all = { out: '', err: '' }
  const output = { out: (text: string) => { all.out += `${text}\n` }, err: (text: string) => { all.err += `${text}\n` } }
  await handler(client, parsed, { signal: new AbortController().signal, json: false, output })
  return all
}
