/** Opens a data directory in a worker thread, and posts `opened` or the name of the error. The store stays open until the thread ends. */
import { parentPort, workerData } from 'node:worker_threads'
import { openNodeStore } from '../../src/index.js'

const store = await openNodeStore(workerData as string).catch((error: Error) => error)
parentPort?.postMessage(store instanceof Error ? store.name : 'opened')
if (!(store instanceof Error)) parentPort?.once('message', () => { void store.close() })
