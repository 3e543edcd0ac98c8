import { Console } from 'node:console'
import { escapeLine, escapeText } from '../base/escape-line.js'
import type { Output } from './output.js'
import type { Writable } from 'node:stream'

export interface Streams { readonly stdout: Writable & { readonly isTTY?: boolean }, readonly stderr: Writable }

/**
 * Returns the output of the commands to the streams of a process. It escapes every line, so that no command has to know which parts of its
 * text came from a user or a peer. `onLost` is called if data cannot be written, for example to a full disk.
 */
export function streamOutput ({ stdout, stderr }: Streams, onLost: (error: Error) => void): Required<Output> {
  // A console ignores errors of its streams, so a node keeps running when the reader of its log ends.
  const lines = new Console({ stdout, stderr })
  // A reader such as `head` may close the pipe when it has enough.
  const onError = (error: NodeJS.ErrnoException): void => { if (error.code !== 'EPIPE') onLost(error) }
  return {
    out: line => { lines.log(escapeLine(line)) },
    err: line => { lines.error(escapeLine(line)) },
    data: (bytes, end = '\n') => {
      if (!stdout.listeners('error').includes(onError)) stdout.on('error', onError)
      stdout.write(stdout.isTTY === true ? `${escapeText(bytes)}\n` : Buffer.concat([bytes, Buffer.from(end)]))
    }
  }
}
