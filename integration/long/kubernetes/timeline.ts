import { setTimeout as sleep } from 'node:timers/promises'

/** Limit of a wait, in ms. The longest is a whole rolling update, which takes two minutes. */
const PATIENCE_MS = 6 * 60_000

/** Adds a line to the timeline of the story, which a failed test shows. */
export function note (text: string): void { console.error(`${process.uptime().toFixed(1).padStart(6)} s  ${text}`) }

export async function until (what: string, isTrue: () => boolean | Promise<boolean>): Promise<void> {
  const end = performance.now() + PATIENCE_MS
  while (!await isTrue()) {
    if (performance.now() > end) throw new Error(`Waited in vain until ${what}`)
    await sleep(100)
  }
}
