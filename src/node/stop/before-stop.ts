import type { Raft } from '../../api/api.js'

const steps = new WeakMap<object, Set<() => Promise<void>>>()

/** Lets the stop of a node wait for `step`, while its groups still work. It must not reject. Returns a function that removes it. */
export function addBeforeStop (raft: Raft, step: () => Promise<void>): () => void {
  const all = steps.get(raft) ?? new Set()
  steps.set(raft, all.add(step))
  return () => { all.delete(step) }
}

/** Returns undefined if the node has no steps. */
export function runBeforeStop (raft: Raft): Promise<unknown> | undefined {
  const all = [...steps.get(raft) ?? []]
  return all.length === 0 ? undefined : Promise.all(all.map(async step => { await step() }))
}
