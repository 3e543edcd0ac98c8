import { execFile } from 'node:child_process'
import { mkdir, open, rm, statfs } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { promisify } from 'node:util'
import type { Network, NodePlace } from '../network.js'

/** A node keeps a twentieth of this free. */
const SMALL_DISK = '1g'
const BLOCK_BYTES = 16 << 20

/** A place on the network with a disk, where one replica after the other runs. */
export class Machine {
  private constructor (readonly name: string, readonly place: NodePlace, private readonly disk: string, readonly canFill: boolean) {}

  /** A small disk is a file system in memory, which only the processes of this machine see. It needs a network of namespaces. */
  static async create (name: string, network: Network, directory: string, wantsSmallDisk: boolean): Promise<Machine> {
    const place = await network.node(name)
    const disk = join(directory, name)
    await mkdir(disk)
    const mounting = wantsSmallDisk ? place.namespace?.run(['mount', '-t', 'tmpfs', '-o', `size=${SMALL_DISK}`, 'tmpfs', disk]) : undefined
    return new Machine(name, place, disk, await mounting?.then(() => true, () => false) ?? false)
  }

  get dataDir (): string { return join(this.disk, 'data') }

  /** Returns the path under which the run sees a file of this machine. */
  fromOutside (path: string): string { return this.canFill ? `/proc/${this.place.namespace?.pid}/root${path}` : path }

  async wipe (): Promise<void> { await rm(this.fromOutside(this.dataDir), { recursive: true, force: true }) }

  /** Keeps the disk filled until `during` has ended, as the log of another program would. It also takes the space that the node frees. */
  async fill (leaveBytes: number, during: Promise<void>): Promise<void> {
    const filler = this.fromOutside(join(this.disk, 'filler'))
    await using file = await open(filler, 'w')
    const block = Buffer.alloc(BLOCK_BYTES)
    const ended = during.then(() => true)
    do {
      const { bavail, bsize } = await statfs(filler)
      for (let left = bavail * bsize - leaveBytes; left > 0; left -= BLOCK_BYTES) {
        await file.write(block, 0, Math.min(left, BLOCK_BYTES)).catch((error: NodeJS.ErrnoException) => {
          // The node has been faster.
          if (error.code !== 'ENOSPC') throw error
        })
      }
    } while (!await Promise.race([ended, pause(500, false)]))
    await rm(filler)
  }

  /** Runs a script with Node, and resolves with what it prints. */
  async run (script: string, args: readonly string[], env: Readonly<Record<string, string>>): Promise<string> {
    const { stdout, stderr } = await promisify(execFile)(this.place.execPath ?? process.execPath, [script, ...args], { env: { ...process.env, ...env } })
    return stdout + stderr
  }
}
