import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { json } from 'node:stream/consumers'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import { Tenants } from '../../examples/control-plane/tenants.js'
import { Ledger } from '../../examples/custom-state-machine/ledger.js'
import { DocumentFiles } from '../../examples/scores/files.js'
import { ScoreMachine } from '../../examples/scores/score-machine.js'
import { ExactlyOnce, InvalidArgumentError } from '../../src/index.js'
import { checkMachine } from '../../src/testing/index.js'
import type { Command, SnapshotMeta, StateMachine } from '../../src/index.js'

type Pieces = AsyncIterable<Uint8Array>
const commands = ['tea', 'café', 'tea']
const encode = (value: unknown): Uint8Array => Buffer.from(JSON.stringify(value))

/** A correct machine. It has empty results and no digest, so only its snapshots show a fault. */
class List implements StateMachine {
  items: unknown[] = []
  constructor (readonly directory = '') {}
  itemOf ({ data, time }: Command): unknown { return [Buffer.from(data).toString(), time] }
  apply (batch: readonly Command[]): Uint8Array[] {
    this.items.push(...batch.map(command => this.itemOf(command)))
    return batch.map(() => new Uint8Array(0))
  }

  snapshot (): Pieces { return Readable.from([encode(this.items)]) }
  async restore (source: Pieces, _meta: SnapshotMeta): Promise<void> { this.items = await json(source) as unknown[] }
  async reset (): Promise<void> { this.items = [] }
}

