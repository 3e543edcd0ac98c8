/** Puts load on an HTTP API: with wrk for the maximum rate, and with a Go program for a fixed rate. */
import { execFile, spawnSync } from 'node:child_process'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { randomValue, scatteredKeys } from './load.js'
import { REQUEST_TIMEOUT_MS } from './measure.js'
import { sourcePath } from './source-path.js'
import type { GoProgram } from './go-program.js'
import type { LoadOptions } from './load-api.js'
import type { Measurement } from './measure.js'

export interface HttpCall {
  readonly method: string
  /** Returns the path and the body. Both are text without tabs and line breaks. */
  readonly request: (key: string, value: string) => readonly [path: string, body: string]
  /** Text that each response must contain, if the status does not tell enough. */
  readonly expected?: string
}

/** How to write and read a key over HTTP. */
export type HttpApi = Readonly<Record<LoadOptions['operation'], HttpCall>>

export function hasWrk (): boolean { return spawnSync('wrk', ['--version']).error === undefined }

/** Measures with `concurrency` connections. A load with a `rate` needs `paced`, the program in `bench/peers/load/http`. */
export async function measureHttp (url: string, api: HttpApi, options: LoadOptions, paced?: GoProgram): Promise<Measurement> {
  const { operation, keys, valueBytes, concurrency, measureMs, rate } = options
  const { method, request, expected = '' } = api[operation]
  const directory = await mkdtemp(join(tmpdir(), 'raftmesh-bench-http-'))
  try {
    const file = join(directory, 'requests')
    const key = scatteredKeys(keys)
    const values = Array.from({ length: 64 }, () => Buffer.from(randomValue(valueBytes)).toString('base64').slice(0, valueBytes))
    await writeFile(file, Array.from({ length: keys }, (_, n) => request(key(n), values[n % values.length]).join('\t')).join('\n'))
    if (rate !== undefined) {
      if (paced === undefined) throw new Error('wrk cannot send at a fixed rate: pass the Go program for HTTP')
      return await paced.measure({ ...options, url, method, file, expected })
    }
    // wrk takes only whole seconds.
    const { stdout } = await promisify(execFile)('wrk', [
      '--threads', '1', '--connections', String(concurrency), '--duration', `${Math.ceil(measureMs / 1_000)}s`,
      '--timeout', `${REQUEST_TIMEOUT_MS / 1_000}s`, '--script', sourcePath('peers/load/wrk.lua'), url, '--', method, file, expected
    ])
    return JSON.parse(stdout.trim().split('\n').at(-1) ?? '') as Measurement
  } finally {
    await rm(directory, { recursive: true, force: true })
  }
}
