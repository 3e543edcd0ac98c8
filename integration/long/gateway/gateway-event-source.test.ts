import { once } from 'node:events'
import { createServer } from 'node:http'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { gateway } from '../../../src/addons/gateway/index.js'
import { hasBrowser, launchBrowser } from '../../support/browser.js'
import { LocalNodes } from '../../support/local-nodes.js'
import type { Browser, Page } from 'playwright-core'
import type { AddressInfo } from 'node:net'
import type { Cluster, RaftNode } from '../../../src/index.js'
import type { Gateway } from '../../../src/addons/gateway/index.js'

const NS = '/raft/streams'
const wait = { timeout: 60_000 }

/** The part of a page that the test uses. */
interface Followed { readonly source: { readonly readyState: number }, readonly events: string[] }
interface InPage {
  EventSource: new (url: string) => Followed['source'] & { addEventListener: (type: string, listener: (event: { data: string }) => void) => void }
  followed?: Record<string, Followed>
}

describe.skipIf(!hasBrowser)('the EventSource of a browser', () => {
  let nodes: LocalNodes
  let node: RaftNode
  let cluster: Cluster
  let web: Gateway | undefined
  let browser: Browser
  let page: Page
  /** Everything that the gateway has sent on the quiet watch. */
  let quiet = ''
  // The server outlives the node, so that the test keeps its port.
  const server = createServer((request, response) => {
    if (request.url === '/v1/watch?prefix=quiet/') {
      const write = response.write.bind(response)
      response.write = (chunk: Uint8Array) => {
        quiet += Buffer.from(chunk).toString()
        return write(chunk)
      }
    }
    if (web === undefined) request.socket.destroy()
    else web.listener(request, response)
  })

  async function follow (url: string): Promise<void> {
    await page.evaluate(url => {
      const page = globalThis as unknown as InPage
      const [source, events] = [new page.EventSource(url), [] as string[]]
      for (const type of ['ready', 'change', 'event', 'compacted', 'unavailable']) source.addEventListener(type, ({ data }) => { events.push(`${type} ${data}`) })
      page.followed = { ...page.followed, [url]: { source, events } }
    }, url)
  }
  const stateOf = async (url: string): Promise<{ isClosed: boolean, events: string[] }> => await page.evaluate(url => {
    const { source, events } = (globalThis as unknown as InPage).followed?.[url] as Followed
    return { isClosed: source.readyState === 2, events }
  }, url)
  const sees = async (url: string, event: RegExp): Promise<void> => {
    await expect.poll(async () => (await stateOf(url)).events.join('\n'), wait).toMatch(event)
  }

  beforeAll(async () => {
    nodes = await LocalNodes.start([])
    node = await nodes.add('a')
    cluster = await node.join(NS, { bootstrap: { mode: 'force' } })
    await cluster.set('noise', '0')
    web = gateway(node, { secret: false, namespaces: [NS] })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    browser = await launchBrowser()
    page = await browser.newPage()
    await page.goto(`http://127.0.0.1:${(server.address() as AddressInfo).port}/health`)
  })
  afterAll(async () => {
    await browser?.close()
    web?.close()
    server.close().closeAllConnections()
    await nodes[Symbol.asyncDispose]()
  })

  it('misses nothing through a compaction and a restart of the node, and stops after a real gap', async () => {
    const [watch, log, late] = ['/v1/watch?prefix=quiet/', '/v1/events', '/v1/watch?revision=1']
    for (const url of [watch, log]) await follow(url)
    for (const url of [watch, log]) await sees(url, /^ready/)
    await expect.poll(() => node.raft.stats().used.watches, wait).toBeGreaterThanOrEqual(3)
    const { revision } = await cluster.set('noise', '1')
    await cluster.compact(revision)
    await expect.poll(() => Number([...quiet.matchAll(/^id: (\d+)$/gm)].at(-1)?.[1]), wait).toBeGreaterThanOrEqual(revision)
    await follow(late)
    await sees(late, /^compacted/m)

    web?.close()
    web = undefined
    await cluster.set('quiet/key', 'while away')
    await cluster.eventLog('events').append('while away')
    await nodes.all.pop()?.stop()
    node = await nodes.add('a')
    web = gateway(node, { secret: false, namespaces: [NS] })
    for (const url of [watch, log]) await sees(url, /^unavailable/m)
    await node.join(NS)

    await sees(watch, /^change .*while away/m)
    await sees(log, /^event .*while away/m)
    expect((await stateOf(watch)).events.join('\n')).not.toMatch(/^compacted/m)
    await expect.poll(async () => (await stateOf(late)).isClosed, wait).toBe(true)
    expect((await stateOf(late)).events.filter(event => event.startsWith('compacted'))).toHaveLength(1)
  })
})