class Stored extends List {
  index = 0
  readonly #file = join(this.directory, 'state')
  constructor (directory?: string) {
    super(directory)
    if (existsSync(this.#file)) [this.index, this.items] = JSON.parse(readFileSync(this.#file, 'utf8')) as [number, unknown[]]
  }

  save (index: number): void { writeFileSync(this.#file, encode([this.index = index, this.items])) }
  applied (batch: readonly Command[]): void { this.save(batch[batch.length - 1].index) }
  override apply (batch: readonly Command[]): Uint8Array[] {
    const results = super.apply(batch)
    this.applied(batch)
    return results
  }

  override async restore (source: Pieces, meta: SnapshotMeta): Promise<void> {
    await super.restore(source, meta)
    this.save(meta.index)
  }

  override async reset (): Promise<void> {
    await super.reset()
    this.save(0)
  }

  async appliedIndex (): Promise<number> { return this.index }
}

/** Its `reset` forgets the state, and leaves the file. */
class Forgetful extends Stored { override async reset (): Promise<void> { [this.index, this.items] = [0, []] } }

/** Writes its file only in `close`, and only if it has commands. */
class StoredAtClose extends Stored {
  #last = 0
  override applied (batch: readonly Command[]): void { this.#last = batch[batch.length - 1].index }
  override async restore (source: Pieces, meta: SnapshotMeta): Promise<void> { [this.items, this.#last] = [await json(source) as [], meta.index] }
  override async reset (): Promise<void> {
    [this.index, this.items, this.#last] = [0, [], 0]
    this.erase()
  }

  erase (): void { this.save(0) }
  async close (): Promise<void> { if (this.#last > 0) this.save(this.#last) }
}

const CORRECT: Record<string, typeof List> = {
  'whose reset deletes its file': class extends Forgetful {
    override async reset (): Promise<void> {
      await super.reset()
      rmSync(join(this.directory, 'state'))
    }
  },
  'that stores its state when it is closed': StoredAtClose,
  'with stored state and without reset': class extends Stored { override reset = undefined as never },
  'in memory': List,
  'with stored state': Stored,
  'that stores its state only now and then': class extends Stored {
    override applied (batch: readonly Command[]): void { if (this.items.length === 2) super.applied(batch) }
  },
  'that waits before its first piece': class extends List {
    override async * snapshot (): Pieces {
      await nextTurn()
      yield encode(this.items)
    }
  },
  'whose pieces are strings': class extends List {
    override snapshot (): Pieces { return Readable.from([JSON.stringify(this.items)]) }
  }
}

const FAULTY: Array<[string, RegExp, typeof List]> = [
  ['randomness', /must be deterministic/, class extends List { override itemOf (): unknown { return Math.random() } }],
  ['a clock', /must be deterministic/, class extends List { override itemOf (): unknown { return Date.now() } }],
  ['an expiry by the clock', /with a clock in the year/, class extends List {
    override itemOf ({ time }: Command): unknown { return time < Date.now() }
  }],
  ['results that are strings', /result of the type String/, class extends List {
    override apply (batch: readonly Command[]): Uint8Array[] { return super.apply(batch).map(() => 'done' as never) }
  }],
  ['a result that depends on the batch', /in one call: commands\[0\] returns '3', and not '1'/, class extends List {
    override apply (batch: readonly Command[]): Uint8Array[] { return super.apply(batch).map(() => encode(this.items.length)) }
  }],
  ['a snapshot that sees later commands', /must not see later commands/, class extends List {
    override async * snapshot (): Pieces {
      yield Buffer.from(' ')
      yield encode(this.items)
    }
  }],
  ['a snapshot that throws', /not written yet/, class extends List { override snapshot (): Pieces { throw new Error('not written yet') } }],
  ['a snapshot without the state', /no change|whole state/, class extends List {
    override async * snapshot (): Pieces { yield encode([]) }
  }],
  ['a snapshot that lacks a field', /must contain the whole state/, class extends List {
    #next = 0
    override itemOf (): unknown { return this.#next++ }
  }],
  ['a restore that throws', /not written yet/, class extends List {
    override async restore (): Promise<void> { throw new Error('not written yet') }
  }],
  ['a restore that splits characters', /pieces of any size/, class extends List {
    override snapshot (): Pieces { return Readable.from([' '.repeat(1_000), encode(this.items)]) }
    override async restore (source: Pieces): Promise<void> {
      let text = ''
      for await (const piece of source) text += Buffer.from(piece).toString()
      this.items = JSON.parse(text) as unknown[]
    }
  }],
  ['a restore that keeps old state', /restore must replace/, class extends List {
    override async restore (source: Pieces): Promise<void> { Object.assign(this.items, await json(source)) }
  }],
  ['a reset that keeps the state', /reset must return/, class extends List { override async reset (): Promise<void> {} }],
  ['a reset that keeps the index', /reset must return/, class extends Stored { override async reset (): Promise<void> { this.items = [] } }],
  ['a reset that leaves the file', /reset must erase/, Forgetful],
  ['a reset that leaves the file of an earlier run', /reset must erase/, class extends StoredAtClose { override erase (): void {} }],
  ['a reset that leaves the file of a restore', /reset must erase/, class extends Forgetful { override applied (): void {} }],
  ['a reset that stores only the index', /reset must erase/, class extends Stored {
    override async reset (): Promise<void> {
      this.save(0)
      this.items = []
    }
  }],
  ['an index that counts commands', /appliedIndex must match/, class extends Stored {
    override applied (): void { this.save(this.items.length) }
  }],
  ['the first index of a batch', /appliedIndex must match/, class extends Stored {
    override applied ([{ index }]: readonly Command[]): void { this.save(index) }
  }],
  ['an index that is ahead', /appliedIndex must match/, class extends Stored {
    override applied (batch: readonly Command[]): void { this.save(batch[batch.length - 1].index + 1) }
  }],
  ['an index of state that is not stored', /appliedIndex has fallen/, class extends Stored {
    override save (index: number): void { this.index = index }
  }],
  ['a restore that stores no index', /restores .* and restarts.*appliedIndex must match/, class extends Stored {
    override async restore (source: Pieces, meta: SnapshotMeta): Promise<void> { await super.restore(source, { ...meta, index: this.index }) }
  }],
  ['stored state without an index', /appliedIndex must match/, class extends Stored { override appliedIndex = undefined as never }]
]

describe.each(['snapshot', 'digest', 'state'])('checkMachine, comparing by %s', by => {
  const check = async (Machine: typeof List): Promise<void> => {
    const digest = by === 'digest' ? function (this: List) { return encode(this.items) } : undefined
    const state = by === 'state' ? ({ items }: List) => items : undefined
    await checkMachine(directory => Object.assign(new Machine(directory), { digest }), { commands, state })
  }
  it.each(Object.entries(CORRECT))('accepts a machine %s', async (_, Machine) => { await check(Machine) })
  it.each(FAULTY)('finds %s', async (_, finding, Machine) => { await expect(check(Machine)).rejects.toThrow(finding) })
})

describe('checkMachine', () => {
  it('asks for the option state if equal states have different snapshots', async () => {
    let padding = ''
    class Padded extends List { override async * snapshot (): Pieces { yield Buffer.from(JSON.stringify(this.items) + (padding += ' ')) } }
    await expect(checkMachine(() => new Padded(), { commands })).rejects.toThrow('pass the option "state"')
    await checkMachine(() => new Padded(), { commands, state: ({ items }) => items })
  })

  it('passes versions on, and finds a restore that has forgotten an old form', async () => {
    const versions = new Set<string>()
    class Versioned extends List {
      override itemOf (command: Command): unknown {
        versions.add(`${Buffer.from(command.data).toString()}${command.version}`)
        return super.itemOf(command)
      }

      override async * snapshot (context?: { version: number }): Pieces { yield encode(context?.version === 0 ? this.items : [this.items]) }
      isOld (meta: SnapshotMeta): boolean { return meta.version === 0 }
      override async restore (source: Pieces, meta: SnapshotMeta): Promise<void> {
        const read = await json(source) as unknown[][]
        this.items = this.isOld(meta) ? read : read[0]
      }
    }
    const options = { commands: ['a', { data: 'b', version: 2 }, 'c'] }
    await checkMachine(() => new Versioned(), options)
    expect([...versions]).toEqual(['a0', 'b2', 'c2'])
    await expect(checkMachine(() => Object.assign(new Versioned(), { isOld: () => false }), options)).rejects.toThrow('when it restores')
  })

  it('closes each machine once and leaves no directory, also after a finding', async () => {
    const [opened, closed]: string[][] = [[], []]
    await expect(checkMachine(directory => {
      opened.push(directory)
      return Object.assign(new List(), { reset: async () => {}, close: async () => { closed.push(directory) } })
    }, { commands: Array.from({ length: 25 }, (_, i) => String(i)) })).rejects.toThrow('after reset')
    expect(closed).toEqual(opened)
    expect(existsSync(join(opened[0], '..'))).toBe(false)
  })

  const shared = new List()
  it.each<[string, unknown, unknown]>([
    ['a machine in place of a function', shared, { commands }],
    ['the same machine twice', () => shared, { commands }],
    ['no machine', () => {}, { commands }],
    ['an object without methods', () => ({}), { commands }],
    ['ExactlyOnce', () => new ExactlyOnce(new List()), { commands }],
    ['no options', () => new List(), undefined],
    ['no commands', () => new List(), { commands: [] }],
    ['a command that is not encoded', () => new List(), { commands: [{ add: 1 }] }],
    ['a version that falls', () => new List(), { commands: [{ data: 'a', version: 1 }, { data: 'b', version: 0 }] }],
    ['a state that is no function', () => new List(), { commands, state: 'items' }]
  ])('refuses %s', async (_, factory, options) => {
    await expect(checkMachine(factory as never, options as never)).rejects.toThrow(InvalidArgumentError)
  })
})

describe('the machines of the examples pass', () => {
  it('custom-state-machine', async () => {
    const transfer = { type: 'transfer', from: 'grace', to: 'ada', amount: 3 }
    await checkMachine(() => new Ledger(), { commands: [{ type: 'deposit', account: 'grace', amount: 5 }, transfer, transfer].map(encode) })
  })

  it('control-plane', async () => {
    const puts = ['b', 'a'].map(slug => ({ type: 'tenant.put', payload: { slug, name: 'Café' } }))
    await checkMachine(() => new Tenants(), { commands: [...puts, { type: 'tenant.delete', payload: { slug: 'b' } }, {}].map(encode) })
  })

  it('scores', async () => {
    const ignore = (): void => {}
    await checkMachine(directory => new ScoreMachine(new DocumentFiles(directory), { document: ignore, nodes: ignore, log: ignore }), {
      commands: [
        { type: 'register', node: { id: 'a', httpAddr: 'localhost:8081' } },
        { type: 'ingest', documents: { games: {}, teams: { owls: { id: 'owls', name: 'Owls', players: [] } } } },
        { type: 'action', user: 'ada', action: { type: 'createGame', game: 'final', home: 'Owls', away: 'Bats' } },
        { type: 'action', user: 'ada', action: { type: 'score', game: 'final', team: 'home', points: 2 } }
      ].map(encode)
    })
  })
})
