import { expect, it } from 'vitest'
import { Mesh } from '../../../test/support/mesh.js'
import { createNode, NoLeaderError, NotAuthorizedError } from '../../../src/index.js'
import { serveHttp } from '../../../src/addons/gateway/index.js'
import { hasBrowser, launchBrowser } from '../../support/browser.js'

it.skipIf(!hasBrowser)('the dashboard shows what a namespace without keys holds', async () => {
  await using mesh = await Mesh.create()
  await using node = await createNode({ dataDir: mesh.dataDir('shown'), listen: ['/ip4/127.0.0.1/tcp/0'] })
  const cluster = await node.join('/raft/shown', { preset: 'local', bootstrap: { mode: 'force' } })
  for (const project of ['shop', 'shop/eu']) await cluster.config(project).create('colour', `green in ${project}`)
  await cluster.eventLog('audit').append('logged in')
  await cluster.queue('mail').push('x')
  await cluster.lock('backup', { ttl: '5m' })
  await cluster.cron.add({ name: 'report', schedule: '@daily', delivery: 'at-most-once' })
  await using server = await serveHttp(node, { secret: false })
  await using browser = await launchBrowser()
  const page = await browser.newPage()
  await page.goto(`${server.url}#keys`)
  await page.getByRole('button', { name: 'shop/eu' }).click()
  await page.getByRole('row', { name: 'colour 1 green in shop/eu' }).waitFor()
  expect(await page.locator('.contents p').allTextContents())
    .toEqual(['Configuration: shop, shop/eu', 'Event logs: audit', 'Queues: mail', 'Locks: backup', 'Cron jobs: report'])
  expect(await page.getByText('No keys here').count()).toBe(0)
  await page.getByRole('button', { name: 'audit' }).click()
  await page.getByRole('cell', { name: 'logged in' }).waitFor()
  await page.getByRole('link', { name: 'mail' }).click()
  await page.getByRole('button', { name: '1 waiting' }).waitFor()
}, 120_000)

it.skipIf(!hasBrowser)('the dashboard calls a namespace empty despite a missing right, but not in an outage', async () => {
  await using mesh = await Mesh.create()
  await using node = await createNode({ dataDir: mesh.dataDir('empty'), listen: ['/ip4/127.0.0.1/tcp/0'] })
  await node.join('/raft/empty', { preset: 'local', bootstrap: { mode: 'force' } })
  await using server = await serveHttp(node, { secret: false })
  await using browser = await launchBrowser()
  const cases = [
    ['queues', new NotAuthorizedError('No right'), 'No keys here'],
    ['queues', new NoLeaderError('No leader'), 'Cannot list all data. No leader'],
    ['kv', new NoLeaderError('No leader'), 'Cannot list the keys. No leader']
  ] as const
  for (const [path, { name, message }, text] of cases) {
    const page = await browser.newPage()
    const status = name === NotAuthorizedError.name ? 403 : 503
    await page.route(url => url.pathname === `/v1/${path}`, async route => { await route.fulfill({ status, json: { error: { name, message } } }) })
    await page.goto(`${server.url}#keys`)
    await page.getByText(text).waitFor()
    expect(await page.getByText(/No keys here|Cannot list/).allTextContents()).toEqual([text])
  }
}, 120_000)

it('a list of names says when it is cut, and the dashboard shows that', async () => {
  await using mesh = await Mesh.create()
  await using node = await createNode({ dataDir: mesh.dataDir('many'), listen: ['/ip4/127.0.0.1/tcp/0'] })
  const cluster = await node.join('/raft/many', { preset: 'local', bootstrap: { mode: 'force' } })
  await using server = await serveHttp(node, { secret: false })
  const fill = async (name: string): Promise<unknown> => await Promise.all([
    cluster.config(name).create('k', 'v'), cluster.eventLog(name).append('e'), cluster.queue(name).push('x'), cluster.lock(name, { ttl: '5m' })
  ])
  const lists = async (): Promise<unknown[]> => await Promise.all(['config', 'logs', 'queues', 'locks'].map(async path => {
    const { more, ...rest } = await (await fetch(new URL(`/v1/${path}`, server.url))).json() as { more?: boolean }
    return [Object.values(rest).flat().length, more]
  }))
  await Promise.all(Array.from({ length: 200 }, async (_, i) => await fill(`n${i}`)))
  expect(await lists()).toEqual([[200, false], [200, false], [200, undefined], [200, undefined]])
  await fill('z')
  expect(await lists()).toEqual(Array(4).fill([200, true]))
  if (!hasBrowser) return
  await using browser = await launchBrowser()
  const page = await browser.newPage()
  await page.goto(`${server.url}#keys`)
  await page.getByText(/^Event logs: .* and more\. These are the first 200$/).waitFor()
}, 120_000)
