import { spawn, spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { vi } from 'vitest'
import { parseBucketUrl } from '../../src/backup/store/s3-address.js'
import { S3Client } from '../../src/backup/store/s3-client.js'
import { DeadPorts } from './dead-ports.js'
import type { ChildProcess } from 'node:child_process'

const WEED = process.env.SEAWEEDFS_BIN ?? 'weed'
const BUCKET = 'backups'

/** Returns why tests with S3 cannot run on this machine, or undefined if they can. */
export function missingSeaweed (): string | undefined {
  return spawnSync(WEED, ['version']).status === 0 ? undefined : 'it needs "weed" of SeaweedFS on the PATH or in SEAWEEDFS_BIN'
}

/** A real S3 server on the loopback interface, with one bucket and without telemetry. */
export class Seaweed implements AsyncDisposable {
  /** The variables with its credentials. */
  readonly env = { AWS_ACCESS_KEY_ID: randomBytes(10).toString('hex').toUpperCase(), AWS_SECRET_ACCESS_KEY: randomBytes(30).toString('base64') }
  #child: ChildProcess | undefined
  #exit: Promise<unknown> = Promise.resolve()

  private constructor (readonly port: number, private readonly directory: string) {}

  static async start (): Promise<Seaweed> {
    // SeaweedFS cannot bind port 0.
    const reserved = await DeadPorts.open(8)
    await reserved[Symbol.asyncDispose]()
    const server = new Seaweed(reserved.ports[0], await mkdtemp(join(tmpdir(), 'raftmesh-s3-')))
    try {
      await server.#run(reserved.ports)
      return server
    } catch (error) {
      await server[Symbol.asyncDispose]()
      throw error
    }
  }

  /** Returns the URL of a prefix in the bucket. `port` may be that of a proxy. */
  url (prefix: string, port = this.port): string { return `s3://${BUCKET}/${prefix}?endpoint=http://127.0.0.1:${port}` }

  /** Returns a client for single requests. */
  client (prefix = ''): S3Client { return new S3Client(parseBucketUrl(this.url(prefix), this.env), this.env) }

  async [Symbol.asyncDispose] (): Promise<void> {
    this.#child?.kill('SIGKILL')
    await this.#exit
    await rm(this.directory, { recursive: true, force: true })
  }

  async #run (ports: readonly number[]): Promise<void> {
    const { directory, env } = this
    const credentials = [{ accessKey: env.AWS_ACCESS_KEY_ID, secretKey: env.AWS_SECRET_ACCESS_KEY }]
    const config = join(directory, 's3.json')
    await writeFile(config, JSON.stringify({ identities: [{ name: 'test', credentials, actions: ['Admin', 'Read', 'Write', 'List'] }] }))
    const listeners = ['s3', 'master', 'volume', 'filer'].flatMap((part, i) => {
      return [`-${part}.port=${ports[2 * i]}`, `-${part}.port.grpc=${ports[2 * i + 1]}`]
    })
    const child = spawn(WEED, [
      'server', `-dir=${directory}`, '-ip=127.0.0.1', '-ip.bind=127.0.0.1', '-master.telemetry=false', '-master.peers=none', ...listeners,
      '-s3', `-s3.config=${config}`, '-s3.port.iceberg=0', '-master.volumeSizeLimitMB=1024', '-volume.max=32', '-volume.minFreeSpace=0',
      `-filer.localSocket=${join(directory, 'filer.sock')}`, `-s3.localSocket=${join(directory, 's3.sock')}`
    ], { cwd: directory, env: { PATH: process.env.PATH, HOME: directory, TMPDIR: directory }, stdio: ['ignore', 'ignore', 'pipe'] })
    this.#child = child
    let log = ''
    child.stderr.on('data', (data: Buffer) => { log = (log + data.toString()).slice(-4_000) })
    this.#exit = once(child, 'close')
    const client = this.client()
    const patience = { timeout: 90_000, interval: 250 }
    try {
      await vi.waitUntil(() => log.includes('Start Seaweed S3 API Server') || child.exitCode !== null, { ...patience, interval: 10 })
      if (child.exitCode !== null) throw new Error(`it ended with ${child.exitCode}`)
      await vi.waitFor(async () => await client.call({ method: 'PUT' }), patience)
      await vi.waitFor(async () => await client.call({ method: 'PUT', path: 'ready', body: [randomBytes(4_096)] }), patience)
    } catch (cause) {
      throw new Error(`SeaweedFS did not start: ${log}`, { cause })
    }
  }
}
