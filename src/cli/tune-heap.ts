import { setFlagsFromString } from 'node:v8'

/**
 * Lets V8's heap grow by a fixed factor between two full collections, unless the user has chosen one. This affects the whole process, so
 * only a program that does nothing but run a node calls it.
 *
 * V8 chooses the factor by how many objects survive, and few of a node's do. But it also counts the buffers of received and sent data as
 * growth. So a busy node would collect its whole heap several times a second.
 */
export function tuneHeap (): void {
  if (!process.execArgv.some(flag => /^--heap.growing.percent/.test(flag))) setFlagsFromString('--heap-growing-percent=130')
}
