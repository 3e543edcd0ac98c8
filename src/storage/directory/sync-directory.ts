import { open } from 'node:fs/promises'
import { syncFile } from '../../base/file-handles.js'

/** Syncs a directory, which makes the names of new entries in it durable. Windows can't open directories and does not need this. */
export async function syncDirectory (path: string): Promise<void> {
  if (process.platform === 'win32') return
  const handle = await open(path, 'r')
  try {
    await syncFile(handle)
  } finally {
    await handle.close()
  }
}
