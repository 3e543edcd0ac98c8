import { reportRelease, runWhileHeld } from './lock.js'
import { LeaseNotFoundError, NotAuthorizedError } from '../../errors.js'
import { addLeaseGrace } from '../../recipes/shared/lease-ttl.js'
import { ownPrefix } from '../../recipes/shared/names.js'
import { GRACE_MS } from '../child.js'
import { nodeNames } from '../node-names.js'
import { printData, toJson, textField } from '../output.js'
import { reach } from '../shared-options.js'
import { throughOutages } from '../standby.js'
import { withClient } from '../with-client.js'
import type { Client } from '../../api/api.js'
import type { Command, Handler, RecipeHandler } from '../command.js'

/** Waits until this process leads, and runs the command while it does. Returns the command's exit code. */
export const runElection: RecipeHandler = async (client, parsed, context) => {
  const { signal, output } = context
  const [, name = '', value = ''] = parsed.positionals
  const ttl = parsed.number('ttl')
  addLeaseGrace(client, GRACE_MS)
  const leadership = await throughOutages('to lead', async () => await client.election(name).campaign(value, { ttl, signal }), context)
  const env = { RAFTMESH_ELECTION_NAME: name, RAFTMESH_ELECTION_TOKEN: String(leadership.token) }
  try {
    return await runWhileHeld(leadership, parsed.rest, { env, until: [signal], output })
  } finally {
    await reportRelease(name, leadership.resign(), output)
  }
}

/** Returns the owner of the lease of the leader with this token. Undefined if the lease has ended, or the caller may not read it. */
export async function ownerOf (client: Client, name: string, token: number, signal: AbortSignal): Promise<string | undefined> {
  try {
    for await (const { createRevision, lease } of client.rows({ prefix: ownPrefix('election', name), keysOnly: true, signal })) {
      if (createRevision === token) return (await client.leases.timeToLive(lease, { signal })).holder
    }
  } catch (error) {
    if (!(error instanceof NotAuthorizedError || error instanceof LeaseNotFoundError)) throw error
  }
  return undefined
}

const showLeader: Handler = async (client, { positionals: [, name = ''] }, { signal, output, json }) => {
  const leader = await client.election(name).leader({ signal })
  if (leader === undefined) {
    if (json) output.out(toJson({ leader: null }))
    else output.err(`Nobody leads ${name}`)
    return 1
  }
  if (!json) {
    printData(output, leader.value)
    return 0
  }
  const by = await ownerOf(client, name, leader.token, signal)
  const nodeName = (await nodeNames(client, signal)).get(by)
  output.out(toJson({ ...textField('leader', leader.value), token: leader.token, by, nodeName }))
  return 0
}

export const electionCommands = {
  'election run': {
    positionals: ['NS', 'NAME', 'VALUE'],
    rest: 'CMD',
    summary: 'wait until this process leads, and then run a command. Observers see VALUE',
    options: {
      ttl: { type: 'string', value: 'MS', help: 'if raftmesh dies, others take over after this many ms (default 10000) plus 5 s' },
      ...reach
    },
    run: withClient(runElection)
  },
  'election leader': {
    positionals: ['NS', 'NAME'],
    summary: 'print the value of the present leader (exit code 1 if there is none)',
    options: reach,
    run: withClient(showLeader)
  }
} as const satisfies Record<string, Command>
