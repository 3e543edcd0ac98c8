import * as fc from 'fast-check'
import { often, someOf, step } from '../support/steps.js'
import { nth, pick, program, shape } from './ledger.js'
import { checkEqual, checkRefused, freshness, kindOf, peerOf, readerOf, readOptions, revisionOf, show, Stream, unless } from './reading.js'
import { start } from './watches.js'
import type { Config, ConfigChange, ConfigVersion, ConfigWritten } from '../../../src/index.js'
import type { World } from '../support/world.js'
import type { ConfigWrite, Ledger } from './ledger.js'

const key = fc.constantFrom<string[]>('a', 'a', 'a/b', 'c')
const prefix = fc.constantFrom('', 'a', 'a/')
const metadata = fc.option(fc.constantFrom<Array<Record<string, string>>>({}, { by: 'ann', '': 'é' }), { nil: undefined })

const open = ({ setting }: Ledger, world: World, program: number): Config => world.handle(program).config('shop', { history: setting.history })
const writesOf = ({ data }: Ledger, key: string): ConfigWrite[] => data.configs.filter(write => write.key === key)

/** Returns the last write of a key, unless that has deleted it. */
function current (ledger: Ledger, key: string): ConfigWrite | undefined {
  const last = writesOf(ledger, key).at(-1)
  return last?.value === undefined ? undefined : last
}

const plain = (found: Omit<ConfigVersion, 'value'> & { value?: Uint8Array | undefined } | undefined): unknown =>
  found && [found.version, found.revision, found.value?.toHex(), { ...found.metadata }]
const written = (write: ConfigWrite | undefined): unknown => write && [write.version, write.revision, write.value, write.metadata]

/** Notes a write. A group that was founded anew knows nothing of earlier versions. */
function note (ledger: Ledger, world: World, change: ConfigChange, { version, revision }: ConfigWritten): void {
  const { key, metadata = {} } = change
  const write = { ...ledger.write(key, 'value' in change ? change.value : undefined, revision), version, metadata: { ...metadata } as never }
  const twin = ledger.saved.configs.find(old => old.founding === write.founding && old.key === key && old.version === version)
  world.check('whole', twin === undefined, () => `${show(write)} has the version of ${show(twin)}`)
  world.check('order', version > (writesOf(ledger, key).at(-1)?.version ?? 0), () => `${show(write)} has a lower version than the one before`)
  ledger.data.configs.push(write)
  ledger.saved.configs.push(write)
}

const change = fc.record({ key, shape, metadata, deletes: fc.constantFrom(false, false, true) })

/** Returns a change that the key allows. */
function allowed (ledger: Ledger, { key, shape, metadata, deletes }: typeof change extends fc.Arbitrary<infer T> ? T : never): ConfigChange {
  const expectedVersion = current(ledger, key)?.version
  if (expectedVersion === undefined) return { type: 'create', key, value: ledger.value(shape), metadata }
  return deletes ? { type: 'delete', key, expectedVersion, metadata } : { type: 'update', key, value: ledger.value(shape), expectedVersion, metadata }
}

async function make (ledger: Ledger, world: World, program: number, change: ConfigChange): Promise<ConfigWritten> {
  const config = open(ledger, world, program)
  const options = { metadata: change.metadata, signal: ledger.signal, forward: true, ...peerOf(world, program === 0) }
  if (change.type === 'create') return await config.create(change.key, change.value, options)
  if (change.type === 'delete') return await config.delete(change.key, { ...options, expectedVersion: change.expectedVersion })
  return await config.update(change.key, change.value, { ...options, expectedVersion: change.expectedVersion })
}

const times = fc.oneof({ weight: 30, arbitrary: fc.integer({ min: 1, max: 4 }) }, fc.constant(105))
const newKeys = fc.oneof({ weight: 15, arbitrary: fc.constant(0) }, fc.constant(1_010))

