import { once } from 'node:events'
import { rmSync } from 'node:fs'
import { request } from 'node:http'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as pause } from 'node:timers/promises'
import { soon } from '../../../test/support/checks.js'
import { Child } from '../../../test/support/child.js'
import { RemoteError } from '../../../test/support/rpc.js'
import type { ShopMethods } from './app/routes.js'
import type { Settings, Version } from './app/types.js'
import type { Machine } from './machine.js'
import type { Release } from './releases.js'
import type { Timeline } from './timeline.js'
import type { MethodArgs, MethodResult, RpcFailure } from '../../../test/support/rpc.js'
import type { IncomingMessage } from 'node:http'

const PROBE_EVERY_MS = 500
const PROBE_MS = 3_000
const RESTART_MS = 1_000
/** The grace time of the shop, and the 30 seconds that the guide adds to it. */
const STOP_MS = 40_000

export interface ReplicaInit {
  readonly timeline: Timeline
  readonly release: Release
  /** Called for each start, because the list of peers changes. */
  readonly settings: () => Pick<Settings, 'peers' | 'namespace' | 'key' | 'backups' | 'ledger'>
  /** Called when a process has passed its probe for the first time. */
  readonly onReady?: (replica: Replica, startedAt: number) => void
}

/** The usual version: it has only the shop's namespace, and founds nothing. */
export const PLAIN: Version = { found: [] }

export const namesOf = (replicas: readonly Replica[]): string => replicas.map(({ name }) => name).join(', ')

/** One copy of the shop under a supervisor, which probes it and starts it again when it has ended. */
export class Replica {
  release: Release
  /** The version of its next start. */
  version = PLAIN
  /** The result of the last probe. */
  isReady = false
  /** Whether its process may end by itself, because it has wrong settings, or a release that is not judged. */
  mayFail = false
  #child: Child<unknown> | undefined
  #isEndExpected = false
  #holds = 0
  #supervisor: { readonly end: AbortController, readonly ended: Promise<void> } | undefined

  constructor (readonly machine: Machine, private readonly init: ReplicaInit) { this.release = init.release }

  get name (): string { return this.machine.name }
  get pid (): number | undefined { return this.#child?.running === true ? this.#child.pid : undefined }

  start (): void {
    const end = new AbortController()
    this.#supervisor ??= { end, ended: this.#supervise(end.signal) }
  }

  /** Ends the supervision and the process. */
  async stop (signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    const [supervisor, child, wasReady] = [this.#supervisor, this.#child, this.isReady]
    supervisor?.end.abort()
    this.#supervisor = undefined
    this.isReady = false
    this.#isEndExpected = true
    if (child?.running === true) {
      try {
        const exit = await soon(`the end of ${this.name} after ${signal}`, STOP_MS, child.kill(signal))
        if (wasReady && signal === 'SIGTERM' && exit.signal !== 'SIGKILL' && exit.code !== 0) throw new Error(`${this.name} has failed after SIGTERM\n${child.output}`)
      } catch (error) {
        this.init.timeline.violation((error as Error).message)
        await child.kill()
      }
    }
    await supervisor?.ended
  }

  /** Kills the process. The supervisor starts the next one when `whileDown` has ended. */
  async crash (whileDown: () => Promise<unknown>): Promise<void> {
    this.#holds++
    try {
      this.#isEndExpected = true
      this.isReady = false
      await this.#child?.kill()
      await whileDown()
    } finally {
      this.#holds--
    }
  }

  async call<K extends keyof ShopMethods> (method: K, args: MethodArgs<ShopMethods[K]>, ms = 15_000): Promise<MethodResult<ShopMethods[K]>> {
    const { body } = await this.#request('shop', `/${method}`, ms, JSON.stringify(args))
    const { result, error } = JSON.parse(body) as { result: MethodResult<ShopMethods[K]>, error?: RpcFailure }
    if (error !== undefined) throw new RemoteError(error, this.name)
    return result
  }

  /** Returns undefined if the replica does not answer. */
  async metrics (): Promise<string | undefined> {
    return await this.#request('probe', '/metrics', PROBE_MS).then(({ status, body }) => status === 200 ? body : undefined, () => undefined)
  }

  async #supervise (signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      if (this.#holds === 0) await this.#probe(this.#spawn(), signal)
      await pause(RESTART_MS)
    }
  }

  async #probe (child: Child<unknown>, signal: AbortSignal): Promise<void> {
    let wasReady = false
    while (child.running && !signal.aborted) {
      const passes = await this.#request('probe', '/ready', PROBE_MS).then(({ status }) => status === 200, () => false)
      if (signal.aborted) return
      if (passes !== this.isReady) this.init.timeline.journal.note('platform', `${this.name} is ${passes ? 'ready' : 'not ready'}`)
      this.isReady = passes
      if (passes && !wasReady) this.init.onReady?.(this, child.startedAt)
      wasReady ||= passes
      await pause(PROBE_EVERY_MS)
    }
    this.isReady = false
  }

  #spawn (): Child<unknown> {
    const { name, machine: { dataDir, place }, release, init: { timeline } } = this
    const [socket, probeSocket] = [this.#socket('shop'), this.#socket('probe')]
    // A killed process leaves its sockets.
    for (const path of [socket, probeSocket, place.socket]) if (path !== undefined) rmSync(path, { force: true })
    const log = join(timeline.journal.directory, `${name}.log`)
    const settings: Settings = {
      ...this.init.settings(), ...this.version, name,
      dataDir, listen: place.listen, announce: place.announce, socket, probeSocket, log
    }
    const child = this.#child = new Child({ name, script: release.program, execPath: place.execPath, env: { SHOP: JSON.stringify(settings) } })
    this.#isEndExpected = false
    timeline.journal.note('platform', `${name} starts with ${release.name}, pid ${child.pid}`)
    void child.exited.then(({ code, signal }) => {
      const end = `${name} has ended with ${signal ?? `exit code ${code}`}`
      timeline.journal.note('platform', `${end}\n${child.output}`.trim())
      if (!this.#isEndExpected && !this.mayFail && !timeline.hadFailure(Date.now())) timeline.violation(`${end}, although nothing had failed\n${child.output}`)
    })
    return child
  }

  #socket (kind: 'shop' | 'probe'): string { return join(this.init.timeline.journal.directory, `${this.name}-${kind}.sock`) }

  async #request (kind: 'shop' | 'probe', path: string, ms: number, body?: string): Promise<{ status: number | undefined, body: string }> {
    const sent = request({ socketPath: this.#socket(kind), path, method: body === undefined ? 'GET' : 'POST', agent: false, signal: AbortSignal.timeout(ms) })
    const [response] = await once(sent.end(body), 'response') as [IncomingMessage]
    sent.on('error', () => { /* The response fails too. */ })
    return { status: response.statusCode, body: await text(response) }
  }
}
