import { open, writeFile } from 'node:fs/promises'
import { disposable, syncFile } from '../../base/file-handles.js'
import { InvalidArgumentError } from '../../errors.js'
import { generateEncryptionKey, KeyRing } from '../../crypto/index.js'
import { isStandardOutput, isStream } from '../new-file.js'
import { printData } from '../output.js'
import type { Command, Parsed } from '../command.js'
import type { Output } from '../output.js'

/** Generates a key, and prints it or writes it to a file that only its owner can read. Returns the exit code. */
export async function runKeygen (parsed: Parsed, { output }: { output: Output }): Promise<number> {
  const key = generateEncryptionKey()
  const path = parsed.text('out')
  if (path === undefined || isStandardOutput(path)) {
    printData(output, Buffer.from(key))
    return 0
  }
  await writeKeyFile(path, key)
  output.err(`wrote a key with id ${new KeyRing(key).current.id} to ${path}: give it only to members and clients of the namespace`)
  return 0
}

async function writeKeyFile (path: string, key: string): Promise<void> {
  try {
    if (await isStream(path)) return await writeFile(path, `${key}\n`)
    // Never overwrite a key. Everything that was encrypted with it would be lost.
    await using file = disposable(await open(path, 'wx', 0o600))
    await file.writeFile(`${key}\n`)
    await syncFile(file)
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === 'EEXIST') {
      throw new InvalidArgumentError(`${path} already exists, and keygen does not overwrite files: choose another name`)
    }
    throw new InvalidArgumentError(`Cannot write the key to ${path}`, { cause })
  }
}

export const keygenCommands = {
  keygen: {
    positionals: [],
    summary: 'generate an encryption key for a namespace',
    options: {
      out: {
        type: 'string', short: 'o', value: 'FILE', takesStream: true,
        help: 'write the key to a new file that only its owner can read (default: print it)'
      }
    },
    run: runKeygen
  }
} as const satisfies Record<string, Command>
