import { existsSync } from 'node:fs'
import { chromium } from 'playwright-core'
import type { Browser, Page } from 'playwright-core'

/** Set CHROMIUM to use another browser than that of the system. */
const executablePath = [process.env['CHROMIUM'], '/usr/bin/chromium', '/usr/bin/chromium-browser', '/usr/bin/google-chrome'].find(path => path !== undefined && existsSync(path))
if (executablePath === undefined) console.warn('There is no Chromium, so the tests in a browser are skipped: install it, for example with "apt-get install chromium"')

export const hasBrowser = executablePath !== undefined

export async function launchBrowser (): Promise<Browser> {
  return await chromium.launch({ executablePath: executablePath as string, args: ['--disable-gpu'] })
}

/** Returns the beginnings of the elements that stick out of the page, or that make a table or the navigation scroll sideways. */
export async function cutOffParts (page: Page): Promise<string[]> {
  return await page.evaluate(`[document.documentElement, ...document.querySelectorAll('header, nav, .scroll, .card, .figure')]
    .filter(part => part.scrollWidth > part.clientWidth).map(part => part.outerHTML.slice(0, 200))`)
}
