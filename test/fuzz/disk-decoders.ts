import * as fc from 'fast-check'
import { FormationError, StoreCorruptError } from '../../src/errors.js'
import { decodeRecord, encodeRecord } from '../../src/formation/codec.js'
import { decodeKvCommand, encodeKvCommand, KvCommandError } from '../../src/kv/definitions/kv-command.js'
import { decodeKvResult, encodeKvResult } from '../../src/kv/definitions/kv-result.js'
import { decodeChanges, encodeChanges } from '../../src/kv/history/kv-change.js'
import { decodeMeta, encodeMeta } from '../../src/kv/rows/kv-rows.js'
import { ConfigurationError } from '../../src/raft/configuration.js'
import { decodeChunk, encodeChunk, sha256 } from '../../src/storage/group/chunks.js'
import { CodecError, withChecksum } from '../../src/base/codec.js'
import {
  decodeHardState, decodeIdentity, decodeLogStart, decodeManifest, decodeNamed, encodeHardState, encodeIdentity, encodeLogStart, encodeManifest, encodeNamed, isId
} from '../../src/storage/group/records.js'
import { decodeEpochs, encodeEpochs } from '../../src/storage/at-rest/epochs.js'
import { counterNonce } from '../../src/crypto/index.js'
import { decodeSealed } from '../../src/storage/at-rest/sealed-record.js'
import { decodeRunRecord, encodeRunRecord } from '../../src/storage/segments/run-record.js'
import { Run } from '../../src/storage/segments/run.js'
import { Segment } from '../../src/storage/segments/segment.js'
import { decodeOldRow, encodeOldMeta, encodeOldRow } from '../kv/store/old-format.js'
import { encodeSealed } from '../storage/sealed-records.js'
import { configuration, count, digits, formationRecord, hash, memberIds } from './arbitraries.js'
import { decoder } from './decoder.js'
import { kvChanges, kvCommand, kvResult } from './kv-arbitraries.js'
import { bytesUpTo } from './support.js'
import type { Decoder } from './decoder.js'
import type { KvMeta } from '../../src/kv/rows/kv-rows.js'
import type { RunRecord } from '../../src/storage/segments/run-record.js'
import type { SegmentFacts } from '../../src/storage/segments/segment.js'
import type { EpochsRecord } from '../../src/storage/at-rest/epochs.js'
import type { GroupIdentity, SnapshotManifest } from '../../src/storage/types.js'

const NAMESPACE = '/raft/fuzz'
const KEY = Uint8Array.of(1, 2, 3)
const CHECKSUM_HEADER_BYTES = 5

const u32 = fc.nat(0xffff_ffff)

const manifest: fc.Arbitrary<SnapshotManifest> = fc.record({
  id: digits, chunks: fc.nat(0xffff_ffff), storedBytes: count, bytes: count, digest: hash,
  meta: fc.record({ index: count, term: count, time: count, configurationIndex: count, configuration })
})

const hardState = fc.record({
  hardState: fc.tuple(count, count, fc.option(memberIds(1, 1))).map(([term, commit, vote]) => vote === null ? { term, commit } : { term, commit, vote: vote[0] }), lastIndex: count, lastTerm: count
})

/**
 * Returns the same decoder without the checksum: it adds a correct checksum to the input. Otherwise, the checksum would refuse almost every
 * random change. Records of other versions also have correct checksums.
 */
function rechecksummed<T> (of: Decoder<T>, format: number, context = KEY): Decoder {
  const within = (stored: Uint8Array): Uint8Array => stored.subarray(CHECKSUM_HEADER_BYTES)
  return decoder({
    ...of,
    name: `${of.name}-body`,
    valid: of.valid.map(within),
    decode: body => of.decode(withChecksum(format, context, body)),
    encode: value => within(of.encode(value))
  })
}

function encodeAnyMeta ({ contents, hasOldRows, ...meta }: KvMeta): Uint8Array {
  return hasOldRows || contents === undefined ? encodeOldMeta({ ...meta, contents }) : encodeMeta(meta.generation, { ...meta, contents })
}

const records = {
  hardState: {
    name: 'hard-state', valid: hardState.map(value => encodeHardState(KEY, value)), decode: (bytes: Uint8Array) => decodeHardState(KEY, bytes),
    encode: (value: ReturnType<typeof decodeHardState>) => encodeHardState(KEY, value), refuses: [CodecError], canonical: true
  },
  identity: {
    name: 'identity', valid: fc.record({ clusterId: hash, incarnation: digits }).map(value => encodeIdentity(KEY, value)),
    sound: ({ clusterId, incarnation }: GroupIdentity) => clusterId.length === 32 && isId(incarnation),
    decode: (bytes: Uint8Array) => decodeIdentity(KEY, bytes), encode: (value: ReturnType<typeof decodeIdentity>) => encodeIdentity(KEY, value),
    refuses: [CodecError], canonical: true
  },
  logStart: {
    name: 'log-start',
    valid: fc.record({ index: count, term: count, firstRecord: count, previousChecksum: fc.nat(0xffff_ffff) }).map(value => encodeLogStart(KEY, value)),
    decode: (bytes: Uint8Array) => decodeLogStart(KEY, bytes), encode: (value: ReturnType<typeof decodeLogStart>) => encodeLogStart(KEY, value),
    refuses: [CodecError], canonical: true
  },
  manifest: {
    name: 'manifest', valid: manifest.map(value => encodeManifest(KEY, value)), sound: ({ id, digest }: SnapshotManifest) => isId(id) && digest.length === 32,
    decode: (bytes: Uint8Array) => decodeManifest(KEY, bytes), encode: (value: ReturnType<typeof decodeManifest>) => encodeManifest(KEY, value),
    refuses: [CodecError, ConfigurationError]
  },
  row: {
    name: 'kv-row',
    valid: fc.record({
      key: fc.constant(KEY), value: bytesUpTo(200), createRevision: count, modRevision: count, version: count, lease: count,
      modTime: fc.option(count, { nil: undefined })
    }).map(encodeOldRow),
    decode: (bytes: Uint8Array) => decodeOldRow(KEY, bytes),
    encode: encodeOldRow,
    refuses: [StoreCorruptError],
    canonical: true
  },
  meta: {
    name: 'kv-meta',
    valid: fc.record({
      generation: count, applied: count, revision: count, compacted: count, hasOldRows: fc.boolean(),
      contents: fc.option(fc.record({ count, sum: u32, lastChange: count }), { nil: undefined })
    }).map(encodeAnyMeta),
    decode: (bytes: Uint8Array) => decodeMeta(NAMESPACE, bytes),
    encode: encodeAnyMeta,
    refuses: [StoreCorruptError],
    canonical: true
  }
} as const

