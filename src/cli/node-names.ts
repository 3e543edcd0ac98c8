import type { Client } from '../api/api.js'
import type { DataContext } from './command.js'

/** A client that may know the members of its namespace. */
export type MemberSource = Partial<Pick<Client, 'members'>>

/** Returns the names of the members by peer id. Empty if the members cannot be read, because a command can do without names. */
export async function nodeNames (client: MemberSource, signal: AbortSignal): Promise<ReadonlyMap<string | undefined, string | undefined>> {
  const answer = await client.members?.({ signal }).catch(() => { signal.throwIfAborted() })
  return new Map(answer?.members.map(({ peer, name }) => [peer.toString(), name]))
}

/**
 * Returns a function that names a node by its name if no other node has it, and otherwise by its peer id. The default name is the host
 * name, which all nodes on one machine share.
 */
export function distinctNamer (names: ReadonlyMap<string | undefined, string | undefined>): (peer: string) => string {
  const counts = new Map<string | undefined, number>()
  for (const name of names.values()) counts.set(name, (counts.get(name) ?? 0) + 1)
  return peer => (counts.get(names.get(peer)) === 1 ? names.get(peer) : undefined) ?? peer
}

/** Prints the node names of holders to standard error. It is for tables whose last column is free text, which no column can follow. */
export async function nameHolders (
  client: MemberSource, items: ReadonlyArray<{ readonly holder?: string | undefined }>, { signal, output, json }: DataContext
): Promise<void> {
  const holders = new Set(items.flatMap(({ holder }) => holder ?? []))
  if (json || holders.size === 0) return
  const names = await nodeNames(client, signal)
  for (const holder of holders) if (names.get(holder) !== undefined) output.err(`${holder} is the node ${names.get(holder)}`)
}
