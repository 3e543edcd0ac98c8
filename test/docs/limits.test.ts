import { expect, it } from 'vitest'
import { MAX_WAITING as MAX_WAITING_IN_HANDLE } from '../../src/requests/handle/backlog.js'
import { MAX_QUEUED_CALLS } from '../../src/requests/member/leader-queue.js'
import { MAX_HEADER, MAX_MANIFEST } from '../../src/backup/backup-file.js'
import { JSON_FILE, MAX_CREDENTIAL_BYTES } from '../../src/cli/input-file.js'
import { BODY_SHAPE } from '../../src/addons/gateway/body.js'
import { STALLED_MS } from '../../src/addons/gateway/delivery.js'
import { txnShape } from '../../src/addons/gateway/endpoints/txn.js'
import { resolveGatewayOptions } from '../../src/addons/gateway/options.js'
import { SEND_BYTES } from '../../src/addons/gateway/send-budget.js'
import { MAX_HEADER_BYTES } from '../../src/addons/gateway/server.js'
import { MAX_LEVELS } from '../../src/base/json.js'
import { MAX_BOUND_BYTES } from '../../src/requests/protocol/spans.js'
import { MAX_DEPTH, MAX_ENTRY_LENGTH } from '../../src/base/json-source.js'
import { MAX_CHANGE_BYTES, MAX_CHANGE_EVENTS, MAX_ROW_BYTES } from '../../src/kv/store/kv-snapshot.js'
import { MAX_EXPIRING_BATCH } from '../../src/api/kv-limits.js'
import {
  MAX_KEY_TTL, MAX_LEASE_KEYS, MAX_LEASES, MAX_RANGE_DELETE, MAX_SESSION_ANSWERS, MAX_SKIPPED_KEYS, MAX_TXN_RANGES, MAX_TXN_READ
} from '../../src/kv/commands/kv-types.js'
import { MAX_QUEUE_ID, MAX_QUEUE_ITEMS, MAX_QUEUE_NAME } from '../../src/kv/rules/queue-rows.js'
import { MAX_FAILURE_MESSAGE, MAX_QUEUE_DELAY, MAX_QUEUE_PRIORITY, MAX_TXN_QUEUES, MAX_WORKER_NAME } from '../../src/kv/commands/queue-codec.js'
import { QUEUE_LIMITS } from '../../src/kv/commands/queue-options.js'
import { MAX_PROGRESS_BYTES, MAX_RESULT_BYTES } from '../../src/kv/commands/result-codec.js'
import { MAX_TXN_KEPT } from '../../src/kv/rules/queue-finished.js'
import { MAX_KEPT_FAILURES } from '../../src/kv/rules/queue-extras.js'
import { MAX_TXN_OPS } from '../../src/kv/commands/txn-codec.js'
import { MAX_POLICY_LENGTH } from '../../src/raft/configuration.js'
import { EVENT_BYTES, READ_BYTES } from '../../src/recipes/event-log/event-log.js'
import { MAX_CONFIG_KEY } from '../../src/recipes/config/config-rows.js'
import { MAX_DATA } from '../../src/recipes/cron/job.js'
import { MAX_SCHEDULE_LENGTH } from '../../src/recipes/cron/schedule.js'
import { MAX_CONSUMER_CONCURRENCY } from '../../src/recipes/queue/queue-consumer.js'
import { MAX_COUNT } from '../../src/recipes/lock/double-barrier.js'
import { MAX_NAME_BYTES } from '../../src/recipes/shared/names.js'
import { MAX_FIELDS } from '../../src/recipes/import/parse-entries.js'
import { MAX_PERMITS } from '../../src/recipes/lock/semaphore.js'
import { MAX_PEERS, MAX_RULES } from '../../src/access/policy.js'
import { resolveNodeLimits } from '../../src/api/node-limits.js'
import { defaultLimits } from '../../src/api/options.js'
import { MAX_NAMESPACE_BYTES } from '../../src/api/validate.js'
import { MAX_PAGE, PAGE } from '../../src/requests/handle/kv-operations.js'
import { MAX_ADDRESSES, MAX_RECORD_BYTES } from '../../src/mesh/peers/peer-record.js'
import { MAX_BATCH_OPERATIONS, MAX_COMMAND_BYTES, MAX_KEY_BYTES, MAX_VALUE_BYTES } from '../../src/base/size-limits.js'
import { CHUNK_BYTES, MAX_CHUNKS } from '../../src/storage/group/chunks.js'
import { MAX_FRAME_VALUES } from '../../src/wire/stream/reader.js'
import { MAX_FRAME_ENTRIES } from '../../src/wire/link/messages.js'
import { numbersIn, page } from './tables.js'

const node = resolveNodeLimits(undefined)
const gateway = resolveGatewayOptions().limits

/** The beginning of each row of a table, in order, with the numbers of its second column. */
type Rows = ReadonlyArray<readonly [string, ...number[]]>

