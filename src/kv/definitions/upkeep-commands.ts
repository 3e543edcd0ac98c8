import { hex } from '../../base/bytes.js'
import { checkCommandSet, hasSet, NEEDED_SETS } from '../../base/command-set.js'
import { CLAIM_BYTES, MAX_OWNER_BYTES, MAX_REVOKED_LEASES, MAX_TIME } from '../commands/kv-types.js'
import { readLimits, writeLimits } from '../commands/quota-codec.js'
import { readLease, writeClaim } from '../commands/txn-codec.js'
import { raiseAbsorbed } from '../rules/absorbed-revision.js'
import { rewriteKey } from '../rules/expiry.js'
import { jumpVersions, raiseKeyFloor } from '../rules/key-floors.js'
import { grant } from '../rules/leases.js'
import { cancelTicket, joinWaitQueue } from '../rules/wait-queue.js'
import { countForQuota, setQuota } from '../rules/quota.js'
import { revoke } from '../rules/revoke.js'
import { raiseFloor } from '../rules/sequence-floor.js'
import { MAX_TICK_ENTRIES, runDateTick, runSharedTick, runTick } from '../rules/tick.js'
import { written } from '../rules/write-row.js'
import { endingLoad, noLeases, ONE_ITEM } from './definition.js'
import { importsState, SMALL_BYTES } from './key-commands.js'
import type { Input } from '../commands/kv-bytes.js'
import type { CommandContext, CommandOf, KvCommand, KvResult, WaitQueueCommand, QuotaCommand, View } from '../commands/kv-types.js'
import type { CommandDefinition, Uses } from './definition.js'

type Type = 'grant' | 'revoke' | 'tick' | 'date-tick' | 'shared-tick' | 'compact' | 'raise' | 'jump-versions' | 'rewrite' | 'require'
  | (WaitQueueCommand | QuotaCommand)['type']

/** The facts of a command that stores none of a program's data. */
const UPKEEP = { needsTime: false, takesSpace: false, obeysQuota: false, grantsLease: false, leases: noLeases }

export function advancesClock (uses: Uses): void { uses.leader('advance the clock', 'advance the clock: send the command without a time') }

