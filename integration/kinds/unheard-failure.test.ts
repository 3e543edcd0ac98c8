import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { describe, expect, it, onTestFinished } from 'vitest'
import { programPath } from '../../test/support/program.js'
import { Nodes } from './kinds.js'

async function run (kind: string, cause: string, listener: string): Promise<{ code: unknown, out: string, err: string }> {
  await using nodes = await Nodes.create()
  const program = [process.execPath, programPath('integration/kinds/unheard-failure-process.js'), kind, join(nodes.directory, 'a')]
  const child = spawn('/bin/sh', ['-c', 'ulimit -f 4096 && exec "$@"', 'sh', ...program, cause, listener])
  onTestFinished(() => { child.kill('SIGKILL') })
  const [[code], out, err] = await Promise.all([once(child, 'exit') as Promise<unknown[]>, text(child.stdout), text(child.stderr)])
  return { code, out, err }
}

describe.skipIf(process.platform === 'win32')('an application whose node fails', { timeout: 120_000 }, () => {
  it.each([
    ['spawnNode', 'child', /^GroupFailedError: The process of this node is gone/m],
    ['spawnNode', 'disk', /^StorePoisonedError/m],
    ['createNode', 'disk', /^StorePoisonedError/m]
  ])('ends without a listener: %s, %s', async (kind, cause, error) => {
    expect(await run(kind, cause, 'nowhere')).toEqual({ code: 1, out: '', err: expect.stringMatching(error) as string })
  })

  it.each([
    ['spawnNode', 'child', 'node'], ['createNode', 'disk', 'node'], ['createNode', 'disk', 'raft'],
    ['spawnNode', 'directory', 'nowhere'], ['createNode', 'directory', 'nowhere']
  ])('lives on: %s, %s, listener: %s', async (kind, cause, listener) => {
    expect(await run(kind, cause, listener)).toMatchObject({ code: 0, out: 'lives on' })
  })
})
