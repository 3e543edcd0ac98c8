/**
 * Longest single poll of a member's watch, in ms. Waiting costs nothing there. After each poll, a watch of quiet keys moves on in history,
 * so it is not compacted away.
 */
export const MEMBER_POLL_MS = 60_000

/** Returns the longest single poll of a client, in ms. */
export const clientPollMs = (attemptMs: number): number => Math.min(10_000, attemptMs)

/** Returns how long a member's session waits for one attempt, in ms. It can send a write three times within the timeout of a request. */
export const sessionAttemptMs = (requestMs: number): number => requestMs / 3
