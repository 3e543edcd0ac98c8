/** A caller that leaks HTTP connections must not use up the file descriptors of a node. */
import { spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { connect } from 'node:net'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { expect, it, onTestFinished } from 'vitest'
import { KINDS } from '../../test/docs/either-kind.js'
import { programPath } from '../../test/support/program.js'
import { Nodes } from './kinds.js'

const DESCRIPTORS = 256

/** Sends a request on a new connection that stays open. Resolves with the status of the response. */
async function leak (url: string, path: string): Promise<string> {
  const socket = connect(Number(new URL(url).port), '127.0.0.1')
  onTestFinished(() => { socket.destroy() })
  socket.write(`GET ${path} HTTP/1.1\r\nHost: localhost\r\n\r\n`)
  return await new Promise(resolve => {
    socket.on('data', data => { resolve(String(data).split(' ')[1]) }).on('error', resolve).on('close', () => { resolve('closed') })
  })
}

for (const kind of process.platform === 'win32' ? [] : KINDS) {
  it(`a node of ${kind} with few descriptors serves while connections and streams leak`, async () => {
    await using nodes = await Nodes.create()
    const program = [process.execPath, programPath('integration/kinds/few-descriptors-process.js'), kind, join(nodes.directory, 'a')]
    const child = spawn('/bin/sh', ['-c', `ulimit -n ${DESCRIPTORS} && exec "$@"`, 'sh', ...program], { stdio: ['pipe', 'pipe', 'inherit'] })
    onTestFinished(() => { child.kill('SIGKILL') })
    const [line] = await once(createInterface({ input: child.stdout }), 'line') as [string]
    const [first, second, metrics] = line.split(' ')
    const expectToServe = async (): Promise<void> => {
      // Enough for the store to open new files.
      for (let i = 0; i < 24; i++) {
        const response = await fetch(`${first}/v1/kv/${i}`, { method: 'PUT', body: randomBytes(900_000) })
        expect(response.status, await response.text()).toBe(200)
      }
      expect([await leak(first, '/ready'), await leak(second, '/health'), await leak(metrics, '/metrics')]).toEqual(['200', '200', '200'])
    }

    for (let i = 0; i < 2 * DESCRIPTORS; i++) expect(await leak(i % 2 === 0 ? first : second, '/health')).toBe('200')
    await expectToServe()

    const statuses = new Set<string>()
    for (let i = 0; i < DESCRIPTORS; i++) statuses.add(await leak(first, '/v1/watch?prefix=none'))
    expect([...statuses]).toEqual(['200', '503'])
    await expectToServe()

    // More takes than there are connections left. They wait, so none of their connections is idle.
    const abort = new AbortController()
    const takes: Array<Promise<unknown>> = []
    for (let refused = 0; refused < DESCRIPTORS / 8;) {
      const init = { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{"wait":30000}', signal: abort.signal }
      takes.push(fetch(`${second}/v1/queues/empty/take`, init).then(async response => {
        refused++
        expect([response.status, await response.text()]).toEqual([503, expect.stringContaining('ulimit -n')])
      }, (error: unknown) => { if (!abort.signal.aborted) throw error }))
      expect([await leak(first, '/ready'), await leak(metrics, '/metrics')]).toEqual(['200', '200'])
    }
    abort.abort()
    await Promise.all(takes)
    await expect.poll(async () => await leak(second, '/v1/kv/missing')).toBe('404')

    child.stdin.end()
    expect(await once(child, 'exit')).toEqual([0, null])
  }, 120_000)
}
