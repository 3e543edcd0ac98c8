import { MAX_MEMBER_WAIT_MS, MAX_VERIFY_MS } from '../../api/presets.js'
import { InvalidArgumentError } from '../../errors.js'
import { leftText } from '../left-text.js'
import { printLines, table, toJson } from '../output.js'
import { WHOLE_TIMEOUT, WITHOUT_SPLIT } from '../../api/ready-options.js'
import { READY_MS, timeoutUpTo } from '../reach.js'
import { reach, rights } from '../shared-options.js'
import { withClient } from '../with-client.js'
import { leavePool, limitsOf, poolOrGroup, removeFromPool, safeToStopCommands, waitForPool } from './pool-members.js'
import { nodeOrNamespace, waitForNode } from './whole-node.js'
import type { Client, MemberChangeOptions, VoteResult } from '../../api/api.js'
import type { Command, Context, OptionSpec, Parsed } from '../command.js'

type Change = (client: Client, peers: readonly string[], options: MemberChangeOptions, parsed: Parsed) => Promise<VoteResult | void>

/** The commands that change members, with the text to print when they are done. */
const changes: Readonly<Record<string, readonly [Change, string]>> = {
  'member add': [async (client, [peer = ''], options, parsed) => {
    const add = parsed.flag('learner') ? client.addLearner : client.addVoter
    return await add(peer, parsed.text('incarnation'), options)
  }, 'is a member'],
  'member promote': [async (client, [peer = ''], options) => await client.promote(peer, options), 'is a voter'],
  'member demote': [async (client, [peer = ''], options) => { await client.demote(peer, options) }, 'is a learner'],
  'member remove': [
    async (client, [peer = ''], options) => { await client.removeServer(peer, options) },
    'is removed, and comes back only by "raftmesh member add" or its own joinVoter()'
  ],
  'member replace': [
    async (client, [old = '', learner = ''], options) => { await client.replace(old, learner, options) },
    'has given its vote away'
  ]
}

export async function changeMembers (client: Client, parsed: Parsed, { signal, output, json }: Context): Promise<number> {
  const found = changes[parsed.command]
  if (found === undefined) throw new InvalidArgumentError(`"${parsed.command}" changes no members`)
  const [change, done] = found
  const [, ...peers] = parsed.positionals
  const result: Partial<VoteResult> = await change(client, peers, { signal, force: parsed.flag('force') }, parsed) ?? {}
  const lack = result.voter === false ? `, but has no vote: ${result.reason}. "raftmesh member promote" asks for it again` : ''
  output.out(json ? toJson({ changed: peers, ...result }) : `${peers[0]} ${done}${lack}`)
  return 0
}

async function transferLeadership (client: Client, parsed: Parsed, { signal, output, json }: Context): Promise<number> {
  await client.transferLeadership(parsed.text('to'), { signal })
  const { leader } = await client.members({ signal })
  output.out(json ? toJson({ leader: leader?.toString() ?? null }) : `leader ${leader?.toString() ?? 'not known yet'}`)
  return 0
}

async function cancelMerge (
  client: Client, { positionals: [, clusterId = ''] }: Parsed, { signal, output, json }: Context
): Promise<number> {
  await client.cancelMerge(clusterId, { signal })
  output.out(json ? toJson({ cancelled: clusterId }) : `${client.namespace} no longer waits for cluster ${clusterId}`)
  return 0
}

/** Makes the node that gets the request leave the group. */
async function leaveGroup (client: Client, parsed: Parsed, { signal, output, json, node }: Context): Promise<number> {
  await client.leave(node, { signal, force: parsed.flag('force'), timeout: timeoutUpTo(parsed, MAX_MEMBER_WAIT_MS) })
  output.out(json ? toJson({ left: client.namespace, node }) : leftText(node, client.namespace, parsed.flag('force')))
  return 0
}

const COPY_NOTES = { unconfirmed: ' (a copy)', 'replaces-party': ' (a copy has replaced its state)' }

async function verifyMembers (client: Client, parsed: Parsed, { signal, output, json }: Context): Promise<number> {
  if (!json) output.err(`raftmesh: all members of ${client.namespace} read their data now, at up to 16 MiB a second`)
  const verification = await client.verify({ signal, timeout: timeoutUpTo(parsed, MAX_VERIFY_MS) })
  const { index, ok, members } = verification
  const rows = members.map(({ peer, result, copy, digest = '' }) => [peer, result + (copy ? COPY_NOTES[copy] : ''), digest.slice(0, 16)])
  const summary = ok ? `no member differs at log index ${index}` : 'not all members agree: "raftmesh status" on each says more'
  printLines(output, json ? [toJson(verification)] : [...table([['PEER', 'RESULT', 'DIGEST'], ...rows]), summary])
  return ok ? 0 : 1
}

