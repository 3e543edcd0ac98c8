import { chmod, mkdir, readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { copyDataDirectory, openNodeStore, storeDirectory } from '../../../src/storage/index.js'
import { temporaryDirectory } from '../support.js'

const modeOf = async (path: string): Promise<number> => (await stat(path)).mode & 0o7777

async function freshVolume (entries = ['lost+found']): Promise<string> {
  const path = await temporaryDirectory()
  for (const name of entries) await mkdir(join(path, name))
  await chmod(path, 0o755)
  return path
}

/** Opens the store, and returns the peer id that it had before. */
async function start (path: string): Promise<string | undefined> {
  await using store = await openNodeStore(path)
  const before = await store.peerId()
  await store.bindPeerId('alice')
  return before
}

describe.skipIf(process.platform === 'win32')('a volume as a data directory', () => {
  it.each([[['lost+found']], [['.snapshot', 'lost+found']]])('is accepted with %j and mode 755, and becomes private', async entries => {
    const path = await freshVolume(entries)
    await start(path)
    expect(await modeOf(path)).toBe(0o700)
    expect(await start(path)).toBe('alice')
  })

  it('keeps its mode if it has files of somebody else', async () => {
    const path = await freshVolume(['lost+found', 'photos'])
    await expect(start(path)).rejects.toThrow(/other files in it \('photos'\)/)
    expect(await modeOf(path)).toBe(0o755)
  })

  it('becomes private again after a mount with fsGroup', async () => {
    const path = await freshVolume()
    await start(path)
    await chmod(path, 0o2770)
    expect(await start(path)).toBe('alice')
    expect(await modeOf(path)).toBe(0o700)
  })

  it.each(['755', '770', '2775'])('is refused if it has data and mode %s', async mode => {
    const path = await freshVolume()
    await start(path)
    await chmod(path, parseInt(mode, 8))
    await expect(start(path)).rejects.toThrow(/open to other users/)
  })

  it('keeps its database if the subdirectory for foreign volumes appears later', async () => {
    const path = await freshVolume()
    await start(path)
    await mkdir(join(path, 'raftmesh-store'))
    expect(storeDirectory(path)).toBe(path)
  })

  it('is copied without lost+found, which only root may read', async () => {
    const path = await freshVolume()
    await start(path)
    const copy = join(await temporaryDirectory(), 'copy')
    await copyDataDirectory(path, copy)
    expect(await readdir(copy)).not.toContain('lost+found')
    expect(await start(copy)).toBe('alice')
  })
})
