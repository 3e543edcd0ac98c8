import { readdir, readFile, rename, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect } from 'vitest'
import { generateEncryptionKey, RaftMeshError, StoreCorruptError } from '../../../src/index.js'
import { Random } from '../../../test/simulation/random.js'
import { text } from '../../../test/storage/support.js'
import { RestartableGroup } from '../../support/restartable-group.js'
import type { Cluster, JoinOptions } from '../../../src/index.js'

/** A place to flip a bit: the names of its files, and the part of a file to choose from. */
interface Target { readonly files: RegExp, readonly part?: (size: number) => [from: number, to: number] }

export const TARGETS = {
  segment: { files: /\.rows$/ },
  'end of a segment': { files: /\.rows$/, part: size => [size - 200, size] },
  'middle of a table': { files: /\.ldb$/, part: size => [0.1 * size, 0.6 * size] },
  table: { files: /\.ldb$/ },
  'end of a table': { files: /\.ldb$/, part: size => [0.98 * size - 48, size] },
  log: { files: /\.log$/ },
  journal: { files: /^journal-/ },
  'start of a journal': { files: /^journal-/, part: () => [0, 64] },
  'end of a journal': { files: /^journal-/, part: size => [size - 64, size] },
  manifest: { files: /^MANIFEST-/ },
  current: { files: /^CURRENT$/ },
  'mark of the stop': { files: /^STOPPED$/ }
} satisfies Record<string, Target>
export type TargetName = keyof typeof TARGETS

/** Result of a flipped bit for the node whose file it was in. */
export type Outcome = 'harmless' | 'repaired' | 'moved aside'

const KEYS = 300
/** Every fifth key has a large value. So most rows are in a segment file, and the latest changes in small segments in LevelDB. */
const lengthOf = (n: number): number => n % 5 === 0 ? 1_200 : 20
const READY = { timeout: 100_000 }

/** A group of three, and the keys that it has acknowledged. */
export class BitFlips {
  readonly #written = new Map<string, string>()
  #flips = 0

  private constructor (private readonly group: RestartableGroup, private readonly options: JoinOptions, private readonly random: Random) {}

  static async start ({ seed, encrypted }: { seed: number, encrypted: boolean }): Promise<BitFlips> {
    const options = { replaceAfter: 1_000, ...(encrypted ? { encryptionKey: generateEncryptionKey() } : {}) }
    const flips = new BitFlips(await RestartableGroup.form('/raft/flips', ['a', 'b', 'c'], options), options, new Random(seed))
    await flips.#write(flips.group.cluster('a'), Array.from({ length: KEYS }, (_, n) => n))
    return flips
  }

