/** A time in which a group had a leader. */
export interface Span { readonly from: number, readonly to: number }

/**
 * A member's record of when its group worked. It decides whether the group gives way to a recovery. All times are ms on that member's
 * monotonic clock. Members exchange them as ages, so the clocks of two machines are never compared.
 */
export interface Uptime {
  /** Sorted, and without overlaps. */
  readonly spans: readonly Span[]
  /** Peers that were removed from the group, with the time of their last removal. */
  readonly removals: ReadonlyArray<readonly [peer: string, at: number]>
  /** The time at which a recovery founded this group. */
  readonly recoveredAt?: number | undefined
  /** The time of the last write of a caller. Undefined if none is known. */
  readonly wroteAt?: number | undefined
}

export const noUptime: Uptime = Object.freeze({ spans: [], removals: [] })

export const MAX_SPANS = 16
export const MAX_REMOVALS = 16

/** Returns everything that either record knows. If both know the time of the recovery, that of `own` stays. */
export function joinUptimes (own: Uptime, other: Uptime): Uptime {
  const removals = new Map([...own.removals, ...other.removals].sort(([, a], [, b]) => a - b))
  return {
    spans: joinSpans([...own.spans, ...other.spans]),
    removals: [...removals].sort(([, a], [, b]) => a - b).slice(-MAX_REMOVALS),
    recoveredAt: own.recoveredAt ?? other.recoveredAt,
    wroteAt: (other.wroteAt ?? -Infinity) > (own.wroteAt ?? -Infinity) ? other.wroteAt : own.wroteAt
  }
}

/** Returns for how long the group has had a leader after the time `since`, in ms. */
export function timeWithLeader ({ spans }: Uptime, since: number): number {
  return spans.reduce((sum, { from, to }) => sum + Math.max(0, to - Math.max(from, since)), 0)
}

/** With too many spans, the shortest outages are forgotten. That can cause a split, but it never makes a group give way. */
function joinSpans (all: Span[]): Span[] {
  const spans: Span[] = []
  for (const span of all.sort((a, b) => a.from - b.from)) {
    const last = spans.at(-1)
    if (last === undefined || span.from > last.to) spans.push(span)
    else spans[spans.length - 1] = { from: last.from, to: Math.max(last.to, span.to) }
  }
  while (spans.length > MAX_SPANS) {
    const outages = spans.slice(1).map(({ from }, i) => from - spans[i].to)
    const shortest = outages.indexOf(Math.min(...outages))
    spans.splice(shortest, 2, { from: spans[shortest].from, to: spans[shortest + 1].to })
  }
  return spans
}

/** Returns the parts of `span` outside `holes`, which are sorted. */
export function withoutHoles (span: Span, holes: readonly Span[]): Span[] {
  const parts: Span[] = []
  let { from } = span
  for (const hole of holes) {
    if (hole.to <= from || hole.from >= span.to) continue
    // The moment between two holes stays, because a busy process does its writes then.
    if (hole.from >= from) parts.push({ from, to: hole.from })
    from = hole.to
  }
  return from <= span.to ? [...parts, { from, to: span.to }] : parts
}
