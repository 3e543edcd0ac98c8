import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, openSync, readFileSync, writeFileSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { CORE } from './control-plane.js'
import { applyFsGroup, confinementOf } from './security-context.js'
import { note } from './timeline.js'
import type { ChildProcess } from 'node:child_process'
import type { ControlPlane } from './control-plane.js'
import type { Image } from './images.js'
import type { Container, Handler, Pod, Probe } from './objects.js'
import type { Sandbox } from './pod-network.js'

/** Statuses of a request about a pod that has gone, or whose name belongs to its successor. */
export const GONE = [404, 409]

/** The things that all pods share. */
export interface Machine {
  readonly plane: ControlPlane
  readonly directory: string
  readonly images: ReadonlyMap<string, Image>
  readonly pods: ReadonlyMap<string, Pod>
  /** Collects the events that Kubernetes would report as warnings: failed hooks and liveness probes, and kills. */
  readonly warnings: string[]
}

/** The variables of a container, and the translation of its paths. */
interface Setting { readonly env: Readonly<Record<string, string>>, readonly translate: (text: string) => string }

const quote = (word: string): string => `'${word.replaceAll("'", "'\\''")}'`

/** Does for one pod what a kubelet does: it runs the containers, their probes and the hook, and reports the status. */
export class RunningPod {
  readonly name: string
  readonly logPath: string
  isReady = false
  /** Whether the container runs, and has got no signal. */
  isRunning = false
  /** Number of times that the container has ended without a signal of the kubelet. */
  crashes = 0
  /** Keeps a container that has ended from starting again. */
  isBroken = false
  readonly #container: Container
  readonly #log: number
  #setting!: Setting
  #child: ChildProcess | undefined
  #changedAt = new Date()
  #reports: Promise<unknown> = Promise.resolve()

  constructor (private readonly machine: Machine, readonly pod: Pod, private readonly sandbox: Sandbox) {
    this.name = pod.metadata.name
    this.#container = pod.spec.containers[0]
    this.logPath = join(machine.directory, `${this.name}.log`)
    this.#log = openSync(this.logPath, 'a')
  }

  get isTerminating (): boolean {
    const metadata = this.machine.pods.get(this.name)?.metadata
    return metadata?.uid !== this.pod.metadata.uid || metadata.deletionTimestamp !== undefined
  }

  /** Returns the folder that stands in for a volume. */
  volume (name: string): string {
    const claim = this.pod.spec.volumes.find(volume => volume.name === name)?.persistentVolumeClaim?.claimName
    return join(this.machine.directory, 'volumes', claim ?? `${this.pod.metadata.uid}-${name}`)
  }

  /** Kills the container. It stays down until `isBroken` is false again. */
  break (): void {
    this.isBroken = true
    this.#child?.kill('SIGKILL')
  }

