import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { chmod, chown, cp, lstat, readdir, symlink } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { Worker } from 'node:worker_threads'
import { describe, expect, it } from 'vitest'
import { programPath } from '../../test/support/program.js'
import { createNode, openNodeStore, StoreInUseError } from '../../src/index.js'
import { copyDataDirectory } from '../../src/storage/index.js'
import { closeAfterTest, put, temporaryDirectory } from '../../test/storage/support.js'
import { diskFaultsMissing, makeRoom } from '../faults/disk.js'
import { startChild } from '../faults/spawn.js'
import type { Child } from '../../test/support/child.js'
import type { StoreMethods } from '../faults/store-process.js'

const IN_USE = { name: 'StoreInUseError' }
const NOBODY = 65_534

function startProcess (): Child<StoreMethods> {
  const child = startChild<StoreMethods>({ name: 'store', script: 'store-process' })
  closeAfterTest(async () => { await child.kill() })
  return child
}

/** Opens the directory in a thread, with another copy of raftmesh's modules. */
async function openInThread (dataDir: string): Promise<{ result: string, thread: Worker }> {
  const thread = new Worker(programPath('integration/faults/store-thread-process.js'), { workerData: dataDir })
  closeAfterTest(async () => { await thread.terminate() })
  const [result] = await once(thread, 'message') as [string]
  return { result, thread }
}

/** Returns the directory of a stopped node that has the key `y/kept`, and a symbolic link to it. */
async function usedDirectory (): Promise<{ parent: string, dataDir: string, link: string }> {
  const parent = await temporaryDirectory()
  const [dataDir, link] = [join(parent, 'data'), join(parent, 'link')]
  await using node = await openNodeStore(dataDir)
  await node.store.batch([put('y/kept', 'value'), put('g/raft/a\0log/1', 'frame')], { sync: true })
  await symlink(dataDir, link)
  return { parent, dataDir, link }
}

describe('the lock of a data directory', () => {
  it('refuses another path, thread and process, and no refusal ends the lock of the holder', async () => {
    const { parent, dataDir, link } = await usedDirectory()
    const other = startProcess()
    await using node = await createNode({ dataDir })
    for (const path of [dataDir, link]) await expect(createNode({ dataDir: path })).rejects.toThrow(StoreInUseError)
    expect((await openInThread(link)).result).toBe('StoreInUseError')
    await expect(copyDataDirectory(dataDir, join(parent, 'copy'))).rejects.toThrow(StoreInUseError)
    await expect(other.call('open', { dataDir })).rejects.toMatchObject(IN_USE)
    await expect(other.call('openLevel', { dataDir })).rejects.toThrow('failed to open')
    await node.stop()
    await other.call('open', { dataDir })
  })

  it('lasts if the program drops the store, and that program lives on', async () => {
    const [dataDir, holder] = [await temporaryDirectory(), startProcess()]
    await holder.call('open', { dataDir })
    await holder.call('write', { key: 'g/raft/a\0log/1' })
    await holder.call('drop', undefined)
    await expect(holder.call('open', { dataDir })).rejects.toMatchObject(IN_USE)
  })

  it('lasts if the program of the holder copies the directory, and lets one of many simultaneous calls win', async () => {
    const { parent, dataDir, link } = await usedDirectory()
    const results = await Promise.allSettled([dataDir, link, dataDir, link].map(async path => await openNodeStore(path)))
    for (const result of results) if (result.status === 'fulfilled') closeAfterTest(async () => { await result.value.close() })
    expect(results.flatMap(result => result.status === 'rejected' ? [result.reason] : [])).toMatchObject([IN_USE, IN_USE, IN_USE])
    await cp(join(dataDir, 'LOCK'), join(parent, 'LOCK'))
    await expect(startProcess().call('open', { dataDir })).rejects.toMatchObject(IN_USE)
  })

  it.each(['open', 'openLevel'] as const)('respects a process that has called %s, until it is killed', async method => {
    const { parent, dataDir } = await usedDirectory()
    const holder = startProcess()
    await holder.call(method, { dataDir })
    await expect(openNodeStore(dataDir)).rejects.toThrow(StoreInUseError)
    await expect(copyDataDirectory(dataDir, join(parent, 'copy'))).rejects.toThrow(StoreInUseError)
    await holder.kill('SIGKILL')
    await (await openNodeStore(dataDir)).close()
  })

  it('ends with a thread that is terminated', async () => {
    const { dataDir } = await usedDirectory()
    const { result, thread } = await openInThread(dataDir)
    expect(result).toBe('opened')
    await expect(openNodeStore(dataDir)).rejects.toThrow(StoreInUseError)
    await thread.terminate()
    await (await openNodeStore(dataDir)).close()
  })

  it('copies the directory behind a symbolic link', async () => {
    const { parent, link } = await usedDirectory()
    await copyDataDirectory(link, join(parent, 'copy'))
    expect((await lstat(join(parent, 'copy'))).isDirectory()).toBe(true)
  })
})

describe.skipIf(await diskFaultsMissing() !== undefined)('a start that the operating system refuses', () => {
  const limit = async ({ pid }: Child<StoreMethods>, option: string): Promise<void> => {
    await promisify(execFile)('prlimit', ['--pid', String(pid), option])
  }

  it('names a full disk, and finds all data when there is room again', async () => {
    const { dataDir } = await usedDirectory()
    const child = startProcess()
    await limit(child, '--fsize=0:')
    await expect(child.call('open', { dataDir })).rejects.toMatchObject({ name: 'DiskFullError', message: expect.stringContaining('free space') })
    await makeRoom(child)
    await child.call('open', { dataDir })
    expect(await child.call('has', { key: 'y/kept' })).toBe(true)
  })

  it('names the limit of open files, at whichever step it is reached', async () => {
    const { dataDir } = await usedDirectory()
    const child = startProcess()
    await limit(child, '--nofile=200:')
    const errors: Error[] = []
    const opens = async (spare: number): Promise<boolean> => await child.call('openWithDescriptors', { dataDir, spare })
      .then(() => true, (error: Error) => { errors.push(error); return false })
    while (errors.length < 30 && !await opens(errors.length));
    expect(new Set(errors.map(({ name }) => name))).toEqual(new Set(['TooManyOpenFilesError']))
    expect(await child.call('has', { key: 'y/kept' })).toBe(true)
  })

  it('names missing rights for each file, and loses nothing', async () => {
    const { parent, dataDir } = await usedDirectory()
    const child = startProcess()
    const names = await readdir(dataDir)
    if (process.getuid?.() === 0) {
      for (const path of [parent, dataDir, ...names.map(name => join(dataDir, name))]) await chown(path, NOBODY, NOBODY)
      await child.call('becomeUser', { uid: NOBODY })
    }
    for (const name of ['.', ...names.filter(name => /\.log$|^(CURRENT|LOCK|MANIFEST)/.test(name)), 'journal-0']) {
      await chmod(join(dataDir, name), 0)
      await expect(child.call('open', { dataDir }), name).rejects.toMatchObject({ name: 'StorePermissionError' })
      await chmod(join(dataDir, name), 0o700)
    }
    await child.call('open', { dataDir })
    expect(await child.call('has', { key: 'y/kept' })).toBe(true)
  })
})
