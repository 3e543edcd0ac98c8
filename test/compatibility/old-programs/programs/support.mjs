/** Helpers of the fixed programs. Like those, they use only what every release offers to its users. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { text as readText } from 'node:stream/consumers'
import { setTimeout as pause } from 'node:timers/promises'

export const listen = ['/ip4/127.0.0.1/tcp/0']

/** The options of `join` for a group of one. */
export const ALONE = { bootstrap: { mode: 'force' } }

export const text = bytes => new TextDecoder().decode(bytes)

// Ends a program that hangs, also after its last line. Each needs a few seconds.
setTimeout(() => { throw new Error('The program has not ended within two minutes') }, 120_000).unref()

/** Resolves with the first truthy result of `read`. */
export async function until (read) {
  for (;;) {
    const value = await read()
    if (value) return value
    await pause(50)
  }
}

export async function first (iterable) {
  for await (const value of iterable) return value
  assert.fail('The iterable has ended without a value')
}

export const CLI = `node_modules/raftmesh/${JSON.parse(readFileSync('node_modules/raftmesh/package.json', 'utf8')).bin.raftmesh}`

// A program that fails or hangs must leave no node behind.
const children = []
process.on('exit', () => { for (const child of children) child.kill('SIGKILL') })

/** Starts `raftmesh` with the words of `line`. The option `script` is a shell command that follows `--`. */
function launch (line, { env, script } = {}) {
  const rest = script === undefined ? [] : ['--', 'sh', '-c', script]
  const child = spawn(process.execPath, [CLI, ...line.split(' '), ...rest], { env: { ...process.env, ...env } })
  children.push(child)
  return child
}

/** Runs `raftmesh` to its end. */
export async function run (line, options = {}) {
  const child = launch(line, options)
  child.stdin.end(options.input)
  const [out, err, [code]] = await Promise.all([readText(child.stdout), readText(child.stderr), once(child, 'close')])
  return { code, out, err }
}

/** Returns the output of a command that must succeed. */
export async function output (line, options) {
  const { code, out, err } = await run(line, options)
  assert.equal(code, 0, `raftmesh ${line} has ended with ${code}: ${err}`)
  return out
}

/** Runs `raftmesh start --json` until `stop` is called. `event` waits for the first event of a name. */
export function start (flags, env) {
  const child = launch(`start --json ${flags}`, { env })
  const closed = once(child, 'close')
  const events = []
  createInterface({ input: child.stdout }).on('line', line => { events.push(JSON.parse(line)) })
  child.stderr.pipe(process.stderr)
  return {
    event: async name => await until(() => {
      assert.equal(child.exitCode, null, `raftmesh start has ended before its event "${name}"`)
      return events.find(({ event }) => event === name)
    }),
    async stop () {
      child.kill('SIGTERM')
      assert.deepEqual(await closed, [0, null])
    }
  }
}

/** Returns a function that sends a request such as `GET /health`. A body that is no string is sent as JSON. */
export function httpClient (url, defaultHeaders) {
  return async (route, body, headers) => {
    const [method, path] = route.split(' ')
    const response = await fetch(url + path, { method, body: typeof body === 'object' ? JSON.stringify(body) : body, headers: { ...defaultHeaders, ...headers } })
    const content = await response.text()
    return { status: response.status, headers: response.headers, text: content, get json () { return JSON.parse(content) } }
  }
}

/** Asserts that an object has these fields. Later releases may add others. */
export function hasFields (actual, expected) {
  assert.deepEqual(Object.fromEntries(Object.keys(expected).map(name => [name, actual?.[name]])), expected)
}
