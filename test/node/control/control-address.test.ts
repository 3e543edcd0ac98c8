import { once } from 'node:events'
import { mkdir, mkdtemp, readdir, rm, symlink } from 'node:fs/promises'
import { connect, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest'
import { controlPath } from '../../../src/node/control/control-address.js'

let directory: string
/** Two data directories whose paths differ only after the length that a socket's path may have. */
let a: string
let b: string

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'control-'))
  a = join(directory, 'é'.repeat(60), 'a')
  b = join(directory, 'é'.repeat(60), 'b')
  for (const path of [a, b]) await mkdir(path, { recursive: true })
})
afterEach(async () => {
  await rm(directory, { recursive: true, force: true })
})

describe('the path of the control socket', () => {
  it.each([...new Set<NodeJS.Platform>([process.platform, 'darwin'])])('reaches the right node behind a long path on %s', async platform => {
    for (const dataDir of [a, b]) {
      const control = await controlPath(dataDir, platform)
      expect(Buffer.byteLength(control.path)).toBeLessThanOrEqual(103)
      const server = createServer(socket => { socket.end(dataDir) })
      await once(server.listen(control.path), 'listening')
      onTestFinished(async () => {
        await once(server.close(), 'close')
        await control[Symbol.asyncDispose]()
      })
    }
    for (const dataDir of [a, b]) {
      {
        await using control = await controlPath(dataDir, platform)
        expect(await text(connect(control.path))).toBe(dataDir)
      }
      expect(await readdir(dataDir)).toEqual(['control.sock'])
    }
  })

  it('leaves no link behind on macOS', async () => {
    const control = await controlPath(a, 'darwin')
    await control[Symbol.asyncDispose]()
    await expect(readdir(join(control.path, '../..'))).rejects.toThrow('ENOENT')
  })

  it('is a named pipe on Windows, the same for every path to the directory', async () => {
    await symlink(a, join(directory, 'link'))
    const [first, linked, other] = await Promise.all([a, join(directory, 'link'), b].map(async path => await controlPath(path, 'win32')))
    expect(first).toMatchObject({ path: expect.stringMatching(/^\\\\\.\\pipe\\[\w-]+$/) as string, isFile: false })
    expect(linked?.path).toBe(first?.path)
    expect(other?.path).not.toBe(first?.path)
  })
})
