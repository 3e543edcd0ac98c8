import fs, { mkdtemp, readdir, rm } from 'node:fs/promises'
import { syncBuiltinESMExports } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { ControlSocket } from '../../../src/node/control/control-socket.js'
import type { ControlSocketInit } from '../../../src/node/control/control-socket.js'

it('closes the socket if its mode cannot be set', async () => {
  const dataDir = await mkdtemp(join(tmpdir(), 'raftmesh-control-'))
  const chmod = vi.spyOn(fs, 'chmod').mockRejectedValue(new Error('EINVAL'))
  syncBuiltinESMExports()
  onTestFinished(async () => {
    chmod.mockRestore()
    syncBuiltinESMExports()
    await rm(dataDir, { recursive: true })
  })
  await expect(ControlSocket.open({ dataDir } as ControlSocketInit)).rejects.toThrow('EINVAL')
  // A server removes its file when it closes.
  expect(await readdir(dataDir)).toEqual([])
})
