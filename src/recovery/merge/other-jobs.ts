import { utf8Bytes } from '../../base/bytes.js'
import { decodeRecord, encodeRecord, isOver, parseKey, progressKey } from '../../recipes/cron/rows.js'
import { sameSchedule } from '../../recipes/cron/schedule.js'
import type { KvRow, TxnOp } from '../../kv/commands/kv-types.js'

/** No lease has this id, so the scheduler treats the worker as lost. */
const NO_WORKER = 0

/** Returns the value for the progress or a run of a job of the other group. The lease ids of its workers mean nothing in this group. */
export function withoutWorker ({ key, value }: KvRow): Uint8Array {
  const run = parseKey(key)?.type === 'run' ? decodeRecord('run', value) : undefined
  return run?.worker === undefined || isOver(run) ? value : utf8Bytes(encodeRecord({ ...run, worker: NO_WORKER }))
}

/** Returns the key of a job's progress if `own` is the job's row, and the operations give it another schedule. */
export function outdatedProgress (own: KvRow, ops: readonly TxnOp[]): Uint8Array | undefined {
  const key = parseKey(own.key)
  const [put] = ops
  if (key?.type !== 'job' || put?.type !== 'put' || Buffer.compare(put.key, own.key) !== 0) return undefined
  const [was, is] = [own.value, put.value].map(value => decodeRecord('job', value)?.schedule)
  return was === undefined || is === undefined || sameSchedule(was, is) ? undefined : utf8Bytes(progressKey(key.job))
}
