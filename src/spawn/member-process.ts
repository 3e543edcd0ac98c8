/** The program of the child. It lives until the application closes the pipe, which the operating system does when that dies. */
import '../base/polyfill.js'
import { Socket } from 'node:net'
import { inspect } from 'node:util'
import { tuneHeap } from '../base/memory/tune-heap.js'
import { markOwnProcess } from '../health/lateness.js'
import { AHEAD } from './lanes.js'
import { Pipe, PIPE_FD } from './pipe.js'
import type { Message } from './calls.js'

markOwnProcess()

// Supervisors and file watchers signal all processes of a service, and the shutdown of the application still needs this one.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT', 'SIGUSR2']) process.on(signal, () => {})

// The reader of the application's log may end.
for (const stream of [process.stdout, process.stderr]) stream.on('error', () => {})

const socket = new Socket({ fd: PIPE_FD })
const pipe = new Pipe<Message>(socket, true)
socket.on('close', () => {
  // The pipe has never worked, as on Bun 1.3. The application would take SIGKILL for a lack of memory.
  if (socket.bytesRead === 0) process.exit(1)
  // `process.exit` would wait for the threads of a disk that hangs.
  process.kill(process.pid, 'SIGKILL')
})

function crash (error: unknown): void {
  pipe.send(['crash', 0, inspect(error)], { lane: AHEAD })
  pipe.flush()
  process.exit(1)
}

process.on('uncaughtException', crash)
pipe.onBroken = crash
// Loaded last, because that takes long and may fail. The application waits for the first sign of life.
import('./member-side.js').then(({ MemberSide }) => {
  // After the imports, because V8 refuses the compiled code of Node's own modules once a flag has changed.
  tuneHeap()
  return new MemberSide(pipe)
}, crash)
