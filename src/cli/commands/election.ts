import { runWhileHeld } from './lock.js'
import { printData, toJson, textField } from '../output.js'
import { reach } from '../shared-options.js'
import { withClient } from '../with-client.js'
import type { Command, Handler } from '../command.js'

/** Waits until this process leads, and runs the command while it does. Returns the command's exit code. */
const runElection: Handler = async (client, parsed, { signal, output }) => {
  const [, name = '', value = ''] = parsed.positionals
  await using leadership = await client.election(name).campaign(value, { ttl: parsed.number('ttl'), signal })
  const env = { RAFTMESH_ELECTION_NAME: name, RAFTMESH_ELECTION_TOKEN: String(leadership.token) }
  return await runWhileHeld(leadership, parsed.rest, { env, until: [signal], output })
}

const showLeader: Handler = async (client, { positionals: [, name = ''] }, { signal, output, json }) => {
  const leader = await client.election(name).leader({ signal })
  if (json) output.out(toJson(leader === undefined ? { leader: null } : { ...textField('leader', leader.value), token: leader.token }))
  else if (leader === undefined) output.err(`Nobody leads ${name}`)
  else printData(output, leader.value)
  return leader === undefined ? 1 : 0
}

export const electionCommands = {
  'election run': {
    positionals: ['NS', 'NAME', 'VALUE'],
    rest: 'CMD',
    summary: 'wait until this process leads, and then run a command. Observers see VALUE',
    options: {
      ttl: { type: 'string', value: 'MS', help: 'if raftmesh dies, others take over after this many ms (default 10000)' },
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
