import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import { expect, it, onTestFinished } from 'vitest'
import { tuneHeap } from '../../src/base/memory/tune-heap.js'
import { childCommand } from '../../src/spawn/child-command.js'
import type { Readable } from 'node:stream'

const CLI = fileURLToPath(new URL('../../dist/src/cli/main.js', import.meta.url))
const FLAGS: string[] = []
const { versions, constrainedMemory } = process
tuneHeap({ versions, constrainedMemory, execArgv: [], env: {} }, flag => { FLAGS.push(flag) })

/** V8's tag is a hash of the values of its flags. So it stays the same only if a flag had that value already. */
const PROBE = `data:text/javascript,${encodeURIComponent(`
  import { writeSync } from 'node:fs'
  import v8 from 'node:v8'
  process.stdin.on('data', () => process.exit()).unref()
  process.on('exit', code => {
    const missing = ${JSON.stringify(FLAGS)}.filter(flag => {
      const before = v8.cachedDataVersionTag()
      v8.setFlagsFromString(flag)
      return v8.cachedDataVersionTag() !== before
    })
    const youngMiB = v8.getHeapStatistics().heap_size_limit / 2 ** 20 - 512
    writeSync(4, JSON.stringify({ code, missing, youngMiB, arenas: process.env.MALLOC_ARENA_MAX }))
  })
`)}`

/** Runs a program until it ends, or until it sends the first message of a child. Returns the settings that it had then. */
async function settingsOf (args: readonly string[], env = process.env): Promise<unknown> {
  const child = spawn(process.execPath, ['--max-old-space-size=512', '--import', PROBE, ...args], {
    env, stdio: ['pipe', 'ignore', 'pipe', 'pipe', 'pipe']
  })
  onTestFinished(() => { child.kill('SIGKILL') })
  child.stdio[3]?.once('data', () => { child.stdin?.write('\n') })
  const [report, errors] = await Promise.all([text(child.stdio[4] as Readable), text(child.stderr as Readable), once(child, 'exit')])
  expect(errors).not.toMatch(/unrecognized flag|illegal value|bad option/)
  return JSON.parse(report)
}

it('gives the child of spawnNode all memory settings', async () => {
  const { args, env } = childCommand()
  // The young generation has three times the size of a semi-space.
  expect(await settingsOf(args, env)).toMatchObject({ missing: [], youngMiB: 24, arenas: process.env.MALLOC_ARENA_MAX ?? '1' })
})

// Without a namespace, `start` ends by itself.
it('sets the flags in raftmesh start, except one that the user has set', async () => {
  expect(await settingsOf([CLI, 'start'])).toMatchObject({ missing: [] })
  expect(await settingsOf(['--heap-growing-percent=50', CLI, 'start'])).toMatchObject({ missing: ['--heap-growing-percent=130'] })
})

it('sets no flag in an application', async () => {
  const program = `import { spawnNode } from '${new URL('../../dist/src/spawn/index.js', import.meta.url).href}'
    await (await spawnNode({ listen: ['127.0.0.1:0'] })).stop()`
  expect(await settingsOf(['--input-type=module', '-e', program])).toMatchObject({ missing: FLAGS, code: 0 })
})
