import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { cached } from '../../test/compatibility/cache.js'
import { programPath } from '../../test/support/program.js'
import type { ChildProcessWithoutNullStreams } from 'node:child_process'

let directory: string

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'raftmesh-cache-'))
  vi.stubEnv('RAFTMESH_TEST_CACHE', directory)
})
afterEach(async () => {
  vi.unstubAllEnvs()
  await rm(directory, { recursive: true })
})

function ask (name: string): ChildProcessWithoutNullStreams {
  const child = spawn(process.execPath, [programPath('integration/support/cache-process.js'), name])
  onTestFinished(() => { child.kill('SIGKILL') })
  return child
}

describe('the cache of builds', () => {
  it.each([['finishes', 'first'], ['is killed', 'second']])('has one complete entry if the first of two processes %s', async (_, filler) => {
    const first = ask('first')
    await once(first.stdout, 'data')
    const second = ask('second')
    const ends = [first, second].map(async child => await once(child, 'exit'))
    second.stdin.end()
    await once(second.stderr, 'data')
    if (filler === 'first') first.stdin.end()
    else first.kill('SIGKILL')
    expect(await Promise.all(ends)).toEqual([filler === 'first' ? [0, null] : [null, 'SIGKILL'], [0, null]])
    expect(await readdir(join(directory, 'entry'))).toEqual([filler])
    expect(await readdir(join(directory, 'work/entry/attempts'))).toEqual([])
  })

  it('keeps nothing of a failed build, and fills an entry once', async () => {
    await expect(cached('entry', async entry => {
      await writeFile(join(entry, 'half'), '')
      throw new Error('no network')
    })).rejects.toThrow('no network')
    const fill = vi.fn(async (entry: string) => { await writeFile(join(entry, 'whole'), '') })
    await Promise.all([cached('entry', fill), cached('entry', fill)])
    expect(await readdir(await cached('entry', fill))).toEqual(['whole'])
    expect(fill).toHaveBeenCalledOnce()
  })
})
