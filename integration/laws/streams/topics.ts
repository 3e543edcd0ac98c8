import * as fc from 'fast-check'
import { step } from '../support/steps.js'
import { hex, program, shape } from './ledger.js'
import { show, Stream } from './reading.js'
import type { World } from '../support/world.js'
import type { Ledger, Shape } from './ledger.js'

/** Checks the messages of a topic from now on: they keep their order, and none is lost without a fault and a sign. */
export class Audience {
  readonly #sent: string[]
  readonly #faults: number
  #next: number
  #hasGap = false

  constructor (
    private readonly ledger: Ledger, private readonly world: World, private readonly topic: string,
    private readonly source: { readonly missed: number }
  ) {
    this.#sent = ledger.messages.getOrInsert(topic, [])
    this.#next = this.#sent.length
    this.#faults = ledger.faults
  }

  get isDue (): boolean { return this.#next < this.#sent.length }

  heard (data: Uint8Array): void {
    const at = this.#sent.indexOf(hex(data), this.#next)
    this.world.check('order', at !== -1, () => `${this.topic} gave ${show(hex(data))}, which is not among its later messages`)
    this.#hasGap ||= at > this.#next
    this.#next = Math.max(at + 1, this.#next)
  }

  /** Call it when the stream has nothing more. */
  settle (): void {
    const isLost = this.#hasGap || this.isDue
    this.world.check('whole', !isLost || this.source.missed > 0, `${this.topic} has lost messages without a sign`)
    this.world.check('nothing vanishes', !isLost || this.ledger.faults > this.#faults, `${this.topic} has lost messages without a fault`)
  }
}

export const messages = fc.record({ count: fc.integer({ min: 1, max: 8 }), shape: shape.filter(({ form }) => form !== 'empty') })

export async function send (
  ledger: Ledger, topic: string, drawn: { count: number, shape: Shape }, call: (data: string | Uint8Array) => Promise<number>
): Promise<void> {
  for (let i = 0; i < drawn.count; i++) {
    const data = ledger.value(drawn.shape)
    ledger.messages.getOrInsert(topic, []).push(hex(data))
    await call(data)
  }
}

const topic = fc.constantFrom('news', 'news/2')

export const TOPIC_STEPS = [
  step('publish', fc.record({ program, topic, messages }), async (ledger: Ledger, world, { program, topic, messages }) => {
    await send(ledger, topic, messages, async data => await world.handle(program).publish(topic, data, { signal: ledger.signal }))
  }),
  step('subscribe', fc.record({ program, topic }), async (ledger: Ledger, world, { program, topic }) => {
    const subscription = await world.handle(program).subscribe(topic, { signal: ledger.signal })
    const [stream, audience] = [new Stream(world, subscription), new Audience(ledger, world, topic, subscription)]
    ledger.readers.add({
      close: async () => { await stream.close() },
      catchUp: async () => {
        while (audience.isDue) {
          const found = await stream.next(5_000)
          if (typeof found === 'string') break
          audience.heard(found.value.data)
        }
        audience.settle()
        return true
      }
    })
  })
]
