import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { describe, expect, it, onTestFinished } from 'vitest'
import { StoreInUseError } from '../../../src/errors.js'
import { lockDirectory } from '../../../src/storage/directory/directory-lock.js'
import { directoryName } from '../../../src/storage/directory/directory-name.js'
import { temporaryDirectory } from '../support.js'

/** Leaves the socket of a released lock in a child process, for as long as its command runs. */
async function leaveSocketIn (path: string, command: string, ...args: string[]): Promise<void> {
  const server = createServer().listen(`\0${await directoryName(path)}`.padEnd(107, '.'))
  await once(server, 'listening')
  const { fd } = (server as unknown as { _handle: { fd: number } })._handle
  const child = spawn(command, args, { stdio: ['ignore', 'ignore', 'ignore', fd] })
  onTestFinished(() => { child.kill() })
  await once(server.close(), 'close')
}

describe.runIf(process.platform === 'linux')('the lock of a data directory', () => {
  it('is taken once a child process has closed its copy of the last lock', async () => {
    const path = await temporaryDirectory()
    await leaveSocketIn(path, 'sleep', '0.1')
    await using lock = await lockDirectory(path)
    expect(await lock.isDeleted()).toBe(false)
    await expect(lockDirectory(path)).rejects.toThrow(StoreInUseError)
  })

  it('is refused if its holder is frozen', async () => {
    const path = await temporaryDirectory()
    await leaveSocketIn(path, 'sleep', '600')
    await expect(lockDirectory(path)).rejects.toThrow(StoreInUseError)
  })
})
