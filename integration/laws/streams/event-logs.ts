import * as fc from 'fast-check'
import { often, someOf, step } from '../support/steps.js'
import { amount, hex, nth, pick, program } from './ledger.js'
import { checkEqual, checkRefused, freshness, kindOf, peerOf, readerOf, readOptions, show, Stream, unless } from './reading.js'
import { Audience, messages, send } from './topics.js'
import type { EventLog, LogEvent, LogMessage } from '../../../src/index.js'
import type { World } from '../support/world.js'
import type { Ledger, Write } from './ledger.js'
import type { Sequence } from './reading.js'

/** The appenders of the second log pass a retention. */
const name = fc.constantFrom('log', 'log', 'log/short')
const retainOf = ({ setting }: Ledger, name: string): number => name === 'log' ? Infinity : setting.retain

const eventsOf = ({ data }: Ledger, name: string): Write[] => data.events.filter(({ key }) => key === name)
const plain = ({ index, value }: LogEvent): [number, string] => [index, hex(value)]
const written = ({ revision, value }: Write): [number, string | undefined] => [revision, value]

/** Returns whether a call has allowed the deletion of an event. */
function mayLose (ledger: Ledger, { key, revision }: Write): boolean {
  const newer = eventsOf(ledger, key).filter(event => event.revision > revision).length
  return revision < (ledger.data.trimmedBefore[key] ?? 0) || newer >= retainOf(ledger, key)
}

/** Checks a whole log, and returns the index before its first event. */
function checkKept (ledger: Ledger, world: World, what: string, name: string, kept: readonly LogEvent[]): number {
  const [all, retain] = [eventsOf(ledger, name), retainOf(ledger, name)]
  const lost = all[all.length - kept.length - 1] as Write | undefined
  checkEqual(world, 'whole', what, kept.map(plain), all.slice(all.length - kept.length).map(written))
  world.check('nothing vanishes', lost === undefined || mayLose(ledger, lost), () => `${what} lacks ${show(lost)}`)
  world.check('limit', kept.length <= retain + Math.ceil(retain / 5), `${what} has ${kept.length} events with retain: ${retain}`)
  world.check('limit', kept.every(({ index }) => index >= (ledger.data.trimmedBefore[name] ?? 0)), `${what} has trimmed events`)
  return lost?.revision ?? 0
}

/** The loop of the manual. */
async function readPages (log: EventLog, limit: number | undefined): Promise<LogEvent[]> {
  for (const events: LogEvent[] = []; ;) {
    const page = await log.read({ after: events.at(-1)?.index, limit })
    if (page.length === 0) return events
    events.push(...page)
  }
}

/** A reader begins after a remembered event, at the very beginning, or without a position. */
const start = fc.oneof({ weight: 3, arbitrary: nth }, fc.constantFrom('first' as const, 'default' as const))

async function positionOf (ledger: Ledger, world: World, name: string, start: number | 'first' | 'default') {
  const saved = typeof start === 'number' ? pick(ledger.saved.events.filter(({ key }) => key === name), start) : undefined
  if (saved === undefined) return { after: start === 'default' ? undefined : 0, kind: 'own' }
  return { after: saved.revision, kind: await kindOf(ledger, world, saved) }
}

const sequenceOf = (ledger: Ledger, what: string, name: string, after: number): Sequence<LogEvent, Write> => ({
  what, after, writes: () => eventsOf(ledger, name), mayEnd: (_, due) => mayLose(ledger, due), compare: (event, due) => [plain(event), written(due)]
})

const limit = fc.constantFrom(1, 7, 100, 10_000)

