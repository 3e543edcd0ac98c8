/** Starts of `spawnNode` that cannot succeed. integration/long/runtimes/tools.test.ts has real single executables. */
import { execFile } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { describe, expect, it } from 'vitest'
import { directory, useLinkedProject } from './linked-project.js'

const NOT_NODE = /^UnavailableError: .*executable runs your application and not Node.*Use createNode$/
const NODE = `"${process.execPath}"`

/** Counts its copies, so that it cannot start itself without end. */
const APP = `
  import { spawnNode } from 'raftmesh/spawn'
  const depth = Number(process.env.DEPTH ?? 0)
  if (depth > 2) process.exit(1)
  process.env.DEPTH = depth + 1
  console.log('depth', depth)
  process.execPath = process.env.EXECUTABLE ?? process.execPath
  await spawnNode().then(async node => { await node.stop(); console.log('stopped') }, error => console.log(String(error)))`

useLinkedProject()

async function writeExecutable (script: string): Promise<string> {
  const path = join(directory, 'executable')
  await writeFile(path, `#!/bin/sh\n${script}\n`, { mode: 0o700 })
  return path
}

/** Runs the application with a shell script as its `process.execPath`, and resolves with the lines that all its processes print. */
async function linesOf (script: string | undefined, ...flags: string[]): Promise<string[]> {
  await writeFile(join(directory, 'app.mjs'), APP)
  const env = { ...process.env, EXECUTABLE: script === undefined ? undefined : await writeExecutable(script) }
  return (await promisify(execFile)(process.execPath, [...flags, 'app.mjs'], { cwd: directory, env })).stdout.trim().split('\n')
}

describe.skipIf(process.platform === 'win32')('spawnNode', () => {
  it('works with an executable that passes its arguments to Node', async () => {
    expect(await linesOf(`exec ${NODE} "$@"`)).toEqual(['depth 0', 'stopped'])
  })

  it('fails once if the executable runs the application, like Electron without RunAsNode, and runs no code of the copy', async () => {
    expect(await linesOf(`exec ${NODE} app.mjs`)).toEqual(['depth 0', expect.stringMatching(NOT_NODE)])
  })

  it('starts no chain if a launcher stands between the application and its copy', async () => {
    expect(await linesOf(`${NODE} app.mjs\nexit 0`)).toEqual([
      'depth 0', 'depth 1', expect.stringMatching(NOT_NODE), expect.stringMatching(/code 0\. If .*executable runs your application .*use createNode$/)
    ])
  })

  it('has the error of Node if the child ends before its program runs', async () => {
    expect((await linesOf(`exec ${NODE} --require ./missing.cjs "$@"`)).join('\n'))
      .toMatch(/could not start: it has ended with code 1:\n[^]*Cannot find module '\.\/missing\.cjs'/)
  })

  it('leaves no process if the second start of a child succeeds', async () => {
    const lines = await linesOf(`if [ -e failed ]; then exec ${NODE} "$@"; fi\ntouch failed\nexit 3`)
    expect(lines).toEqual(['depth 0', expect.stringContaining('could not start: it has ended with code 3. If')])
  })

  it("names the flag that Node's permission model needs, and works with it", async () => {
    const flags = ['--permission', '--allow-fs-read=*']
    expect(await linesOf(undefined, ...flags)).toEqual(['depth 0', expect.stringMatching(/^UnavailableError: .*--allow-child-process/)])
    // Node passes its restrictions on to the child.
    const ofChild = ['--allow-addons', '--allow-net']
    expect(await linesOf(undefined, ...flags, ...ofChild, '--allow-child-process')).toEqual(['depth 0', 'stopped'])
  })
})
