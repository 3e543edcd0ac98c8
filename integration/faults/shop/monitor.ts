import { setTimeout as pause } from 'node:timers/promises'
import { alertRules, parseMetrics, rules } from '../../support/promql.js'
import { Alerts, RANGE_MS } from './alerts.js'
import { until } from './until.js'
import { measureUsage } from './usage.js'
import type { Ledger } from './ledger.js'
import type { Platform } from './platform.js'
import type { Replica } from './replica.js'
import type { Timeline } from './timeline.js'
import type { Scrape } from '../../support/promql.js'

const SCRAPE_MS = 2_500
/** Time for an alert to notice its cause, or the end of it. */
const NOTICE_MS = 45_000
const GAUGES = ['raft_is_leader', 'raft_has_leader', 'raft_voters', 'raft_fault_tolerance', 'raft_backup_failing']

/** Scrapes all replicas. An alert is a violation, unless a fault needs a person. */
export class Monitor implements AsyncDisposable {
  readonly #alerts = new Alerts()
  /** The time until which each alert may fire. */
  readonly #allowed = new Map<string, number>()
  #scrape: Scrape = []
  #isRunning = true
  readonly #running: Promise<void>

  constructor (private readonly platform: Platform, private readonly timeline: Timeline, private readonly ledger: Ledger, private readonly namespace: string) {
    this.#running = this.#run()
  }

  /** The leader of the shop's own namespace. */
  get leader (): Replica | undefined {
    return this.platform.replicas.find(({ name }) => this.#scrape.some(({ labels, value }) => {
      return labels['__name__'] === 'raft_is_leader' && labels['namespace'] === this.namespace && labels['instance'] === name && value === 1
    }))
  }

  /** Returns the last values of a metric, one for each replica. */
  values (metric: string): number[] { return this.#scrape.filter(({ labels }) => labels['__name__'] === metric).map(({ value }) => value) }

  /** Waits as the person on call does, until one of the alerts `expected` fires. Those in `related` may fire too. */
  async untilPaged (expected: readonly string[], related: readonly string[]): Promise<void> {
    const allow = (time: number): void => { for (const name of [...expected, ...related]) this.#allowed.set(name, time) }
    const forMs = Math.max(...alertRules.filter(({ name }) => expected.includes(name)).map(rule => rule.forMs))
    allow(Infinity)
    await until(`a person is needed, so ${expected.join(' or ')} fires`, forMs + NOTICE_MS, () => {
      return this.timeline.alerts.some(({ title, to }) => to === Infinity && expected.includes(title))
    }).catch((error: Error) => { this.timeline.violation(error.message) })
    allow(Date.now() + NOTICE_MS)
  }

  async [Symbol.asyncDispose] (): Promise<void> {
    this.#isRunning = false
    await this.#running
  }

  async #run (): Promise<void> {
    while (this.#isRunning) {
      const next = pause(SCRAPE_MS)
      const scrapes = await Promise.all(this.platform.replicas.map(async replica => await this.#scrapeOf(replica)))
      this.#scrape = scrapes.flat()
      this.timeline.journal.note('metrics', GAUGES.map(name => `${name} ${this.values(name).join(',')}`).join('  '))
      this.#record(this.#alerts.add(Date.now(), this.#scrape))
      await next
    }
  }

  async #scrapeOf (replica: Replica): Promise<Scrape> {
    const usage = await measureUsage(replica, this.ledger)
    if (usage !== undefined) this.timeline.usage.push(usage)
    const text = await replica.metrics()
    return parseMetrics(text === undefined ? 'up 0' : `up 1\n${text}`, { job: 'raftmesh', instance: replica.name }).filter(({ labels: { __name__: name } }) => {
      return GAUGES.includes(name) || rules.some(({ expression }) => expression.includes(name.replace(/^raft_/, '')))
    })
  }

  #record (firing: Set<string>): void {
    const { alerts, journal } = this.timeline
    for (const alert of alerts) if (alert.to === Infinity && !firing.delete(alert.title)) alert.to = Date.now()
    for (const title of firing) {
      alerts.push({ title, from: Date.now(), to: Infinity })
      journal.say(`alert ${title}`)
      if (!this.#mayFire(title)) this.timeline.violation(`the alert ${title} fires, although no person is needed`)
    }
    for (const { title, to } of alerts) {
      const allowedUntil = this.#allowed.get(title) ?? Infinity
      if (to === Infinity && allowedUntil < Date.now() && this.#allowed.delete(title)) this.timeline.violation(`the alert ${title} goes on after its cause`)
    }
  }

  #mayFire (alert: string): boolean {
    if (alert !== 'RaftManyLeaderChanges') return (this.#allowed.get(alert) ?? 0) >= Date.now()
    // A long run does change the leader again and again. One burst of deploys, or load alone, must not make this rule fire.
    return [Date.now(), Date.now() - RANGE_MS].every(end => {
      return this.timeline.faults.some(({ movesLeader, from, servedAt }) => movesLeader && from < end && servedAt > end - RANGE_MS)
    })
  }
}
