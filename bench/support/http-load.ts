/** Puts load on an HTTP API: with wrk for the maximum rate, and with a Go program for a fixed rate. */
import { execFile, spawnSync } from 'node:child_process'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { scatteredKeys } from './load.js'
import { REQUEST_TIMEOUT_MS } from './measure.js'
import { sourcePath } from './source-path.js'
import type { GoProgram } from './go-program.js'
import type { LoadOptions } from './load-api.js'
import type { Measurement } from './measure.js'

export interface HttpCall {
  readonly method: string
  /** Returns the path, and the parts of the body before and after the value. All are text without tabs and line breaks. */
  readonly request: (key: string) => readonly [path: string, before?: string, after?: string]
  /** The encoding of the value, which the load generates for each request. Default: the body has no value. */
  readonly value?: 'bytes' | 'base64'
  /** Text that each response must contain, if the status does not tell enough. */
  readonly expected?: string
}

/** How to write and read a key over HTTP. */
export type HttpApi = Readonly<Record<LoadOptions['operation'], HttpCall>>

export interface HttpClient {
  /** The program in `bench/peers/load/http`. A load with a `rate` needs it. */
  readonly paced?: GoProgram
  /** The certificate that `paced` trusts. wrk checks none. */
  readonly certFile?: string
}

export interface HttpMeasurement extends Measurement {
  /** `requests` includes those of the warm-up. `cpuSeconds` is wrk's own CPU time after the warm-up. */
  readonly wrk?: { readonly requests: number, readonly cpuSeconds: number }
}

export function hasWrk (): boolean { return spawnSync('wrk', ['--version']).error === undefined }

/** Measures with `concurrency` connections. */
export async function measureHttp (url: string, api: HttpApi, options: LoadOptions, { paced, certFile }: HttpClient = {}): Promise<HttpMeasurement> {
  const { operation, keys, valueBytes, concurrency, warmupMs, measureMs, rate } = options
  const { method, request, value = 'none', expected = '' } = api[operation]
  const directory = await mkdtemp(join(tmpdir(), 'raftmesh-bench-http-'))
  try {
    const file = join(directory, 'requests')
    const key = scatteredKeys(keys)
    await writeFile(file, Array.from({ length: keys }, (_, n) => {
      const [path, before = '', after = ''] = request(key(n))
      return [path, before, after].join('\t')
    }).join('\n'))
    if (rate !== undefined) {
      if (paced === undefined) throw new Error('wrk cannot send at a fixed rate: pass the Go program for HTTP')
      return await paced.measure({ ...options, url, method, file, value, expected, certFile })
    }
    // The script ends the run. This limit is for a server that does not respond.
    const limitMs = REQUEST_TIMEOUT_MS + warmupMs + measureMs
    const { stdout } = await promisify(execFile)('wrk', [
      '--threads', '1', '--connections', String(concurrency), '--duration', `${Math.ceil(limitMs / 1_000)}s`,
      '--timeout', `${REQUEST_TIMEOUT_MS / 1_000}s`, '--script', sourcePath('peers/load/wrk.lua'), url,
      '--', method, file, value, String(valueBytes), String(warmupMs / 1_000), String(measureMs / 1_000), expected
    ])
    return JSON.parse(stdout.trim().split('\n').at(-1) ?? '') as HttpMeasurement
  } finally {
    await rm(directory, { recursive: true, force: true })
  }
}
