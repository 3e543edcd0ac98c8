/** Others hardly notice a step that is applied within this time, in ms. */
const SHORT_STEP_MS = 100
const MAX_PAUSE_MS = 250

/**
 * Returns the pause after a step of bulk work that took `applyMs` to apply, in ms. Nothing else is applied during a step. A cron run needs
 * three writes in a row, and without the pause each of them would wait for another step.
 */
export function bulkPauseMs (applyMs: number): number { return applyMs > SHORT_STEP_MS ? Math.min(applyMs / 2, MAX_PAUSE_MS) : 0 }
