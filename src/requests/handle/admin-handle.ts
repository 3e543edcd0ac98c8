import { authorizeEdit, cancelMergeEdit, deauthorizeEdit, roleEdit } from '../../access/policy-edits.js'
import { warnOfBypass } from '../../access/role-bypass.js'
import { traceCalls } from '../../base/caller-stack.js'
import { describe } from '../../base/arguments.js'
import { copyOf } from '../../base/bytes.js'
import { isBytes } from '../../base/realms.js'
import { InvalidArgumentError } from '../../errors.js'
import { KvHandle } from './handle.js'
import { resolveRead } from './kv-operations.js'
import type { PolicyEdit } from '../../access/policy-edits.js'
import type { Bypass } from '../../access/role-bypass.js'
import type { ChangeOptions, ReadOptions, Role, RoleOptions, VoteResult } from '../../api/api.js'
import type { MemberChanges } from '../protocol/member-changes.js'
import type { PeerId } from '@libp2p/interface'

type Arguments<K extends keyof MemberChanges> = Parameters<MemberChanges[K]>

export type ChangedPolicy = Bypass

/** The methods that a member's handle and a client offer alike, but no session. Most of them change the members or the policy. */
export abstract class AdminHandle extends KvHandle {
  static { traceCalls(this.prototype) }

  protected abstract memberChanges (): MemberChanges
  /** `what`: the name of the method, for errors. */
  protected abstract changePolicy (what: string, edit: PolicyEdit, options: ChangeOptions | undefined): Promise<ChangedPolicy>

  async query (query: Uint8Array, options?: ReadOptions): Promise<Uint8Array> {
    if (!isBytes(query)) throw new InvalidArgumentError(`The query must be a Uint8Array, got ${describe(query)}`)
    return copyOf((await this.ask({ type: 'machine', data: copyOf(query), ...resolveRead(options) }, this.askOptions(options))).result)
  }

  async addVoter (...change: Arguments<'addVoter'>): Promise<VoteResult> { return await this.memberChanges().addVoter(...change) }
  async addLearner (...change: Arguments<'addLearner'>): Promise<void> { await this.memberChanges().addLearner(...change) }
  async promote (...change: Arguments<'promote'>): Promise<VoteResult> { return await this.memberChanges().promote(...change) }
  async demote (...change: Arguments<'demote'>): Promise<void> { await this.memberChanges().demote(...change) }
  async replace (...change: Arguments<'replace'>): Promise<void> { await this.memberChanges().replace(...change) }
  async removeServer (...change: Arguments<'removeServer'>): Promise<void> { await this.memberChanges().removeServer(...change) }

  async authorize (peer: PeerId | string, options?: ChangeOptions): Promise<void> {
    await this.#changeRights('authorize', authorizeEdit(peer), options)
  }

  async deauthorize (peer: PeerId | string, options?: ChangeOptions): Promise<void> {
    await this.changePolicy('deauthorize', deauthorizeEdit(peer), options)
  }

  async setRole (peer: PeerId | string, role: Role | 'default', options?: RoleOptions): Promise<void> {
    const edit = roleEdit(peer, role, options)
    const condition = options !== undefined && 'expectedIndex' in options ? { expectedIndex: options.expectedIndex } : {}
    await this.#changeRights('setRole', edit, { signal: options?.signal, ...condition })
  }

  /** Changes the rights of a peer. The leader refuses a new role that the peer can get around, so this warns only of a stored one. */
  async #changeRights (what: string, edit: PolicyEdit, options: ChangeOptions | undefined): Promise<void> {
    warnOfBypass(this.namespace, edit, await this.changePolicy(what, edit, options))
  }

  async cancelMerge (clusterId: string, options?: ChangeOptions): Promise<void> {
    await this.changePolicy('cancelMerge', cancelMergeEdit(clusterId), options)
  }
}
