// integration/long/runtimes/tools.test.ts runs the package under Yarn itself, and traces its syncs.
import { readdirSync, readFileSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { disposable, syncFile, syncFileData } from '../../src/base/file-handles.js'
import { temporaryDirectory } from '../storage/support.js'
import type { FileHandle } from 'node:fs/promises'

const UNUSED_DESCRIPTOR = 2 ** 30

function yarnHandle (fd: number): FileHandle {
  const missing = (): never => { throw new Error('Method not implemented.') }
  return { fd, sync: missing, datasync: missing } as unknown as FileHandle
}

describe.each([['fsync', syncFile, 'sync'], ['fdatasync', syncFileData, 'datasync']] as const)('%s', (syscall, sync, method) => {
  it("syncs the descriptor under Plug'n'Play, and passes on its error", async () => {
    await using file = await open(join(await temporaryDirectory(), 'file'), 'w')
    process.versions['pnp'] = '3'
    onTestFinished(() => { delete process.versions['pnp'] })
    await sync(yarnHandle(file.fd))
    await expect(sync(yarnHandle(UNUSED_DESCRIPTOR))).rejects.toMatchObject({ code: 'EBADF', syscall })
  })

  it("uses the handle elsewhere, as Node's permission model requires", async () => {
    await using file = await open(join(await temporaryDirectory(), 'file'), 'w')
    const spy = vi.spyOn(file, method)
    await sync(file)
    expect(spy).toHaveBeenCalledOnce()
  })
})

it('closes a handle that is not disposable', async () => {
  const close = vi.fn()
  {
    await using file = disposable({ close } as unknown as FileHandle)
    expect(file.close).not.toHaveBeenCalled()
  }
  expect(close).toHaveBeenCalledOnce()
})

it("no source uses a method that the handles of Plug'n'Play lack", () => {
  const folder = fileURLToPath(new URL('../../src', import.meta.url))
  const names = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter(name => name.endsWith('.ts') && !name.endsWith('file-handles.ts'))
  const opening = names.map(name => ({ name, code: readFileSync(join(folder, name), 'utf8') }))
    .filter(({ code }) => /\bopen\b.* from 'node:fs\/promises'|\bFileHandle\b/.test(code))
  expect(opening).not.toEqual([])
  const lacking = /(?<!\bthis)\.(sync|datasync|readv|utimes|readableWebStream)\(|using \w+ = await open\(/
  expect(opening.filter(({ code }) => lacking.test(code)).map(({ name }) => name)).toEqual([])
})
