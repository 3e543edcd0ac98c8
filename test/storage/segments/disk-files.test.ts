import { randomBytes } from 'node:crypto'
import { existsSync, readdirSync, readlinkSync } from 'node:fs'
import { link, mkdir, rm, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { descriptorLimit } from '../../../src/base/descriptor-limit.js'
import { StorePoisonedError } from '../../../src/errors.js'
import { directoryBytes, DirectoryLostError, openNodeStore } from '../../../src/storage/index.js'
import { bytes, closeAfterTest, put, temporaryDirectory, text } from '../support.js'
import type { NodeStore } from '../../../src/storage/index.js'
import type { SegmentFiles } from '../../../src/storage/segments/segment-files.js'

async function start (): Promise<{ path: string, node: NodeStore, files: SegmentFiles }> {
  const path = await temporaryDirectory()
  const node = await openNodeStore(path)
  closeAfterTest(async () => { await node.close() })
  return { path, node, files: node.store.segments.files }
}

describe('the files of segments', () => {
  it.runIf(process.platform === 'linux')('take only a part of the descriptors, and none after the store has closed', async () => {
    const { path, node, files } = await start()
    const most = Math.min(4_096, Math.floor(descriptorLimit() / 6))
    const names = Array.from({ length: most + 100 }, (_, i) => `slot/${i}` as const)
    await files.write('slot/first', bytes('rows'))
    await Promise.all(names.map(async name => { await link(join(path, 'segments/slot/first'), join(path, 'segments', name)) }))
    const isSegment = (descriptor: string): boolean => {
      // Another thread may close a descriptor at any time.
      try { return readlinkSync(`/proc/self/fd/${descriptor}`).includes(join(basename(path), 'segments')) } catch { return false }
    }
    const openFiles = (): number => readdirSync('/proc/self/fd').filter(isSegment).length
    expect(new Set([...names, names[0]].map(name => text(files.read(name, 0, 4))))).toEqual(new Set(['rows']))
    expect(openFiles()).toBeLessThanOrEqual(most)
    expect(openFiles()).toBeGreaterThan(most / 2)
    await node.close()
    expect(openFiles()).toBe(0)
  })

  it('fail the whole store if one cannot be written', async () => {
    const { path, node, files } = await start()
    await mkdir(join(path, 'segments/slot/1'), { recursive: true })
    await expect(files.write('slot/1', bytes('rows'))).rejects.toThrow(StorePoisonedError)
    await expect(node.store.batch([put('k', 'v')], { sync: true })).rejects.toThrow(StorePoisonedError)
    await expect(files.write('slot/2', bytes('rows'))).rejects.toThrow(StorePoisonedError)
    expect(existsSync(join(path, 'segments/slot/2'))).toBe(false)
  })

  it('make the directory lost if somebody else deletes one, which can still be read', async () => {
    const { path, node, files } = await start()
    for (const name of ['slot/1', 'slot/2'] as const) {
      await files.write(name, bytes('rows'))
      files.open(name)
    }
    await files.delete('slot/1')
    expect(await node.checkDirectory()).toBe('whole')
    await rm(join(path, 'segments/slot/2'))
    expect(await node.checkDirectory()).toBe('lost')
    expect(node.store.failure).toBeInstanceOf(DirectoryLostError)
    expect([node.store.failure?.message, text(files.read('slot/2', 0, 4))]).toEqual([expect.stringContaining('segments/slot/2'), 'rows'])
  })

  it.each(['data', 'segments'])('count for the size of a directory named %s, unlike other subdirectories', async name => {
    const path = join(await temporaryDirectory(), name)
    for (const [folder, size] of [['', 1], ['segments/a', 20], ['segments/b', 300], ['backups', 4_000]] as const) {
      await mkdir(join(path, folder), { recursive: true })
      await writeFile(join(path, folder, 'file'), randomBytes(size))
    }
    expect(await directoryBytes(path)).toBe(321)
  })
})
