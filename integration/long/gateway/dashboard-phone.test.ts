import { expect, it, onTestFinished } from 'vitest'
import { Mesh } from '../../../test/support/mesh.js'
import { createNode } from '../../../src/index.js'
import { serveHttp } from '../../../src/addons/gateway/index.js'
import { cutOffParts, hasBrowser, launchBrowser } from '../../support/browser.js'

const SECRET = 'the secret that the browser types in'
const LONG = 'invoices_of_the_customers_in_northern_europe_and_elsewhere'

it.skipIf(!hasBrowser)('each page of the dashboard fits a phone, and shows the health', async () => {
  await using mesh = await Mesh.create()
  await using node = await createNode({ dataDir: mesh.dataDir('phone'), name: 'orders-production-7d9f8c6b5-x2x4q', listen: ['/ip4/127.0.0.1/tcp/0'] })
  const options = { preset: 'local', bootstrap: { mode: 'force' } } as const
  const [cluster] = await Promise.all([node.join('/raft/a', options), node.join(`/raft/${LONG}`, options)])
  await cluster.setQuota({ keys: 1_000_000, bytes: 500_000_000 })
  await cluster.set(LONG, LONG)
  await cluster.queue(LONG).push(LONG, { id: LONG })
  await (await cluster.queue(LONG).pop())[0].fail(new Error(LONG), { final: true })
  await cluster.lock(LONG, { ttl: '5m' })
  await cluster.cron.add({ name: LONG, schedule: '0,5,10,15,20,25,30,35,40,45,50,55 * * * *', delivery: 'at-most-once', data: LONG })
  const server = await serveHttp(node, { secret: SECRET })
  onTestFinished(async () => { await server.close() })
  await using browser = await launchBrowser()
  const page = await browser.newPage({ viewport: { width: 375, height: 700 } })
  page.setDefaultTimeout(60_000)
  await page.goto(server.url)
  await page.getByLabel('Secret').fill(SECRET)
  await page.keyboard.press('Enter')
  await page.getByRole('switch', { name: 'Changes' }).check()
  await page.locator('#namespace').selectOption('/raft/a')
  const main = page.locator('main')
  const steps: Record<string, () => Promise<void>> = {
    Overview: async () => { await main.getByRole('cell', { name: 'up to date', exact: true }).waitFor() },
    Keys: async () => { await main.getByRole('button', { name: LONG }).click() },
    Queues: async () => {
      await main.getByRole('button', { name: 'dead letter' }).click()
      await main.getByRole('button', { name: 'Retry', exact: true }).waitFor()
    },
    Locks: async () => { await main.getByRole('row', { name: /^holds/ }).waitFor() },
    Cron: async () => { await main.getByRole('button', { name: 'Run now' }).waitFor() }
  }
  for (const [name, fill] of Object.entries(steps)) {
    await page.getByRole('link', { name }).click()
    await fill()
    expect.soft(await cutOffParts(page), name).toEqual([])
    expect.soft(await page.locator('#health').isVisible(), name).toBe(true)
  }
}, 180_000)
