import { Console } from 'node:console'
import { fstatSync, writeFileSync } from 'node:fs'
import { Writable } from 'node:stream'
import { escapeLine, escapeText } from '../base/escape-line.js'
import { hideSecretsInLog } from '../secrets.js'
import type { Output } from './output.js'

export interface Streams { readonly stdout: Writable & { readonly isTTY?: boolean, readonly fd?: number }, readonly stderr: Writable }

/**
 * Returns the output of the commands to the streams of a process. It escapes every line, so that no command has to know which parts of its
 * text came from a user or a peer. `onLost` is called if data cannot be written, for example to a full disk.
 */
export function streamOutput ({ stdout, stderr }: Streams, onLost: (error: Error) => void): Required<Output> {
  // A node must keep running when the reader of its log ends, or the log's disk is full. A console ignores only some of these errors.
  for (const stream of [stdout, stderr]) stream.on('error', () => {})
  const lines = new Console({ stdout, stderr })
  // A reader such as `head` may close the pipe when it has enough.
  const onError = (error: NodeJS.ErrnoException): void => { if (error.code !== 'EPIPE') onLost(error) }
  const sink = stdout.fd !== undefined && fstatSync(stdout.fd).isFile() ? wholeWrites(stdout.fd) : stdout
  let written = Promise.resolve(true)
  return {
    out: line => { lines.log(escapeLine(line)) },
    err: (line, options) => { lines.error(escapeLine(options?.isResult === true ? line : hideSecretsInLog(line))) },
    data: (bytes, end = '\n') => {
      if (!sink.listeners('error').includes(onError)) sink.on('error', onError)
      const piece = stdout.isTTY === true ? `${escapeText(bytes)}\n` : Buffer.concat([bytes, Buffer.from(end)])
      written = new Promise(resolve => { sink.write(piece, error => { resolve(error === undefined || error === null) }) })
    },
    flush: async () => await written
  }
}

/** Node's own standard output reports success if a file has taken only a part of a write, as on a disk that becomes full. */
function wholeWrites (fd: number): Writable {
  return new Writable({
    write: (piece: Buffer, _encoding, done) => {
      try {
        writeFileSync(fd, piece)
      } catch (error) {
        return done(error as Error)
      }
      done()
    }
  })
}
