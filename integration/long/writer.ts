import { EventEmitter, once } from 'node:events'
import type { Mesh } from '../../test/support/mesh.js'

/** Writes one key after the other, through all running nodes in turn, and remembers the acknowledged ones. */
export class Writer implements AsyncDisposable {
  readonly acknowledged: string[] = []
  longestMs = 0
  private readonly events = new EventEmitter()
  private stopped = false
  private readonly running: Promise<void>

  constructor (mesh: Mesh, namespace: string) { this.running = this.run(mesh, namespace) }

  /** Resolves when `count` more writes are acknowledged. */
  async written (count: number): Promise<void> {
    for (let i = 0; i < count; i++) await once(this.events, 'acknowledged')
  }

  async stop (): Promise<void> {
    this.stopped = true
    await this.running
  }

  async [Symbol.asyncDispose] (): Promise<void> { await this.stop() }

  private async run (mesh: Mesh, namespace: string): Promise<void> {
    let last = performance.now()
    for (let i = 0; !this.stopped; i++) {
      const key = `k${i.toString().padStart(8, '0')}`
      const node = mesh.nodes[i % mesh.nodes.length]
      try {
        await node?.call('set', { namespace, key, value: key, timeoutMs: 5_000 })
        this.acknowledged.push(key)
        this.events.emit('acknowledged')
        this.longestMs = Math.max(this.longestMs, performance.now() - last)
        last = performance.now()
      } catch { /* The node was killed or there was an election, so the outcome is unknown. */ }
      await new Promise(resolve => { setTimeout(resolve, 5) })
    }
  }
}
