import { alertRules, evaluate } from '../../support/promql.js'
import type { Scrape } from '../../support/promql.js'

/** The longest range in a rule that may fire. */
export const RANGE_MS = 15 * 60_000

/** Evaluates the shipped rules as Prometheus does: an alert fires when its expression has had a result at every scrape of the time `for`. */
export class Alerts {
  #scrapes: Array<{ readonly at: number, readonly scrape: Scrape }> = []
  #pendingSince = new Map<string, number>()

  /** Returns the names of the alerts that fire after this scrape. */
  add (at: number, scrape: Scrape): Set<string> {
    this.#scrapes = [...this.#scrapes.filter(earlier => earlier.at > at - RANGE_MS), { at, scrape }]
    const scrapes = this.#scrapes.map(each => each.scrape)
    const [pendingSince, firing] = [new Map<string, number>(), new Set<string>()]
    for (const { name, expression, forMs } of alertRules) {
      for (const { labels } of evaluate(expression, scrapes)) {
        const series = `${name} ${JSON.stringify(labels)}`
        const since = this.#pendingSince.get(series) ?? at
        pendingSince.set(series, since)
        if (at - since >= forMs) firing.add(name)
      }
    }
    this.#pendingSince = pendingSince
    return firing
  }
}
