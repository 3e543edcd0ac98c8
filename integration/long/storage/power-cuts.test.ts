/**
 * Cuts the power at random steps of a directory's life: its creation, writes, new segment files, folds, a compaction, stops and starts. The
 * directories are on ext4 in an image file. A copy of that file has only what the file system has written to its disk. This needs root and
 * loop devices.
 */
import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readdirSync, readFileSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, it, vi } from 'vitest'
import { utf8Bytes } from '../../../src/base/bytes.js'
import { KeyLayout, loadNodeKey, openNodeStore } from '../../../src/storage/index.js'
import { Random } from '../../../test/simulation/random.js'
import { temporaryDirectory } from '../../../test/storage/support.js'
import { programPath } from '../../../test/support/program.js'
import { checkedRounds } from '../../storage/random-rows.js'

const CUTS = Number(process.env.CUTS ?? 100)
const KEYS = [new KeyLayout('/raft/a').hardState, utf8Bytes('g/raft/a\0data/count')]

function mount (image: string, folder: string): Disposable & { folder: string } {
  execFileSync('mount', ['-o', 'loop,commit=600', image, folder])
  return { folder, [Symbol.dispose]: () => { execFileSync('umount', [folder]) } }
}

/** A thread stops only when its call of the system has ended. */
const isStopped = (pid: number): boolean =>
  readdirSync(`/proc/${pid}/task`).every(thread => readFileSync(`/proc/${pid}/task/${thread}/stat`, 'utf8').includes(') T '))

it('each cut leaves a directory that opens, with its synced writes', async ({ skip }) => {
  const directory = await temporaryDirectory()
  const [image, copy, live, after] = ['image', 'copy', 'live', 'after'].map(name => join(directory, name))
  for (const folder of [live, after]) mkdirSync(folder)
  writeFileSync(image, '')
  truncateSync(image, 256 << 20)
  const tried = spawnSync('sh', ['-ec', 'mkfs.ext4 -q -E lazy_itable_init=0 "$1"; mount -o loop "$1" "$2"; umount "$2"', 'sh', image, live], { encoding: 'utf8' })
  if (tried.status !== 0) skip(`This test needs root, mkfs.ext4 and loop devices: ${tried.stderr}`)
  using disk = mount(image, live)
  const child = spawn(process.execPath, [programPath('integration/long/storage/directory-process.js'), disk.folder], { stdio: ['ignore', 'pipe', 'inherit'] })
  const exited = once(child, 'exit')
  try {
    let output = ''
    child.stdout.setEncoding('utf8').on('data', (text: string) => { output += text })
    await Promise.race([once(child.stdout, 'data'), exited])
    expect(child.exitCode).toBeNull()
    const random = new Random(1)
    for (let cut = 0; cut < CUTS; cut++) {
      await sleep(random.int(0, 40))
      child.kill('SIGSTOP')
      await vi.waitFor(() => { expect(isStopped(child.pid as number)).toBe(true) }, { timeout: 60_000, interval: 2 })
      const [number, writes] = (output.trimEnd().split('\n').at(-1) as string).split(' ').map(Number)
      execFileSync('cp', ['--sparse=always', image, copy])
      using cutDisk = mount(copy, after)
      for (const each of [number, number + 1]) {
        await using node = await openNodeStore(join(cutDisk.folder, String(each)))
        await loadNodeKey(node)
        for (const key of each === number ? KEYS : []) expect(node.store.getNow(key)?.[0], `cut ${cut}`).toBeGreaterThanOrEqual(writes)
        expect(await checkedRounds(node.store), `cut ${cut}`).toBeGreaterThanOrEqual(each === number ? writes : 0)
      }
      child.kill('SIGCONT')
    }
  } finally {
    child.kill('SIGKILL')
    await exited
  }
})
