/** Names that a test can find in the files of a data directory, although LevelDB compresses its tables. */
import { randomBytes } from 'node:crypto'
import { cp } from 'node:fs/promises'
import { join } from 'node:path'
import { Level } from 'level'
import { filesOf, temporaryDirectory } from '../../test/storage/support.js'

/** Begins each name. It shows the shortened keys in the index of a table. */
const MARK = 'classified'
/** A name ends with this many random letters, which no compression shortens. A table may leave out the letters before them. */
const TAIL = 12
const LETTERS = /[G-V]{12,}/g

const kinds = new Map<string, string>()

/** Returns a new name. {@link namesIn} reports it by its kind. */
export function markedName (kind: string): string {
  const letters = String.fromCharCode(...randomBytes(4 + TAIL).map(byte => 0x47 + byte % 16))
  kinds.set(letters.slice(-TAIL), kind)
  return `${MARK}-${kind}-${letters}`
}

function kindsIn (bytes: Buffer): string[] {
  const found = new Set(bytes.includes(MARK) ? [MARK] : [])
  for (const [run] of bytes.toString('latin1').matchAll(LETTERS)) {
    for (let at = 0; at + TAIL <= run.length; at++) {
      const kind = kinds.get(run.slice(at, at + TAIL))
      if (kind !== undefined) found.add(kind)
    }
  }
  return [...found].sort()
}

/** Opening a database changes its files, so this reads a copy. */
async function levelKeys (dataDir: string): Promise<Buffer> {
  const copy = join(await temporaryDirectory(), 'copy')
  await cp(dataDir, copy, { recursive: true, filter: path => !/\.(sock|rows)$/.test(path) })
  const level = new Level<Buffer, Buffer>(copy, { keyEncoding: 'buffer' })
  try {
    return Buffer.concat(await level.keys().all())
  } finally {
    await level.close()
  }
}

/** Returns the kinds of names in each file of a stopped node that has any. The entry `keys` is for the keys that LevelDB lists. */
export async function namesIn (dataDir: string): Promise<Record<string, string[]>> {
  const places = [...await filesOf(dataDir), ['keys', await levelKeys(dataDir)] as const]
  return Object.fromEntries(places.map(([name, bytes]) => [name, kindsIn(bytes)] as const).filter(([, found]) => found.length > 0))
}
