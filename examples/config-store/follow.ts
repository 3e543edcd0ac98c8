import { CompactedError } from 'raftmesh'
import { parseContent } from './commands.js'
import type { Config } from 'raftmesh'

/** Yields the whole configuration of a project, now and after each change, until the signal aborts. */
export async function * followConfig (config: Config, signal?: AbortSignal): AsyncGenerator<Record<string, unknown>> {
  for (;;) {
    const { entries, revision } = await config.list({ signal })
    const current = new Map(entries.map(({ key, value }) => [key, parseContent(value)]))
    yield Object.fromEntries(current)
    try {
      for await (const change of await config.watch({ revision: revision + 1, signal })) {
        if (change.type === 'set') current.set(change.key, parseContent(change.value))
        else current.delete(change.key)
        yield Object.fromEntries(current)
      }
    } catch (error) {
      // This reader was so slow that changes are missing. Start again with the present state.
      if (!(error instanceof CompactedError)) throw error
    }
  }
}
