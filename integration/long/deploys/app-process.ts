/** An application as docs/guide/deploying.md describes it, with calls by which a test looks into it. Its argument is an `AppInit`. */
import { setTimeout as pause } from 'node:timers/promises'
import { createNode, ExactlyOnce, openCommandSession } from '../../../src/index.js'
import type { Command, JoinOptions, StateMachine } from '../../../src/index.js'

export interface AppInit {
  readonly dataDir: string
  readonly port: number
  readonly peers: readonly number[]
  readonly announce?: number
  readonly join: JoinOptions
  readonly machine?: 'plain' | 'wrapped'
}

const NAMESPACE = '/raft/shop'

/** Each command adds its first byte. */
class Ledger implements StateMachine {
  balance = 0
  apply (commands: readonly Command[]): Uint8Array[] { return commands.map(({ data }) => Buffer.from(String(this.balance += data[0]))) }
  async * snapshot (): AsyncIterable<Uint8Array> { yield Buffer.from(String(this.balance)) }
  async restore (source: AsyncIterable<Uint8Array>): Promise<void> { for await (const piece of source) this.balance = Number(Buffer.from(piece)) }
}

const init = JSON.parse(process.argv[2]) as AppInit
const address = (port: number): string => `127.0.0.1:${port}`
const node = await createNode({
  dataDir: init.dataDir, listen: [address(init.port)], bootstrap: init.peers.map(address), announce: init.announce === undefined ? [] : [address(init.announce)]
})
process.once('SIGTERM', () => { void node.shutdown({ grace: '20s' }).then(() => process.exit(0)) })
process.once('disconnect', () => process.exit(1))
const ledger = new Ledger()
const machine = init.machine === undefined ? undefined : init.machine === 'plain' ? ledger : new ExactlyOnce(ledger)
const cluster = await node.join(NAMESPACE, { ...init.join, machine })
let finish = (): void => {}

const calls = {
  isReady: () => node.isReady(),
  safeToStop: async () => (await node.safeToStop()).ok,
  stats: () => cluster.stats(),
  ready: async () => { await cluster.ready() },
  set: async (key: string, bytes: number) => { await cluster.set(key, new Uint8Array(bytes)) },
  count: async () => (await cluster.keys()).length,
  push: async () => { await cluster.queue('jobs').push('job') },
  queued: async () => await cluster.queue('jobs').counts(),
  /** Resolves when a handler has a job. That runs until `finish`. */
  work: async () => await new Promise<void>(resolve => {
    void cluster.queue('jobs').consume(async () => {
      resolve()
      await new Promise<void>(resolve => { finish = resolve })
    })
  }),
  finish: async (afterMs: number) => { void pause(afterMs).then(finish) },
  add: async (amount: number) => {
    const sender = init.machine === 'wrapped' ? await openCommandSession(cluster) : cluster
    await sender.apply(Uint8Array.of(amount))
  },
  balance: async () => await cluster.barrier().then(() => ledger.balance)
}

export type AppCalls = typeof calls

process.on('message', ({ id, name, args }: { id: number, name: keyof AppCalls, args: never[] }) => {
  (async () => await (calls[name] as (...args: never[]) => unknown)(...args))().then(
    result => process.send?.({ id, result }), (error: Error) => process.send?.({ id, error: `${error.name}: ${error.message}` }))
})
process.send?.({ id: 0 })
