import { setTimeout } from 'node:timers/promises'
import { ClassicLevel } from 'classic-level'

/**
 * Takes a lock that the operating system releases when this process dies. Node has no such lock, but LevelDB has. Resolves with undefined
 * if another process holds it.
 */
export async function tryLock (path: string): Promise<Pick<ClassicLevel, 'close'> | undefined> {
  const database = new ClassicLevel(path)
  try {
    await database.open()
    return database
  } catch (error) {
    if ((error as { cause?: { code?: string } }).cause?.code !== 'LEVEL_LOCKED') throw error
    return undefined
  }
}

export async function waitForLock (path: string): Promise<{ close: () => Promise<void> }> {
  while (true) {
    const held = await tryLock(path)
    if (held !== undefined) return held
    await setTimeout(200)
  }
}