const line = fc.record({ idBytes: fc.uint8Array({ minLength: 8, maxLength: 8 }), salt: hash, check: fc.uint8Array({ minLength: 16, maxLength: 16 }) })

const epochs: Decoder<EpochsRecord> = {
  name: 'epochs',
  valid: fc.tuple(fc.boolean(), fc.array(line, { minLength: 1, maxLength: 4 }), fc.nat(1_000_000), hash)
    .map(([plain, lines, from, tag]) => encodeEpochs(KEY, { plain, epochs: lines.map((line, i) => ({ ...line, number: from + i * 3 + 1 })), tag })),
  decode: bytes => decodeEpochs(KEY, bytes),
  encode: value => encodeEpochs(KEY, value),
  refuses: [CodecError],
  canonical: true,
  sound: ({ epochs }) => epochs.length > 0 && epochs.every(({ number }, i) => number > (epochs[i - 1]?.number ?? 0))
}

/** Nothing is read from these segments, so they need no source. */
const segmentOf = (facts: SegmentFacts): Segment => new Segment(facts, undefined as never)

const segment = fc.record({
  id: count, isFile: fc.boolean(), key: hash, bytes: u32, rowBytes: u32, footerAt: u32, pages: u32, rows: u32, deletions: u32,
  first: bytesUpTo(20), last: bytesUpTo(20), epoch: u32
}).map(({ epoch, ...facts }) => Object.assign(segmentOf(facts), { epoch }))

const run = fc.tuple(fc.array(segment, { minLength: 1, maxLength: 2 }), bytesUpTo(20)).map(([segments, from]) => new Run(segments, from))

const runs: Decoder<RunRecord> = {
  name: 'runs',
  valid: fc.record({ version: count, nextId: count, runs: fc.array(run, { maxLength: 2 }) }).map(value => encodeRunRecord(KEY, value)),
  decode: bytes => decodeRunRecord(KEY, bytes, segmentOf),
  encode: value => encodeRunRecord(KEY, value),
  refuses: [CodecError],
  sound: ({ runs }) => runs.every(({ segments }) => segments.every(({ facts }) => facts.key.length === 32))
}

/** Decoders of the records of storage and state machine, and of commands in the log. */
export const diskDecoders = [
  ...Object.values(records).map(of => decoder(of as unknown as Decoder)),
  rechecksummed(records.hardState, 6),
  rechecksummed(records.identity, 7),
  rechecksummed(records.logStart, 8),
  rechecksummed(records.manifest, 9),
  rechecksummed(records.row as unknown as Decoder, 2),
  rechecksummed({ ...records.meta, valid: records.meta.valid.filter(([format]) => format === 6) }, 6, new TextEncoder().encode('kv-meta')),
  decoder(runs),
  rechecksummed(runs, 21),
  decoder({ name: 'kv-changes', valid: kvChanges.map(encodeChanges), decode: decodeChanges, encode: encodeChanges, refuses: [CodecError], canonical: true }),
  decoder({
    name: 'named-value', valid: bytesUpTo(200).map(value => encodeNamed(KEY, value)), decode: bytes => decodeNamed(KEY, bytes),
    encode: value => encodeNamed(KEY, value), refuses: [CodecError], canonical: true
  }),
  decoder({
    name: 'snapshot-chunk', valid: bytesUpTo(300).map(data => encodeChunk({ hash: sha256(data), data })), decode: bytes => decodeChunk(3, bytes),
    encode: encodeChunk, refuses: [CodecError], canonical: true
  }),
  decoder({
    name: 'sealed-record',
    valid: fc.record({ epoch: fc.nat(0xffff_ffff), nonce: fc.oneof(fc.uint8Array({ minLength: 16, maxLength: 16 }), count.map(counterNonce)), box: bytesUpTo(200) }).map(encodeSealed),
    decode: decodeSealed,
    encode: encodeSealed,
    refuses: [CodecError],
    canonical: true
  }),
  decoder(epochs),
  rechecksummed(epochs, 10),
  decoder({
    name: 'formation-record', protobuf: true, valid: formationRecord.map(encodeRecord), decode: bytes => decodeRecord(bytes, NAMESPACE), encode: encodeRecord,
    refuses: [StoreCorruptError, FormationError]
  }),
  decoder({ name: 'kv-command', valid: kvCommand.map(encodeKvCommand), decode: decodeKvCommand, encode: encodeKvCommand, refuses: [KvCommandError], canonical: true }),
  decoder({
    name: 'kv-result',
    valid: kvResult.map(encodeKvResult),
    decode: decodeKvResult,
    encode: encodeKvResult,
    refuses: [CodecError],
    canonical: true
  })
]