async function waitUntilReady (client: Client, parsed: Parsed, context: Context): Promise<number> {
  const { signal, output, json, node } = context
  const { timeoutMs, spentMs = 0, onProgress } = limitsOf(parsed, context, READY_MS, `waiting for ${client.namespace}`)
  const limits = { signal, timeout: Math.max(1, timeoutMs - spentMs), [WITHOUT_SPLIT]: true, [WHOLE_TIMEOUT]: timeoutMs }
  await client.ready({ ...limits, member: node, onProgress })
  output.out(json ? toJson({ ready: true, node }) : `${client.namespace} is ready on ${node}`)
  return 0
}

const waitForGroup = withClient(waitUntilReady, { isPatient: true, needsMember: true })

const change = {
  force: { type: 'boolean', help: 'accept that no voter may fail afterwards; a change that cannot commit is still refused' },
  ...rights,
  ...reach
} as const satisfies Record<string, OptionSpec>

export const membershipCommands = {
  'member add': {
    positionals: ['NS', 'PEER'],
    summary: 'make a node a voter, even if it was removed; says so if it joins but gets no vote',
    options: {
      learner: { type: 'boolean', help: 'keep it a learner until it is promoted' },
      incarnation: { type: 'string', value: 'ID', help: 'add the node with this incarnation now, without waiting for its request' },
      ...change
    },
    run: withClient(changeMembers)
  },
  'member promote': {
    positionals: ['NS', 'PEER'],
    summary: 'give a learner a lasting vote, also a fourth one',
    options: change,
    run: withClient(changeMembers)
  },
  'member demote': {
    positionals: ['NS', 'PEER'],
    summary: 'make a voter a learner until it is promoted',
    options: change,
    run: withClient(changeMembers)
  },
  'member replace': {
    positionals: ['NS', 'OLD', 'NEW'],
    summary: 'give the vote of one member to another',
    options: change,
    run: withClient(changeMembers)
  },
  'member remove': {
    positionals: ['NS', 'PEER'],
    summary: 'remove a member; it can only return after "member add". A node of a pool is drained first',
    options: change,
    run: poolOrGroup(removeFromPool, withClient(changeMembers))
  },
  leave: {
    positionals: ['NS'],
    summary: 'make the node of --data leave the group or pool for good; afterwards its copy may be deleted',
    options: {
      ...rights,
      ...reach,
      force: { type: 'boolean', help: 'leave even if the group refuses or cannot be reached' },
      timeout: { type: 'string', value: 'MS', least: 1, help: 'give up after this many ms (default 30000, for a pool none; at most 7d)' }
    },
    run: poolOrGroup(leavePool, withClient(leaveGroup, { isPatient: true, needsMember: true }))
  },
  transfer: {
    positionals: ['NS'],
    summary: 'transfer leadership to another voter',
    options: {
      to: { type: 'string', value: 'PEER', help: 'the new leader (default: the voter with the most complete log)' }, ...rights, ...reach
    },
    run: withClient(transferLeadership)
  },
  ready: {
    positionals: ['[NS]'],
    summary: 'wait until the node of --data has caught up and the group, or each group of a pool or the node, can lose a voter',
    options: {
      ...reach, timeout: { type: 'string', value: 'MS', least: 1, help: 'give up after this many ms (default 300000, at most 7d)' }
    },
    run: nodeOrNamespace(waitForNode(waitForGroup), poolOrGroup(waitForPool, waitForGroup, { waitsForStart: true }))
  },
  ...safeToStopCommands,
  verify: {
    positionals: ['NS'],
    summary: 'have all members check their data and compare their states now; ends with 1 unless all agree',
    options: {
      ...rights,
      ...reach,
      timeout: { type: 'string', value: 'MS', least: 1, help: 'give up after this many ms (default and at most 600000)' }
    },
    run: withClient(verifyMembers, { isPatient: true })
  },
  'cancel-merge': {
    positionals: ['NS', 'CLUSTER'],
    summary: 'stop waiting for another group of the same name to give way, once all of its nodes are lost',
    options: { ...rights, ...reach },
    run: withClient(cancelMerge)
  }
} as const satisfies Record<string, Command>
