import { checkQuota } from '../../api/validate.js'
import { describe } from '../../base/arguments.js'
import { FORMS, parseSize } from '../../base/values.js'
import { printLines, table, toJson } from '../output.js'
import { reach, rights } from '../shared-options.js'
import { UsageError } from '../usage-error.js'
import { withClient } from '../with-client.js'
import type { Command, Handler, Parsed } from '../command.js'
import type { QuotaOptions, QuotaStatus } from '../../api/api.js'

/** Returns the rows of a table with the usage and the limits. */
export function quotaRows ({ limits, usage, counting }: QuotaStatus): string[][] {
  if (usage === undefined) return [['quota', 'none']]
  return (['bytes', 'keys'] as const).map(unit => {
    const limit = limits[unit]
    return [unit, `${usage[unit]}${counting ? ' so far' : ''}${limit === undefined ? ', no limit' : ` of ${limit}`}`]
  })
}

/** Returns the limits that the command line changes. Undefined removes a limit. */
function changesOf (parsed: Parsed): QuotaOptions {
  const [bytes, keys] = [parsed.text('bytes'), parsed.text('keys')]
  if (bytes !== undefined && bytes !== 'none' && parseSize(bytes) === undefined) {
    throw new UsageError(`--bytes must be ${FORMS.size}, or none, got ${describe(bytes)}`, 'quota')
  }
  return {
    ...bytes === undefined ? {} : { bytes: bytes === 'none' ? undefined : bytes },
    ...keys === undefined ? {} : { keys: keys === 'none' ? undefined : parsed.number('keys') }
  }
}

const quota: Handler = async (client, parsed, { signal, output, json }) => {
  const changes = changesOf(parsed)
  if (Object.keys(changes).length > 0) {
    await client.setQuota(checkQuota({ ...(await client.quota({ signal })).limits, ...changes }), { signal })
  }
  const status = await client.quota({ signal })
  printLines(output, json ? [toJson(status)] : table(quotaRows(status)))
  return 0
}

export const quotaCommands = {
  quota: {
    positionals: ['NS'],
    summary: 'show the quota of a namespace and its usage, or change it with --bytes and --keys',
    options: {
      bytes: { type: 'string', value: 'SIZE', help: 'maximum size of all keys and values, such as 100MiB, or none' },
      keys: { type: 'string', value: 'N', least: 0, help: 'maximum number of keys, or none' },
      ...rights,
      ...reach
    },
    run: withClient(quota)
  }
} as const satisfies Record<string, Command>
