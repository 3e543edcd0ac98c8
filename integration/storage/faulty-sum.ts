import type { Command, StateMachine } from '../../src/index.js'

/** A machine that adds bytes. It adds its own `noise` for a command of 0, and throws where `fault` says. */
export class FaultySum implements StateMachine {
  sum = 0
  fault: 'call' | 'first piece' | 'later piece' | 'digest' | undefined
  failures = 0

  constructor (private readonly noise = 0) {}

  apply (commands: readonly Command[]): Uint8Array[] { return commands.map(({ data }) => Uint8Array.of(this.sum += data[0] || this.noise)) }
  async restore (source: AsyncIterable<Uint8Array>): Promise<void> { for await (const piece of source) this.sum = piece[0] }

  digest (): string {
    this.#pass('digest')
    return String(this.sum)
  }

  snapshot (): AsyncIterable<Uint8Array> {
    this.#pass('call')
    return this.#pieces()
  }

  async * #pieces (): AsyncGenerator<Uint8Array> {
    this.#pass('first piece')
    yield Uint8Array.of(this.sum)
    this.#pass('later piece')
  }

  #pass (place: FaultySum['fault']): void {
    if (this.fault !== place) return
    this.failures++
    throw new Error(`a bug in the ${place}`)
  }
}