const forUsers: Rows = [
  ['key', defaultLimits.key, MAX_KEY_BYTES],
  ['`prefix`', MAX_BOUND_BYTES],
  ['levels', MAX_LEVELS],
  ['value', defaultLimits.value, MAX_VALUE_BYTES],
  ['command', defaultLimits.command, MAX_COMMAND_BYTES],
  ['operations in a batch', defaultLimits.batch, MAX_BATCH_OPERATIONS],
  ['comparisons', defaultLimits.batch, MAX_TXN_OPS],
  ['ttl of a key', MAX_KEY_TTL / (365.25 * 86_400_000)],
  ['number in a key', Number.MAX_SAFE_INTEGER],
  ['ranges that a transaction', MAX_TXN_RANGES, MAX_RANGE_DELETE, MAX_SKIPPED_KEYS],
  ['reads of a transaction', MAX_TXN_READ],
  ['rows in a page', PAGE, MAX_PAGE],
  ['uncommitted', defaultLimits.uncommitted],
  ['name of a namespace', MAX_NAMESPACE_BYTES],
  ['bytes and keys of a namespace'],

  ['leases', MAX_LEASES],
  ['keys of one lease', MAX_LEASE_KEYS],
  ['unconfirmed writes', MAX_SESSION_ANSWERS],
  ['name of a lock', MAX_NAME_BYTES],
  ['name of a queue', MAX_QUEUE_NAME, MAX_QUEUE_ID],
  ['priority of an item', MAX_QUEUE_PRIORITY],
  ['delay of an item', MAX_QUEUE_DELAY / 86_400_000, QUEUE_LIMITS.options.period.max / 86_400_000],
  ['failures that an item keeps', MAX_KEPT_FAILURES, MAX_FAILURE_MESSAGE],
  ['result of an item', MAX_RESULT_BYTES, MAX_PROGRESS_BYTES],
  ['`concurrency` of one', MAX_CONSUMER_CONCURRENCY, MAX_QUEUE_ITEMS],
  ['queues that one transaction', MAX_TXN_QUEUES],
  ['permits', MAX_PERMITS],
  ['participants', MAX_COUNT],
  ['events of one `read`', READ_BYTES, EVENT_BYTES],
  ['key of a configuration', MAX_CONFIG_KEY],
  ['data of a cron job', MAX_DATA],
  ['policy', MAX_PEERS, MAX_RULES, MAX_POLICY_LENGTH],

  ['message frame', node.frameBytes],
  ['incomplete frames', node.partialBytes],
  ['[connections', node.connections],
  ['command streams', node.streams],
  ['unanswered requests', node.requests],
  ['bytes of these requests', node.requestBytes],
  ['messages that wait', node.controlQueueBytes, node.logQueueBytes],
  ['snapshots', node.snapshots],
  ['requests of one peer to join', node.joins],
  ['waiting watches', node.watches],
  ['pages that are read', node.scans],

  ['body of a request', gateway.body],
  ['requests at the same time', gateway.requests],
  ['open event streams', gateway.streams],
  ['bytes of responses', SEND_BYTES],
  ['time in which a client reads nothing', STALLED_MS.always / 1_000, STALLED_MS.ifFull / 1_000],
  ['requests, streams and bytes'],
  ['requests per second'],
  ['failed logins', gateway.failedLogins],
  ['headers', MAX_HEADER_BYTES]
]

const inner: Rows = [
  ['operations in a batch in which', MAX_EXPIRING_BATCH],
  ['calls that', MAX_WAITING_IN_HANDLE.calls, MAX_WAITING_IN_HANDLE.bytes],
  ['commands that wait at a leader', MAX_QUEUED_CALLS],

  ['items that one transaction acknowledges', MAX_TXN_KEPT],
  ['name of a queue\'s worker', MAX_WORKER_NAME],
  ['characters of a cron expression', MAX_SCHEDULE_LENGTH],

  ['characters of one entry', MAX_ENTRY_LENGTH],
  ['arrays and objects', MAX_DEPTH],
  ['fields of an entry', MAX_FIELDS],
  ['file in an imported directory', MAX_VALUE_BYTES],

  ['standard input', MAX_VALUE_BYTES],
  ['file of `txn`', JSON_FILE.bytes],
  ['JSON in that file', JSON_FILE.depth, JSON_FILE.fields, JSON_FILE.values],
  ['file with keys', MAX_CREDENTIAL_BYTES],

  ['first line of a backup', MAX_HEADER, MAX_MANIFEST],
  ['chunks', MAX_CHUNKS, CHUNK_BYTES],
  ['one stored row', MAX_ROW_BYTES],
  ['one revision', MAX_CHANGE_BYTES, MAX_CHANGE_EVENTS],

  ['[values]', MAX_FRAME_VALUES, MAX_FRAME_ENTRIES],
  ['addresses', MAX_ADDRESSES, MAX_RECORD_BYTES],

  ['JSON in a body', BODY_SHAPE.depth, BODY_SHAPE.fields, BODY_SHAPE.values],
  ['JSON of a transaction', defaultLimits.batch, txnShape(defaultLimits.batch).values]
]

it.each([
  ['reference/limits.md', forUsers], ['internals/limits.md', inner]
])('the table of %s has the numbers of the code, and no other rows', (path, expected) => {
  const rows = [...page(path).split('\n## ')[0].matchAll(/^\| (?!\*\*|what \|)(.+?) \| (.+?) \|/gm)]
  const found = rows.map(([, what, limit], i) => [what.slice(0, expected[i]?.[0].length), ...numbersIn(limit)])
  expect(found).toEqual(expected)
})
