import { checkNamespace } from '../../api/validate.js'
import { dataDirOf } from '../data-dir.js'
import { toJson } from '../output.js'
import { ignoreLeases, restOptions } from '../rest-options.js'
import { reach, rights, stopped } from '../shared-options.js'
import { UsageError } from '../usage-error.js'
import { withClient } from '../with-client.js'
import type { Command, Parsed, RunContext } from '../command.js'

function checkConfirmed (parsed: Parsed, effect: string): void {
  const [namespace] = parsed.positionals
  checkNamespace(namespace)
  if (parsed.flag('yes')) return
  throw new UsageError(`This erases ${namespace} ${effect}, and cannot be undone. Nothing was changed: add --yes to do it`, parsed.command)
}

async function runDestroy (parsed: Parsed, context: RunContext): Promise<number> {
  checkConfirmed(parsed, 'on all its members')
  return await withClient(async (client, _parsed, { signal, output, json }) => {
    await client.destroy({ signal })
    output.out(json ? toJson({ deleted: client.namespace }) : `${client.namespace} is deleted, and its members erase their data`)
    return 0
  })(parsed, context)
}

async function runDropData (parsed: Parsed, context: RunContext): Promise<number> {
  const { output } = context
  checkConfirmed(parsed, 'on this node')
  const [namespace] = parsed.positionals
  const dataDir = await dataDirOf(parsed)
  await (await import('../../recovery/offline/drop-data.js')).dropStoredData(dataDir, namespace, restOptions(parsed, context))
  output.out(parsed.flag('json') ? toJson({ dropped: namespace }) : `${dataDir} has nothing of ${namespace} now`)
  return 0
}

const yes = { type: 'boolean', help: 'confirm that the data is to be erased (required)' } as const

export const destroyCommands = {
  destroy: {
    positionals: ['NS'],
    summary: 'delete a namespace with all its data, on all members',
    options: { yes, ...rights, ...reach },
    run: runDestroy
  },
  'drop-data': {
    positionals: ['NS'],
    summary: 'erase the copy of a namespace, or the marker of its deletion, on a node that is not running',
    options: { yes, ...ignoreLeases, data: stopped.data, json: stopped.json },
    run: runDropData
  }
} as const satisfies Record<string, Command>
