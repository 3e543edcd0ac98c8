import dns from 'node:dns'
import { promisify } from 'node:util'
import { whenAborted } from './async/signals.js'
import { dropOldest } from './drop-oldest.js'
import type { LookupAddress, LookupOptions } from 'node:dns'
import type { LookupFunction } from 'node:net'

/** Maximum number of names whose failure is remembered. Bounded, because peers can announce any number of names. */
const MAX_FAILING = 1_024
/** Maximum number of lookups that pass a failing name in a row. With a slow name server, other names are always waiting. */
const MAX_PASSES = 8

interface Lookup {
  readonly host: string
  readonly options: LookupOptions
  readonly callers: Set<PromiseWithResolvers<LookupAddress[]>>
}

/** The lookups that wait or run, by name and options, in the order of their arrival. */
const lookups = new Map<string, Lookup>()
const failing = new Set<string>()
let running: Lookup | undefined

/**
 * Returns all addresses of a host from the resolver of the system. `signal` ends only a lookup that still waits for its turn.
 *
 * One lookup runs at a time in the process. libuv gives `dns.lookup` two threads by default, and a lookup holds its thread for many seconds
 * if the name server is silent. The other thread must stay free for the application. Names whose last lookup has failed come last.
 */
export async function lookUpHost (host: string, options: LookupOptions, signal?: AbortSignal): Promise<LookupAddress[]> {
  signal?.throwIfAborted()
  const key = JSON.stringify([host, options])
  const lookup = lookups.get(key) ?? { host, options, callers: new Set() }
  const caller = Promise.withResolvers<LookupAddress[]>()
  lookup.callers.add(caller)
  lookups.set(key, lookup)
  const stopListening = whenAborted(signal, () => {
    if (lookup === running) return
    caller.reject(signal?.reason)
    lookup.callers.delete(caller)
    // A lookup that nobody waits for would delay the exit of the process.
    if (lookup.callers.size === 0 && lookups.get(key) === lookup) lookups.delete(key)
  })
  if (running === undefined) void runAll()
  return await caller.promise.finally(stopListening)
}

/** Returns `lookUpHost` in the form of a socket's option `lookup`. */
export function socketLookup (signal: AbortSignal): LookupFunction {
  return (host, options, done) => {
    lookUpHost(host, options, signal).then(found => {
      if (options.all === true) done(null, found)
      else done(null, found[0].address, found[0].family)
    }, (error: Error) => { done(error, []) })
  }
}

async function runAll (): Promise<void> {
  let passes = 0
  while (lookups.size > 0) {
    const waiting = [...lookups]
    const preferred = passes < MAX_PASSES ? waiting.find(([key]) => !failing.has(key)) : undefined
    const [key, lookup] = preferred ?? waiting[0]
    passes = key === waiting[0][0] ? 0 : passes + 1
    running = lookup
    failing.delete(key)
    try {
      const found = await promisify(dns.lookup)(lookup.host, { ...lookup.options, all: true })
      for (const { resolve } of lookup.callers) resolve(found)
    } catch (error) {
      dropOldest(failing.add(key), MAX_FAILING)
      for (const { reject } of lookup.callers) reject(error as Error)
    }
    lookups.delete(key)
  }
  running = undefined
}
