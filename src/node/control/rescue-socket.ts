import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { ControlSocket } from './control-socket.js'

/** A second control socket, for a node whose first one is gone with its data directory. `directory` is the value for `--data`. */
export interface RescueSocket { readonly directory: string, close: () => Promise<void> }

/**
 * Opens the socket in a temporary directory that only this user can enter. Without it, an operator who has no token could take no backup.
 * Returns undefined if `open` does.
 */
export async function openRescueSocket (
  open: (directory: string) => Promise<ControlSocket | undefined>
): Promise<RescueSocket | undefined> {
  const directory = await mkdtemp(join(tmpdir(), 'raftmesh-rescue-'))
  const socket = await open(directory)
  const close = async (): Promise<void> => {
    await socket?.close()
    await rm(directory, { recursive: true, force: true })
  }
  if (socket !== undefined) return { directory, close }
  await close()
  return undefined
}