  /** Stops a member, flips one bit of its files, starts it, and follows the advice of its errors. Then checks every member. */
  async flip (target: TargetName): Promise<Outcome> {
    const { group, options, random } = this
    const name = random.pick(group.names)
    // A restart moves the small segments into a table. The writes after it are in the .log file.
    await group.stop(name)
    const restarted = await group.start(name, options)
    await restarted.ready(READY)
    await this.#write(restarted, random.shuffle([...Array(KEYS).keys()]).slice(0, 20))
    const before = selfOf(restarted)
    await group.stop(name)
    const place = await flipBit(group.dataDir(name), TARGETS[target], random)
    try {
      const after = selfOf(await this.#startDamaged(name))
      const isReplaced = !after.peer.equals(before.peer)
      if (isReplaced) await group.cluster(name).removeServer(before.peer)
      await this.#expectEqualMembers(name)
      return isReplaced ? 'moved aside' : after.incarnation === before.incarnation ? 'harmless' : 'repaired'
    } catch (cause) {
      throw new Error(`Flip ${this.#flips} was in ${place} of member ${name}`, { cause })
    }
  }

  async #startDamaged (name: string): Promise<Cluster> {
    const { group, options } = this
    const start = async (): Promise<Cluster> => {
      const cluster = await group.start(name, options)
      await Promise.all([cluster.ready(READY), this.#expectNoWrongAnswer(cluster)])
      return cluster
    }
    this.#flips++
    try {
      return await start()
    } catch (error) {
      if (!(error instanceof StoreCorruptError)) throw error
      expect(error.message).toMatch(/move (the|its data) directory aside/i)
      await group.stop(name)
      await rename(group.dataDir(name), `${group.dataDir(name)}.damaged-${this.#flips}`)
      return await start()
    }
  }

  /** Reads every key from a member that may be damaged. It may refuse. */
  async #expectNoWrongAnswer (cluster: Cluster): Promise<void> {
    await Promise.all(Array.from({ length: KEYS }, async (_, n) => {
      const answer = await cluster.get(keyOf(n)).catch((error: unknown) => {
        if (error instanceof RaftMeshError) return error
        throw error
      })
      if (!(answer instanceof RaftMeshError)) expect(text(answer), keyOf(n)).toBe(this.#written.get(keyOf(n)))
    }))
  }

  async #expectEqualMembers (damaged: string): Promise<void> {
    const { group } = this
    // Each member decides a condition by its own rows, so a member with a wrong row would get another revision.
    await this.#write(group.cluster(damaged), [this.random.int(0, KEYS - 1)])
    const states = await Promise.all(group.names.map(async name => {
      const cluster = group.cluster(name)
      await cluster.ready(READY)
      expect(cluster.members().filter(({ voter }) => voter)).toHaveLength(3)
      return await Promise.all(Array.from({ length: KEYS }, async (_, n) => {
        const { revision, row } = await cluster.read(keyOf(n), { consistency: 'stale' })
        return { ...row, key: keyOf(n), value: text(row?.value), storeRevision: revision }
      }))
    }))
    expect(states[0].map(({ value }) => value)).toEqual(states[0].map((_, n) => this.#written.get(keyOf(n))))
    for (const state of states) expect(state).toEqual(states[0])
  }

  /** Changes each key by compare-and-set, or deletes it, so that older tables have rows that must not return. */
  async #write (cluster: Cluster, numbers: readonly number[]): Promise<void> {
    const values = numbers.map(n => this.random.chance(0.1) ? undefined : Array.from({ length: lengthOf(n) }, this.random.next).join())
    await Promise.all(numbers.map(async (n, i) => {
      const [key, value] = [keyOf(n), values[i]]
      if (value === undefined) {
        await cluster.delete(key)
        this.#written.delete(key)
      } else {
        await cluster.set(key, value, { version: (await cluster.read(key)).row?.version ?? 0 })
        this.#written.set(key, value)
      }
    }))
  }
}

const keyOf = (n: number): string => `key/${String(n).padStart(4, '0')}`

function selfOf (cluster: Cluster): ReturnType<Cluster['members']>[number] {
  const self = cluster.members().find(({ self }) => self)
  if (self === undefined) throw new Error('A ready member is not in its own list')
  return self
}

/** Flips a bit in one of the target's files, which are chosen by their size. Returns the place. */
async function flipBit (dataDir: string, { files, part = size => [0, size] }: Target, random: Random): Promise<string> {
  const found = await Promise.all((await readdir(dataDir, { recursive: true })).filter(name => files.test(name)).sort().map(async name => {
    const contents = await readFile(join(dataDir, name))
    // A file of the journal ends with zeros that are not in use.
    return { name, contents, size: contents.findLastIndex(byte => byte !== 0) + 1 }
  }))
  let left = random.int(1, found.reduce((sum, { size }) => sum + size, 0))
  const { name, contents, size } = found[found.findIndex(({ size }) => (left -= size) <= 0)]
  const [from, to] = part(size)
  const [byte, bit] = [random.int(Math.max(0, Math.floor(from)), Math.min(size, Math.floor(to)) - 1), random.int(0, 7)]
  contents[byte] ^= 1 << bit
  await writeFile(join(dataDir, name), contents)
  return `bit ${bit} of byte ${byte} of ${name} (${size} bytes)`
}
