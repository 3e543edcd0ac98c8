import { execFile, spawn } from 'node:child_process'
import { generateKeyPairSync, randomUUID } from 'node:crypto'
import { existsSync, openSync, readFileSync, writeFileSync } from 'node:fs'
import { request } from 'node:https'
import { basename, join } from 'node:path'
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { until } from './timeline.js'
import type { IncomingMessage } from 'node:http'
import type { Metadata } from './objects.js'

const SERVER = 'https://127.0.0.1:6443'
export const CORE = '/api/v1/namespaces/default'

/**
 * The real etcd, API server and controllers of Kubernetes. They use fixed ports, and end with the process namespace of the story.
 * If one of them ends earlier, so does this process.
 */
export class ControlPlane {
  readonly #token = randomUUID()
  readonly #certificate: string
  /** The variables with which kubectl reaches this API server, and no other. */
  readonly env: NodeJS.ProcessEnv

  private constructor (private readonly directory: string) {
    this.#certificate = join(directory, 'certificates/apiserver.crt')
    const config = this.#write('kubeconfig', JSON.stringify({
      'apiVersion': 'v1',
      'kind': 'Config',
      'current-context': 'test',
      'contexts': [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
      'clusters': [{ name: 'test', cluster: { 'server': SERVER, 'certificate-authority': this.#certificate } }],
      'users': [{ name: 'test', user: { token: this.#token } }]
    }))
    this.env = { PATH: process.env.PATH, HOME: directory, KUBECONFIG: config }
  }

  static async start (directory: string): Promise<ControlPlane> {
    const plane = new ControlPlane(directory)
    await plane.#start()
    return plane
  }

  /** Sends a request, and returns its response. Throws if the status is neither a success nor in `expected`. */
  async call (method: string, path: string, body?: unknown, expected: readonly number[] = []): Promise<{ status: number, body: string }> {
    const response = await this.#open(method, path, body)
    const result = { status: response.statusCode ?? 0, body: await text(response) }
    if (result.status >= 300 && !expected.includes(result.status)) throw new Error(`${method} ${path}: ${result.status} ${result.body}`)
    return result
  }

  /** Returns the objects of a path by their names. The map follows their changes. */
  async watch<T extends { metadata: Metadata }> (path: string): Promise<ReadonlyMap<string, T>> {
    const objects = new Map<string, T>()
    // Without a version, the server would wait for a report of progress that etcd 3.4 does not send.
    createInterface(await this.#open('GET', `${path}?watch=true&resourceVersion=0&timeoutSeconds=3600`))
      .on('line', line => {
        const { type, object } = JSON.parse(line) as { type?: string, object: T }
        if (type === 'DELETED') objects.delete(object.metadata.name)
        else if (type === 'ADDED' || type === 'MODIFIED') objects.set(object.metadata.name, object)
        else throw new Error(`The watch of ${path} has failed: ${line}`)
      })
      .on('close', () => { throw new Error(`The watch of ${path} has ended`) })
    return objects
  }

  async kubectl (...args: string[]): Promise<string> {
    return (await promisify(execFile)('kubectl', args, { env: this.env })).stdout
  }

  /** Starts a program that must run until the story ends. */
  launch (program: string, ...args: string[]): void {
    const path = join(this.directory, `${basename(program)}.log`)
    const log = openSync(path, 'a')
    spawn(program, args, { env: this.env, stdio: ['ignore', log, log] })
      .on('exit', () => { throw new Error(`${program} has ended: ${readFileSync(path, 'utf8').slice(-2_000)}`) })
  }

  async #start (): Promise<void> {
    const { directory } = this
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
    const accountKey = this.#write('accounts.key', privateKey.export({ type: 'sec1', format: 'pem' }).toString())
    this.launch('etcd', `--data-dir=${join(directory, 'etcd')}`, '--unsafe-no-fsync')
    this.launch('kube-apiserver',
      '--etcd-servers=http://127.0.0.1:2379', '--bind-address=127.0.0.1', '--advertise-address=127.0.0.1', '--endpoint-reconciler-type=none',
      `--cert-dir=${join(directory, 'certificates')}`, `--token-auth-file=${this.#write('tokens.csv', `${this.#token},test,1,system:masters\n`)}`,
      `--service-account-key-file=${accountKey}`, `--service-account-signing-key-file=${accountKey}`, `--service-account-issuer=${SERVER}`,
      '--service-cluster-ip-range=10.96.0.0/24', '--disable-admission-plugins=ServiceAccount')
    await until('the API server is ready', async () => await this.#answers('/readyz') && await this.#answers(CORE))
    this.launch('kube-controller-manager', `--kubeconfig=${this.env.KUBECONFIG}`, '--leader-elect=false', '--secure-port=0',
      '--controllers=statefulset,endpointslice,disruption')
  }

  async #answers (path: string): Promise<boolean> {
    // The server writes its key after its certificate.
    if (!existsSync(this.#certificate.replace(/crt$/, 'key'))) return false
    try {
      return (await this.call('GET', path, undefined, [404, 429, 500, 503])).status === 200
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ECONNREFUSED') return false
      throw error
    }
  }

  async #open (method: string, path: string, body?: unknown): Promise<IncomingMessage> {
    const type = method === 'PATCH' ? 'application/strategic-merge-patch+json' : 'application/json'
    const payload = body === undefined ? '' : JSON.stringify(body)
    const headers = { 'authorization': `Bearer ${this.#token}`, 'content-type': type, 'content-length': Buffer.byteLength(payload) }
    return await new Promise((resolve, reject) => {
      request(SERVER + path, { method, headers, ca: readFileSync(this.#certificate) }, resolve).on('error', reject).end(payload)
    })
  }

  #write (name: string, content: string): string {
    const path = join(this.directory, name)
    writeFileSync(path, content, { mode: 0o600 })
    return path
  }
}
