import { existsSync } from 'node:fs'
import { messageOf } from '../errors.js'
import { filePath } from '../base/typed-path.js'
import { STANDARD_STREAM } from './input-file.js'
import { UsageError } from './usage-error.js'
import type { OptionSpec } from './command.js'

/** Advice for `-`, by the kind of an option's value. */
const WITHOUT_STREAM: Readonly<Record<string, string | undefined>> = {
  FILE: 'name a file, or /dev/stdin',
  DIR: 'name a directory, or write ./- for one of that name',
  PLACE: 'name a directory or s3://bucket/prefix. To stream one backup, give - as the FILE of backup, backup verify or restore'
}

/** Returns the path that an argument FILE means. */
export function fileArgument (text: string, command: string): string {
  if (text === '') throw new UsageError('FILE is empty, perhaps because a variable is not set: give the name of a file', command)
  try {
    return filePath(text)
  } catch (error) {
    throw new UsageError(messageOf(error), command)
  }
}

/** Checks the value of an option that names a file or folder. Returns others as they are. `source` is the flag or the variable. */
export function pathOption (text: string, { value = '', takesStream }: OptionSpec, source: string, command: string): string {
  const advice = WITHOUT_STREAM[value]
  if (advice !== undefined && text === STANDARD_STREAM && takesStream !== true && !existsSync(text)) {
    throw new UsageError(`${source} does not take - for standard input or output: ${advice}`, command)
  }
  // The library expands the paths of folders.
  if (value !== 'FILE') return text
  if (text === '') throw new UsageError(`${source} is empty: give it the name of a file, or leave it out`, command)
  return fileArgument(text, command)
}
