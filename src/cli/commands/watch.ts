import { escapeLine } from '../../base/escape-line.js'
import { printPieces, textField, toJson } from '../output.js'
import { reach } from '../shared-options.js'
import { withClient } from '../with-client.js'
import type { Command, DataContext, Parsed } from '../command.js'
import type { KeyValue, WatchEvent } from '../../recipes/key-value.js'

/** Prints changes until it is interrupted or its reader has gone. Both are normal ends. */
export async function runWatch (client: Pick<KeyValue, 'watch'>, parsed: Parsed, { signal, output, json }: DataContext): Promise<number> {
  const revision = parsed.number('from')
  try {
    await using watch = await client.watch({ prefix: parsed.text('prefix') ?? '', signal, ...(revision === undefined ? {} : { revision }) })
    await printPieces(output, linesOf(watch, json))
  } catch (error) {
    if (!signal.aborted) throw error
  }
  return 0
}

async function * linesOf (events: AsyncIterable<WatchEvent>, json: boolean): AsyncGenerator<Uint8Array> {
  for await (const event of events) yield Buffer.from(json ? escapeLine(toJson(plain(event))) : line(event))
}

function line (event: WatchEvent): string {
  const key = escapeLine(event.key)
  return event.type === 'set' ? `${event.revision} set ${key} ${escapeLine(event.row.value)}` : `${event.revision} del ${key}`
}

function plain (event: WatchEvent): Record<string, unknown> {
  const fields = { revision: event.revision, type: event.type, ...textField('key', event.key) }
  return event.type === 'set' ? { ...fields, ...textField('value', event.row.value), version: event.row.version } : fields
}

export const watchCommands = {
  watch: {
    positionals: ['NS'],
    summary: 'print changes as they happen',
    options: {
      prefix: { type: 'string', value: 'PREFIX', help: 'only keys that start with this' },
      from: { type: 'string', value: 'REVISION', help: 'start at this revision (default: now)' },
      ...reach
    },
    run: withClient(runWatch)
  }
} as const satisfies Record<string, Command>