export const CONFIG_STEPS = [
  ...often(4, step('change a configuration', fc.record({ program, change, times }), async (ledger: Ledger, world, drawn) => {
    for (let i = 0; i < drawn.times; i++) {
      const next = allowed(ledger, drawn.change)
      note(ledger, world, next, await make(ledger, world, drawn.program, next))
    }
  })),
  step('batch', fc.record({ program, changes: fc.uniqueArray(change, { minLength: 1, selector: ({ key }) => key }), newKeys }),
    async (ledger: Ledger, world, { program, changes, newKeys }) => {
      const added = Array.from({ length: newKeys }, (_, i) => ({ ...changes[0], key: `d${String(i).padStart(4, '0')}` }))
      const all = [...changes.toSorted((a, b) => a.key < b.key ? -1 : 1), ...added].map(each => allowed(ledger, each))
      const results = await open(ledger, world, program).batch(all, { signal: ledger.signal, forward: true, ...peerOf(world, program === 0) })
      for (const [i, each] of all.entries()) note(ledger, world, each, results[i])
    }),
  step('change an old version', fc.record({ program, nth, shape }), async (ledger: Ledger, world, { program, nth, shape }) => {
    const old = pick(ledger.saved.configs.filter(({ founding }) => founding === ledger.data.founding), nth)
    if (old === undefined) return
    const last = current(ledger, old.key)
    const next = { type: 'update', key: old.key, value: ledger.value(shape), expectedVersion: old.version } as const
    const refusal = last === undefined ? world.raftmesh.NotFoundError : world.raftmesh.ConflictError
    const done = await unless(refusal, make(ledger, world, program, next))
    world.check('whole', (done !== undefined) === (last?.id === old.id), () => `An update of ${show(old)} met ${show(last)}: ${show(done)}`)
    if (done !== undefined) note(ledger, world, next, done)
  }),
  ...often(2, step('read a configuration', fc.record({ program, key, nth, freshness, page: someOf({ prefix, limit: fc.constantFrom(1, 2, 500) }) }),
    async (ledger: Ledger, world, { program, key, nth, freshness, page: { prefix, limit } }) => {
      const [config, options] = [world.handle(program).config('shop'), await readOptions(ledger, world, freshness)]
      const kept = writesOf(ledger, key).toReversed().slice(0, ledger.setting.history)
      checkEqual(world, 'same value', `get of ${key}`, plain(await config.get(key, options)), written(current(ledger, key)))
      const history = await config.history(key, { limit, ...options })
      checkEqual(world, 'limit', `The history of ${key}`, history.map(plain), kept.slice(0, limit).map(written))
      const latest = new Map(ledger.data.configs.map(write => [write.key, write])).values()
      const live = [...latest].filter(({ key, value }) => value !== undefined && key.startsWith(prefix ?? '')).sort((a, b) => a.key < b.key ? -1 : 1)
      const { entries } = await config.list({ prefix, ...options })
      checkEqual(world, 'whole', 'list', entries.map(entry => [entry.key, plain(entry)]), live.map(write => [write.key, written(write)]))
      const old = pick(ledger.saved.configs.filter(write => write.key === key && write.founding === ledger.data.founding), nth)
      if (old === undefined) return
      const found = await unless(world.raftmesh.NotFoundError, config.getVersion(key, old.version, options))
      checkEqual(world, 'whole', `Version ${old.version} of ${key}`, plain(found), written(kept.find(({ id }) => id === old.id)))
    })),
  ...often(2, step('watch a configuration', fc.record({ program, start, range: someOf({ prefix }) }), async (ledger: Ledger, world, drawn) => {
    const saved = drawn.start === undefined ? undefined : pick(ledger.saved.configs, drawn.start)
    const kind = saved === undefined ? 'own' : await kindOf(ledger, world, saved)
    if (kind === 'ambiguous') return
    const options = { ...drawn.range, revision: saved && saved.revision + 1, signal: ledger.signal }
    const stream = new Stream(world, await world.handle(drawn.program).config('shop').watch(options))
    const what = `A watch of a configuration from ${options.revision}`
    if (kind === 'foreign') return await checkRefused(world, what, stream)
    ledger.readers.add(readerOf(world, stream, {
      what,
      after: saved?.revision ?? await revisionOf(world),
      writes: () => ledger.data.configs.filter(({ key }) => key.startsWith(options.prefix ?? '')),
      mayEnd: position => position < ledger.data.compacted,
      compare: (event, due) => [[event.key, plain(event)], [due.key, written(due)]]
    }))
  }))
]
