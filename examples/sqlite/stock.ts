import { randomUUID } from 'node:crypto'
import { createReadStream, mkdirSync, rmSync } from 'node:fs'
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { backup, DatabaseSync } from 'node:sqlite'
import type { Command, SnapshotMeta, StateMachine } from 'raftmesh'

/**
 * The stock of a shop, in SQLite. The command `tea -3` changes the count of an item, and the query `tea` returns it.
 *
 * Each transaction also stores the log index that it reaches. So after a crash, raftmesh goes on with exactly the next command.
 */
export class Stock implements StateMachine {
  readonly #db: DatabaseSync
  /** Directory for copies of the database, while they are sent or received. */
  readonly #copies: string

  constructor (directory: string) {
    this.#copies = join(directory, 'stock-copies')
    rmSync(this.#copies, { recursive: true, force: true })
    mkdirSync(this.#copies, { recursive: true })
    this.#db = new DatabaseSync(join(directory, 'stock.db'))
    // FULL, because raftmesh may delete its log up to `appliedIndex`.
    this.#db.exec(`
      PRAGMA journal_mode = WAL;
      PRAGMA synchronous = FULL;
      CREATE TABLE IF NOT EXISTS stock (item TEXT PRIMARY KEY, count INTEGER NOT NULL);
      CREATE TABLE IF NOT EXISTS progress AS SELECT 0 AS applied`)
  }

  query (item: Uint8Array): Uint8Array { return Buffer.from(String(this.count(Buffer.from(item).toString()))) }

  count (item: string): number { return Number(this.#db.prepare('SELECT count FROM stock WHERE item = ?').get(item)?.['count'] ?? 0) }

  apply (commands: readonly Command[]): Uint8Array[] {
    return this.#transaction(commands[commands.length - 1].index, () => commands.map(({ data, version = 0 }) => {
      const match = /^(\w+) (-?\d{1,6})$/.exec(Buffer.from(data).toString())
      return Buffer.from(match === null ? 'refused: send an item and an amount' : this.change(match[1], Number(match[2]), version))
    }))
  }

  /** Returns the new count. SQL must be deterministic, too: no `random()`, no `'now'`, and no `LIMIT` without `ORDER BY`. */
  protected change (item: string, amount: number, _version: number): string {
    const count = this.count(item) + amount
    this.#db.prepare('REPLACE INTO stock VALUES (?, ?)').run(item, count)
    return String(count)
  }

  async appliedIndex (): Promise<number> { return Number(this.#db.prepare('SELECT applied FROM progress').get()?.['applied']) }

  /** No command is applied before the first piece, so the copy is of one moment. */
  async * snapshot (): AsyncIterable<Uint8Array> {
    const copy = join(this.#copies, randomUUID())
    try {
      await backup(this.#db, copy)
      yield * createReadStream(copy)
    } finally {
      await rm(copy, { force: true })
    }
  }

  async restore (source: AsyncIterable<Uint8Array>, { index }: SnapshotMeta): Promise<void> {
    const copy = join(this.#copies, randomUUID())
    await writeFile(copy, source)
    this.#db.prepare('ATTACH ? AS copy').run(copy)
    try {
      this.#transaction(index, () => { this.#db.exec('DELETE FROM main.stock; INSERT INTO main.stock SELECT * FROM copy.stock') })
    } finally {
      this.#db.exec('DETACH copy')
      await rm(copy)
    }
  }

  /** Uses the rows, because files with equal rows can differ. */
  digest (): string { return JSON.stringify(this.#db.prepare('SELECT item, count FROM stock ORDER BY item').all()) }

  async reset (): Promise<void> { this.#transaction(0, () => { this.#db.exec('DELETE FROM stock') }) }

  async close (): Promise<void> { this.#db.close() }

  #transaction<Result> (index: number, write: () => Result): Result {
    this.#db.exec('BEGIN')
    try {
      const result = write()
      this.#db.prepare('UPDATE main.progress SET applied = ?').run(index)
      this.#db.exec('COMMIT')
      return result
    } catch (error) {
      // After some errors, such as a full disk, SQLite has rolled back already.
      if (this.#db.isTransaction) this.#db.exec('ROLLBACK')
      throw error
    }
  }
}

/** The second release, with `machineVersion: 1`. It refuses to sell what is not there, but keeps the old rule for old commands. */
export class StrictStock extends Stock {
  protected override change (item: string, amount: number, version: number): string {
    if (version >= 1 && amount < 0 && this.count(item) + amount < 0) return `refused: not enough ${item}`
    return super.change(item, amount, version)
  }
}