export const LOG_STEPS = [
  ...often(4, step('append', fc.record({ program, name, amount, together: fc.boolean() }), async (ledger: Ledger, world, drawn) => {
    const { name, amount: { count, shape } } = drawn
    const log = world.handle(drawn.program).eventLog(name, name === 'log' ? undefined : { retain: ledger.setting.retain })
    const options = { signal: ledger.signal, forward: true, ...peerOf(world, drawn.program === 0) }
    const calls: Array<Promise<Write>> = []
    for (let i = 0; i < count; i++) {
      const value = ledger.value(shape)
      calls.push(log.append(value, options).then(({ index }) => ledger.write(name, value, index)))
      if (!drawn.together && count < 100) await calls[i]
    }
    for (const event of await Promise.all(calls)) {
      world.check('order', event.revision > (ledger.data.events.at(-1)?.revision ?? 0), () => `${show(event)} is before an earlier append`)
      ledger.data.events.push(event)
      ledger.saved.events.push(event)
    }
  })),
  ...often(2, step('read a log', fc.record({ program, name, freshness, page: someOf({ limit }) }), async (ledger: Ledger, world, drawn) => {
    const [{ name, page }, { signal }] = [drawn, ledger]
    const [log, all] = [world.handle(drawn.program).eventLog(name), eventsOf(ledger, name)]
    checkKept(ledger, world, `read() of ${name}`, name, await log.read({ signal }))
    checkKept(ledger, world, `the pages of ${name}`, name, await readPages(log, all.length > 20 * (page.limit ?? 0) ? undefined : page.limit))
    checkEqual(world, 'whole', 'count', await log.count(await readOptions(ledger, world, drawn.freshness)), all.length)
    checkEqual(world, 'whole', 'lastIndex', await log.lastIndex({ signal }), all.at(-1)?.revision ?? 0)
  })),
  ...often(3, step('read on', fc.record({ program, name, start, page: someOf({ limit }) }), async (ledger: Ledger, world, drawn) => {
    const { name, page: { limit } } = drawn
    const { after = 0, kind } = await positionOf(ledger, world, name, drawn.start)
    const found = await unless(world.raftmesh.CompactedError, world.handle(drawn.program).eventLog(name).read({ after, limit }))
    const what = `read({ after: ${after}, limit: ${limit} }) of ${name}`
    const due = eventsOf(ledger, name).filter(({ revision }) => revision > after).slice(0, limit)
    if (kind === 'foreign') world.check('whole', found === undefined, `${what} accepts a position of another group`)
    else if (found !== undefined) checkEqual(world, 'whole', what, found.map(plain), due.map(written))
    else if (kind === 'own') world.check('nothing vanishes', due.length > 0 && mayLose(ledger, due[0]), `${what} reports a gap`)
  })),
  ...often(2, step('follow', fc.record({ program, name, start }), async (ledger: Ledger, world, { program, name, start }) => {
    const { after, kind } = await positionOf(ledger, world, name, start)
    const [log, what] = [world.handle(program).eventLog(name), `follow({ after: ${after} }) of ${name}`]
    if (kind === 'ambiguous') return
    const stream = new Stream(world, log.follow({ after, signal: ledger.signal }))
    if (kind === 'foreign') return await checkRefused(world, what, stream)
    const first = after ?? checkKept(ledger, world, `the pages of ${name}`, name, await readPages(log, undefined))
    const reader = readerOf(world, stream, sequenceOf(ledger, what, name, first))
    if (after !== undefined) return ledger.readers.add(reader)
    // The oldest event that is kept is found at the first read.
    await reader.catchUp()
    await reader.close()
  })),
  step('listen', fc.record({ program, name, start }), async (ledger: Ledger, world, { program, name, start }) => {
    const { after, kind } = await positionOf(ledger, world, name, start)
    if (kind === 'ambiguous') return
    const listening = await world.handle(program).eventLog(name).listen({ after, signal: ledger.signal })
    const stream = new Stream<LogMessage>(world, { next: async () => await listening.next(), return: async () => await listening.return() })
    const what = `listen({ after: ${after} }) of ${name}`
    if (kind === 'foreign') return await checkRefused(world, what, stream)
    const audience = new Audience(ledger, world, name, listening)
    const next = async (): ReturnType<Stream<LogEvent>['next']> => {
      for (;;) {
        const found = await stream.next()
        if (typeof found === 'string') return found
        if (found.value.kind === 'appended') return { value: found.value }
        audience.heard(found.value.value)
      }
    }
    const first = after ?? eventsOf(ledger, name).at(-1)?.revision ?? 0
    const appended = readerOf(world, { next, close: async () => { await stream.close() } }, sequenceOf(ledger, what, name, first))
    ledger.readers.add({
      close: appended.close,
      catchUp: async () => {
        if (!await appended.catchUp()) return false
        while (audience.isDue) {
          const found = await stream.next(5_000)
          if (typeof found === 'string') break
          audience.heard(found.value.value)
        }
        audience.settle()
        return true
      }
    })
  }),
  step('emit', fc.record({ program, name, messages }), async (ledger: Ledger, world, { program, name, messages }) => {
    await send(ledger, name, messages, async data => await world.handle(program).eventLog(name).emit(data, { signal: ledger.signal }))
  }),
  step('trim', fc.record({ program, name, nth, plus: fc.nat(1) }), async (ledger: Ledger, world, { program, name, nth, plus }) => {
    const before = (pick(eventsOf(ledger, name), nth)?.revision ?? 0) + plus
    await world.handle(program).eventLog(name).trim(before, { signal: ledger.signal })
    ledger.data.trimmedBefore[name] = Math.max(before, ledger.data.trimmedBefore[name] ?? 0)
  }),
  step('trim by date', fc.record({ program, name, days: fc.nat(400), unit: fc.constantFrom(1, 1_000) }), async (_: Ledger, world, drawn) => {
    const date = Math.floor((Date.now() - drawn.days * 86_400_000) / drawn.unit)
    const trimming = world.handle(drawn.program).eventLog(drawn.name).trim(date).then(() => true)
    world.check('no guess', await unless(world.raftmesh.InvalidArgumentError, trimming) === undefined, `trim(${date}) takes a date`)
  })
]
