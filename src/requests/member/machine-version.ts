import { withMachineVersion } from '../../access/policy.js'
import { machineVersionOf } from '../../base/machine-version.js'
import { MembershipError, messageOf } from '../../errors.js'
import { WrongMachineError } from '../../machine/wrong-machine.js'
import { allMembers } from '../protocol/group-view.js'
import { requireField } from '../protocol/requests.js'
import { peerIdOf, peerOf } from '../../wire/index.js'
import type { GroupHandle } from '../../engine/index.js'
import type { RequestOptions } from '../protocol/leader-call.js'
import type { Configuration } from '../../raft/types.js'
import type { MemberParts } from './member-parts.js'

/** How often the members are asked, if the configuration changes meanwhile each time. */
const TRIES = 10

/** @throws InvalidArgumentError if the program is too old for the configuration. `known`: its option `machineVersion` */
export function checkProgram (namespace: string, configuration: Configuration, known = 0): void {
  const version = machineVersionOf(configuration)
  if (version <= known) return
  throw new WrongMachineError(`The state machine of ${namespace} has version ${version}, and this program knows only version ${known}. ` +
    'Nothing is lost: start this node with the newer program')
}

/** Resolves with the index of a committed configuration that has at least this version. */
export async function raiseMachineVersion (host: MemberParts, version: number, options: RequestOptions): Promise<number> {
  return await host.callLeader({
    what: 'the raise of the machine version',
    write: true,
    here: async (group, ms) => await raiseHere(host, group, version, ms, options.signal),
    action: { raiseMachineVersion: { version } },
    read: (response, peer) => requireField(response.index, 'an index', peer, true).index
  }, options)
}

/** No answer is remembered, because its member may be rolled back at any time. */
async function raiseHere (host: MemberParts, group: GroupHandle, version: number, ms: number, signal?: AbortSignal): Promise<number> {
  for (let tries = 1; ; tries++) {
    const { configuration, configurationIndex } = await host.member.configurationSettled()
    const current = machineVersionOf(configuration)
    if (current >= version) return configurationIndex
    // Members get half of the timeout, so that the caller learns which members are silent.
    const asked = allMembers(configuration).map(async member => await objectionOf(host, peerOf(member), version, Math.ceil(ms / 2)))
    const objections = (await Promise.all(asked)).filter(objection => objection !== undefined)
    if (objections.length > 0) {
      throw new MembershipError(`The state machine of ${group.namespace} stays at version ${current}, because all members must know ` +
        `version ${version}: ${objections.join(', ')}. Update and start these members, or remove them`)
    }
    signal?.throwIfAborted()
    const policy = withMachineVersion(configuration.policy, version)
    try {
      // The expected index proves that no member has joined unasked.
      return await group.changeMembers([], { expectedIndex: configurationIndex, policy })
    } catch (error) {
      if (!(error instanceof MembershipError) || tries === TRIES) throw error
    }
  }
}

async function objectionOf ({ node, options, peers }: MemberParts, peer: string, version: number, ms: number): Promise<string | undefined> {
  let known = options.machineVersion ?? 0
  if (peer !== node.self.toString()) {
    try {
      const { machineVersion } = await peers.request(peer, { readMachineVersion: {} }, undefined, ms)
      known = requireField(machineVersion, 'its version', peerIdOf(peer)).version
    } catch (error) {
      return `${peer} has not told its version (${messageOf(error)})`
    }
  }
  return known < version ? `${peer} knows only version ${known}` : undefined
}
