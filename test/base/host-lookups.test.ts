import dns from 'node:dns'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { exchange } from '../../src/backup/store/http-exchange.js'
import { lookUpHost } from '../../src/base/host-lookups.js'
import { settle } from '../node/support/manual-clock.js'
import type { AddressInfo } from 'node:net'

const FOUND = [{ address: '127.0.0.1', family: 4 }]
let running: Array<{ host: string, done: (error: Error | null, found?: unknown) => void }>

beforeEach(() => {
  running = []
  vi.spyOn(dns, 'lookup').mockImplementation(((host: string, _options: unknown, done: never) => { running.push({ host, done }) }) as never)
})
afterEach(() => { vi.restoreAllMocks() })

const lookUp = async (host: string, signal?: AbortSignal): Promise<unknown> =>
  await lookUpHost(host, {}, signal).catch((error: Error) => error.message)

/** Ends the lookups one after the other, and returns their names. Names that begin with `bad` fail. */
async function answerAll (): Promise<string[]> {
  const hosts: string[] = []
  while (running.length > 0) {
    expect(running).toHaveLength(1)
    const [{ host, done }] = running.splice(0)
    hosts.push(host)
    done(host.startsWith('bad') ? new Error('EAI_AGAIN') : null, FOUND)
    await settle()
  }
  return hosts
}

it('runs one lookup at a time, and shares it among the callers of a name', async () => {
  const results = Promise.all(['a', 'bad', 'a', 'b', 'bad'].map(async host => await lookUp(host)))
  expect(await answerAll()).toEqual(['a', 'bad', 'b'])
  expect(await results).toEqual([FOUND, 'EAI_AGAIN', FOUND, FOUND, 'EAI_AGAIN'])
})

it('looks up a name that has failed after the others', async () => {
  const round = async (): Promise<string[]> => {
    for (const host of ['a', 'bad1', 'bad2', 'b']) void lookUp(host)
    return await answerAll()
  }
  expect(await round()).toEqual(['a', 'bad1', 'bad2', 'b'])
  expect(await round()).toEqual(['a', 'b', 'bad1', 'bad2'])
})

it('looks up a name that has failed, although a slow name server always leaves other names waiting', async () => {
  void lookUp('bad')
  await answerAll()
  for (const host of ['a', 'bad', 'b']) void lookUp(host)
  const hosts: string[] = []
  while (hosts.length < 20) {
    const [{ host, done }] = running.splice(0)
    hosts.push(host)
    done(null, FOUND)
    await settle()
    void lookUp(host)
  }
  await answerAll()
  expect(hosts).toContain('bad')
})

it('also takes the lookups of requests to a backup store', async () => {
  const stock = vi.mocked(dns.lookup).getMockImplementation()!
  vi.mocked(dns.lookup).mockRestore()
  await using server = createServer((_request, response) => { response.writeHead(204, { connection: 'close' }).end() })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  vi.spyOn(dns, 'lookup').mockImplementation(stock as never)
  const url = new URL(`http://store.test:${(server.address() as AddressInfo).port}`)
  const statuses = Promise.all([1, 2, 3].map(async () => {
    using response = await exchange({ method: 'GET', url, headers: {}, body: [], timeoutMs: 60_000, signal: undefined, onActivity: undefined })
    return response.status
  }))
  await settle()
  expect(await answerAll()).toEqual(['store.test'])
  expect(await statuses).toEqual([204, 204, 204])
})

it('drops a waiting lookup only when all its callers have given up', async () => {
  const stopping = new AbortController()
  const results = Promise.all([...['a', 'b', 'c'].map(async host => await lookUp(host, stopping.signal)), lookUp('c')])
  stopping.abort(new Error('stopped'))
  expect(await answerAll()).toEqual(['a', 'c'])
  expect(await results).toEqual([FOUND, 'stopped', 'stopped', FOUND])
})
