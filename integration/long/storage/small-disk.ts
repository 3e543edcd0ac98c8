import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { statfsSync } from 'node:fs'
import { mkdir, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { onTestFinished } from 'vitest'
import { programPath } from '../../../test/support/program.js'
import type { Steps } from './small-disk-process.js'

const UNSHARE = ['--user', '--map-root-user', '--mount', '--']
export const canMount = await promisify(execFile)('unshare', [...UNSHARE, 'mount', '-t', 'tmpfs', 'tmpfs', '/mnt']).then(() => true, () => false)

/** A process with a file system of its own. */
export interface SmallDisk {
  /** The path at which other processes see its data directory. */
  readonly dataDir: string
  /** The least free space that was seen. */
  least: number
  readonly free: () => number
  /** Fills the disk with ballast, up to this many free bytes. */
  readonly leave: (bytes: number) => Promise<void>
  /** Deletes the ballast. */
  readonly enlarge: () => Promise<void>
  readonly do: <Step extends keyof Steps>(...message: [Step, ...Parameters<Steps[Step]>]) => Promise<unknown>
}

/** Starts a process with a disk of `size` bytes at the new folder `mount`. It is killed after the test. */
export async function startSmallDisk (mount: string, size: number): Promise<SmallDisk> {
  await mkdir(mount)
  const program = [process.execPath, programPath('integration/long/storage/small-disk-process.js'), join(mount, 'data')]
  const script = `mount -t tmpfs -o size=${size} tmpfs "$0" && exec "$@"`
  const child = spawn('unshare', [...UNSHARE, 'sh', '-c', script, mount, ...program], {
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'], serialization: 'advanced'
  })
  let timer: NodeJS.Timeout | undefined = undefined
  onTestFinished(() => {
    clearInterval(timer)
    child.kill('SIGKILL')
  })
  child.once('exit', () => { clearInterval(timer) })
  await once(child, 'message')
  const disk = `/proc/${child.pid}/root${mount}`
  const ballast = join(disk, 'ballast')
  const small: SmallDisk = {
    dataDir: join(disk, 'data'),
    least: Infinity,
    free: () => {
      const { bavail, bsize } = statfsSync(disk)
      return bavail * bsize
    },
    leave: async bytes => {
      await small.enlarge()
      await writeFile(ballast, Buffer.alloc(small.free() - bytes))
      small.least = Infinity
    },
    enlarge: async () => { await rm(ballast, { force: true }) },
    do: async (...message) => {
      child.send(message)
      const [{ value, error }] = await once(child, 'message') as [{ value?: unknown, error?: string }]
      if (error !== undefined) throw new Error(error)
      return value
    }
  }
  timer = setInterval(() => { small.least = Math.min(small.least, small.free()) }, 5)
  return small
}
