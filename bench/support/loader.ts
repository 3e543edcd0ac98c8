import { Child } from '../../test/support/child.js'
import { programPath } from '../../test/support/program.js'
import { GoProgram } from './go-program.js'
import { programOf } from './program-of.js'
import type { Target } from '../systems/driver.js'
import type { FillOptions, LoadMethods, LoadOptions, ProbeOptions } from './load-api.js'
import type { Measurement, Probed } from './measure.js'

/** A process that puts load on a system. */
export interface Loader extends AsyncDisposable {
  readonly pid: number
  open: (target: Target) => Promise<void>
  /** Writes every key once, so that reads find them. */
  fill: (options: FillOptions) => Promise<void>
  measure: (options: LoadOptions) => Promise<Measurement>
  /** Begins writes at a fixed interval, until `endProbe`. */
  probe: (options: ProbeOptions) => Promise<void>
  /** Waits for the first acknowledgement of a probe that began after `time`, and returns its time. Both are wall times in ms. */
  acknowledgedAfter: (time: number) => Promise<number>
  /** Begins no more writes, and waits for those that are under way. */
  endProbe: () => Promise<Probed>
}

const OUTAGE_LIMIT_MS = 30_000

/** The load of raftmesh and HashiCorp Raft. */
export class NodeLoader implements Loader {
  readonly child: Child<LoadMethods>

  /** @param root - directory with the compiled programs of another version. Default: those of this one */
  constructor (system: string, root = programPath(''), env?: Readonly<Record<string, string>>) {
    this.child = new Child({ name: `load of ${system}`, script: programOf(root, 'support/load-process.js'), env })
  }

  get pid (): number { return this.child.pid }

  async open (target: Target): Promise<void> { await this.child.call('open', target) }
  async fill (options: FillOptions): Promise<void> { await this.child.call('fill', options) }
  async measure (options: LoadOptions): Promise<Measurement> { return await this.child.call('measure', options) }
  async probe (options: ProbeOptions): Promise<void> { await this.child.call('probe', options) }
  async endProbe (): Promise<Probed> { return await this.child.call('endProbe', null) }

  async acknowledgedAfter (time: number): Promise<number> {
    const { detail } = await this.child.until(
      'an acknowledged write',
      ({ event, detail }) => event === 'acknowledged' && (detail as { began: number }).began > time,
      { after: time, signal: AbortSignal.timeout(OUTAGE_LIMIT_MS) }
    )
    return (detail as { at: number }).at
  }

  async [Symbol.asyncDispose] (): Promise<void> { await this.child.kill() }
}

/** The load of etcd, from its own Go client. */
export class EtcdLoader extends GoProgram implements Loader {
  constructor (command: string) { super('load of etcd', command) }

  async open (target: Target): Promise<void> { await this.call('open', target) }
  async fill (options: FillOptions): Promise<void> { await this.call('fill', options) }
  async probe (options: ProbeOptions): Promise<void> { await this.call('probe', options) }
  async acknowledgedAfter (time: number): Promise<number> { return await this.call('acknowledgedAfter', time) as number }
  async endProbe (): Promise<Probed> { return await this.call('endProbe', null) as Probed }
}
