import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { serveHttp } from '../../src/addons/gateway/index.js'
import { hasBrowser, launchBrowser } from '../support/browser.js'
import { LocalNodes } from '../support/local-nodes.js'
import type { Browser, Locator, Page } from 'playwright-core'
import type { HttpServer } from '../../src/addons/gateway/index.js'
import type { Cluster } from '../../src/index.js'

const wait = { timeout: 30_000, interval: 20 }

describe.skipIf(!hasBrowser)('changes in the dashboard', () => {
  let nodes: LocalNodes
  let cluster: Cluster
  let server: HttpServer
  let browser: Browser
  let page: Page
  let box: Locator
  /** The requests of the page that change something. */
  const sent: string[] = []
  const errors: Error[] = []

  beforeAll(async () => {
    [nodes, browser] = await Promise.all([LocalNodes.start(['a']), launchBrowser()])
    cluster = await nodes.all[0].join('/raft/edited', { bootstrap: { mode: 'force' } })
    await cluster.waitForLeader()
    server = await serveHttp(nodes.all[0], { secret: false })
    page = await browser.newPage({ reducedMotion: 'reduce' })
    box = page.getByLabel('Value')
    page.on('request', request => { if (request.method() !== 'GET') sent.push(request.url()) })
    page.on('pageerror', error => { errors.push(error) })
    await page.clock.install()
    await page.goto(`${server.url}#keys`)
  }, 120_000)

  afterEach(() => {
    sent.length = 0
    expect(errors).toEqual([])
  })

  afterAll(async () => {
    await browser?.close()
    await server?.close()
    await nodes?.[Symbol.asyncDispose]()
  })

  const button = (name: string): Locator => page.getByRole('button', { name, exact: true })
  const changes = async (isOn: boolean): Promise<void> => { await page.getByLabel('Changes').setChecked(isOn, { force: true }) }
  const shows = async (text: string): Promise<void> => { await expect.poll(async () => await box.inputValue(), wait).toBe(text) }

  /** Skips the time for which the buttons rest. */
  async function rest (): Promise<void> {
    await expect.poll(async () => {
      await page.clock.fastForward(500)
      return await page.locator('[aria-disabled]').count()
    }, wait).toBe(0)
  }

  async function open (key: string): Promise<void> {
    await page.locator(`[data-key="${key}"] button`).dispatchEvent('click')
    await page.getByRole('heading', { name: key, exact: true }).waitFor()
  }

  /** Returns the status of the last write. */
  async function save (name = 'Save'): Promise<number | undefined> {
    const statuses: number[] = []
    const note = (response: { status: () => number, request: () => { method: () => string } }): void => {
      if (response.request().method() === 'PUT') statuses.push(response.status())
    }
    page.on('response', note)
    await button(name).dispatchEvent('click')
    await rest()
    page.off('response', note)
    return statuses.at(-1)
  }

  it('a save keeps a ttl and a lease', async () => {
    const { id: lease } = await cluster.lease({ ttl: '1h' })
    await Promise.all([cluster.set('kept/lease', 'a', { lease }), cluster.set('kept/ttl', 'a', { ttl: '1h' })])
    await changes(true)
    for (const key of ['kept/lease', 'kept/ttl']) {
      await open(key)
      await box.fill('b')
      expect(await save()).toBe(200)
    }
    expect((await cluster.scan({ prefix: 'kept/', ttls: true })).rows).toMatchObject([{ lease }, { ttl: expect.any(Number) }])
  })

  it('says that a change may have happened if a node does not know the login', async () => {
    const json = { error: { name: 'NotAuthorizedError', message: 'The session has ended' } }
    await page.route(/keepTtl/, async route => { await route.fulfill({ status: 401, json }) }, { times: 1 })
    await button('Save').dispatchEvent('click')
    await page.getByText('Log in first. The change may have happened').waitFor()
    await rest()
  })

  it('follows a key while changes are off, and saves the value that it then shows', async () => {
    await cluster.set('followed', 'old')
    await changes(false)
    await open('followed')
    await cluster.set('followed', Uint8Array.of(0xff))
    await page.getByText('the value is not text').waitFor()
    await changes(true)
    expect(await button('Save').count()).toBe(0)
    await changes(false)
    await cluster.set('followed', 'new')
    await shows('new')
    await changes(true)
    expect([await save(), await cluster.getText('followed')]).toEqual([200, 'new'])
  })

  it('saves what the box shows after a draft, and not over a write that it has not shown', async () => {
    await cluster.set('draft', 'first')
    await open('draft')
    await box.fill('discarded')
    await page.getByLabel('Changes').click({ force: true })
    await page.clock.fastForward(2_000)
    await button('Cancel').click()
    expect([await page.getByLabel('Changes').isChecked(), await box.inputValue()]).toEqual([true, 'discarded'])
    await page.getByLabel('Changes').click({ force: true })
    await button('Discard').click()
    await page.getByText('Switch on "Changes" to edit').waitFor()
    await changes(true)
    expect([await box.inputValue(), await save(), await cluster.getText('draft')]).toEqual(['first', 200, 'first'])

    await box.fill('mine')
    const { revision } = await cluster.set('draft', 'theirs')
    await page.getByText(`r${revision}`, { exact: true }).waitFor()
    expect([await save(), await box.inputValue(), await cluster.getText('draft')]).toEqual([412, 'mine', 'theirs'])
    await open('draft')
    await button('Discard').click()
    await shows('theirs')
    expect([await save(), await cluster.getText('draft')]).toEqual([200, 'theirs'])
  })

  it('asks before a click on the open key drops a draft', async () => {
    const click = async (): Promise<void> => { await page.locator('[data-key="draft"] button').click() }
    await box.fill('kept')
    await click()
    await button('Cancel').click()
    expect(await box.inputValue()).toBe('kept')
    await click()
    await button('Discard').click()
    await shows('theirs')
  })

  it('shows the time that a key has left, and follows a touch', async () => {
    await Promise.all([cluster.set('brief', 'a', { ttl: '50m' }), cluster.set('lasting', 'a')])
    await changes(false)
    await open('brief')
    await page.getByText(/expires in [45]\d min/).waitFor()
    await cluster.touch('brief', '3d')
    await page.getByText('expires in 3 d').waitFor()
    await open('lasting')
    expect(await page.getByText('expires in').count()).toBe(0)
    await changes(true)
  })

  it('tells keys apart that differ only in what is invisible', async () => {
    const shown = new Map([
      ['z', 'z'], ['z ', '"z␣"'], ['z  ', '"z␣␣"'], ['z z', 'z z'], ['z\n', '"z\\n"'], ['z\u00a0', '"z\\u{a0}"'], ['z\u200b', '"z\\u{200b}"'],
      ['z␣', 'z␣'], ['z␣ ', '"z\\u{2423}␣"'], ['"z␣"', '"\\"z\\u{2423}\\""'], ['z\u00e9', 'z\u00e9'], ['ze\u0301', '"ze\\u{301}"']
    ])
    await Promise.all([...shown.keys()].map(async key => await cluster.set(key, 'v')))
    await expect.poll(async () => await page.locator('.keys .key').allTextContents(), wait).toEqual(expect.arrayContaining([...shown.values()]))
    await page.getByText('"z␣␣"').click()
    await page.getByRole('heading', { name: '"z␣␣"' }).waitFor()
    await button('Delete').click()
    await page.getByRole('dialog', { name: 'Delete "z␣␣"?' }).getByRole('button', { name: 'Delete' }).click()
    await page.getByText('Deleted "z␣␣"').waitFor()
    expect([await cluster.getText('z '), await cluster.getText('z  ')]).toEqual(['v', undefined])
    await rest()
  })

  it.each([
    ['crlf', '\ufeffa\r\nb\r\n', 'x\r\n'], ['mixed', '\na\r\nb\rc\n\0', 'x\n'], ['lf', '{ "a":1.0 }␍\n', 'x\n']
  ])('keeps the rest of the value %s', async (key, value, added) => {
    await cluster.set(key, value)
    await open(key)
    await box.press('Control+End')
    await page.keyboard.type('x\n')
    await save()
    expect(await cluster.get(key)).toEqual(new TextEncoder().encode(value + added))
  })

  it('takes a value that it only shows for no draft, whatever its line ends are', async () => {
    await changes(false)
    await open('crlf')
    await changes(true)
    expect([await page.getByRole('dialog').isVisible(), await box.isEditable()]).toEqual([false, true])
  })

  it('creates a key only while changes are on, and can then save it', async () => {
    await button('New key').click()
    await changes(false)
    expect(await page.locator('.editor input').count()).toBe(0)
    await changes(true)
    await page.getByLabel('Key', { exact: true }).fill('created')
    await box.fill('a')
    await save('Create')
    await box.fill('b')
    expect([await save(), await cluster.getText('created')]).toEqual([200, 'b'])
  })

  it('sends no form while changes are off', async () => {
    await changes(false)
    await page.locator('.editor form').dispatchEvent('submit')
    await open('draft')
    expect(sent).toEqual([])
  })

  it('shows numbers and fields as they are stored', async () => {
    await cluster.set('order', '{"order":1234567890123456789,"2":[1.0,1e999,{ }],"2":"a, \\"b\\": ["}')
    await open('order')
    await shows('{\n  "order": 1234567890123456789,\n  "2": [\n    1.0,\n    1e999,\n    {}\n  ],\n  "2": "a, \\"b\\": ["\n}')
  })

  /** Clicks a button, and then the same place: as a double click, and as a click of its own once the page shows `result`. */
  async function clickAgain (target: Locator, result: Locator): Promise<void> {
    await target.waitFor()
    await page.clock.pauseAt(await page.evaluate<number>('Date.now() + 60_000'))
    // The jump has made the data old, and that notice would move the button.
    await page.evaluate("document.dispatchEvent(new Event('visibilitychange'))")
    await page.locator('.warning').first().waitFor({ state: 'detached' })
    await target.hover({ force: true })
    const click = async (clickCount: number): Promise<void> => {
      await page.mouse.down({ clickCount })
      await page.mouse.up({ clickCount })
    }
    await click(1)
    await result.waitFor()
    await click(1)
    await rest()
    await click(2)
    await page.clock.resume()
  }

  it('runs a job once for two clicks', async () => {
    await cluster.cron.add({ name: 'report', schedule: '@yearly', delivery: 'at-most-once', overlap: 'allow' })
    await cluster.cron.trigger('report')
    await page.getByRole('link', { name: 'Cron', exact: true }).click()
    await changes(true)
    await clickAgain(button('Run now'), page.locator('.runs i').nth(1))
    expect([sent.length, (await cluster.cron.history('report')).length]).toEqual([1, 2])
  })

  it('retries one item for two clicks, and another one for a later click', async () => {
    const queue = cluster.queue('orders')
    await queue.pushMany([1, 2, 3].map(() => ({ value: '{"order":1234567890123456789}' })))
    for (const item of await queue.pop({ limit: 3 })) await item.fail(new Error('lost'), { final: true })
    await page.getByRole('link', { name: 'Queues', exact: true }).click()
    await button('3 dead letters').click()
    await page.getByText('1234567890123456789').first().waitFor()
    await clickAgain(button('Retry').first(), button('2 dead letters'))
    expect([sent.length, (await queue.counts()).dead]).toEqual([1, 2])
    await button('Retry').first().click()
    await button('1 dead letter').waitFor()
  })

  it('follows the limits of dead letters after a save, and names them before it deletes any', async () => {
    const queue = cluster.queue('orders')
    const form = page.locator('[data-key="keep-dead"]')
    const saveLimits = async (text: string): Promise<void> => {
      await rest()
      await form.getByRole('button', { name: 'Save' }).click()
      await page.getByRole('dialog').getByText(`It will keep dead letters, ${text}.`).waitFor()
      await button('Change').click()
      await form.getByText(`Keeps dead letters, ${text}`).waitFor()
      await rest()
    }
    await form.locator('summary').click()
    await form.getByLabel('At most').fill('20')
    await saveLimits('at most 20')
    await queue.configure({ keepDead: { count: 500 } })
    await form.getByText('at most 500').waitFor()
    await form.getByLabel('For').fill('2h')
    await saveLimits('at most 500, for 2h')
  })

  it('sends only the limit that was changed, and not over a change that the field has not shown', async () => {
    const queue = cluster.queue('orders')
    const form = page.locator('[data-key="keep-dead"]')
    /** Another tab changes the setting while this one asks its question. */
    const saveBeside = async (keepDead: { count: number, age: '2h' | '3h' }): Promise<unknown> => {
      await form.getByRole('button', { name: 'Save' }).click()
      await page.getByRole('dialog').waitFor()
      await queue.configure({ keepDead })
      await button('Change').click()
      await rest()
      return (await queue.settings()).keepDead
    }
    await form.getByLabel('For').fill('3h')
    const stored = { count: 1_000, age: 3 * 3_600_000 }
    expect(await saveBeside({ count: 1_000, age: '2h' })).toEqual(stored)

    await form.getByLabel('At most').fill('7')
    await queue.configure({ keepDead: { count: 2_000, age: '3h' } })
    await form.getByText('at most 2,000').waitFor()
    expect(await saveBeside({ count: 2_000, age: '3h' })).toEqual({ ...stored, count: 2_000 })
    await page.getByText('has changed meanwhile, so nothing was saved').waitFor()
    expect(await form.getByLabel('At most').inputValue()).toBe('2000')

    await form.getByLabel('For').fill('')
    expect(await saveBeside({ count: 3_000, age: '3h' })).toEqual({ ...stored, count: 3_000 })
    await form.getByLabel('For').fill('')
    expect(await saveBeside({ count: 3_000, age: '3h' })).toEqual({ count: 3_000 })
  })

  it.each([['keep', 'keep'], ['keepDead', 'keep-dead']] as const)('lets only one of many equal changes of %s pass', async (setting, path) => {
    const queue = cluster.queue('orders')
    await queue.configure({ [setting]: { count: 50, age: '1h' } })
    const patch = async (body: object): Promise<number> => (await fetch(new URL(`/v1/queues/orders/${path}?ns=/raft/edited`, server.url), {
      method: 'PATCH', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body)
    })).status
    const statuses = await Promise.all([60, 61, 62, 63].map(async to => await patch({ count: { from: 50, to } })))
    expect(statuses.toSorted()).toEqual([204, 409, 409, 409])
    for (const to of [0, '0s', 30, 'soon']) expect(await patch({ age: { from: 3_600_000, to } })).toBe(400)
    expect((await queue.settings())[setting]).toEqual({ count: 60 + statuses.indexOf(204), age: 3_600_000 })
  })

  it('takes no double click for the answer to a question', async () => {
    await rest()
    await button('Delete queue').click()
    await page.getByRole('dialog').getByRole('button', { name: 'Delete' }).dispatchEvent('click', { detail: 2 })
    await button('Cancel').click()
    expect(sent).toEqual([])
  })

  it('shows the spaces in the names of queues, locks and jobs, also in questions', async () => {
    const name = 'odd '
    await Promise.all([
      cluster.queue(name).push('v'), cluster.lock(name, { ttl: '1h' }), cluster.cron.add({ name, schedule: '@yearly', delivery: 'at-most-once' })
    ])
    for (const [link, label] of [['Queues', 'Delete queue'], ['Locks', 'End lease'], ['Cron', 'Remove']]) {
      await page.getByRole('link', { name: link, exact: true }).click()
      await rest()
      await page.locator('.card', { has: page.getByRole('heading', { name: '"odd␣"' }) }).getByRole('button', { name: label }).click()
      await page.getByRole('dialog', { name: '"odd␣"?' }).getByRole('button', { name: 'Cancel' }).click()
    }
  })
})
