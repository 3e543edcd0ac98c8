import { builtinModules } from 'node:module'
import { describe, expect, it } from 'vitest'
import * as errors from '../../src/errors.js'
import * as raftmesh from '../../src/index.js'

/** Modules that print a warning when they are loaded, or do not load in a worker thread. */
const unfriendly = new Set(['node:ffi', 'punycode', 'sys', 'trace_events', 'wasi'])
/** Globals of newer versions of Node whose names programs already import from raftmesh. docs/reference/errors.md warns of them. */
const knownConflicts = new Set(['QuotaExceededError'])

describe('the names that the package exports', () => {
  it('do not conflict with names of Node itself, because programs import both', async () => {
    const taken = new Map<string, string>()
    for (const name of builtinModules.filter(name => !name.startsWith('_') && !unfriendly.has(name))) {
      const specifier = name.startsWith('node:') ? name : `node:${name}`
      for (const exported of Object.keys(await import(specifier) as object)) taken.set(exported, specifier)
    }
    expect(taken.get('once')).toBe('node:events')
    const names = Object.keys(raftmesh).filter(name => !knownConflicts.has(name))
    expect(names.filter(name => taken.has(name) || name in globalThis)).toEqual([])
  })

  it('include all errors that it throws', () => {
    const classes = Object.entries(errors).filter(([, value]) => typeof value === 'function' && value.prototype instanceof Error).map(([name]) => name)
    expect(classes.filter(name => !(name in raftmesh))).toEqual([])
  })
})
