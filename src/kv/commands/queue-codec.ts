import type { Input } from './kv-bytes.js'

const MAX_NAME = 255
export const MAX_QUEUE_PRIORITY = 255
/** Longest delay of an item, in milliseconds. */
export const MAX_QUEUE_DELAY = 3_653 * 24 * 60 * 60 * 1_000
/** Maximum bytes of the texts of a failure. */
export const MAX_FAILURE_MESSAGE = 1_024
export const MAX_FAILURE_STACK = 2_048
export const MAX_WORKER_NAME = 128
/** Maximum number of queues that one transaction can push to. Members check it before they propose one. */
export const MAX_TXN_QUEUES = 32

/**
 * The fields of a release whose items no handler has seen. A release by a program leaves a delay of 0 out, in every version. So this form
 * needs no command of its own, and members with an older command set read it as any untried release.
 */
export const UNSEEN = { untried: true, delay: 0 } as const

export type ItemTable = 'ready' | 'delayed' | 'taken' | 'dead'
export const ITEM_TABLES: readonly ItemTable[] = ['ready', 'delayed', 'taken', 'dead']

export function readTable (input: Input): ItemTable {
  const table = ITEM_TABLES.at(input.byte())
  if (table === undefined) throw input.fail('a table of items is unknown')
  return table
}

/** A name with a zero byte could reach the rows of another queue. */
export function readName (input: Input): string {
  const name = input.text(MAX_NAME)
  if (name.length === 0 || name.includes('\0')) throw input.fail('the name of a queue is empty or has a zero byte')
  return name
}
