import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { Mesh } from '../../../test/support/mesh.js'
import { createNode } from '../../../src/index.js'
import { serveHttp } from '../../../src/addons/gateway/index.js'
import { systemClock } from '../../../src/base/async/clock.js'
import { MeshView } from '../../../src/addons/gateway/mesh-view.js'
import { ServedNamespaces } from '../../../src/addons/gateway/served-namespaces.js'
import { hasBrowser, launchBrowser } from '../../support/browser.js'
import { conditionsOf } from '../../../src/requests/protocol/health-conditions.js'
import type { Browser, Page } from 'playwright-core'
import type { NodeProcess } from '../../../test/support/node.js'
import type { Cluster, RaftNode } from '../../../src/index.js'
import type { NamespaceView } from '../../../src/addons/gateway/mesh-view.js'
import type { HttpServer } from '../../../src/addons/gateway/index.js'

const NS = '/raft/shown'
const NO_POOLS = { all: () => [], contains: () => false, missing: () => [], locate: () => undefined }
const wait = { timeout: 30_000 }
const SECRET = 'the secret that the browser types in'

describe.skipIf(!hasBrowser)('the dashboard in a browser', () => {
  let mesh: Mesh
  let node: RaftNode
  let cluster: Cluster
  let server: HttpServer
  let browser: Browser
  let page: Page
  const others: NodeProcess[] = []
  /** Errors of scripts, and requests that the content security policy has blocked. */
  const complaints: string[] = []

  beforeAll(async () => {
    mesh = await Mesh.create()
    node = await createNode({ dataDir: mesh.dataDir('shown'), listen: ['/ip4/127.0.0.1/tcp/0'] })
    const bootstrap = node.addresses().map(String)
    others.push(...await Promise.all(['b', 'c'].map(async name => await mesh.start(name, { bootstrap }))))
    const options = { preset: 'local', timeouts: { election: 2_000 }, bootstrap: { mode: 'expect', expect: 3 } } as const
    const [joined] = await Promise.all([node.join(NS, options), mesh.joinAll(NS, options)])
    cluster = joined
    await cluster.waitForLeader({ signal: AbortSignal.timeout(90_000) })
    server = await serveHttp(node, { secret: SECRET })
    browser = await launchBrowser()
    page = await browser.newPage()
    page.setDefaultTimeout(60_000)
    page.on('pageerror', error => { complaints.push(error.message) })
    page.on('console', message => { if (message.type() === 'error' && !message.text().includes('401')) complaints.push(message.text()) })
  }, 120_000)

  afterAll(async () => {
    await browser?.close()
    await server?.close()
    await node?.stop()
    await mesh?.[Symbol.asyncDispose]()
  })

  it('shows nothing before the login, and then the mesh', async () => {
    await page.goto(server.url)
    await page.getByLabel('Secret').fill('a guess')
    await page.keyboard.press('Enter')
    await page.getByText('The secret is wrong').waitFor()
    expect(await page.content()).not.toContain(NS)
    await page.getByLabel('Secret').fill(SECRET)
    await page.keyboard.press('Enter')
    await page.getByRole('img', { name: `${NS}: 3 members` }).waitFor()
    await page.getByText('All groups healthy').waitFor()
    await page.getByRole('cell', { name: 'up to date' }).first().waitFor()
  })

  it('agrees with isReady() about a group without a leader', async () => {
    const problemOf = async (group: object): Promise<unknown> =>
      await page.evaluate(`import(document.querySelector('script[type=module]').src.replace('app.js', 'overview.js'))
        .then(({ problemOf }) => problemOf(${JSON.stringify(group)})?.level)`)
    const view = new MeshView(node, new ServedNamespaces(node.raft, undefined, systemClock, NO_POOLS), systemClock)
    const seen: Array<{ group: NamespaceView, isReady: boolean }> = []
    const look = (): void => { seen.push({ group: view.snapshot(() => true).namespaces[0], isReady: node.isReady() }) }
    cluster.addEventListener('leader', look)
    for (let i = 0; i < 2; i++) await cluster.transferLeadership()
    cluster.removeEventListener('leader', look)
    view.close()
    const between = seen.filter(({ group }) => group.leader === undefined)
    expect(between.length).toBeGreaterThan(0)
    for (const { group, isReady } of between) expect([isReady, await problemOf(group)]).toEqual([true, undefined])
    expect(await problemOf({ conditions: conditionsOf({ state: 'follower' }) })).toBe('bad')
    expect(await problemOf({ conditions: conditionsOf({ state: 'joining', leader: 'a' }) })).toBe('warn')
    expect(await problemOf({ conditions: conditionsOf({ state: 'leader', leader: 'a', dispute: 'they differ' }) })).toBe('bad')
  })

  it('shows the usage of a quota', async () => {
    await cluster.setQuota({ keys: 4 })
    await cluster.set('counted', 'v')
    await page.getByRole('row', { name: 'Keys 1 4 25 %' }).waitFor()
    await cluster.delete('counted')
    await cluster.setQuota({})
    await page.getByRole('heading', { name: 'Quota' }).waitFor({ state: 'detached' })
  })

  it('shows stored values as text, whatever they contain', async () => {
    const evil = '<img src=x onerror="document.title=1"><script>document.title=2</script>'
    await cluster.set(`evil/${evil}`, evil)
    await page.getByRole('link', { name: 'Keys' }).click()
    await page.getByRole('button', { name: 'evil/' }).click()
    await expect.poll(async () => await page.getByLabel('Value').inputValue(), wait).toBe(evil)
    expect(await page.title()).toBe('Keys · raftmesh')
    expect(await page.locator('main img, main script').count()).toBe(0)
  })

  it('shows new keys at once, and changes them only when that is switched on', async () => {
    await cluster.set('menu/soup', 'tomato')
    await page.getByRole('button', { name: 'menu/soup' }).click()
    await page.getByText('Switch on "Changes" to edit').waitFor()
    await page.getByRole('switch', { name: 'Changes' }).click()
    await page.getByLabel('Value').fill('pumpkin')
    await page.getByRole('button', { name: 'Save' }).click()
    await expect.poll(async () => await cluster.getText('menu/soup'), wait).toBe('pumpkin')
    await page.getByRole('button', { name: 'Delete' }).click()
    await page.getByRole('dialog').getByRole('button', { name: 'Cancel' }).click()
    expect(await cluster.getText('menu/soup')).toBe('pumpkin')
    await page.getByRole('button', { name: 'Delete' }).click()
    await page.getByRole('dialog').getByRole('button', { name: 'Delete' }).click()
    await expect.poll(async () => await cluster.get('menu/soup'), wait).toBeUndefined()
  })

  it('shows the errors of items, retries one of them, and pauses and deletes a queue', async () => {
    const queue = cluster.queue('parcels')
    await queue.pushMany([{ value: 'books' }, { value: 'shoes' }, { value: 'skis', delay: '2h' }])
    for (const item of await queue.pop({ limit: 2 })) await item.fail(new Error(`<b>lost ${item.sequence}</b>`), { final: true, worker: 'van' })
    await page.getByRole('link', { name: 'Queues' }).click()
    await page.getByRole('button', { name: '1 delayed' }).click()
    await page.getByText('due in 2 h').waitFor()
    await queue.push('hats')
    const [hats] = await queue.pop({ worker: 'bike', visibility: '1h' })
    await page.getByRole('button', { name: '1 in work' }).click()
    await page.getByText('held by bike').waitFor()
    await page.getByText(/in work for \d/).waitFor()
    hats.progress(42)
    await page.getByText('progress 42').waitFor()
    await page.getByText('Keeps no finished items').click()
    await page.getByLabel('At most').fill('1')
    await page.getByPlaceholder('7d').fill('2h')
    await page.getByRole('button', { name: 'Save' }).click()
    await page.getByText('Keeps finished items, at most 1, for 2h').waitFor()
    await hats.ack({ result: 'delivered' })
    await page.getByRole('button', { name: '1 done' }).click()
    await page.getByRole('listitem').filter({ hasText: 'result: delivered' }).getByRole('button', { name: 'Delete' }).click()
    await page.getByRole('dialog').getByRole('button', { name: 'Delete' }).click()
    await page.getByRole('button', { name: '2 dead letters' }).click()
    const shoes = page.getByRole('listitem').filter({ hasText: 'shoes' })
    await shoes.getByText('<b>lost 2</b>').waitFor()
    await shoes.getByText(/attempt 1 · .* · van/).waitFor()
    await shoes.getByRole('button', { name: 'Retry' }).click()
    await page.getByRole('button', { name: 'Pause' }).click()
    await expect.poll(async () => await queue.counts(), wait).toEqual({ ready: 1, delayed: 1, taken: 0, dead: 1, done: 0, paused: true })
    expect(await queue.peek()).toMatchObject([{ sequence: 2 }])
    await page.getByRole('button', { name: 'Delete queue' }).click()
    await page.getByRole('dialog').getByRole('button', { name: 'Delete' }).click()
    await page.getByText('There are no queues').waitFor()
  })

  it.each([
    { what: 'full pages', count: 40, bytes: 10 },
    { what: 'pages that large values cut short', count: 9, bytes: 300_000 }
  ])('turns through a queue in $what, and offers no page after the last', async ({ count, bytes }) => {
    const queue = cluster.queue('long')
    for (let i = 0; i < count; i++) await queue.push('x'.repeat(bytes))
    await page.getByRole('link', { name: 'Queues' }).click()
    await page.getByRole('button', { name: `${count} waiting` }).click()
    const shown = page.locator('.items .facts strong')
    const next = page.getByRole('button', { name: 'Next' })
    const [{ sequence: first }] = await queue.peek()
    const pages: string[][] = []
    const firstOfPage = async (name: string): Promise<void> => { await shown.first().and(page.getByText(name, { exact: true })).waitFor() }
    for (;;) {
      await firstOfPage(`#${pages.flat().length + first}`)
      pages.push(await shown.allTextContents())
      expect(await next.count()).toBe(pages.flat().length < count ? 1 : 0)
      if (pages.flat().length >= count) break
      await next.click()
    }
    expect(pages.flat()).toEqual(Array.from({ length: count }, (_, i) => `#${i + first}`))
    await page.getByRole('button', { name: 'Previous' }).click()
    await firstOfPage(pages[pages.length - 2][0])
    await queue.delete()
    await page.getByText('There are no queues').waitFor()
    await page.getByRole('link', { name: 'Overview' }).click()
  })

  it('shows finished items newest first, finds one, and opens its link', async () => {
    const queue = cluster.queue('a?b&c #d')
    await queue.configure({ keep: { count: 5 } })
    await queue.pushMany([{ value: 'a', id: 'first' }, { value: 'b' }, { value: 'c' }])
    const [a, b, c] = await queue.pop({ limit: 3 })
    await a.fail(new Error('jammed'))
    for (const item of [b, c, ...await queue.pop()]) await item.ack()
    // A page of its own, because the browser logs each 404 of a search.
    const tab = await browser.newPage({ storageState: await page.context().storageState() })
    const shows = async (...items: Array<{ sequence: number }>): Promise<void> => {
      await expect.poll(async () => await tab.locator('.items strong').allTextContents(), wait).toEqual(items.map(item => `#${item.sequence}`))
    }
    const find = async (text: string): Promise<void> => {
      await tab.getByRole('searchbox').fill(text)
      await tab.getByRole('button', { name: 'Find' }).click()
    }
    await tab.goto(new URL('#queues', server.url).href)
    await tab.getByRole('button', { name: '3 done' }).click()
    await shows(a, c, b)
    await find(String(b.sequence))
    await shows(b)
    await find('unknown')
    await tab.getByText('No item unknown').waitFor()
    await find('first')
    await tab.getByRole('link', { name: `#${a.sequence}` }).click()
    await tab.reload()
    await shows(a)
    await tab.getByText(/pushed .* waited .* started .* ran/).waitFor()
    await tab.getByText('Stack', { exact: true }).click()
    await tab.getByText('gateway-dashboard.test.ts').waitFor()
    await tab.close()
    await queue.delete()
  })

  it('returns dead letters to their queue, and pauses jobs', async () => {
    const queue = cluster.queue('letters')
    await queue.configure({ maxAttempts: 1 })
    await queue.push('hello')
    await (await queue.pop())[0]?.release()
    await page.getByRole('link', { name: 'Queues' }).click()
    await page.getByRole('button', { name: 'dead letter' }).click()
    await page.getByRole('button', { name: 'Retry all' }).click()
    await page.getByRole('dialog').getByRole('button', { name: 'Return' }).click()
    await expect.poll(async () => await queue.counts(), wait).toMatchObject({ ready: 1, taken: 0, dead: 0 })

    await cluster.cron.add({ name: 'nightly', schedule: '@daily', delivery: 'at-most-once' })
    await page.getByRole('link', { name: 'Cron' }).click()
    await page.getByRole('button', { name: 'Run now' }).click()
    await expect.poll(async () => await cluster.cron.history('nightly'), wait).toMatchObject([{ state: 'waiting' }])
    await page.getByRole('button', { name: 'Pause' }).click()
    await expect.poll(async () => (await cluster.cron.get('nightly'))?.paused, wait).toBe(true)
    await page.getByRole('button', { name: 'Resume' }).waitFor()
    // The run has not ended, so it has not failed either.
    expect(await page.getByText('0 of the last').count()).toBe(0)
  })

  it('shows work that nobody takes', async () => {
    const queue = cluster.queue('renamed')
    await queue.push('stranded')
    await cluster.cron.add({ name: 'forgotten', schedule: { every: 1_000 }, delivery: 'at-most-once' })
    await page.getByRole('link', { name: 'Queues' }).click()
    await page.locator('[data-key=renamed]').getByText('No consumer has taken an item for').waitFor()
    await page.getByRole('link', { name: 'Cron' }).click()
    await page.locator('[data-key=forgotten]').getByText('no worker runs this job').waitFor()
    await cluster.cron.pause('forgotten')
    await page.locator('[data-key=forgotten]').getByText('no worker runs this job').waitFor({ state: 'detached' })
    await Promise.all([queue.delete(), cluster.cron.remove('forgotten')])
  })

  it('names the holder of a lock and its waiters, in the order of their turns', async () => {
    const held = await cluster.lock('nightly-backup')
    const waiting = cluster.lock('nightly-backup')
    await page.getByRole('link', { name: 'Locks' }).click()
    await page.getByRole('row', { name: /^next/ }).waitFor()
    expect(await page.getByRole('row', { name: /^holds/ }).getByTitle(node.peerId.toString()).count()).toBe(1)
    await held.release()
    await (await waiting).release()
    await page.getByText('No lock is held').waitFor()
  })

  it('promotes items, limits dead letters, runs a paused job, and ends the lease of a holder after a warning', async () => {
    const queue = cluster.queue('later')
    const [{ sequence }] = await queue.pushMany(['a', 'b', 'c'].map(value => ({ value, delay: '1d' })))
    const [card, dialog] = [page.locator('[data-key=later]'), page.getByRole('dialog')]
    await page.getByRole('link', { name: 'Queues' }).click()
    await page.getByLabel('Changes').setChecked(true, { force: true })
    await card.getByRole('button', { name: 'delayed' }).click()
    await card.locator(`[data-key="${sequence}"]`).getByRole('button', { name: 'Promote' }).click()
    await expect.poll(async () => (await queue.counts()).ready, wait).toBe(1)
    await card.getByRole('button', { name: 'Promote all' }).click()
    await dialog.getByRole('button', { name: 'Promote' }).click()
    await expect.poll(async () => (await queue.counts()).ready, wait).toBe(3)
    await card.getByText('The oldest item has been ready for').waitFor()

    await card.getByRole('button', { name: 'dead letters' }).click()
    const form = card.locator('details', { hasText: 'Keeps all dead letters' })
    await form.getByText('Keeps all dead letters').click()
    await form.getByLabel('At most').fill('7')
    await form.getByRole('button', { name: 'Save' }).click()
    await dialog.getByRole('button', { name: 'Change' }).click()
    await card.getByText('Keeps dead letters, at most 7').waitFor()

    await cluster.cron.add({ name: 'resting', schedule: '@yearly', delivery: 'at-most-once', paused: true })
    const worker = await cluster.cron.run('resting', () => {})
    await page.getByRole('link', { name: 'Cron' }).click()
    await page.locator('[data-key=resting]').getByRole('button', { name: 'Run once' }).click()
    await expect.poll(async () => await cluster.cron.history('resting'), wait).toMatchObject([{ state: 'done' }])
    await worker.close()

    const { token } = await cluster.lock('stuck')
    const waiting = cluster.lock('stuck')
    await page.getByRole('link', { name: 'Locks' }).click()
    await page.getByText('Held since').waitFor()
    await page.getByRole('button', { name: 'End lease' }).click()
    await dialog.getByText('may go on working beside the next holder').waitFor()
    await dialog.getByRole('button', { name: 'End lease' }).click()
    await using next = await waiting
    expect(next.token).toBeGreaterThan(token)
  })

  it('explains before it takes the vote of one of three voters, and takes it then', async () => {
    await page.getByRole('link', { name: 'Overview' }).click()
    await page.getByText('All groups healthy').waitFor()
    const { peer } = others.find(({ peer }) => peer !== cluster.leader()?.toString()) as NodeProcess
    const [row, dialog] = [page.locator(`tr[data-key="${peer}"]`), page.getByRole('dialog')]
    const voters = (): number => cluster.members().filter(({ voter }) => voter).length
    await row.getByRole('button', { name: 'Remove' }).click()
    await dialog.getByText('no voter may fail').waitFor()
    await dialog.getByRole('button', { name: 'Cancel' }).click()
    await row.getByRole('button', { name: 'Take vote' }).click()
    await dialog.getByText('no voter may fail').waitFor()
    expect(voters()).toBe(3)
    await dialog.getByRole('button', { name: 'Take vote anyway' }).click()
    await page.locator('#warnings').getByText('No voter may fail').waitFor()
    expect(voters()).toBe(2)
    const lastButOne = cluster.members().find(({ voter }) => voter)?.peer.toString()
    await page.locator(`tr[data-key="${lastButOne}"]`).getByRole('button', { name: 'Take vote' }).click()
    await dialog.getByText('Afterwards no voter may fail').waitFor()
    await dialog.getByRole('button', { name: 'Cancel' }).click()
    // A learner costs no fault tolerance.
    await row.getByRole('cell', { name: 'learner' }).waitFor()
    await row.getByRole('button', { name: 'Remove' }).click()
    expect(await dialog.getByText('no voter may fail').count()).toBe(0)
    await dialog.getByRole('button', { name: 'Cancel' }).click()
    await row.getByRole('button', { name: 'Give vote' }).click()
    const sent = page.waitForRequest(request => request.method() === 'PUT')
    await dialog.getByRole('button', { name: 'Give vote' }).click()
    // A node that was removed meanwhile must not return.
    expect((await sent).headers()['if-match']).toBe('*')
    await expect.poll(voters, wait).toBe(3)
  })

  it('warns when a node is killed, and stays usable by keyboard and on a phone', async () => {
    await page.getByRole('link', { name: 'Overview' }).focus()
    await page.keyboard.press('Enter')
    await page.getByText('All groups healthy').waitFor()
    const victim = others.find(({ peer }) => peer !== cluster.leader()?.toString()) as NodeProcess
    await victim.kill('SIGKILL')
    await page.locator('#warnings').getByText('No voter may fail').waitFor()
    await page.getByRole('row', { name: victim.peer.slice(-6) }).getByText('no answer').waitFor()
    expect(await page.getByRole('row', { name: victim.peer.slice(-6) }).locator('.lag').innerText()).toMatch(/^unreachable since .*\(at least \d+ s\)$/)
    await page.setViewportSize({ width: 390, height: 800 })
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBeLessThanOrEqual(390)
    expect(complaints).toEqual([])
  })

  it('says before any question why a vote cannot be taken while a voter is down', async () => {
    const down = page.locator('tr', { hasText: 'no answer' })
    const name = await down.getByRole('cell').first().innerText()
    await page.locator(`tr[data-key="${node.peerId.toString()}"]`).getByRole('button', { name: 'Take vote' }).click()
    await page.getByText(`now: ${name} does not answer, so the other voters would have no majority`).waitFor()
    expect(await page.getByRole('dialog').isVisible()).toBe(false)
    await down.getByRole('button', { name: 'Take vote' }).click()
    await page.getByRole('dialog').getByText('no voter may fail').waitFor()
    await page.getByRole('button', { name: 'Cancel' }).click()
  })

  it('shows that the majority is lost when the second node is killed', async () => {
    await others.find(({ running }) => running)?.kill('SIGKILL')
    await page.getByText('The majority of the voters is lost').waitFor()
    const value = page.locator('.figure', { hasText: 'Voters that may fail' }).getByText('no majority')
    for (const width of [320, 861, 1_280]) {
      await page.setViewportSize({ width, height: 800 })
      expect(await value.evaluate(({ scrollWidth, clientWidth }) => scrollWidth - clientWidth), `at ${width} px`).toBe(0)
    }
  })

  it.each([['Keys', 'keys'], ['Queues', 'queues'], ['Locks', 'locks'], ['Cron', 'cron jobs']])('says on %s that it cannot read them', async (name, things) => {
    await page.getByRole('link', { name, exact: true }).click()
    await page.getByText(`Cannot read the ${things}`, { exact: true }).waitFor()
    expect(await page.getByText(/No lock is held|There are no|No keys|No plain keys/).count()).toBe(0)
  })
})
