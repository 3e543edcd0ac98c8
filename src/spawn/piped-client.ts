import { applyAsClient } from '../requests/handle/gathered-writes.js'
import { PipedHandle } from './piped-handle.js'
import { printAs } from '../base/print-as.js'
import type { PeerId } from '@libp2p/interface'
import type { ClientReport } from './protocol.js'
import type { Client } from '../api/api.js'
import type { AskOptions } from '../requests/handle/handle-context.js'

/** The handle of a client that runs in the child. */
export class PipedClient extends PipedHandle<Client, ClientReport> implements Client {
  static { printAs(this, 'Client', ['namespace', 'closed']) }

  readonly addLearner = this.forward('addLearner')
  readonly addVoter = this.forward('addVoter')
  readonly query = this.forward('query')
  readonly authorize = this.forward('authorize')
  readonly cancelMerge = this.forward('cancelMerge')
  readonly deauthorize = this.forward('deauthorize')
  readonly demote = this.forward('demote')
  readonly destroy = this.forward('destroy')
  readonly exchangePeers = this.forward('exchangePeers')
  readonly joinVoter = this.forward('joinVoter')
  readonly leave = this.forward('leave')
  readonly members = this.forward('members')
  readonly policy = this.forward('policy')
  readonly promote = this.forward('promote')
  readonly quota = this.forward('quota')
  readonly ready = this.forward('ready')
  readonly removeServer = this.forward('removeServer')
  readonly replace = this.forward('replace')
  readonly setQuota = this.forward('setQuota')
  readonly setRole = this.forward('setRole')
  readonly stats = this.forward('stats')
  readonly transferLeadership = this.forward('transferLeadership')
  readonly verify = this.forward('verify')

  #isClosing = false

  get closed (): boolean { return this.#isClosing || this.known.closing.signal.aborted }
  get deleted (): boolean { return this.known.report.deleted }

  readonly apply: Client['apply'] = (command, options) => applyAsClient(this.writes, command, options)

  peers (): PeerId[] { return [...this.known.report.peers] }

  override async close (): Promise<void> {
    this.#isClosing = true
    // The close of a client never fails, so callers need not await it. A child that hangs gets the call when it runs again.
    await super.close().catch((error: unknown) => { if (!this.init.isSilent()) throw error })
  }

  protected barrierOptions ({ signal, peer }: AskOptions): AskOptions { return { signal, peer } }
}
