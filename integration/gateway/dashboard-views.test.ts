import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { serveHttp } from '../../src/addons/gateway/index.js'
import { hasBrowser, launchBrowser } from '../support/browser.js'
import { LocalNodes } from '../support/local-nodes.js'
import type { Browser, BrowserContext, Locator, Page, Route } from 'playwright-core'
import type { HttpServer } from '../../src/addons/gateway/index.js'
import type { Cluster } from '../../src/index.js'

const wait = { timeout: 30_000, interval: 20 }
const NS = '/raft/shown'
const alone = { bootstrap: { mode: 'force' } } as const

describe.skipIf(!hasBrowser)('the views of the dashboard', () => {
  let nodes: LocalNodes
  let cluster: Cluster
  let server: HttpServer
  let browser: Browser
  let context: BrowserContext
  let page: Page
  const errors: Error[] = []

  beforeAll(async () => {
    [nodes, browser] = await Promise.all([LocalNodes.start(['a']), launchBrowser()])
    await nodes.all[0].join('/raft/empty', alone)
    cluster = await nodes.all[0].join(NS, alone)
    await Promise.all([
      cluster.set('menu/soup', 'tomato'), cluster.set('other', 'x'), cluster.queue('mail').push('x'), cluster.lock('backup', { ttl: '10m' }),
      cluster.cron.add({ name: 'report', schedule: { every: '90m' }, delivery: 'at-most-once' })
    ])
    server = await serveHttp(nodes.all[0], { secret: false })
  }, 120_000)

  beforeEach(async () => {
    context = await browser.newContext({ reducedMotion: 'reduce' })
    context.on('weberror', error => { errors.push(error.error()) })
    page = await context.newPage()
  })

  afterEach(async () => {
    await context.close()
    expect(errors.splice(0)).toEqual([])
  })

  afterAll(async () => {
    await browser?.close()
    await server?.close()
    await nodes?.[Symbol.asyncDispose]()
  })

  const open = async (name: string, ns = NS, tab = page): Promise<void> => { await tab.goto(`${server.url}#${name}?ns=${ns}`) }
  const link = (name: string): Locator => page.getByRole('link', { name, exact: true })
  const notice = (text: string): Locator => page.locator('.warning', { hasText: text }).first()
  const refuse = async (route: Route): Promise<void> => {
    await route.fulfill({ status: 503, json: { error: { name: 'NoLeaderError', message: 'No leader' } } })
  }

  describe.each([
    { name: 'keys', path: 'kv', data: 'menu/soup', none: 'No keys here' },
    { name: 'queues', path: 'queues', data: 'mail', none: 'There are no queues' },
    { name: 'locks', path: 'locks', data: 'backup', none: 'No lock is held' },
    { name: 'cron', path: 'cron', data: 'report', none: 'There are no cron jobs' }
  ])('$name', ({ name, path, data, none }) => {
    const isList = (url: URL): boolean => url.pathname === `/v1/${path}`

    it('tells loading, failed, current and old apart', { tags: 'release' }, async () => {
      const asked = Promise.withResolvers<void>()
      const answer = Promise.withResolvers<void>()
      await page.route(isList, async route => {
        asked.resolve()
        await answer.promise
        await refuse(route)
      })
      await open(name)
      await asked.promise
      await page.getByText('Loading…').first().waitFor()
      expect(await page.getByText(none).count()).toBe(0)
      answer.resolve()
      await notice('No leader').waitFor()
      expect(await page.getByText(new RegExp(`${none}|old data`)).count()).toBe(0)

      await page.unroute(isList)
      await page.locator(`[data-key="${data}"]`).waitFor()
      expect(await page.locator('.warning').count()).toBe(0)
      await page.route(isList, refuse)
      await notice('old data').waitFor()
      expect(await page.locator(`[data-key="${data}"]`).count()).toBe(1)
    })

    it('is empty only while it knows that', { tags: 'release' }, async () => {
      await open(name, '/raft/empty')
      await page.getByText(none).waitFor()
      await page.route(isList, refuse)
      await notice('No leader').waitFor()
      expect(await page.getByText(none).count()).toBe(0)
    })
  })

  it('calls its data old on every page while the node is silent, and recovers after the error page of a proxy', { tags: 'release' }, async () => {
    await open('overview')
    await page.getByText('All groups healthy').waitFor()
    const held: Route[] = []
    await page.route('**/v1/**', route => { held.push(route) })
    await notice('old data').waitFor()
    for (const name of ['Locks', 'Overview']) {
      await link(name).click()
      await page.getByRole('heading', { name, exact: true }).waitFor()
      expect([await notice('old data').count(), await page.getByText('All groups healthy').count()]).toEqual([1, 0])
    }
    const badGateway = async (route: Route): Promise<void> => { await route.fulfill({ status: 502, contentType: 'text/html', body: '<html>' }) }
    await page.route('**/v1/**', badGateway)
    await Promise.all(held.map(badGateway))
    await notice('status 502').waitFor()
    await page.unrouteAll()
    await page.getByText('All groups healthy').waitFor()
    expect(await page.locator('.warning').count()).toBe(0)
  })

  it('keeps a draft through an outage, and says that a save without an answer may have happened', async () => {
    await open('keys')
    await page.getByLabel('Changes').check()
    await page.getByRole('button', { name: 'other' }).click()
    await page.getByLabel('Value').fill('draft')
    await page.route('**/v1/**', async route => { await route.abort() })
    await notice('This value may be old').waitFor()
    await page.unrouteAll()
    await page.route('**/v1/kv/*', async route => { await route.abort() })
    await page.getByRole('button', { name: 'Save' }).click()
    await page.getByText('may have happened').waitFor()
    await cluster.delete('other')
    await notice('This key has been deleted').waitFor()
    expect(await page.getByLabel('Value').inputValue()).toBe('draft')
  })

  it('asks before it drops a draft, and closes a question when the page changes', async () => {
    const dialog = page.getByRole('dialog')
    await open('keys')
    await page.getByLabel('Changes').check()
    await page.getByRole('button', { name: 'menu/soup' }).click()
    await page.getByLabel('Value').fill('draft')
    for (const target of [page.getByRole('button', { name: 'New key' }), link('Queues')]) {
      await target.click()
      await dialog.getByRole('button', { name: 'Cancel' }).click()
      expect([await page.getByLabel('Value').inputValue(), page.url()]).toEqual(['draft', expect.stringContaining('#keys')])
    }
    await link('Queues').click()
    await dialog.getByRole('button', { name: 'Discard' }).click()
    await page.getByRole('button', { name: 'Delete queue' }).click()
    await dialog.getByText(`In ${NS}`).waitFor()
    await open('queues', '/raft/empty')
    await dialog.waitFor({ state: 'hidden' })
    expect((await cluster.queue('mail').counts()).ready).toBe(1)
  })

  it('saves no draft into another group that has taken the name', async () => {
    const name = '/raft/replaced'
    const first = await nodes.all[0].join(name, alone)
    const { revision } = await first.set('plan', 'old')
    await open('keys', name)
    await page.getByLabel('Changes').check()
    await page.getByRole('button', { name: 'plan' }).click()
    await page.getByLabel('Value').fill('draft')
    await first.close()
    await nodes.all[0].raft.dropData(name)
    const second = await nodes.all[0].join(name, alone)
    expect(await second.set('plan', 'new')).toMatchObject({ revision })
    await notice('Another group').waitFor()
    await page.getByRole('button', { name: 'Save' }).click()
    await page.locator('.message', { hasText: 'Another group' }).waitFor()
    expect(await second.getText('plan')).toBe('new')
    await second.close()
  })

  it('carries out a change once, although the browser sends it twice', async () => {
    await cluster.cron.add({ name: 'once', schedule: '@yearly', delivery: 'at-most-once', overlap: 'allow' })
    await page.route(/trigger/, async route => {
      await route.fetch()
      await route.fulfill({ response: await route.fetch() })
    }, { times: 1 })
    await open('cron')
    await page.getByLabel('Changes').check()
    const button = page.locator('[data-key=once]').getByRole('button', { name: 'Run now' })
    await button.click()
    await page.getByText('The change may have happened').waitFor()
    expect(await cluster.cron.history('once')).toHaveLength(1)
    await button.click()
    await expect.poll(async () => await cluster.cron.history('once'), wait).toHaveLength(2)
    await cluster.cron.remove('once')
  })

  it('works in ten tabs', { tags: 'release' }, async () => {
    const tabs = await Promise.all(Array.from({ length: 10 }, async () => await context.newPage()))
    for (const tab of tabs) await open('keys', NS, tab)
    const last = tabs[9]
    await last.getByLabel('Changes').check()
    await last.getByRole('button', { name: 'New key' }).click()
    await last.getByLabel('Key', { exact: true }).fill('from-a-tab')
    await last.getByRole('button', { name: 'Create' }).click()
    for (const tab of tabs) await tab.getByRole('button', { name: 'from-a-tab' }).waitFor()
  })

  it('keeps the namespace and the filter in the address', { tags: 'release' }, async () => {
    const keys = async (): Promise<string[]> => await page.locator('.keys .key').allTextContents()
    await cluster.set('unfiltered', 'x')
    await page.goto(`${server.url}#keys`)
    await page.getByLabel('Namespace').selectOption(NS)
    await page.getByRole('button', { name: 'unfiltered' }).waitFor()
    await page.getByRole('searchbox').fill('menu/')
    await link('Locks').first().click()
    await page.getByText('Held since').waitFor()
    for (const step of [async () => await page.goBack(), async () => await page.reload()]) {
      await step()
      await expect.poll(keys, wait).toEqual(['menu/soup'])
      expect([await page.getByRole('searchbox').inputValue(), await page.getByLabel('Namespace').inputValue()]).toEqual(['menu/', NS])
    }
    await link('Keys').click()
    await expect.poll(keys, wait).toContain('unfiltered')
    expect(await page.getByRole('searchbox').inputValue()).toBe('')
  })

  it('shows no other namespace in the place of one that the node does not serve', { tags: 'release' }, async () => {
    await open('locks', '/raft/absent')
    await notice('/raft/absent').waitFor()
    await link('Overview').click()
    await page.getByText('This node serves no namespace /raft/absent').waitFor()
  })

  it('shows the exact interval of a job, and the errors of its runs without a mouse', { tags: 'release' }, async () => {
    const worker = await cluster.cron.run('report', () => { throw new Error('out of paper') })
    await cluster.cron.trigger('report')
    await open('cron')
    await page.getByText('every 1h30m').waitFor()
    await page.locator('.failure', { hasText: 'out of paper' }).waitFor()
    await page.locator('summary').press('Enter')
    await page.getByRole('listitem').getByText('out of paper').waitFor()
    await worker.close()
  })

  it('skips to the content of the same page, and brings a new key into a narrow window', { tags: 'release' }, async () => {
    await Promise.all(Array.from({ length: 30 }, async (_, i) => await cluster.set(`many/${i}`, 'x')))
    await page.setViewportSize({ width: 375, height: 500 })
    await open('keys')
    await page.getByRole('button', { name: 'many/29' }).waitFor()
    await page.getByLabel('Changes').check()
    await link('Skip to content').press('Enter')
    await page.keyboard.press('Tab')
    await page.locator('input[type=search]:focus').waitFor()
    await page.keyboard.press('Tab')
    await page.keyboard.press('Enter')
    const box = await page.locator('.editor input:focus').boundingBox()
    expect(box).toSatisfy(({ y, height }) => y >= 0 && y + height <= 500)
  })

  it('does not vouch for the groups that it has not checked, and opens any of them', { tags: 'release' }, async () => {
    await Promise.all(Array.from({ length: 50 }, async (_, i) => await nodes.all[0].join(`/raft/z${10 + i}`, alone)))
    await open('overview')
    await page.getByText('50 groups healthy, 2 not checked').waitFor()
    const listed = await page.getByLabel('Namespace', { exact: true }).locator('option').allTextContents()
    const absent = Array.from({ length: 50 }, (_, i) => `/raft/z${10 + i}`).find(name => !listed.includes(name)) as string
    await page.getByLabel('Open one by its name').fill(absent)
    await page.keyboard.press('Enter')
    await page.getByRole('img', { name: `${absent}: 1 members` }).waitFor()
  })
})