  /** Resolves when the pod has been deleted. */
  async run (): Promise<void> {
    await this.#mountVolumes()
    for (const container of this.pod.spec.initContainers ?? []) {
      const command = [...confinementOf(container), ...container.command ?? []]
      const [code] = await once(this.#spawn(await this.#prepare(container), command), 'exit') as [number]
      if (code !== 0) throw new Error(`The init container of ${this.name} has ended with ${code}`)
    }
    this.#setting = await this.#prepare(this.#container)
    this.#writeExec()
    for (let backOffMs = 0; !this.isTerminating; backOffMs = Math.max(10_000, 2 * backOffMs)) {
      await this.#runContainer()
      const end = performance.now() + backOffMs
      while (!this.isTerminating && (this.isBroken || performance.now() < end)) await sleep(50)
    }
    this.sandbox.close()
    await this.#reports
    await this.machine.plane.call('DELETE', `${CORE}/pods/${this.name}`, { gracePeriodSeconds: 0, preconditions: { uid: this.pod.metadata.uid } }, GONE)
  }

  async #runContainer (): Promise<void> {
    const { image, command = this.#imageOf(this.#container).command } = this.#container
    // The program is process 1, as in a container. Its children end with it.
    const child = this.#child = this.#spawn(this.#setting, ['unshare', '--pid', '--mount-proc', '--kill-child', '--', ...confinementOf(this.#container), ...command])
    const ended = new AbortController()
    const exit = once(child, 'exit').then(([code, signal]) => {
      if (this.isRunning) this.crashes++
      this.isRunning = false
      ended.abort()
      this.#note(`ends with ${String(code ?? signal)}`)
    })
    this.isRunning = true
    this.#note(`starts ${image} at ${this.sandbox.address}`)
    this.#report(false)
    void this.#probeAll(ended.signal)
    while (this.isRunning && !this.isTerminating) await sleep(20)
    if (this.isRunning) await this.#terminate(child, exit, ended.signal)
    this.#report(false)
  }

  async #terminate (child: ChildProcess, exit: Promise<void>, ended: AbortSignal): Promise<void> {
    const graceMs = 1_000 * (this.machine.pods.get(this.name)?.metadata.deletionGracePeriodSeconds ?? 0)
    const timer = setTimeout(() => {
      this.#warn('is killed after its grace time')
      child.kill('SIGKILL')
    }, graceMs)
    const hook = this.#container.lifecycle?.preStop
    this.#note('terminates')
    if (hook !== undefined && !await this.#passes(hook, ended) && !ended.aborted) this.#warn('has a failed preStop hook')
    if (this.isRunning) {
      this.isRunning = false
      this.#note('gets SIGTERM')
      const program = readFileSync(`/proc/${child.pid}/task/${child.pid}/children`, 'utf8').trim()
      if (program !== '') process.kill(Number(program), 'SIGTERM')
    }
    await exit
    clearTimeout(timer)
  }

  /** No story expects a failed startup or liveness probe. So that is a warning, and restarts nothing. */
  async #probeAll (ended: AbortSignal): Promise<void> {
    const { startupProbe, livenessProbe, readinessProbe } = this.#container
    for await (const isStarted of this.#verdicts(startupProbe, ended)) {
      if (isStarted) break
      this.#warn('has failed its startup probe')
    }
    await Promise.all([
      (async () => { for await (const isReady of this.#verdicts(readinessProbe, ended)) if (isReady !== this.isReady) this.#report(isReady) })(),
      (async () => { for await (const isAlive of this.#verdicts(livenessProbe, ended)) if (!isAlive && !this.isTerminating) this.#warn('has failed its liveness probe') })()
    ])
  }

  /** Yields true for each success, and false for each failure from the threshold on. */
  async * #verdicts (probe: Probe, ended: AbortSignal): AsyncGenerator<boolean> {
    for (let failures = 0; !ended.aborted;) {
      const period = sleep(1_000 * probe.periodSeconds)
      const limit = new AbortController()
      const timer = setTimeout(() => { limit.abort() }, 1_000 * probe.timeoutSeconds)
      failures = await this.#passes(probe, limit.signal) ? 0 : failures + 1
      clearTimeout(timer)
      if (!ended.aborted && (failures === 0 || failures >= probe.failureThreshold)) yield failures === 0
      await period
    }
  }

  async #passes ({ exec, httpGet }: Handler, signal: AbortSignal): Promise<boolean> {
    if (httpGet !== undefined) {
      const port = this.#container.ports?.find(({ name }) => name === httpGet.port)?.containerPort ?? httpGet.port
      const url = `http://${this.sandbox.address}:${port}${httpGet.path}`
      return await fetch(url, { signal, headers: { connection: 'close' } }).then(({ ok }) => ok, () => false)
    }
    const child = this.#spawn(this.#setting, [...confinementOf(this.#container), ...exec?.command ?? []], 'ignore')
    const kill = (): void => { child.kill('SIGKILL') }
    signal.addEventListener('abort', kill)
    const [code] = await once(child, 'exit') as [number | null]
    signal.removeEventListener('abort', kill)
    return code === 0
  }

  #report (isReady: boolean): void {
    if (isReady !== this.isReady) {
      this.isReady = isReady
      this.#changedAt = new Date()
      this.#note(isReady ? 'is ready' : 'is not ready')
    }
    const { address } = this.sandbox
    const conditions = [{ type: 'Ready', status: isReady ? 'True' : 'False', lastTransitionTime: this.#changedAt }]
    const patch = { metadata: { uid: this.pod.metadata.uid }, status: { phase: 'Running', podIP: address, podIPs: [{ ip: address }], conditions } }
    this.#reports = this.#reports.then(async () => await this.machine.plane.call('PATCH', `${CORE}/pods/${this.name}/status`, patch, GONE))
  }

  async #mountVolumes (): Promise<void> {
    for (const { name, secret } of this.pod.spec.volumes) {
      const folder = this.volume(name)
      mkdirSync(folder, { recursive: true })
      if (secret === undefined) applyFsGroup(folder, this.pod.spec.securityContext)
      else for (const [key, value] of await this.#readSecret(secret.secretName)) writeFileSync(join(folder, key), value, { mode: 0o644 })
    }
  }

  /** The folders of the volumes replace the mount paths in commands and variables. */
  async #prepare (container: Container): Promise<Setting> {
    const image = this.#imageOf(container)
    const paths = { ...image.paths }
    for (const { name, mountPath } of container.volumeMounts) paths[mountPath] = this.volume(name)
    const pattern = new RegExp(`(?<=^| )(${Object.keys(paths).join('|')})(?=/|$)`, 'g')
    const translate = (text: string): string => text.replaceAll(pattern, path => paths[path])

    const env = { ...image.env }
    for (const { name, value = '', valueFrom: { fieldRef, secretKeyRef } = {} } of container.env ?? []) {
      if (secretKeyRef !== undefined) env[name] = (await this.#readSecret(secretKeyRef.name)).get(secretKeyRef.key) ?? ''
      else if (fieldRef?.fieldPath === 'metadata.name') env[name] = this.name
      else env[name] = value.replaceAll(/\$\((\w+)\)/g, (whole, other: string) => env[other] ?? whole)
    }
    return { translate, env: Object.fromEntries(Object.entries(env).map(([name, value]) => [name, translate(value)])) }
  }

  async #readSecret (name: string): Promise<Map<string, string>> {
    const { data } = JSON.parse((await this.machine.plane.call('GET', `${CORE}/secrets/${name}`)).body) as { data: Record<string, string> }
    return new Map(Object.entries(data).map(([key, value]) => [key, Buffer.from(value, 'base64').toString()]))
  }

  /** Writes the script `POD.exec`, which stands in for `kubectl exec`. */
  #writeExec (): void {
    const words = ['env', '-i', ...Object.entries(this.#setting.env).map(pair => pair.join('=')), ...this.sandbox.entrance]
    writeFileSync(join(this.machine.directory, `${this.name}.exec`), `#!/bin/sh\nexec ${words.map(quote).join(' ')} "$@"\n`, { mode: 0o700 })
  }

  #spawn ({ env, translate }: Setting, command: readonly string[], output: number | 'ignore' = this.#log): ChildProcess {
    const [program, ...args] = [...this.sandbox.entrance, ...command.map(translate)]
    return spawn(program, args, { env, cwd: this.machine.directory, stdio: ['ignore', output, output] })
  }

  #imageOf ({ image }: Container): Image {
    const found = this.machine.images.get(image)
    if (found === undefined) throw new Error(`There is no image ${image}: add it to images.ts`)
    return found
  }

  #warn (text: string): void {
    this.machine.warnings.push(`${this.name} ${text}`)
    this.#note(text)
  }

  #note (text: string): void {
    note(`  ${this.name} ${text}`)
    writeSync(this.#log, `--- ${process.uptime().toFixed(1)} s: ${text}\n`)
  }
}
