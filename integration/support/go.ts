import { spawnSync } from 'node:child_process'

/** Whether Go is on the PATH. */
export const hasGo: boolean = spawnSync('go', ['version']).status === 0