/** The commands of leases, wait queues, the clock, the history and the quota. */
export const UPKEEP_COMMANDS: { readonly [T in Type]: CommandDefinition<CommandOf<T>, KvCommand> } = {
  grant: {
    ...UPKEEP, grantsLease: true, checksFirst: true, load: ONE_ITEM,
    uses: uses => { uses.writer('grant leases') },
    write: (out, { ttl, claim }) => (claim === undefined ? out.byte(6) : writeClaim(out.byte(100), claim)).number(ttl),
    read: {
      6: input => ({ type: 'grant', ttl: input.number() }),
      100: input => ({ type: 'grant', claim: input.raw(CLAIM_BYTES), ttl: input.number() })
    },
    run: (view, { ttl, claim }, context) => {
      if (claim === undefined) return written(context, grant(view, ttl, context))
      // A claim names one lease.
      if (view.leaseOfClaim(hex(claim)) !== undefined) return { ok: false, reason: 'not-held' }
      return written(context, grant(view, ttl, context, { claim: hex(claim) }))
    }
  },
  revoke: {
    ...UPKEEP, load: ({ leases }) => endingLoad(leases.length), leases: ({ leases }) => leases, checksFirst: true,
    uses: uses => { uses.writer('revoke leases') },
    write: (out, { leases, expired, noted }) => (noted === true ? out.byte(47) : out.byte(7).flag(expired)).numbers(leases),
    read: {
      7: input => ({ type: 'revoke', expired: input.flag(), leases: readLeases(input) }),
      47: input => ({ type: 'revoke', expired: true, leases: readLeases(input), noted: true })
    },
    run: (view, { leases, noted }, context) => revoke(view, leases, context, noted)
  },
  'line-join': {
    ...UPKEEP, takesSpace: ({ value }) => value.length > SMALL_BYTES, obeysQuota: true, grantsLease: true, load: ONE_ITEM,
    uses: (uses, { prefix, value }) => { uses.joinsWaitQueue(prefix); uses.value(value) },
    write: (out, { claim, ttl, withValues, peer, prefix, value, uniform, brief }) => {
      writeClaim(brief === true ? out.byte(107) : uniform === true ? out.byte(101) : out.byte(64).byte(0), claim)
      return out.number(ttl).flag(withValues).text(peer).bytes(prefix).raw(value)
    },
    read: {
      64: readWaitQueueCommand,
      101: input => ({ ...readJoin(input), uniform: true }),
      107: input => ({ ...readJoin(input), uniform: true, brief: true })
    },
    run: joinWaitQueue
  },
  'line-cancel': {
    ...UPKEEP, grantsLease: true, load: endingLoad(1),
    // Only the peer that has joined knows the claim.
    uses: uses => { uses.writer('leave a line') },
    write: (out, { claim, ttl }) => writeClaim(out.byte(64).byte(1), claim).number(ttl),
    read: { 64: readWaitQueueCommand },
    run: cancelTicket
  },
  tick: {
    ...UPKEEP, needsTime: true, checksFirst: true, uses: advancesClock, load: ONE_ITEM,
    write: out => out.byte(65),
    read: { 65: () => ({ type: 'tick' }) },
    run: (view, _, context) => runTick(view, context)
  },
  'date-tick': {
    ...UPKEEP, checksFirst: true, uses: advancesClock, load: ONE_ITEM,
    write: (out, { date }) => out.byte(67).number(date),
    read: { 67: input => ({ type: 'date-tick', date: readDate(input) }) },
    run: (view, { date }, context) => runDateTick(view, date, context)
  },
  'shared-tick': {
    ...UPKEEP, needsTime: ({ date }) => date === undefined, checksFirst: true, uses: advancesClock, load: ONE_ITEM,
    write: (out, { date, entries }) => {
      out.byte(102).flag(date !== undefined)
      return (date === undefined ? out : out.number(date)).list(entries, entry => { out.bytes(entry) })
    },
    read: { 102: readSharedTick },
    run: runSharedTick
  },
  compact: {
    ...UPKEEP, checksFirst: true, load: ONE_ITEM,
    uses: uses => { uses.admin('compact history') },
    write: (out, { revision }) => out.byte(8).number(revision),
    read: { 8: input => ({ type: 'compact', revision: input.number() }) },
    run: (view, { revision }, context) => compact(view, revision, context)
  },
  raise: {
    ...UPKEEP, checksFirst: true, uses: importsState, load: ONE_ITEM,
    write: (out, { revision, sequences, absorbed }) => out.byte(absorbed === true ? 99 : sequences === true ? 98 : 13).number(revision),
    read: {
      13: input => ({ type: 'raise', revision: input.number() }),
      98: input => ({ type: 'raise', revision: input.number(), sequences: true }),
      99: input => ({ type: 'raise', revision: input.number(), absorbed: true })
    },
    run: (view, { revision, sequences, absorbed }, context) => {
      if (absorbed === true) raiseAbsorbed(view, revision - 1)
      if (sequences === true) raiseFloor(view, revision, revision)
      if (hasSet(context, NEEDED_SETS.keyFloors)) {
        if (sequences === true) jumpVersions(view, revision, context, revision)
        // A migration has replayed deletions with the oldest rules.
        else if (absorbed !== true) raiseKeyFloor(view, 'deleted', revision)
      }
      view.revision = Math.max(view.revision, revision)
      return compact(view, revision, context)
    }
  },
  'jump-versions': {
    ...UPKEEP, set: NEEDED_SETS.keyFloors, checksFirst: true, uses: importsState, load: ONE_ITEM,
    write: (out, { above }) => out.byte(112).number(above),
    read: { 112: input => ({ type: 'jump-versions', above: input.number() }) },
    run: (view, { above }, context) => {
      jumpVersions(view, above, context)
      return written(context)
    }
  },
  rewrite: {
    ...UPKEEP, set: NEEDED_SETS.keyFloors, checksFirst: true, uses: importsState, load: ONE_ITEM,
    write: (out, { key }) => out.byte(113).bytes(key),
    read: { 113: input => ({ type: 'rewrite', key: input.key() }) },
    run: (view, { key }, context) => {
      rewriteKey(view, key, context)
      return written(context)
    }
  },
  require: {
    ...UPKEEP, checksFirst: true, load: ONE_ITEM,
    uses: uses => { uses.leader('require a version of the members', 'require a version of the members') },
    write: (out, { version }) => out.byte(14).number(version),
    read: { 14: input => ({ type: 'require', version: input.number() }) },
    run: (_, { version }, context) => {
      checkCommandSet(version)
      return written(context)
    }
  },
  'quota-set': {
    ...UPKEEP, load: ONE_ITEM,
    uses: uses => { uses.admin('set the quota') },
    write: (out, { limits }) => writeLimits(out.byte(80), limits),
    read: { 80: input => ({ type: 'quota-set', limits: readLimits(input) }) },
    run: (view, { limits }, context) => setQuota(view, limits, context)
  },
  'quota-count': {
    ...UPKEEP, load: ONE_ITEM,
    uses: uses => { uses.leader('set the quota', 'count the rows for a quota: use setQuota') },
    write: (out, { limit }) => out.byte(81).number(limit),
    read: { 81: input => ({ type: 'quota-count', limit: input.number() }) },
    run: (view, { limit }, context) => countForQuota(view, limit, context)
  }
}

const readLeases = (input: Input): number[] => input.list(1, () => readLease(input), MAX_REVOKED_LEASES)

/** The two commands of wait queues share a tag. The next byte is 0 for a join, and 1 for a cancel. */
function readWaitQueueCommand (input: Input): WaitQueueCommand {
  const kind = input.byte()
  if (kind > 1) throw input.fail(`command ${kind} of a line is unknown`)
  return kind === 1 ? { type: 'line-cancel', claim: input.raw(CLAIM_BYTES), ttl: input.number() } : readJoin(input)
}

function readJoin (input: Input): CommandOf<'line-join'> {
  const [claim, ttl] = [input.raw(CLAIM_BYTES), input.number()]
  const [withValues, peer, prefix] = [input.flag(), input.text(MAX_OWNER_BYTES), input.key()]
  if (prefix[0] !== 0) throw input.fail('the prefix of a line does not begin with a zero byte')
  return { type: 'line-join', claim, ttl, withValues, peer, prefix, value: input.rest() }
}

function readDate (input: Input): number {
  const date = input.number()
  if (date > MAX_TIME) throw input.fail(`a tick has the date ${date}`)
  return date
}

function readSharedTick (input: Input): CommandOf<'shared-tick'> {
  const date = input.flag() ? { date: readDate(input) } : {}
  return { type: 'shared-tick', ...date, entries: input.list(1, () => input.bytes(), MAX_TICK_ENTRIES) }
}

/** Compacts the history up to `revision`. An earlier compaction is never undone. */
function compact (view: View, revision: number, context: CommandContext): KvResult {
  if (revision > view.revision) return { ok: false, reason: 'future-revision' }
  view.compacted = Math.max(view.compacted, revision)
  return written(context)
}
