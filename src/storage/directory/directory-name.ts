import { stat } from 'node:fs/promises'

/** Returns a name for the sockets and pipes of a data directory. It is the same for every path to the directory. */
export async function directoryName (path: string): Promise<string> {
  const { dev, ino } = await stat(path, { bigint: true })
  return `raftmesh-data-${dev}-${ino}`
}
