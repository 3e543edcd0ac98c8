import { z } from 'zod'
import type { Command, StateMachine } from 'raftmesh'

/** A change of the replicated state. */
export const mutation = z.discriminatedUnion('type', [
  z.strictObject({ type: z.literal('tenant.put'), payload: z.strictObject({ slug: z.string().min(1).max(100), name: z.string().max(200) }) }),
  z.strictObject({ type: z.literal('tenant.delete'), payload: z.strictObject({ slug: z.string() }) })
])
export type Mutation = z.infer<typeof mutation>

const OK = new Uint8Array(0)

/** The state that all nodes replicate: tenants by their slug. It is in memory, and restored from the newest snapshot and the log. */
export class Tenants implements StateMachine {
  readonly #names = new Map<string, string>()

  list (): Array<{ slug: string, name: string }> { return [...this.#names].map(([slug, name]) => ({ slug, name })) }

  /** Returns an empty result for each mutation, or the reason why it was ignored. An exception would stop the node. */
  apply (commands: readonly Command[]): Uint8Array[] {
    return commands.map(({ data }) => {
      const result = mutation.safeParse(parseJson(data))
      if (!result.success) return new TextEncoder().encode(`This is not a mutation: ${z.prettifyError(result.error)}`)
      const { type, payload } = result.data
      if (type === 'tenant.put') this.#names.set(payload.slug, payload.name)
      else this.#names.delete(payload.slug)
      return OK
    })
  }

  async * snapshot (): AsyncIterable<Uint8Array> {
    yield new TextEncoder().encode(JSON.stringify([...this.#names]))
  }

  async restore (source: AsyncIterable<Uint8Array>): Promise<void> {
    const chunks: Uint8Array[] = []
    for await (const chunk of source) chunks.push(chunk)
    const names = JSON.parse(Buffer.concat(chunks).toString()) as Array<[string, string]>
    this.#names.clear()
    for (const [slug, name] of names) this.#names.set(slug, name)
  }

  /** For a node that was removed and is added again. */
  async reset (): Promise<void> { this.#names.clear() }
}

function parseJson (data: Uint8Array): unknown {
  try {
    return JSON.parse(new TextDecoder().decode(data))
  } catch {
    return undefined
  }
}
