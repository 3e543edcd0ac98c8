/** Loaded into the child of `spawnNode` before its program. One message starts the meter, and the next one ends it. */
import { startMeter } from './meter.js'
import type { Rounds } from './meter.js'

let end: (() => Promise<Rounds>) | undefined

async function toggle (profile: string | undefined): Promise<void> {
  const rounds = await end?.()
  end = rounds === undefined ? await startMeter(profile) : undefined
  process.send?.({ rounds })
}

process.on('message', ({ profile }: { profile?: string }) => { void toggle(profile) })
