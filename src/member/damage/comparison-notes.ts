/** Stores the results of a member's comparisons across restarts. A new incarnation ignores the notes of an earlier one. */
import { Reader, Writer } from '../../base/codec.js'
import { decodeStored } from '../../storage/index.js'
import type { CopiedState } from './comparison.js'
import type { Dispute } from './dispute.js'
import type { MemberId } from '../../raft/types.js'
import type { GroupStorage, OrderedStore, StoreOp } from '../../storage/index.js'

type Source = Pick<GroupStorage, 'getStable' | 'identity' | 'namespace'>
type Target = Pick<GroupStorage, 'putStable' | 'identity'>

const DOUBT = 'doubt'
const COMPARED = 'compared'
const DISPUTE = 'dispute'
const COPY = 'copy'

export interface CopyNote extends CopiedState {
  /** Index of the snapshot. */
  readonly index: number
}

export interface ComparisonNotes {
  /** The members whose fingerprint differs from this one's, while no majority has decided. */
  readonly contradicting: readonly MemberId[]
  /** When the members last compared their whole states, in ms since 1970. */
  readonly comparedAt: number | undefined
  readonly dispute?: Dispute | undefined
  /** Set while this member's state is an unconfirmed copy. */
  readonly copy?: CopyNote | undefined
}

export async function readComparisonNotes (storage: Source): Promise<ComparisonNotes> {
  const [contradicting = [], comparedAt, dispute, copy] = await Promise.all([
    read(storage, DOUBT, body => Array.from({ length: body.u32() }, () => body.text())), read(storage, COMPARED, body => body.u64()),
    read(storage, DISPUTE, (body): Dispute => ({
      index: body.u64(), digests: new Map(Array.from({ length: body.u32() }, () => [body.text(), body.text()]))
    })),
    read(storage, COPY, (body): CopyNote => ({ index: body.u64(), replacesParty: body.u32() === 1 }))
  ])
  return { contradicting, comparedAt, dispute, copy }
}

async function read<T> (storage: Source, name: string, decode: (body: Reader) => T): Promise<T | undefined> {
  const stored = await storage.getStable(name)
  return stored && decodeStored(storage.namespace, 'its note of a comparison', () => {
    const body = new Reader(stored)
    return body.text() === storage.identity?.incarnation ? decode(body) : undefined
  })
}

export async function writeDoubt (store: OrderedStore, storage: Target, contradicting: readonly MemberId[]): Promise<void> {
  const body = noteOf(storage).u32(contradicting.length)
  for (const member of contradicting) body.text(member)
  const ops: StoreOp[] = []
  storage.putStable(ops, DOUBT, contradicting.length === 0 ? undefined : body.finish())
  await store.batch(ops, { sync: true })
}

export function putCopy (ops: StoreOp[], storage: Target, copy: CopyNote | undefined): void {
  storage.putStable(ops, COPY, copy && noteOf(storage).u64(copy.index).u32(Number(copy.replacesParty)).finish())
}

/** Stores both notes in one batch, because the end of a dispute also changes the note of a copy. */
export async function writeDispute (store: OrderedStore, storage: Target, dispute: Dispute | undefined, copy?: CopyNote): Promise<void> {
  const body = dispute && noteOf(storage).u64(dispute.index).u32(dispute.digests.size)
  for (const [member, digest] of dispute?.digests ?? []) body?.text(member).text(digest)
  const ops: StoreOp[] = []
  storage.putStable(ops, DISPUTE, body?.finish())
  putCopy(ops, storage, copy)
  await store.batch(ops, { sync: true })
}

/** Not synced, because a lost date only makes the next comparison earlier. */
export async function writeComparedAt (store: OrderedStore, storage: Target, at: number): Promise<void> {
  const ops: StoreOp[] = []
  storage.putStable(ops, COMPARED, noteOf(storage).u64(Math.round(at)).finish())
  await store.batch(ops, { sync: false })
}

const noteOf = ({ identity }: Target): Writer => new Writer().text(identity?.incarnation ?? '')
