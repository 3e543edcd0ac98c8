import { LinkedSignal } from '../../base/async/signals.js'
import { escapeLine } from '../../base/escape-line.js'
import { keyLine, printData, textField, toJson } from '../output.js'
import { reach } from '../shared-options.js'
import { withClient } from '../with-client.js'
import type { Command, DataContext, Parsed } from '../command.js'
import type { KeyValue, WatchEvent } from '../../recipes/key-value.js'

/** Prints changes until it is interrupted or its reader has gone. Both are normal ends. */
export async function runWatch (client: Pick<KeyValue, 'watch'>, parsed: Parsed, context: DataContext): Promise<number> {
  const { output, json } = context
  const lost = new AbortController()
  using ended = new LinkedSignal([context.signal, lost.signal])
  const { signal } = ended
  const revision = parsed.number('from')
  try {
    await using watch = await client.watch({ prefix: parsed.text('prefix') ?? '', signal, ...(revision === undefined ? {} : { revision }) })
    for await (const event of watch) {
      printData(output, Buffer.from(json ? escapeLine(toJson(plain(event))) : line(event)))
      // Not awaited: while a reader pauses, the group could compact the changes that are still to be printed.
      void output.flush?.().then(isTaken => { if (!isTaken) lost.abort() })
    }
  } catch (error) {
    if (!signal.aborted) throw error
  }
  return 0
}

function line (event: WatchEvent): string {
  const key = keyLine(event.key)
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
