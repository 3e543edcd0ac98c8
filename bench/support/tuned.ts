/** Applies the heap settings of `--tuned` to a node of the benchmark. A baseline gets none, because it may lack the module. */
export async function tuneIfAsked (): Promise<void> {
  if (process.env.BENCH_TUNED !== import.meta.url) return
  const { tuneHeap } = await import('../../src/base/memory/tune-heap.js')
  tuneHeap()
}

/** Makes the processes that start from now on use the settings. Those that need a start apply to a baseline too. */
export async function askForTuning (): Promise<void> {
  const { heapStartSettings } = await import('../../src/base/memory/tune-heap.js')
  const { flags, env } = heapStartSettings()
  Object.assign(process.env, env, { BENCH_TUNED: import.meta.url, NODE_OPTIONS: [...flags, process.env.NODE_OPTIONS ?? ''].join(' ') })
}
