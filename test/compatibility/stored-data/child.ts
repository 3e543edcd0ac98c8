import { fork } from 'node:child_process'
import { once } from 'node:events'
import { readdir, rm } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { fileURLToPath } from 'node:url'

/** Runs a module that writes data directories and may kill itself. Then removes the files that do not belong in a fixture. */
export async function writeInChild (moduleUrl: string, args: readonly string[], dataDirs: readonly string[]): Promise<void> {
  const [code, signal] = await once(fork(fileURLToPath(moduleUrl), args), 'exit') as [number | null, string | null]
  if (code !== 0 && signal !== 'SIGKILL') throw new Error(`The process that writes ${dataDirs.join(', ')} failed: see its output above`)
  // Git cannot store a socket, and nothing reads LevelDB's diagnostics.
  for (const dataDir of dataDirs) {
    const files = await readdir(dataDir, { recursive: true })
    for (const file of files) if (['control.sock', 'LOG', 'LOG.old'].includes(basename(file))) await rm(join(dataDir, file))
  }
}
