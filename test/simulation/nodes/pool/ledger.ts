interface Group {
  readonly name: string
  readonly foundedAt: number
  /** Keys whose writes were acknowledged. */
  readonly keys: string[]
  /** When a member first saw the deletion commit, or a `delete` that began after the first write returned. */
  deletedAt?: number
  /** A holder counts on a lease of this group until then. */
  leasedUntil?: number
}

/** `endedAt` is Infinity while the call may still have an effect. */
interface Deletion { readonly name: string, endedAt: number }

/** Records what the users of a pool were told, and checks its promises about names and groups. */
export class Ledger {
  acknowledged = 0
  reads = 0
  /** Cluster id of the directory. A story in which an operator replaces it resets this. */
  directoryId: string | undefined
  /** By cluster id. */
  private readonly groups = new Map<string, Group>()
  private readonly deletions: Deletion[] = []
  /** Names that an operator gives a new group, with the keys of the backup. Undefined for a recovery. */
  private readonly adoptions = new Map<string, readonly string[] | undefined>()

  constructor (private readonly now: () => number, private readonly fail: (oracle: string, detail: string) => void) {}

  /** This directory has elected a leader. */
  directory (id: string): void {
    this.directoryId ??= id
    if (id !== this.directoryId) this.fail('a pool has one directory', `${id} has a leader, and the directory is ${this.directoryId}`)
  }

  /** A node hosts this group. */
  seen (name: string, id: string): void {
    if (this.groups.has(id)) return
    const isAdopted = this.adoptions.has(name)
    const keys = isAdopted ? this.adoptions.get(name) ?? this.keysOf(this.live(name) ?? '') : []
    for (const [other, group] of this.groups) {
      if (!isAdopted || group.name !== name) continue
      // From now on, a call that the old group serves shows that the name has two groups.
      group.deletedAt ??= this.now()
      if (this.now() < (group.leasedUntil ?? 0)) this.fail('a new group waits for the old leases', `${id} exists, and ${other} has a lease`)
    }
    this.groups.set(id, { name, foundedAt: this.now(), keys: [...keys] })
  }

  /** An operator restores a name from a backup with these keys, or recovers it. Each further group of the name replaces the others. */
  adopting (name: string, keys: readonly string[] | undefined): void { this.adoptions.set(name, keys) }

  leased (id: string, until: number): void { this.group(id).leasedUntil = until }

  /** A member knows that the deletion of its group is committed. */
  destroyed (id: string): void {
    const group = this.group(id)
    if (!this.deletions.some(({ name, endedAt }) => name === group.name && endedAt >= group.foundedAt)) {
      this.fail('only a user deletes a namespace', `${group.name} (${id}) was deleted, and nobody has asked for that since it was founded`)
    }
    group.deletedAt ??= this.now()
  }

  /** A user calls `delete`. Call the returned function if that succeeds. */
  deleting (name: string): () => void {
    const deletion = { name, endedAt: Infinity }
    this.deletions.push(deletion)
    const live = this.live(name)
    return () => {
      deletion.endedAt = this.now()
      if (live !== undefined) this.group(live).deletedAt ??= this.now()
    }
  }

  written (id: string, key: string, startedAt: number): void {
    this.acknowledged++
    const group = this.served(id, startedAt)
    const other = this.live(group.name)
    if (group.deletedAt === undefined && other !== undefined && other !== id) {
      this.fail('a name has one group', `${id} has accepted ${key} of ${group.name}, and ${other} has accepted writes and is not deleted`)
    }
    group.keys.push(key)
  }

  /** A linearizable read of a key that was acknowledged before it began. */
  read (id: string, key: string, isFound: boolean, startedAt: number): void {
    this.reads++
    const { name } = this.served(id, startedAt)
    if (!isFound) this.fail('no acknowledged write is lost', `${name} (${id}) does not have ${key}`)
  }

  keysOf (id: string): readonly string[] { return this.groups.get(id)?.keys ?? [] }

  isDeleted (id: string): boolean { return this.groups.get(id)?.deletedAt !== undefined }

  /** Returns the group of a name that has accepted writes and is not deleted. */
  live (name: string): string | undefined {
    return [...this.groups].find(([, group]) => group.name === name && group.keys.length > 0 && group.deletedAt === undefined)?.[0]
  }

  private served (id: string, startedAt: number): Group {
    const group = this.group(id)
    if (startedAt > (group.deletedAt ?? Infinity)) {
      this.fail('a deleted group never serves again', `${group.name} (${id}) was deleted at ${group.deletedAt}, and served a call of ${startedAt}`)
    }
    return group
  }

  private group (id: string): Group {
    const group = this.groups.get(id)
    if (group === undefined) throw new Error(`no node has hosted cluster ${id}`)
    return group
  }
}
