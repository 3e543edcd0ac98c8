/** The world outside the namespace. Writes are synchronous, so that a kill loses none. */
import { appendFileSync } from 'node:fs'
import type { Entry, Note, Settings } from './types.js'

const { name, ledger, log } = JSON.parse(process.env.SHOP ?? '') as Settings

const SAMPLE_MS = 100
const STALL_MS = 500

export function note (what: Note): void {
  appendFileSync(ledger, `${JSON.stringify({ ...what, at: Date.now(), replica: name, pid: process.pid } satisfies Entry)}\n`)
}

export function noteStalls (): void {
  let last = performance.now()
  setInterval(() => {
    const ms = Math.round(performance.now() - last)
    last += ms
    if (ms > STALL_MS) note({ type: 'stall', ms })
  }, SAMPLE_MS).unref()
}

const logAs = (level: string) => (...parts: unknown[]): void => {
  appendFileSync(log, `${new Date().toISOString()} ${level} ${parts.map(part => typeof part === 'string' ? part : JSON.stringify(part)).join(' ')}\n`)
}

export const logger = { debug: (): void => {}, info: logAs('info'), warn: logAs('warn'), error: logAs('error') }
