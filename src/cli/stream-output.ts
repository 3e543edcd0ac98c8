import { fstatSync, writeFileSync } from 'node:fs'
import { escapeLine, escapeText } from '../base/escape-line.js'
import { hideSecretsInLog } from '../secrets.js'
import type { Writable } from 'node:stream'
import type { Output } from './output.js'

export interface Streams { readonly stdout: Writable & { readonly isTTY?: boolean, readonly fd?: number }, readonly stderr: Writable }

/**
 * Returns the output of the commands to the streams of a process. It escapes every line, so that no command has to know which parts of its
 * text came from a user or a peer. `onLost` is called once if standard output fails, for example on a full disk.
 */
export function streamOutput ({ stdout, stderr }: Streams, onLost: (error: Error) => void): Required<Output> {
  // A node must keep running when the reader of its log ends, or the log's disk is full.
  for (const stream of [stdout, stderr]) stream.on('error', () => {})
  const file = stdout.fd !== undefined && fstatSync(stdout.fd).isFile() ? stdout.fd : undefined
  let isLost = false
  let written = Promise.resolve(true)
  const print = (piece: string | Buffer): void => {
    written = new Promise(resolve => {
      const done = (error?: NodeJS.ErrnoException | null): void => {
        // A reader such as `head` may close the pipe when it has enough.
        if (error !== undefined && error !== null && !isLost) {
          isLost = true
          if (error.code !== 'EPIPE') onLost(error)
        }
        resolve(!isLost)
      }
      if (file === undefined) stdout.write(piece, done)
      else done(writeWhole(file, piece))
    })
  }
  return {
    out: line => { print(`${escapeLine(line)}\n`) },
    err: (line, options) => { stderr.write(`${escapeLine(options?.isResult === true ? line : hideSecretsInLog(line))}\n`) },
    data: (bytes, end = '\n') => { print(stdout.isTTY === true ? `${escapeText(bytes)}\n` : Buffer.concat([bytes, Buffer.from(end)])) },
    flush: async () => await written
  }
}

/** Node's own standard output reports success if a file has taken only a part of a write, as on a disk that becomes full. */
function writeWhole (fd: number, piece: string | Buffer): Error | undefined {
  try {
    writeFileSync(fd, piece)
    return undefined
  } catch (error) {
    return error as Error
  }
}
