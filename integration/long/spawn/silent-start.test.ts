import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { spawnNode } from '../../../src/spawn/index.js'
import { temporaryDirectory } from '../../../test/storage/support.js'

it.skipIf(process.platform === 'win32')('kills a child that never sends a message, such as a copy of the application that waits for its user', async () => {
  const { execPath } = process
  onTestFinished(() => { process.execPath = execPath })
  process.execPath = join(await temporaryDirectory(), 'executable')
  await writeFile(process.execPath, '#!/bin/sh\nexec sleep 600\n', { mode: 0o700 })
  await expect(spawnNode()).rejects.toThrow(/could not start: it has not responded for 120 s, and was killed\. If .*use createNode/)
})
