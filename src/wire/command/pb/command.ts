// @ts-nocheck
/* eslint-disable require-yield */

import { decodeMessage, encodeMessage, enumeration, MaxLengthError, message } from 'protons-runtime'
import type { Codec, DecodeOptions } from 'protons-runtime'
import type { Uint8ArrayList } from 'uint8arraylist'

const noBytes = new Uint8Array(0)

export interface CommandFrame {
  requests: Request[]
  responses: Response[]
  cancels: number[]
  hello?: Hello
  sealed?: Sealed
}

export namespace CommandFrame {
  let _codec: Codec<CommandFrame>

  export const codec = (): Codec<CommandFrame> => {
    if (_codec == null) {
      _codec = message<CommandFrame>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (obj.requests != null && obj.requests.length > 0) {
          for (const value of obj.requests) {
            w.uint32(10)
            Request.codec().encode(value, w)
          }
        }

        if (obj.responses != null && obj.responses.length > 0) {
          for (const value of obj.responses) {
            w.uint32(18)
            Response.codec().encode(value, w)
          }
        }

        if (obj.cancels != null && obj.cancels.length > 0) {
          for (const value of obj.cancels) {
            w.uint32(24)
            w.uint64Number(value)
          }
        }

        if (obj.hello != null) {
          w.uint32(34)
          Hello.codec().encode(obj.hello, w)
        }

        if (obj.sealed != null) {
          w.uint32(42)
          Sealed.codec().encode(obj.sealed, w)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          requests: [],
          responses: [],
          cancels: []
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              if (opts.limits?.requests != null && obj.requests.length === opts.limits.requests) {
                throw new MaxLengthError('Decode error - repeated field "requests" had too many elements')
              }

              obj.requests.push(Request.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.requests$
              }))
              break
            }
            case 2: {
              if (opts.limits?.responses != null && obj.responses.length === opts.limits.responses) {
                throw new MaxLengthError('Decode error - repeated field "responses" had too many elements')
              }

              obj.responses.push(Response.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.responses$
              }))
              break
            }
            case 3: {
              if (opts.limits?.cancels != null && obj.cancels.length === opts.limits.cancels) {
                throw new MaxLengthError('Decode error - repeated field "cancels" had too many elements')
              }

              obj.cancels.push(reader.uint64Number())
              break
            }
            case 4: {
              obj.hello = Hello.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.hello
              })
              break
            }
            case 5: {
              obj.sealed = Sealed.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.sealed
              })
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<CommandFrame>): Uint8Array {
    return encodeMessage(obj, CommandFrame.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<CommandFrame>): CommandFrame {
    return decodeMessage(buf, CommandFrame.codec(), opts)
  }
}

export interface Hello {
  major: number
  minor: number
  salt?: Uint8Array
}

export namespace Hello {
  let _codec: Codec<Hello>

  export const codec = (): Codec<Hello> => {
    if (_codec == null) {
      _codec = message<Hello>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.major != null && obj.major !== 0)) {
          w.uint32(8)
          w.uint32(obj.major)
        }

        if ((obj.minor != null && obj.minor !== 0)) {
          w.uint32(16)
          w.uint32(obj.minor)
        }

        if (obj.salt != null) {
          w.uint32(26)
          w.bytes(obj.salt)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          major: 0,
          minor: 0
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.major = reader.uint32()
              break
            }
            case 2: {
              obj.minor = reader.uint32()
              break
            }
            case 3: {
              obj.salt = reader.bytes()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Hello>): Uint8Array {
    return encodeMessage(obj, Hello.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Hello>): Hello {
    return decodeMessage(buf, Hello.codec(), opts)
  }
}

export interface Sealed {
  boxes: SealedCommands[]
  refusals: BoxRefusal[]
}

export namespace Sealed {
  let _codec: Codec<Sealed>

  export const codec = (): Codec<Sealed> => {
    if (_codec == null) {
      _codec = message<Sealed>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (obj.boxes != null && obj.boxes.length > 0) {
          for (const value of obj.boxes) {
            w.uint32(10)
            SealedCommands.codec().encode(value, w)
          }
        }

        if (obj.refusals != null && obj.refusals.length > 0) {
          for (const value of obj.refusals) {
            w.uint32(18)
            BoxRefusal.codec().encode(value, w)
          }
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          boxes: [],
          refusals: []
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              if (opts.limits?.boxes != null && obj.boxes.length === opts.limits.boxes) {
                throw new MaxLengthError('Decode error - repeated field "boxes" had too many elements')
              }

              obj.boxes.push(SealedCommands.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.boxes$
              }))
              break
            }
            case 2: {
              if (opts.limits?.refusals != null && obj.refusals.length === opts.limits.refusals) {
                throw new MaxLengthError('Decode error - repeated field "refusals" had too many elements')
              }

              obj.refusals.push(BoxRefusal.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.refusals$
              }))
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Sealed>): Uint8Array {
    return encodeMessage(obj, Sealed.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Sealed>): Sealed {
    return decodeMessage(buf, Sealed.codec(), opts)
  }
}

export interface SealedCommands {
  namespace: string
  keyId: Uint8Array
  sequence: number
  sealed: Uint8Array
}

export namespace SealedCommands {
  let _codec: Codec<SealedCommands>

  export const codec = (): Codec<SealedCommands> => {
    if (_codec == null) {
      _codec = message<SealedCommands>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.namespace != null && obj.namespace !== '')) {
          w.uint32(10)
          w.string(obj.namespace)
        }

        if ((obj.keyId != null && obj.keyId.byteLength > 0)) {
          w.uint32(18)
          w.bytes(obj.keyId)
        }

        if ((obj.sequence != null && obj.sequence !== 0)) {
          w.uint32(24)
          w.uint64Number(obj.sequence)
        }

        if ((obj.sealed != null && obj.sealed.byteLength > 0)) {
          w.uint32(34)
          w.bytes(obj.sealed)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          namespace: '',
          keyId: noBytes,
          sequence: 0,
          sealed: noBytes
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.namespace = reader.string()
              break
            }
            case 2: {
              obj.keyId = reader.bytes()
              break
            }
            case 3: {
              obj.sequence = reader.uint64Number()
              break
            }
            case 4: {
              obj.sealed = reader.bytes()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<SealedCommands>): Uint8Array {
    return encodeMessage(obj, SealedCommands.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<SealedCommands>): SealedCommands {
    return decodeMessage(buf, SealedCommands.codec(), opts)
  }
}

export interface BoxRefusal {
  namespace: string
  keyId: Uint8Array
  sequence: number
  failure?: Failure
}

export namespace BoxRefusal {
  let _codec: Codec<BoxRefusal>

  export const codec = (): Codec<BoxRefusal> => {
    if (_codec == null) {
      _codec = message<BoxRefusal>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.namespace != null && obj.namespace !== '')) {
          w.uint32(10)
          w.string(obj.namespace)
        }

        if ((obj.keyId != null && obj.keyId.byteLength > 0)) {
          w.uint32(18)
          w.bytes(obj.keyId)
        }

        if ((obj.sequence != null && obj.sequence !== 0)) {
          w.uint32(24)
          w.uint64Number(obj.sequence)
        }

        if (obj.failure != null) {
          w.uint32(34)
          Failure.codec().encode(obj.failure, w)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          namespace: '',
          keyId: noBytes,
          sequence: 0
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.namespace = reader.string()
              break
            }
            case 2: {
              obj.keyId = reader.bytes()
              break
            }
            case 3: {
              obj.sequence = reader.uint64Number()
              break
            }
            case 4: {
              obj.failure = Failure.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.failure
              })
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<BoxRefusal>): Uint8Array {
    return encodeMessage(obj, BoxRefusal.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<BoxRefusal>): BoxRefusal {
    return decodeMessage(buf, BoxRefusal.codec(), opts)
  }
}

export interface Request {
  id: number
  namespace: string
  forwarded: boolean
  timeoutMs: number
  origin?: string
  clusterId?: Uint8Array
  relayed?: boolean
  movable?: boolean
  propose?: Propose
  proposeOnce?: Propose
  get?: Get
  scan?: Scan
  barrier?: Barrier
  members?: Members
  stats?: Stats
  changeMembers?: ChangeMembers
  transfer?: Transfer
  join?: Join
  exchangePeers?: ExchangePeers
  formation?: Formation
  removed?: Removed
  changePolicy?: ChangePolicy
  readPolicy?: ReadPolicy
  changes?: Changes
  keepAlive?: KeepAlive
  leaseStatus?: LeaseStatus
  listLeases?: ListLeases
  publish?: Publish
  listen?: Listen
  ready?: Ready
  leave?: Leave
  groupHealth?: GroupHealth
  operatorToken?: string
  accessToken?: string
  forPool?: boolean
  passTo?: string
  meet?: Meet
  readGroupFacts?: ReadGroupFacts
  leaderLoad?: LeaderLoad
  getMany?: GetMany
  readSnapshot?: ReadSnapshot
  knownCommands?: KnownCommands
  readMachineVersion?: ReadMachineVersion
  raiseMachineVersion?: MachineVersion
  readDigest?: ReadDigest
  verify?: Verify
  destroy?: Destroy
  deleted?: Deleted
  readDeletion?: ReadDeletion
  readQuota?: ReadQuota
  diskReport?: DiskReport
  compact?: Compact
  poolQuestion?: PoolQuestion
  safeToStop?: SafeToStop
  stopping?: Stopping
  memberClocks?: MemberClocks
  healthReport?: HealthReport
  introduce?: Introduce
  dialBack?: DialBack
  backupReport?: BackupReport
  backupPiece?: BackupPiece
  readKnownGroup?: ReadKnownGroup
  waitForItems?: WaitForItems
  readUnattended?: ReadUnattended
  listBacklogs?: ListBacklogs
  countTickets?: CountTickets
  updateWaits?: UpdateWaits
  pollWaits?: PollWaits
  findHosts?: FindHosts
  stopHosting?: StopHosting
  machineQuery?: MachineQuery
}

export namespace Request {
  let _codec: Codec<Request>

  export const codec = (): Codec<Request> => {
    if (_codec == null) {
      _codec = message<Request>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.id != null && obj.id !== 0)) {
          w.uint32(8)
          w.uint64Number(obj.id)
        }

        if ((obj.namespace != null && obj.namespace !== '')) {
          w.uint32(18)
          w.string(obj.namespace)
        }

        if ((obj.forwarded != null && obj.forwarded !== false)) {
          w.uint32(24)
          w.bool(obj.forwarded)
        }

        if ((obj.timeoutMs != null && obj.timeoutMs !== 0)) {
          w.uint32(32)
          w.uint32(obj.timeoutMs)
        }

        if (obj.origin != null) {
          w.uint32(42)
          w.string(obj.origin)
        }

        if (obj.clusterId != null) {
          w.uint32(50)
          w.bytes(obj.clusterId)
        }

        if (obj.relayed != null) {
          w.uint32(56)
          w.bool(obj.relayed)
        }

        if (obj.movable != null) {
          w.uint32(72)
          w.bool(obj.movable)
        }

        if (obj.propose != null) {
          w.uint32(82)
          Propose.codec().encode(obj.propose, w)
        }

        if (obj.proposeOnce != null) {
          w.uint32(1362)
          Propose.codec().encode(obj.proposeOnce, w)
        }

        if (obj.get != null) {
          w.uint32(90)
          Get.codec().encode(obj.get, w)
        }

        if (obj.scan != null) {
          w.uint32(98)
          Scan.codec().encode(obj.scan, w)
        }

        if (obj.barrier != null) {
          w.uint32(106)
          Barrier.codec().encode(obj.barrier, w)
        }

        if (obj.members != null) {
          w.uint32(114)
          Members.codec().encode(obj.members, w)
        }

        if (obj.stats != null) {
          w.uint32(122)
          Stats.codec().encode(obj.stats, w)
        }

        if (obj.changeMembers != null) {
          w.uint32(130)
          ChangeMembers.codec().encode(obj.changeMembers, w)
        }

        if (obj.transfer != null) {
          w.uint32(138)
          Transfer.codec().encode(obj.transfer, w)
        }

        if (obj.join != null) {
          w.uint32(146)
          Join.codec().encode(obj.join, w)
        }

        if (obj.exchangePeers != null) {
          w.uint32(154)
          ExchangePeers.codec().encode(obj.exchangePeers, w)
        }

        if (obj.formation != null) {
          w.uint32(162)
          Formation.codec().encode(obj.formation, w)
        }

        if (obj.removed != null) {
          w.uint32(170)
          Removed.codec().encode(obj.removed, w)
        }

        if (obj.changePolicy != null) {
          w.uint32(178)
          ChangePolicy.codec().encode(obj.changePolicy, w)
        }

        if (obj.readPolicy != null) {
          w.uint32(186)
          ReadPolicy.codec().encode(obj.readPolicy, w)
        }

        if (obj.changes != null) {
          w.uint32(194)
          Changes.codec().encode(obj.changes, w)
        }

        if (obj.keepAlive != null) {
          w.uint32(202)
          KeepAlive.codec().encode(obj.keepAlive, w)
        }

        if (obj.leaseStatus != null) {
          w.uint32(210)
          LeaseStatus.codec().encode(obj.leaseStatus, w)
        }

        if (obj.listLeases != null) {
          w.uint32(218)
          ListLeases.codec().encode(obj.listLeases, w)
        }

        if (obj.publish != null) {
          w.uint32(226)
          Publish.codec().encode(obj.publish, w)
        }

        if (obj.listen != null) {
          w.uint32(234)
          Listen.codec().encode(obj.listen, w)
        }

        if (obj.ready != null) {
          w.uint32(242)
          Ready.codec().encode(obj.ready, w)
        }

        if (obj.leave != null) {
          w.uint32(250)
          Leave.codec().encode(obj.leave, w)
        }

        if (obj.groupHealth != null) {
          w.uint32(258)
          GroupHealth.codec().encode(obj.groupHealth, w)
        }

        if (obj.operatorToken != null) {
          w.uint32(266)
          w.string(obj.operatorToken)
        }

        if (obj.accessToken != null) {
          w.uint32(66)
          w.string(obj.accessToken)
        }

        if (obj.forPool != null) {
          w.uint32(1040)
          w.bool(obj.forPool)
        }

        if (obj.passTo != null) {
          w.uint32(1050)
          w.string(obj.passTo)
        }

        if (obj.meet != null) {
          w.uint32(282)
          Meet.codec().encode(obj.meet, w)
        }

        if (obj.readGroupFacts != null) {
          w.uint32(306)
          ReadGroupFacts.codec().encode(obj.readGroupFacts, w)
        }

        if (obj.leaderLoad != null) {
          w.uint32(314)
          LeaderLoad.codec().encode(obj.leaderLoad, w)
        }

        if (obj.getMany != null) {
          w.uint32(322)
          GetMany.codec().encode(obj.getMany, w)
        }

        if (obj.readSnapshot != null) {
          w.uint32(362)
          ReadSnapshot.codec().encode(obj.readSnapshot, w)
        }

        if (obj.knownCommands != null) {
          w.uint32(370)
          KnownCommands.codec().encode(obj.knownCommands, w)
        }

        if (obj.readMachineVersion != null) {
          w.uint32(1522)
          ReadMachineVersion.codec().encode(obj.readMachineVersion, w)
        }

        if (obj.raiseMachineVersion != null) {
          w.uint32(1530)
          MachineVersion.codec().encode(obj.raiseMachineVersion, w)
        }

        if (obj.readDigest != null) {
          w.uint32(378)
          ReadDigest.codec().encode(obj.readDigest, w)
        }

        if (obj.verify != null) {
          w.uint32(386)
          Verify.codec().encode(obj.verify, w)
        }

        if (obj.destroy != null) {
          w.uint32(482)
          Destroy.codec().encode(obj.destroy, w)
        }

        if (obj.deleted != null) {
          w.uint32(490)
          Deleted.codec().encode(obj.deleted, w)
        }

        if (obj.readDeletion != null) {
          w.uint32(498)
          ReadDeletion.codec().encode(obj.readDeletion, w)
        }

        if (obj.readQuota != null) {
          w.uint32(394)
          ReadQuota.codec().encode(obj.readQuota, w)
        }

        if (obj.diskReport != null) {
          w.uint32(442)
          DiskReport.codec().encode(obj.diskReport, w)
        }

        if (obj.compact != null) {
          w.uint32(450)
          Compact.codec().encode(obj.compact, w)
        }

        if (obj.poolQuestion != null) {
          w.uint32(882)
          PoolQuestion.codec().encode(obj.poolQuestion, w)
        }

        if (obj.safeToStop != null) {
          w.uint32(890)
          SafeToStop.codec().encode(obj.safeToStop, w)
        }

        if (obj.stopping != null) {
          w.uint32(562)
          Stopping.codec().encode(obj.stopping, w)
        }

        if (obj.memberClocks != null) {
          w.uint32(458)
          MemberClocks.codec().encode(obj.memberClocks, w)
        }

        if (obj.healthReport != null) {
          w.uint32(602)
          HealthReport.codec().encode(obj.healthReport, w)
        }

        if (obj.introduce != null) {
          w.uint32(722)
          Introduce.codec().encode(obj.introduce, w)
        }

        if (obj.dialBack != null) {
          w.uint32(730)
          DialBack.codec().encode(obj.dialBack, w)
        }

        if (obj.backupReport != null) {
          w.uint32(1002)
          BackupReport.codec().encode(obj.backupReport, w)
        }

        if (obj.backupPiece != null) {
          w.uint32(922)
          BackupPiece.codec().encode(obj.backupPiece, w)
        }

        if (obj.readKnownGroup != null) {
          w.uint32(802)
          ReadKnownGroup.codec().encode(obj.readKnownGroup, w)
        }

        if (obj.waitForItems != null) {
          w.uint32(1122)
          WaitForItems.codec().encode(obj.waitForItems, w)
        }

        if (obj.readUnattended != null) {
          w.uint32(1130)
          ReadUnattended.codec().encode(obj.readUnattended, w)
        }

        if (obj.listBacklogs != null) {
          w.uint32(1138)
          ListBacklogs.codec().encode(obj.listBacklogs, w)
        }

        if (obj.countTickets != null) {
          w.uint32(1146)
          CountTickets.codec().encode(obj.countTickets, w)
        }

        if (obj.updateWaits != null) {
          w.uint32(1202)
          UpdateWaits.codec().encode(obj.updateWaits, w)
        }

        if (obj.pollWaits != null) {
          w.uint32(1210)
          PollWaits.codec().encode(obj.pollWaits, w)
        }

        if (obj.findHosts != null) {
          w.uint32(1282)
          FindHosts.codec().encode(obj.findHosts, w)
        }

        if (obj.stopHosting != null) {
          w.uint32(1290)
          StopHosting.codec().encode(obj.stopHosting, w)
        }

        if (obj.machineQuery != null) {
          w.uint32(1442)
          MachineQuery.codec().encode(obj.machineQuery, w)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          id: 0,
          namespace: '',
          forwarded: false,
          timeoutMs: 0
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.id = reader.uint64Number()
              break
            }
            case 2: {
              obj.namespace = reader.string()
              break
            }
            case 3: {
              obj.forwarded = reader.bool()
              break
            }
            case 4: {
              obj.timeoutMs = reader.uint32()
              break
            }
            case 5: {
              obj.origin = reader.string()
              break
            }
            case 6: {
              obj.clusterId = reader.bytes()
              break
            }
            case 7: {
              obj.relayed = reader.bool()
              break
            }
            case 9: {
              obj.movable = reader.bool()
              break
            }
            case 10: {
              obj.propose = Propose.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.propose
              })
              break
            }
            case 170: {
              obj.proposeOnce = Propose.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.proposeOnce
              })
              break
            }
            case 11: {
              obj.get = Get.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.get
              })
              break
            }
            case 12: {
              obj.scan = Scan.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.scan
              })
              break
            }
            case 13: {
              obj.barrier = Barrier.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.barrier
              })
              break
            }
            case 14: {
              obj.members = Members.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.members
              })
              break
            }
            case 15: {
              obj.stats = Stats.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.stats
              })
              break
            }
            case 16: {
              obj.changeMembers = ChangeMembers.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.changeMembers
              })
              break
            }
            case 17: {
              obj.transfer = Transfer.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.transfer
              })
              break
            }
            case 18: {
              obj.join = Join.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.join
              })
              break
            }
            case 19: {
              obj.exchangePeers = ExchangePeers.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.exchangePeers
              })
              break
            }
            case 20: {
              obj.formation = Formation.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.formation
              })
              break
            }
            case 21: {
              obj.removed = Removed.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.removed
              })
              break
            }
            case 22: {
              obj.changePolicy = ChangePolicy.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.changePolicy
              })
              break
            }
            case 23: {
              obj.readPolicy = ReadPolicy.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.readPolicy
              })
              break
            }
            case 24: {
              obj.changes = Changes.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.changes
              })
              break
            }
            case 25: {
              obj.keepAlive = KeepAlive.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.keepAlive
              })
              break
            }
            case 26: {
              obj.leaseStatus = LeaseStatus.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.leaseStatus
              })
              break
            }
            case 27: {
              obj.listLeases = ListLeases.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.listLeases
              })
              break
            }
            case 28: {
              obj.publish = Publish.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.publish
              })
              break
            }
            case 29: {
              obj.listen = Listen.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.listen
              })
              break
            }
            case 30: {
              obj.ready = Ready.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.ready
              })
              break
            }
            case 31: {
              obj.leave = Leave.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.leave
              })
              break
            }
            case 32: {
              obj.groupHealth = GroupHealth.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.groupHealth
              })
              break
            }
            case 33: {
              obj.operatorToken = reader.string()
              break
            }
            case 8: {
              obj.accessToken = reader.string()
              break
            }
            case 130: {
              obj.forPool = reader.bool()
              break
            }
            case 131: {
              obj.passTo = reader.string()
              break
            }
            case 35: {
              obj.meet = Meet.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.meet
              })
              break
            }
            case 38: {
              obj.readGroupFacts = ReadGroupFacts.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.readGroupFacts
              })
              break
            }
            case 39: {
              obj.leaderLoad = LeaderLoad.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.leaderLoad
              })
              break
            }
            case 40: {
              obj.getMany = GetMany.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.getMany
              })
              break
            }
            case 45: {
              obj.readSnapshot = ReadSnapshot.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.readSnapshot
              })
              break
            }
            case 46: {
              obj.knownCommands = KnownCommands.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.knownCommands
              })
              break
            }
            case 190: {
              obj.readMachineVersion = ReadMachineVersion.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.readMachineVersion
              })
              break
            }
            case 191: {
              obj.raiseMachineVersion = MachineVersion.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.raiseMachineVersion
              })
              break
            }
            case 47: {
              obj.readDigest = ReadDigest.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.readDigest
              })
              break
            }
            case 48: {
              obj.verify = Verify.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.verify
              })
              break
            }
            case 60: {
              obj.destroy = Destroy.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.destroy
              })
              break
            }
            case 61: {
              obj.deleted = Deleted.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.deleted
              })
              break
            }
            case 62: {
              obj.readDeletion = ReadDeletion.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.readDeletion
              })
              break
            }
            case 49: {
              obj.readQuota = ReadQuota.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.readQuota
              })
              break
            }
            case 55: {
              obj.diskReport = DiskReport.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.diskReport
              })
              break
            }
            case 56: {
              obj.compact = Compact.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.compact
              })
              break
            }
            case 110: {
              obj.poolQuestion = PoolQuestion.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.poolQuestion
              })
              break
            }
            case 111: {
              obj.safeToStop = SafeToStop.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.safeToStop
              })
              break
            }
            case 70: {
              obj.stopping = Stopping.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.stopping
              })
              break
            }
            case 57: {
              obj.memberClocks = MemberClocks.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.memberClocks
              })
              break
            }
            case 75: {
              obj.healthReport = HealthReport.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.healthReport
              })
              break
            }
            case 90: {
              obj.introduce = Introduce.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.introduce
              })
              break
            }
            case 91: {
              obj.dialBack = DialBack.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.dialBack
              })
              break
            }
            case 125: {
              obj.backupReport = BackupReport.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.backupReport
              })
              break
            }
            case 115: {
              obj.backupPiece = BackupPiece.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.backupPiece
              })
              break
            }
            case 100: {
              obj.readKnownGroup = ReadKnownGroup.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.readKnownGroup
              })
              break
            }
            case 140: {
              obj.waitForItems = WaitForItems.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.waitForItems
              })
              break
            }
            case 141: {
              obj.readUnattended = ReadUnattended.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.readUnattended
              })
              break
            }
            case 142: {
              obj.listBacklogs = ListBacklogs.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.listBacklogs
              })
              break
            }
            case 143: {
              obj.countTickets = CountTickets.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.countTickets
              })
              break
            }
            case 150: {
              obj.updateWaits = UpdateWaits.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.updateWaits
              })
              break
            }
            case 151: {
              obj.pollWaits = PollWaits.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.pollWaits
              })
              break
            }
            case 160: {
              obj.findHosts = FindHosts.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.findHosts
              })
              break
            }
            case 161: {
              obj.stopHosting = StopHosting.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.stopHosting
              })
              break
            }
            case 180: {
              obj.machineQuery = MachineQuery.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.machineQuery
              })
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Request>): Uint8Array {
    return encodeMessage(obj, Request.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Request>): Request {
    return decodeMessage(buf, Request.codec(), opts)
  }
}

export interface Response {
  id: number
  failure?: Failure
  leader?: string
  proposed?: Proposed
  got?: Got
  rowList?: RowList
  index?: Index
  memberList?: MemberList
  stats?: StatsJson
  joined?: Joined
  peerList?: PeerList
  formation?: Formation
  policy?: PolicyText
  changeList?: ChangeList
  leaseList?: LeaseList
  leaseState?: LeaseState
  published?: Published
  messageList?: TopicMessageList
  readiness?: Readiness
  groupHealth?: GroupHealth
  met?: Met
  groupFacts?: GroupFacts
  leaderLoad?: LeaderLoad
  gotMany?: GotMany
  introduction?: Introduction
  knownGroup?: KnownGroup
  snapshotPart?: SnapshotPart
  stateDigest?: StateDigest
  machineVersion?: MachineVersion
  verified?: Verified
  deleted?: Deleted
  quotaState?: QuotaState
  compaction?: CompactionState
  outstanding?: Outstanding
  healthReport?: HealthReport
  backupReport?: BackupReport
  memberClocks?: MemberClocks
  itemsAwaited?: ItemsAwaited
  unattended?: Unattended
  backlogList?: BacklogList
  ticketCount?: TicketCount
  waitAnswers?: WaitAnswers
  hosts?: Hosts
  machineAnswer?: MachineAnswer
}

export namespace Response {
  let _codec: Codec<Response>

  export const codec = (): Codec<Response> => {
    if (_codec == null) {
      _codec = message<Response>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.id != null && obj.id !== 0)) {
          w.uint32(8)
          w.uint64Number(obj.id)
        }

        if (obj.failure != null) {
          w.uint32(18)
          Failure.codec().encode(obj.failure, w)
        }

        if (obj.leader != null) {
          w.uint32(26)
          w.string(obj.leader)
        }

        if (obj.proposed != null) {
          w.uint32(82)
          Proposed.codec().encode(obj.proposed, w)
        }

        if (obj.got != null) {
          w.uint32(90)
          Got.codec().encode(obj.got, w)
        }

        if (obj.rowList != null) {
          w.uint32(98)
          RowList.codec().encode(obj.rowList, w)
        }

        if (obj.index != null) {
          w.uint32(106)
          Index.codec().encode(obj.index, w)
        }

        if (obj.memberList != null) {
          w.uint32(114)
          MemberList.codec().encode(obj.memberList, w)
        }

        if (obj.stats != null) {
          w.uint32(122)
          StatsJson.codec().encode(obj.stats, w)
        }

        if (obj.joined != null) {
          w.uint32(130)
          Joined.codec().encode(obj.joined, w)
        }

        if (obj.peerList != null) {
          w.uint32(138)
          PeerList.codec().encode(obj.peerList, w)
        }

        if (obj.formation != null) {
          w.uint32(146)
          Formation.codec().encode(obj.formation, w)
        }

        if (obj.policy != null) {
          w.uint32(154)
          PolicyText.codec().encode(obj.policy, w)
        }

        if (obj.changeList != null) {
          w.uint32(162)
          ChangeList.codec().encode(obj.changeList, w)
        }

        if (obj.leaseList != null) {
          w.uint32(170)
          LeaseList.codec().encode(obj.leaseList, w)
        }

        if (obj.leaseState != null) {
          w.uint32(178)
          LeaseState.codec().encode(obj.leaseState, w)
        }

        if (obj.published != null) {
          w.uint32(186)
          Published.codec().encode(obj.published, w)
        }

        if (obj.messageList != null) {
          w.uint32(194)
          TopicMessageList.codec().encode(obj.messageList, w)
        }

        if (obj.readiness != null) {
          w.uint32(202)
          Readiness.codec().encode(obj.readiness, w)
        }

        if (obj.groupHealth != null) {
          w.uint32(210)
          GroupHealth.codec().encode(obj.groupHealth, w)
        }

        if (obj.met != null) {
          w.uint32(242)
          Met.codec().encode(obj.met, w)
        }

        if (obj.groupFacts != null) {
          w.uint32(266)
          GroupFacts.codec().encode(obj.groupFacts, w)
        }

        if (obj.leaderLoad != null) {
          w.uint32(274)
          LeaderLoad.codec().encode(obj.leaderLoad, w)
        }

        if (obj.gotMany != null) {
          w.uint32(282)
          GotMany.codec().encode(obj.gotMany, w)
        }

        if (obj.introduction != null) {
          w.uint32(722)
          Introduction.codec().encode(obj.introduction, w)
        }

        if (obj.knownGroup != null) {
          w.uint32(802)
          KnownGroup.codec().encode(obj.knownGroup, w)
        }

        if (obj.snapshotPart != null) {
          w.uint32(362)
          SnapshotPart.codec().encode(obj.snapshotPart, w)
        }

        if (obj.stateDigest != null) {
          w.uint32(378)
          StateDigest.codec().encode(obj.stateDigest, w)
        }

        if (obj.machineVersion != null) {
          w.uint32(1522)
          MachineVersion.codec().encode(obj.machineVersion, w)
        }

        if (obj.verified != null) {
          w.uint32(386)
          Verified.codec().encode(obj.verified, w)
        }

        if (obj.deleted != null) {
          w.uint32(490)
          Deleted.codec().encode(obj.deleted, w)
        }

        if (obj.quotaState != null) {
          w.uint32(394)
          QuotaState.codec().encode(obj.quotaState, w)
        }

        if (obj.compaction != null) {
          w.uint32(450)
          CompactionState.codec().encode(obj.compaction, w)
        }

        if (obj.outstanding != null) {
          w.uint32(882)
          Outstanding.codec().encode(obj.outstanding, w)
        }

        if (obj.healthReport != null) {
          w.uint32(602)
          HealthReport.codec().encode(obj.healthReport, w)
        }

        if (obj.backupReport != null) {
          w.uint32(1002)
          BackupReport.codec().encode(obj.backupReport, w)
        }

        if (obj.memberClocks != null) {
          w.uint32(458)
          MemberClocks.codec().encode(obj.memberClocks, w)
        }

        if (obj.itemsAwaited != null) {
          w.uint32(1122)
          ItemsAwaited.codec().encode(obj.itemsAwaited, w)
        }

        if (obj.unattended != null) {
          w.uint32(1130)
          Unattended.codec().encode(obj.unattended, w)
        }

        if (obj.backlogList != null) {
          w.uint32(1138)
          BacklogList.codec().encode(obj.backlogList, w)
        }

        if (obj.ticketCount != null) {
          w.uint32(1146)
          TicketCount.codec().encode(obj.ticketCount, w)
        }

        if (obj.waitAnswers != null) {
          w.uint32(1202)
          WaitAnswers.codec().encode(obj.waitAnswers, w)
        }

        if (obj.hosts != null) {
          w.uint32(1282)
          Hosts.codec().encode(obj.hosts, w)
        }

        if (obj.machineAnswer != null) {
          w.uint32(1442)
          MachineAnswer.codec().encode(obj.machineAnswer, w)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          id: 0
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.id = reader.uint64Number()
              break
            }
            case 2: {
              obj.failure = Failure.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.failure
              })
              break
            }
            case 3: {
              obj.leader = reader.string()
              break
            }
            case 10: {
              obj.proposed = Proposed.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.proposed
              })
              break
            }
            case 11: {
              obj.got = Got.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.got
              })
              break
            }
            case 12: {
              obj.rowList = RowList.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.rowList
              })
              break
            }
            case 13: {
              obj.index = Index.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.index
              })
              break
            }
            case 14: {
              obj.memberList = MemberList.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.memberList
              })
              break
            }
            case 15: {
              obj.stats = StatsJson.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.stats
              })
              break
            }
            case 16: {
              obj.joined = Joined.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.joined
              })
              break
            }
            case 17: {
              obj.peerList = PeerList.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.peerList
              })
              break
            }
            case 18: {
              obj.formation = Formation.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.formation
              })
              break
            }
            case 19: {
              obj.policy = PolicyText.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.policy
              })
              break
            }
            case 20: {
              obj.changeList = ChangeList.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.changeList
              })
              break
            }
            case 21: {
              obj.leaseList = LeaseList.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.leaseList
              })
              break
            }
            case 22: {
              obj.leaseState = LeaseState.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.leaseState
              })
              break
            }
            case 23: {
              obj.published = Published.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.published
              })
              break
            }
            case 24: {
              obj.messageList = TopicMessageList.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.messageList
              })
              break
            }
            case 25: {
              obj.readiness = Readiness.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.readiness
              })
              break
            }
            case 26: {
              obj.groupHealth = GroupHealth.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.groupHealth
              })
              break
            }
            case 30: {
              obj.met = Met.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.met
              })
              break
            }
            case 33: {
              obj.groupFacts = GroupFacts.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.groupFacts
              })
              break
            }
            case 34: {
              obj.leaderLoad = LeaderLoad.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.leaderLoad
              })
              break
            }
            case 35: {
              obj.gotMany = GotMany.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.gotMany
              })
              break
            }
            case 90: {
              obj.introduction = Introduction.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.introduction
              })
              break
            }
            case 100: {
              obj.knownGroup = KnownGroup.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.knownGroup
              })
              break
            }
            case 45: {
              obj.snapshotPart = SnapshotPart.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.snapshotPart
              })
              break
            }
            case 47: {
              obj.stateDigest = StateDigest.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.stateDigest
              })
              break
            }
            case 190: {
              obj.machineVersion = MachineVersion.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.machineVersion
              })
              break
            }
            case 48: {
              obj.verified = Verified.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.verified
              })
              break
            }
            case 61: {
              obj.deleted = Deleted.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.deleted
              })
              break
            }
            case 49: {
              obj.quotaState = QuotaState.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.quotaState
              })
              break
            }
            case 56: {
              obj.compaction = CompactionState.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.compaction
              })
              break
            }
            case 110: {
              obj.outstanding = Outstanding.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.outstanding
              })
              break
            }
            case 75: {
              obj.healthReport = HealthReport.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.healthReport
              })
              break
            }
            case 125: {
              obj.backupReport = BackupReport.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.backupReport
              })
              break
            }
            case 57: {
              obj.memberClocks = MemberClocks.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.memberClocks
              })
              break
            }
            case 140: {
              obj.itemsAwaited = ItemsAwaited.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.itemsAwaited
              })
              break
            }
            case 141: {
              obj.unattended = Unattended.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.unattended
              })
              break
            }
            case 142: {
              obj.backlogList = BacklogList.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.backlogList
              })
              break
            }
            case 143: {
              obj.ticketCount = TicketCount.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.ticketCount
              })
              break
            }
            case 150: {
              obj.waitAnswers = WaitAnswers.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.waitAnswers
              })
              break
            }
            case 160: {
              obj.hosts = Hosts.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.hosts
              })
              break
            }
            case 180: {
              obj.machineAnswer = MachineAnswer.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.machineAnswer
              })
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Response>): Uint8Array {
    return encodeMessage(obj, Response.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Response>): Response {
    return decodeMessage(buf, Response.codec(), opts)
  }
}

export interface Failure {
  name: string
  message: string
  leader?: string
  missing?: string
  isBlank?: boolean
  hint?: string
  reason?: string
}

export namespace Failure {
  let _codec: Codec<Failure>

  export const codec = (): Codec<Failure> => {
    if (_codec == null) {
      _codec = message<Failure>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.name != null && obj.name !== '')) {
          w.uint32(10)
          w.string(obj.name)
        }

        if ((obj.message != null && obj.message !== '')) {
          w.uint32(18)
          w.string(obj.message)
        }

        if (obj.leader != null) {
          w.uint32(26)
          w.string(obj.leader)
        }

        if (obj.missing != null) {
          w.uint32(34)
          w.string(obj.missing)
        }

        if (obj.isBlank != null) {
          w.uint32(48)
          w.bool(obj.isBlank)
        }

        if (obj.hint != null) {
          w.uint32(58)
          w.string(obj.hint)
        }

        if (obj.reason != null) {
          w.uint32(66)
          w.string(obj.reason)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          name: '',
          message: ''
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.name = reader.string()
              break
            }
            case 2: {
              obj.message = reader.string()
              break
            }
            case 3: {
              obj.leader = reader.string()
              break
            }
            case 4: {
              obj.missing = reader.string()
              break
            }
            case 6: {
              obj.isBlank = reader.bool()
              break
            }
            case 7: {
              obj.hint = reader.string()
              break
            }
            case 8: {
              obj.reason = reader.string()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Failure>): Uint8Array {
    return encodeMessage(obj, Failure.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Failure>): Failure {
    return decodeMessage(buf, Failure.codec(), opts)
  }
}

export enum Consistency {
  LINEARIZABLE = 'LINEARIZABLE',
  LEASE = 'LEASE',
  STALE = 'STALE',
  BOUNDED = 'BOUNDED'
}

enum __ConsistencyValues {
  LINEARIZABLE = 0,
  LEASE = 1,
  STALE = 2,
  BOUNDED = 3
}

export namespace Consistency {
  let _codec
  export const codec = (): Codec<Consistency> => {
    return _codec ??= enumeration<Consistency>(__ConsistencyValues)
  }
}

export interface Propose {
  command: Uint8Array
  kv: boolean
  claims?: LeaseClaims
  absorbedRevision?: number
  once?: WriteId
  needsVersion?: number
  round?: number
}

export namespace Propose {
  let _codec: Codec<Propose>

  export const codec = (): Codec<Propose> => {
    if (_codec == null) {
      _codec = message<Propose>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.command != null && obj.command.byteLength > 0)) {
          w.uint32(10)
          w.bytes(obj.command)
        }

        if ((obj.kv != null && obj.kv !== false)) {
          w.uint32(16)
          w.bool(obj.kv)
        }

        if (obj.claims != null) {
          w.uint32(26)
          LeaseClaims.codec().encode(obj.claims, w)
        }

        if (obj.absorbedRevision != null) {
          w.uint32(32)
          w.uint64Number(obj.absorbedRevision)
        }

        if (obj.once != null) {
          w.uint32(42)
          WriteId.codec().encode(obj.once, w)
        }

        if (obj.needsVersion != null) {
          w.uint32(48)
          w.uint32(obj.needsVersion)
        }

        if (obj.round != null) {
          w.uint32(56)
          w.uint32(obj.round)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          command: noBytes,
          kv: false
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.command = reader.bytes()
              break
            }
            case 2: {
              obj.kv = reader.bool()
              break
            }
            case 3: {
              obj.claims = LeaseClaims.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.claims
              })
              break
            }
            case 4: {
              obj.absorbedRevision = reader.uint64Number()
              break
            }
            case 5: {
              obj.once = WriteId.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.once
              })
              break
            }
            case 6: {
              obj.needsVersion = reader.uint32()
              break
            }
            case 7: {
              obj.round = reader.uint32()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Propose>): Uint8Array {
    return encodeMessage(obj, Propose.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Propose>): Propose {
    return decodeMessage(buf, Propose.codec(), opts)
  }
}

export interface WriteId {
  id: string
  after: number
  leftOut: Refused[]
  caller?: string
}

export namespace WriteId {
  let _codec: Codec<WriteId>

  export const codec = (): Codec<WriteId> => {
    if (_codec == null) {
      _codec = message<WriteId>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.id != null && obj.id !== '')) {
          w.uint32(10)
          w.string(obj.id)
        }

        if ((obj.after != null && obj.after !== 0)) {
          w.uint32(16)
          w.uint64Number(obj.after)
        }

        if (obj.leftOut != null && obj.leftOut.length > 0) {
          for (const value of obj.leftOut) {
            w.uint32(26)
            Refused.codec().encode(value, w)
          }
        }

        if (obj.caller != null) {
          w.uint32(34)
          w.string(obj.caller)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          id: '',
          after: 0,
          leftOut: []
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.id = reader.string()
              break
            }
            case 2: {
              obj.after = reader.uint64Number()
              break
            }
            case 3: {
              if (opts.limits?.leftOut != null && obj.leftOut.length === opts.limits.leftOut) {
                throw new MaxLengthError('Decode error - repeated field "leftOut" had too many elements')
              }

              obj.leftOut.push(Refused.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.leftOut$
              }))
              break
            }
            case 4: {
              obj.caller = reader.string()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<WriteId>): Uint8Array {
    return encodeMessage(obj, WriteId.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<WriteId>): WriteId {
    return decodeMessage(buf, WriteId.codec(), opts)
  }
}

export interface LeaseClaims {
  list: LeaseClaim[]
}

export namespace LeaseClaims {
  let _codec: Codec<LeaseClaims>

  export const codec = (): Codec<LeaseClaims> => {
    if (_codec == null) {
      _codec = message<LeaseClaims>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (obj.list != null && obj.list.length > 0) {
          for (const value of obj.list) {
            w.uint32(10)
            LeaseClaim.codec().encode(value, w)
          }
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          list: []
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              if (opts.limits?.list != null && obj.list.length === opts.limits.list) {
                throw new MaxLengthError('Decode error - repeated field "list" had too many elements')
              }

              obj.list.push(LeaseClaim.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.list$
              }))
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<LeaseClaims>): Uint8Array {
    return encodeMessage(obj, LeaseClaims.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<LeaseClaims>): LeaseClaims {
    return decodeMessage(buf, LeaseClaims.codec(), opts)
  }
}

export interface LeaseClaim {
  id: number
  claim: string
}

export namespace LeaseClaim {
  let _codec: Codec<LeaseClaim>

  export const codec = (): Codec<LeaseClaim> => {
    if (_codec == null) {
      _codec = message<LeaseClaim>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.id != null && obj.id !== 0)) {
          w.uint32(8)
          w.uint64Number(obj.id)
        }

        if ((obj.claim != null && obj.claim !== '')) {
          w.uint32(18)
          w.string(obj.claim)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          id: 0,
          claim: ''
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.id = reader.uint64Number()
              break
            }
            case 2: {
              obj.claim = reader.string()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<LeaseClaim>): Uint8Array {
    return encodeMessage(obj, LeaseClaim.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<LeaseClaim>): LeaseClaim {
    return decodeMessage(buf, LeaseClaim.codec(), opts)
  }
}

export interface Proposed {
  index: number
  result: Uint8Array
  refused: Refused[]
  isRecorded?: boolean
}

export namespace Proposed {
  let _codec: Codec<Proposed>

  export const codec = (): Codec<Proposed> => {
    if (_codec == null) {
      _codec = message<Proposed>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.index != null && obj.index !== 0)) {
          w.uint32(8)
          w.uint64Number(obj.index)
        }

        if ((obj.result != null && obj.result.byteLength > 0)) {
          w.uint32(18)
          w.bytes(obj.result)
        }

        if (obj.refused != null && obj.refused.length > 0) {
          for (const value of obj.refused) {
            w.uint32(26)
            Refused.codec().encode(value, w)
          }
        }

        if (obj.isRecorded != null) {
          w.uint32(32)
          w.bool(obj.isRecorded)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          index: 0,
          result: noBytes,
          refused: []
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.index = reader.uint64Number()
              break
            }
            case 2: {
              obj.result = reader.bytes()
              break
            }
            case 3: {
              if (opts.limits?.refused != null && obj.refused.length === opts.limits.refused) {
                throw new MaxLengthError('Decode error - repeated field "refused" had too many elements')
              }

              obj.refused.push(Refused.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.refused$
              }))
              break
            }
            case 4: {
              obj.isRecorded = reader.bool()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Proposed>): Uint8Array {
    return encodeMessage(obj, Proposed.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Proposed>): Proposed {
    return decodeMessage(buf, Proposed.codec(), opts)
  }
}

export interface Refused {
  position: number
  failure?: Failure
}

export namespace Refused {
  let _codec: Codec<Refused>

  export const codec = (): Codec<Refused> => {
    if (_codec == null) {
      _codec = message<Refused>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.position != null && obj.position !== 0)) {
          w.uint32(8)
          w.uint32(obj.position)
        }

        if (obj.failure != null) {
          w.uint32(18)
          Failure.codec().encode(obj.failure, w)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          position: 0
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.position = reader.uint32()
              break
            }
            case 2: {
              obj.failure = Failure.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.failure
              })
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Refused>): Uint8Array {
    return encodeMessage(obj, Refused.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Refused>): Refused {
    return decodeMessage(buf, Refused.codec(), opts)
  }
}

export interface ReadQuota {
  consistency: Consistency
  maxAgeMs?: number
}

export namespace ReadQuota {
  let _codec: Codec<ReadQuota>

  export const codec = (): Codec<ReadQuota> => {
    if (_codec == null) {
      _codec = message<ReadQuota>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (obj.consistency != null && __ConsistencyValues[obj.consistency] !== 0) {
          w.uint32(8)
          Consistency.codec().encode(obj.consistency, w)
        }

        if (obj.maxAgeMs != null) {
          w.uint32(16)
          w.uint32(obj.maxAgeMs)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          consistency: Consistency.LINEARIZABLE
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.consistency = Consistency.codec().decode(reader)
              break
            }
            case 2: {
              obj.maxAgeMs = reader.uint32()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<ReadQuota>): Uint8Array {
    return encodeMessage(obj, ReadQuota.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<ReadQuota>): ReadQuota {
    return decodeMessage(buf, ReadQuota.codec(), opts)
  }
}

export interface MachineQuery {
  data: Uint8Array
  consistency: Consistency
  maxAgeMs?: number
}

export namespace MachineQuery {
  let _codec: Codec<MachineQuery>

  export const codec = (): Codec<MachineQuery> => {
    if (_codec == null) {
      _codec = message<MachineQuery>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.data != null && obj.data.byteLength > 0)) {
          w.uint32(10)
          w.bytes(obj.data)
        }

        if (obj.consistency != null && __ConsistencyValues[obj.consistency] !== 0) {
          w.uint32(16)
          Consistency.codec().encode(obj.consistency, w)
        }

        if (obj.maxAgeMs != null) {
          w.uint32(24)
          w.uint32(obj.maxAgeMs)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          data: noBytes,
          consistency: Consistency.LINEARIZABLE
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.data = reader.bytes()
              break
            }
            case 2: {
              obj.consistency = Consistency.codec().decode(reader)
              break
            }
            case 3: {
              obj.maxAgeMs = reader.uint32()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<MachineQuery>): Uint8Array {
    return encodeMessage(obj, MachineQuery.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<MachineQuery>): MachineQuery {
    return decodeMessage(buf, MachineQuery.codec(), opts)
  }
}

export interface MachineAnswer {
  result: Uint8Array
  index: number
}

export namespace MachineAnswer {
  let _codec: Codec<MachineAnswer>

  export const codec = (): Codec<MachineAnswer> => {
    if (_codec == null) {
      _codec = message<MachineAnswer>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.result != null && obj.result.byteLength > 0)) {
          w.uint32(10)
          w.bytes(obj.result)
        }

        if ((obj.index != null && obj.index !== 0)) {
          w.uint32(16)
          w.uint64Number(obj.index)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          result: noBytes,
          index: 0
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.result = reader.bytes()
              break
            }
            case 2: {
              obj.index = reader.uint64Number()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<MachineAnswer>): Uint8Array {
    return encodeMessage(obj, MachineAnswer.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<MachineAnswer>): MachineAnswer {
    return decodeMessage(buf, MachineAnswer.codec(), opts)
  }
}

export interface QuotaAmounts {
  bytes?: number
  keys?: number
}

export namespace QuotaAmounts {
  let _codec: Codec<QuotaAmounts>

  export const codec = (): Codec<QuotaAmounts> => {
    if (_codec == null) {
      _codec = message<QuotaAmounts>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (obj.bytes != null) {
          w.uint32(8)
          w.uint64Number(obj.bytes)
        }

        if (obj.keys != null) {
          w.uint32(16)
          w.uint64Number(obj.keys)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {}

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.bytes = reader.uint64Number()
              break
            }
            case 2: {
              obj.keys = reader.uint64Number()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<QuotaAmounts>): Uint8Array {
    return encodeMessage(obj, QuotaAmounts.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<QuotaAmounts>): QuotaAmounts {
    return decodeMessage(buf, QuotaAmounts.codec(), opts)
  }
}

export interface QuotaState {
  limits?: QuotaAmounts
  usage?: QuotaAmounts
  counting: boolean
  freshness?: Freshness
}

export namespace QuotaState {
  let _codec: Codec<QuotaState>

  export const codec = (): Codec<QuotaState> => {
    if (_codec == null) {
      _codec = message<QuotaState>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (obj.limits != null) {
          w.uint32(10)
          QuotaAmounts.codec().encode(obj.limits, w)
        }

        if (obj.usage != null) {
          w.uint32(18)
          QuotaAmounts.codec().encode(obj.usage, w)
        }

        if ((obj.counting != null && obj.counting !== false)) {
          w.uint32(24)
          w.bool(obj.counting)
        }

        if (obj.freshness != null) {
          w.uint32(34)
          Freshness.codec().encode(obj.freshness, w)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          counting: false
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.limits = QuotaAmounts.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.limits
              })
              break
            }
            case 2: {
              obj.usage = QuotaAmounts.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.usage
              })
              break
            }
            case 3: {
              obj.counting = reader.bool()
              break
            }
            case 4: {
              obj.freshness = Freshness.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.freshness
              })
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<QuotaState>): Uint8Array {
    return encodeMessage(obj, QuotaState.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<QuotaState>): QuotaState {
    return decodeMessage(buf, QuotaState.codec(), opts)
  }
}

export interface Get {
  key: Uint8Array
  consistency: Consistency
  maxAgeMs?: number
}

export namespace Get {
  let _codec: Codec<Get>

  export const codec = (): Codec<Get> => {
    if (_codec == null) {
      _codec = message<Get>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.key != null && obj.key.byteLength > 0)) {
          w.uint32(10)
          w.bytes(obj.key)
        }

        if (obj.consistency != null && __ConsistencyValues[obj.consistency] !== 0) {
          w.uint32(16)
          Consistency.codec().encode(obj.consistency, w)
        }

        if (obj.maxAgeMs != null) {
          w.uint32(24)
          w.uint32(obj.maxAgeMs)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          key: noBytes,
          consistency: Consistency.LINEARIZABLE
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.key = reader.bytes()
              break
            }
            case 2: {
              obj.consistency = Consistency.codec().decode(reader)
              break
            }
            case 3: {
              obj.maxAgeMs = reader.uint32()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Get>): Uint8Array {
    return encodeMessage(obj, Get.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Get>): Get {
    return decodeMessage(buf, Get.codec(), opts)
  }
}

export interface Got {
  found: boolean
  value: Uint8Array
  facts?: RowFacts
  freshness?: Freshness
}

export namespace Got {
  let _codec: Codec<Got>

  export const codec = (): Codec<Got> => {
    if (_codec == null) {
      _codec = message<Got>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.found != null && obj.found !== false)) {
          w.uint32(8)
          w.bool(obj.found)
        }

        if ((obj.value != null && obj.value.byteLength > 0)) {
          w.uint32(18)
          w.bytes(obj.value)
        }

        if (obj.facts != null) {
          w.uint32(26)
          RowFacts.codec().encode(obj.facts, w)
        }

        if (obj.freshness != null) {
          w.uint32(34)
          Freshness.codec().encode(obj.freshness, w)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          found: false,
          value: noBytes
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.found = reader.bool()
              break
            }
            case 2: {
              obj.value = reader.bytes()
              break
            }
            case 3: {
              obj.facts = RowFacts.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.facts
              })
              break
            }
            case 4: {
              obj.freshness = Freshness.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.freshness
              })
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Got>): Uint8Array {
    return encodeMessage(obj, Got.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Got>): Got {
    return decodeMessage(buf, Got.codec(), opts)
  }
}

export interface GetMany {
  keys: Uint8Array[]
  consistency: Consistency
  maxAgeMs?: number
}

export namespace GetMany {
  let _codec: Codec<GetMany>

  export const codec = (): Codec<GetMany> => {
    if (_codec == null) {
      _codec = message<GetMany>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (obj.keys != null && obj.keys.length > 0) {
          for (const value of obj.keys) {
            w.uint32(10)
            w.bytes(value)
          }
        }

        if (obj.consistency != null && __ConsistencyValues[obj.consistency] !== 0) {
          w.uint32(16)
          Consistency.codec().encode(obj.consistency, w)
        }

        if (obj.maxAgeMs != null) {
          w.uint32(24)
          w.uint32(obj.maxAgeMs)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          keys: [],
          consistency: Consistency.LINEARIZABLE
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              if (opts.limits?.keys != null && obj.keys.length === opts.limits.keys) {
                throw new MaxLengthError('Decode error - repeated field "keys" had too many elements')
              }

              obj.keys.push(reader.bytes())
              break
            }
            case 2: {
              obj.consistency = Consistency.codec().decode(reader)
              break
            }
            case 3: {
              obj.maxAgeMs = reader.uint32()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<GetMany>): Uint8Array {
    return encodeMessage(obj, GetMany.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<GetMany>): GetMany {
    return decodeMessage(buf, GetMany.codec(), opts)
  }
}

export interface GotMany {
  values: Got[]
  freshness?: Freshness
  refused: Refused[]
}

export namespace GotMany {
  let _codec: Codec<GotMany>

  export const codec = (): Codec<GotMany> => {
    if (_codec == null) {
      _codec = message<GotMany>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (obj.values != null && obj.values.length > 0) {
          for (const value of obj.values) {
            w.uint32(10)
            Got.codec().encode(value, w)
          }
        }

        if (obj.freshness != null) {
          w.uint32(18)
          Freshness.codec().encode(obj.freshness, w)
        }

        if (obj.refused != null && obj.refused.length > 0) {
          for (const value of obj.refused) {
            w.uint32(26)
            Refused.codec().encode(value, w)
          }
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          values: [],
          refused: []
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              if (opts.limits?.values != null && obj.values.length === opts.limits.values) {
                throw new MaxLengthError('Decode error - repeated field "values" had too many elements')
              }

              obj.values.push(Got.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.values$
              }))
              break
            }
            case 2: {
              obj.freshness = Freshness.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.freshness
              })
              break
            }
            case 3: {
              if (opts.limits?.refused != null && obj.refused.length === opts.limits.refused) {
                throw new MaxLengthError('Decode error - repeated field "refused" had too many elements')
              }

              obj.refused.push(Refused.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.refused$
              }))
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<GotMany>): Uint8Array {
    return encodeMessage(obj, GotMany.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<GotMany>): GotMany {
    return decodeMessage(buf, GotMany.codec(), opts)
  }
}

export interface RowFacts {
  createRevision: number
  modRevision: number
  version: number
  lease: number
  modTime?: number
  ttlMs?: number
}

export namespace RowFacts {
  let _codec: Codec<RowFacts>

  export const codec = (): Codec<RowFacts> => {
    if (_codec == null) {
      _codec = message<RowFacts>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.createRevision != null && obj.createRevision !== 0)) {
          w.uint32(8)
          w.uint64Number(obj.createRevision)
        }

        if ((obj.modRevision != null && obj.modRevision !== 0)) {
          w.uint32(16)
          w.uint64Number(obj.modRevision)
        }

        if ((obj.version != null && obj.version !== 0)) {
          w.uint32(24)
          w.uint64Number(obj.version)
        }

        if ((obj.lease != null && obj.lease !== 0)) {
          w.uint32(32)
          w.uint64Number(obj.lease)
        }

        if (obj.modTime != null) {
          w.uint32(40)
          w.uint64Number(obj.modTime)
        }

        if (obj.ttlMs != null) {
          w.uint32(48)
          w.uint64Number(obj.ttlMs)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          createRevision: 0,
          modRevision: 0,
          version: 0,
          lease: 0
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.createRevision = reader.uint64Number()
              break
            }
            case 2: {
              obj.modRevision = reader.uint64Number()
              break
            }
            case 3: {
              obj.version = reader.uint64Number()
              break
            }
            case 4: {
              obj.lease = reader.uint64Number()
              break
            }
            case 5: {
              obj.modTime = reader.uint64Number()
              break
            }
            case 6: {
              obj.ttlMs = reader.uint64Number()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<RowFacts>): Uint8Array {
    return encodeMessage(obj, RowFacts.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<RowFacts>): RowFacts {
    return decodeMessage(buf, RowFacts.codec(), opts)
  }
}

export interface Freshness {
  revision: number
  ageMs?: number
  index?: number
}

export namespace Freshness {
  let _codec: Codec<Freshness>

  export const codec = (): Codec<Freshness> => {
    if (_codec == null) {
      _codec = message<Freshness>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.revision != null && obj.revision !== 0)) {
          w.uint32(8)
          w.uint64Number(obj.revision)
        }

        if (obj.ageMs != null) {
          w.uint32(16)
          w.uint32(obj.ageMs)
        }

        if (obj.index != null) {
          w.uint32(24)
          w.uint64Number(obj.index)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          revision: 0
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.revision = reader.uint64Number()
              break
            }
            case 2: {
              obj.ageMs = reader.uint32()
              break
            }
            case 3: {
              obj.index = reader.uint64Number()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Freshness>): Uint8Array {
    return encodeMessage(obj, Freshness.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Freshness>): Freshness {
    return decodeMessage(buf, Freshness.codec(), opts)
  }
}

export interface Row {
  key: Uint8Array
  value: Uint8Array
  facts?: RowFacts
}

export namespace Row {
  let _codec: Codec<Row>

  export const codec = (): Codec<Row> => {
    if (_codec == null) {
      _codec = message<Row>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.key != null && obj.key.byteLength > 0)) {
          w.uint32(10)
          w.bytes(obj.key)
        }

        if ((obj.value != null && obj.value.byteLength > 0)) {
          w.uint32(18)
          w.bytes(obj.value)
        }

        if (obj.facts != null) {
          w.uint32(26)
          RowFacts.codec().encode(obj.facts, w)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          key: noBytes,
          value: noBytes
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.key = reader.bytes()
              break
            }
            case 2: {
              obj.value = reader.bytes()
              break
            }
            case 3: {
              obj.facts = RowFacts.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.facts
              })
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Row>): Uint8Array {
    return encodeMessage(obj, Row.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Row>): Row {
    return decodeMessage(buf, Row.codec(), opts)
  }
}

export interface Scan {
  from: Uint8Array
  to?: Uint8Array
  limit: number
  keysOnly: boolean
  reverse: boolean
  consistency: Consistency
  maxAgeMs?: number
  ttls?: boolean
  view?: string
  keepsView?: boolean
}

export namespace Scan {
  let _codec: Codec<Scan>

  export const codec = (): Codec<Scan> => {
    if (_codec == null) {
      _codec = message<Scan>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.from != null && obj.from.byteLength > 0)) {
          w.uint32(10)
          w.bytes(obj.from)
        }

        if (obj.to != null) {
          w.uint32(18)
          w.bytes(obj.to)
        }

        if ((obj.limit != null && obj.limit !== 0)) {
          w.uint32(24)
          w.uint32(obj.limit)
        }

        if ((obj.keysOnly != null && obj.keysOnly !== false)) {
          w.uint32(32)
          w.bool(obj.keysOnly)
        }

        if ((obj.reverse != null && obj.reverse !== false)) {
          w.uint32(40)
          w.bool(obj.reverse)
        }

        if (obj.consistency != null && __ConsistencyValues[obj.consistency] !== 0) {
          w.uint32(48)
          Consistency.codec().encode(obj.consistency, w)
        }

        if (obj.maxAgeMs != null) {
          w.uint32(56)
          w.uint32(obj.maxAgeMs)
        }

        if (obj.ttls != null) {
          w.uint32(64)
          w.bool(obj.ttls)
        }

        if (obj.view != null) {
          w.uint32(74)
          w.string(obj.view)
        }

        if (obj.keepsView != null) {
          w.uint32(80)
          w.bool(obj.keepsView)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          from: noBytes,
          limit: 0,
          keysOnly: false,
          reverse: false,
          consistency: Consistency.LINEARIZABLE
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.from = reader.bytes()
              break
            }
            case 2: {
              obj.to = reader.bytes()
              break
            }
            case 3: {
              obj.limit = reader.uint32()
              break
            }
            case 4: {
              obj.keysOnly = reader.bool()
              break
            }
            case 5: {
              obj.reverse = reader.bool()
              break
            }
            case 6: {
              obj.consistency = Consistency.codec().decode(reader)
              break
            }
            case 7: {
              obj.maxAgeMs = reader.uint32()
              break
            }
            case 8: {
              obj.ttls = reader.bool()
              break
            }
            case 9: {
              obj.view = reader.string()
              break
            }
            case 10: {
              obj.keepsView = reader.bool()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Scan>): Uint8Array {
    return encodeMessage(obj, Scan.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Scan>): Scan {
    return decodeMessage(buf, Scan.codec(), opts)
  }
}

export interface RowList {
  rows: Row[]
  more: boolean
  freshness?: Freshness
  ttls?: boolean
  view?: string
}

export namespace RowList {
  let _codec: Codec<RowList>

  export const codec = (): Codec<RowList> => {
    if (_codec == null) {
      _codec = message<RowList>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (obj.rows != null && obj.rows.length > 0) {
          for (const value of obj.rows) {
            w.uint32(10)
            Row.codec().encode(value, w)
          }
        }

        if ((obj.more != null && obj.more !== false)) {
          w.uint32(16)
          w.bool(obj.more)
        }

        if (obj.freshness != null) {
          w.uint32(26)
          Freshness.codec().encode(obj.freshness, w)
        }

        if (obj.ttls != null) {
          w.uint32(32)
          w.bool(obj.ttls)
        }

        if (obj.view != null) {
          w.uint32(42)
          w.string(obj.view)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          rows: [],
          more: false
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              if (opts.limits?.rows != null && obj.rows.length === opts.limits.rows) {
                throw new MaxLengthError('Decode error - repeated field "rows" had too many elements')
              }

              obj.rows.push(Row.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.rows$
              }))
              break
            }
            case 2: {
              obj.more = reader.bool()
              break
            }
            case 3: {
              obj.freshness = Freshness.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.freshness
              })
              break
            }
            case 4: {
              obj.ttls = reader.bool()
              break
            }
            case 5: {
              obj.view = reader.string()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<RowList>): Uint8Array {
    return encodeMessage(obj, RowList.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<RowList>): RowList {
    return decodeMessage(buf, RowList.codec(), opts)
  }
}

export interface Changes {
  from: Uint8Array
  to?: Uint8Array
  revision: number
  skip: number
  waitMs: number
  maxBytes: number
}

export namespace Changes {
  let _codec: Codec<Changes>

  export const codec = (): Codec<Changes> => {
    if (_codec == null) {
      _codec = message<Changes>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.from != null && obj.from.byteLength > 0)) {
          w.uint32(10)
          w.bytes(obj.from)
        }

        if (obj.to != null) {
          w.uint32(18)
          w.bytes(obj.to)
        }

        if ((obj.revision != null && obj.revision !== 0)) {
          w.uint32(24)
          w.uint64Number(obj.revision)
        }

        if ((obj.skip != null && obj.skip !== 0)) {
          w.uint32(32)
          w.uint32(obj.skip)
        }

        if ((obj.waitMs != null && obj.waitMs !== 0)) {
          w.uint32(40)
          w.uint32(obj.waitMs)
        }

        if ((obj.maxBytes != null && obj.maxBytes !== 0)) {
          w.uint32(48)
          w.uint32(obj.maxBytes)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          from: noBytes,
          revision: 0,
          skip: 0,
          waitMs: 0,
          maxBytes: 0
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.from = reader.bytes()
              break
            }
            case 2: {
              obj.to = reader.bytes()
              break
            }
            case 3: {
              obj.revision = reader.uint64Number()
              break
            }
            case 4: {
              obj.skip = reader.uint32()
              break
            }
            case 5: {
              obj.waitMs = reader.uint32()
              break
            }
            case 6: {
              obj.maxBytes = reader.uint32()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Changes>): Uint8Array {
    return encodeMessage(obj, Changes.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Changes>): Changes {
    return decodeMessage(buf, Changes.codec(), opts)
  }
}

export interface ChangeList {
  changes: RowChange[]
  next: number
  nextSkip: number
  compacted?: number
}

export namespace ChangeList {
  let _codec: Codec<ChangeList>

  export const codec = (): Codec<ChangeList> => {
    if (_codec == null) {
      _codec = message<ChangeList>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (obj.changes != null && obj.changes.length > 0) {
          for (const value of obj.changes) {
            w.uint32(10)
            RowChange.codec().encode(value, w)
          }
        }

        if ((obj.next != null && obj.next !== 0)) {
          w.uint32(16)
          w.uint64Number(obj.next)
        }

        if ((obj.nextSkip != null && obj.nextSkip !== 0)) {
          w.uint32(24)
          w.uint32(obj.nextSkip)
        }

        if (obj.compacted != null) {
          w.uint32(32)
          w.uint64Number(obj.compacted)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          changes: [],
          next: 0,
          nextSkip: 0
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              if (opts.limits?.changes != null && obj.changes.length === opts.limits.changes) {
                throw new MaxLengthError('Decode error - repeated field "changes" had too many elements')
              }

              obj.changes.push(RowChange.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.changes$
              }))
              break
            }
            case 2: {
              obj.next = reader.uint64Number()
              break
            }
            case 3: {
              obj.nextSkip = reader.uint32()
              break
            }
            case 4: {
              obj.compacted = reader.uint64Number()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<ChangeList>): Uint8Array {
    return encodeMessage(obj, ChangeList.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<ChangeList>): ChangeList {
    return decodeMessage(buf, ChangeList.codec(), opts)
  }
}

export interface RowChange {
  row?: Row
  deleted: Uint8Array
  revision: number
}

export namespace RowChange {
  let _codec: Codec<RowChange>

  export const codec = (): Codec<RowChange> => {
    if (_codec == null) {
      _codec = message<RowChange>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (obj.row != null) {
          w.uint32(10)
          Row.codec().encode(obj.row, w)
        }

        if ((obj.deleted != null && obj.deleted.byteLength > 0)) {
          w.uint32(18)
          w.bytes(obj.deleted)
        }

        if ((obj.revision != null && obj.revision !== 0)) {
          w.uint32(24)
          w.uint64Number(obj.revision)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          deleted: noBytes,
          revision: 0
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.row = Row.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.row
              })
              break
            }
            case 2: {
              obj.deleted = reader.bytes()
              break
            }
            case 3: {
              obj.revision = reader.uint64Number()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<RowChange>): Uint8Array {
    return encodeMessage(obj, RowChange.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<RowChange>): RowChange {
    return decodeMessage(buf, RowChange.codec(), opts)
  }
}

export interface KeepAlive {
  leases: number[]
  bare?: boolean
  readAbsorbed?: boolean
  claims?: LeaseClaims
}

export namespace KeepAlive {
  let _codec: Codec<KeepAlive>

  export const codec = (): Codec<KeepAlive> => {
    if (_codec == null) {
      _codec = message<KeepAlive>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (obj.leases != null && obj.leases.length > 0) {
          for (const value of obj.leases) {
            w.uint32(8)
            w.uint64Number(value)
          }
        }

        if (obj.bare != null) {
          w.uint32(16)
          w.bool(obj.bare)
        }

        if (obj.readAbsorbed != null) {
          w.uint32(24)
          w.bool(obj.readAbsorbed)
        }

        if (obj.claims != null) {
          w.uint32(34)
          LeaseClaims.codec().encode(obj.claims, w)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          leases: []
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              if (opts.limits?.leases != null && obj.leases.length === opts.limits.leases) {
                throw new MaxLengthError('Decode error - repeated field "leases" had too many elements')
              }

              obj.leases.push(reader.uint64Number())
              break
            }
            case 2: {
              obj.bare = reader.bool()
              break
            }
            case 3: {
              obj.readAbsorbed = reader.bool()
              break
            }
            case 4: {
              obj.claims = LeaseClaims.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.claims
              })
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<KeepAlive>): Uint8Array {
    return encodeMessage(obj, KeepAlive.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<KeepAlive>): KeepAlive {
    return decodeMessage(buf, KeepAlive.codec(), opts)
  }
}

export interface LeaseStatus {
  lease: number
  claim?: string
}

export namespace LeaseStatus {
  let _codec: Codec<LeaseStatus>

  export const codec = (): Codec<LeaseStatus> => {
    if (_codec == null) {
      _codec = message<LeaseStatus>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.lease != null && obj.lease !== 0)) {
          w.uint32(8)
          w.uint64Number(obj.lease)
        }

        if (obj.claim != null) {
          w.uint32(18)
          w.string(obj.claim)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          lease: 0
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.lease = reader.uint64Number()
              break
            }
            case 2: {
              obj.claim = reader.string()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<LeaseStatus>): Uint8Array {
    return encodeMessage(obj, LeaseStatus.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<LeaseStatus>): LeaseStatus {
    return decodeMessage(buf, LeaseStatus.codec(), opts)
  }
}

export interface ListLeases {
  after: number
  limit: number
}

export namespace ListLeases {
  let _codec: Codec<ListLeases>

  export const codec = (): Codec<ListLeases> => {
    if (_codec == null) {
      _codec = message<ListLeases>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.after != null && obj.after !== 0)) {
          w.uint32(8)
          w.uint64Number(obj.after)
        }

        if ((obj.limit != null && obj.limit !== 0)) {
          w.uint32(16)
          w.uint32(obj.limit)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          after: 0,
          limit: 0
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.after = reader.uint64Number()
              break
            }
            case 2: {
              obj.limit = reader.uint32()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<ListLeases>): Uint8Array {
    return encodeMessage(obj, ListLeases.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<ListLeases>): ListLeases {
    return decodeMessage(buf, ListLeases.codec(), opts)
  }
}

export interface Lease {
  id: number
  ttlMs: number
}

export namespace Lease {
  let _codec: Codec<Lease>

  export const codec = (): Codec<Lease> => {
    if (_codec == null) {
      _codec = message<Lease>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.id != null && obj.id !== 0)) {
          w.uint32(8)
          w.uint64Number(obj.id)
        }

        if ((obj.ttlMs != null && obj.ttlMs !== 0)) {
          w.uint32(16)
          w.uint32(obj.ttlMs)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          id: 0,
          ttlMs: 0
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.id = reader.uint64Number()
              break
            }
            case 2: {
              obj.ttlMs = reader.uint32()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Lease>): Uint8Array {
    return encodeMessage(obj, Lease.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Lease>): Lease {
    return decodeMessage(buf, Lease.codec(), opts)
  }
}

export interface LeaseList {
  leases: Lease[]
  more: boolean
  absorbedRevision?: number
  checksAbsorbed?: boolean
}

export namespace LeaseList {
  let _codec: Codec<LeaseList>

  export const codec = (): Codec<LeaseList> => {
    if (_codec == null) {
      _codec = message<LeaseList>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (obj.leases != null && obj.leases.length > 0) {
          for (const value of obj.leases) {
            w.uint32(10)
            Lease.codec().encode(value, w)
          }
        }

        if ((obj.more != null && obj.more !== false)) {
          w.uint32(16)
          w.bool(obj.more)
        }

        if (obj.absorbedRevision != null) {
          w.uint32(24)
          w.uint64Number(obj.absorbedRevision)
        }

        if (obj.checksAbsorbed != null) {
          w.uint32(32)
          w.bool(obj.checksAbsorbed)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          leases: [],
          more: false
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              if (opts.limits?.leases != null && obj.leases.length === opts.limits.leases) {
                throw new MaxLengthError('Decode error - repeated field "leases" had too many elements')
              }

              obj.leases.push(Lease.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.leases$
              }))
              break
            }
            case 2: {
              obj.more = reader.bool()
              break
            }
            case 3: {
              obj.absorbedRevision = reader.uint64Number()
              break
            }
            case 4: {
              obj.checksAbsorbed = reader.bool()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<LeaseList>): Uint8Array {
    return encodeMessage(obj, LeaseList.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<LeaseList>): LeaseList {
    return decodeMessage(buf, LeaseList.codec(), opts)
  }
}

export interface LeaseState {
  ttlMs: number
  remainingMs: number
  keys: Uint8Array[]
  holder?: string
  hasClaim?: boolean
}

export namespace LeaseState {
  let _codec: Codec<LeaseState>

  export const codec = (): Codec<LeaseState> => {
    if (_codec == null) {
      _codec = message<LeaseState>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.ttlMs != null && obj.ttlMs !== 0)) {
          w.uint32(8)
          w.uint32(obj.ttlMs)
        }

        if ((obj.remainingMs != null && obj.remainingMs !== 0)) {
          w.uint32(16)
          w.uint32(obj.remainingMs)
        }

        if (obj.keys != null && obj.keys.length > 0) {
          for (const value of obj.keys) {
            w.uint32(26)
            w.bytes(value)
          }
        }

        if (obj.holder != null) {
          w.uint32(34)
          w.string(obj.holder)
        }

        if (obj.hasClaim != null) {
          w.uint32(40)
          w.bool(obj.hasClaim)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          ttlMs: 0,
          remainingMs: 0,
          keys: []
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.ttlMs = reader.uint32()
              break
            }
            case 2: {
              obj.remainingMs = reader.uint32()
              break
            }
            case 3: {
              if (opts.limits?.keys != null && obj.keys.length === opts.limits.keys) {
                throw new MaxLengthError('Decode error - repeated field "keys" had too many elements')
              }

              obj.keys.push(reader.bytes())
              break
            }
            case 4: {
              obj.holder = reader.string()
              break
            }
            case 5: {
              obj.hasClaim = reader.bool()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<LeaseState>): Uint8Array {
    return encodeMessage(obj, LeaseState.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<LeaseState>): LeaseState {
    return decodeMessage(buf, LeaseState.codec(), opts)
  }
}

export interface Publish {
  topic: string
  data: Uint8Array
}

export namespace Publish {
  let _codec: Codec<Publish>

  export const codec = (): Codec<Publish> => {
    if (_codec == null) {
      _codec = message<Publish>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.topic != null && obj.topic !== '')) {
          w.uint32(10)
          w.string(obj.topic)
        }

        if ((obj.data != null && obj.data.byteLength > 0)) {
          w.uint32(18)
          w.bytes(obj.data)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          topic: '',
          data: noBytes
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.topic = reader.string()
              break
            }
            case 2: {
              obj.data = reader.bytes()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Publish>): Uint8Array {
    return encodeMessage(obj, Publish.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Publish>): Publish {
    return decodeMessage(buf, Publish.codec(), opts)
  }
}

export interface Published {
  subscribers: number
}

export namespace Published {
  let _codec: Codec<Published>

  export const codec = (): Codec<Published> => {
    if (_codec == null) {
      _codec = message<Published>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.subscribers != null && obj.subscribers !== 0)) {
          w.uint32(8)
          w.uint32(obj.subscribers)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          subscribers: 0
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.subscribers = reader.uint32()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Published>): Uint8Array {
    return encodeMessage(obj, Published.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Published>): Published {
    return decodeMessage(buf, Published.codec(), opts)
  }
}

export interface WaitForItems {
  queue: string
  limit: number
  after: number
  waitMs: number
}

export namespace WaitForItems {
  let _codec: Codec<WaitForItems>

  export const codec = (): Codec<WaitForItems> => {
    if (_codec == null) {
      _codec = message<WaitForItems>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.queue != null && obj.queue !== '')) {
          w.uint32(10)
          w.string(obj.queue)
        }

        if ((obj.limit != null && obj.limit !== 0)) {
          w.uint32(16)
          w.uint32(obj.limit)
        }

        if ((obj.after != null && obj.after !== 0)) {
          w.uint32(24)
          w.uint64Number(obj.after)
        }

        if ((obj.waitMs != null && obj.waitMs !== 0)) {
          w.uint32(32)
          w.uint32(obj.waitMs)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          queue: '',
          limit: 0,
          after: 0,
          waitMs: 0
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.queue = reader.string()
              break
            }
            case 2: {
              obj.limit = reader.uint32()
              break
            }
            case 3: {
              obj.after = reader.uint64Number()
              break
            }
            case 4: {
              obj.waitMs = reader.uint32()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<WaitForItems>): Uint8Array {
    return encodeMessage(obj, WaitForItems.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<WaitForItems>): WaitForItems {
    return decodeMessage(buf, WaitForItems.codec(), opts)
  }
}

export interface ItemsAwaited {
  take: boolean
  declined: boolean
}

export namespace ItemsAwaited {
  let _codec: Codec<ItemsAwaited>

  export const codec = (): Codec<ItemsAwaited> => {
    if (_codec == null) {
      _codec = message<ItemsAwaited>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.take != null && obj.take !== false)) {
          w.uint32(8)
          w.bool(obj.take)
        }

        if ((obj.declined != null && obj.declined !== false)) {
          w.uint32(16)
          w.bool(obj.declined)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          take: false,
          declined: false
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.take = reader.bool()
              break
            }
            case 2: {
              obj.declined = reader.bool()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<ItemsAwaited>): Uint8Array {
    return encodeMessage(obj, ItemsAwaited.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<ItemsAwaited>): ItemsAwaited {
    return decodeMessage(buf, ItemsAwaited.codec(), opts)
  }
}

export interface ReadUnattended {
  queue: string
}

export namespace ReadUnattended {
  let _codec: Codec<ReadUnattended>

  export const codec = (): Codec<ReadUnattended> => {
    if (_codec == null) {
      _codec = message<ReadUnattended>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.queue != null && obj.queue !== '')) {
          w.uint32(10)
          w.string(obj.queue)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          queue: ''
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.queue = reader.string()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<ReadUnattended>): Uint8Array {
    return encodeMessage(obj, ReadUnattended.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<ReadUnattended>): ReadUnattended {
    return decodeMessage(buf, ReadUnattended.codec(), opts)
  }
}

export interface Unattended {
  ms: number
  oldestReadyMs: number
}

export namespace Unattended {
  let _codec: Codec<Unattended>

  export const codec = (): Codec<Unattended> => {
    if (_codec == null) {
      _codec = message<Unattended>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.ms != null && obj.ms !== 0)) {
          w.uint32(8)
          w.uint64Number(obj.ms)
        }

        if ((obj.oldestReadyMs != null && obj.oldestReadyMs !== 0)) {
          w.uint32(16)
          w.uint64Number(obj.oldestReadyMs)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          ms: 0,
          oldestReadyMs: 0
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.ms = reader.uint64Number()
              break
            }
            case 2: {
              obj.oldestReadyMs = reader.uint64Number()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Unattended>): Uint8Array {
    return encodeMessage(obj, Unattended.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Unattended>): Unattended {
    return decodeMessage(buf, Unattended.codec(), opts)
  }
}

export interface ListBacklogs {
  limit: number
}

export namespace ListBacklogs {
  let _codec: Codec<ListBacklogs>

  export const codec = (): Codec<ListBacklogs> => {
    if (_codec == null) {
      _codec = message<ListBacklogs>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.limit != null && obj.limit !== 0)) {
          w.uint32(8)
          w.uint32(obj.limit)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          limit: 0
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.limit = reader.uint32()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<ListBacklogs>): Uint8Array {
    return encodeMessage(obj, ListBacklogs.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<ListBacklogs>): ListBacklogs {
    return decodeMessage(buf, ListBacklogs.codec(), opts)
  }
}

export interface BacklogList {
  queues: string[]
  more: boolean
}

export namespace BacklogList {
  let _codec: Codec<BacklogList>

  export const codec = (): Codec<BacklogList> => {
    if (_codec == null) {
      _codec = message<BacklogList>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (obj.queues != null && obj.queues.length > 0) {
          for (const value of obj.queues) {
            w.uint32(10)
            w.string(value)
          }
        }

        if ((obj.more != null && obj.more !== false)) {
          w.uint32(16)
          w.bool(obj.more)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          queues: [],
          more: false
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              if (opts.limits?.queues != null && obj.queues.length === opts.limits.queues) {
                throw new MaxLengthError('Decode error - repeated field "queues" had too many elements')
              }

              obj.queues.push(reader.string())
              break
            }
            case 2: {
              obj.more = reader.bool()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<BacklogList>): Uint8Array {
    return encodeMessage(obj, BacklogList.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<BacklogList>): BacklogList {
    return decodeMessage(buf, BacklogList.codec(), opts)
  }
}

export interface CountTickets {
  semaphore: string
  permits: number
}

export namespace CountTickets {
  let _codec: Codec<CountTickets>

  export const codec = (): Codec<CountTickets> => {
    if (_codec == null) {
      _codec = message<CountTickets>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.semaphore != null && obj.semaphore !== '')) {
          w.uint32(10)
          w.string(obj.semaphore)
        }

        if ((obj.permits != null && obj.permits !== 0)) {
          w.uint32(16)
          w.uint32(obj.permits)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          semaphore: '',
          permits: 0
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.semaphore = reader.string()
              break
            }
            case 2: {
              obj.permits = reader.uint32()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<CountTickets>): Uint8Array {
    return encodeMessage(obj, CountTickets.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<CountTickets>): CountTickets {
    return decodeMessage(buf, CountTickets.codec(), opts)
  }
}

export interface TicketCount {
  revision: number
  count: number
  admittedUpTo: number
}

export namespace TicketCount {
  let _codec: Codec<TicketCount>

  export const codec = (): Codec<TicketCount> => {
    if (_codec == null) {
      _codec = message<TicketCount>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.revision != null && obj.revision !== 0)) {
          w.uint32(8)
          w.uint64Number(obj.revision)
        }

        if ((obj.count != null && obj.count !== 0)) {
          w.uint32(16)
          w.uint32(obj.count)
        }

        if ((obj.admittedUpTo != null && obj.admittedUpTo !== 0)) {
          w.uint32(24)
          w.uint64Number(obj.admittedUpTo)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          revision: 0,
          count: 0,
          admittedUpTo: 0
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.revision = reader.uint64Number()
              break
            }
            case 2: {
              obj.count = reader.uint32()
              break
            }
            case 3: {
              obj.admittedUpTo = reader.uint64Number()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<TicketCount>): Uint8Array {
    return encodeMessage(obj, TicketCount.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<TicketCount>): TicketCount {
    return decodeMessage(buf, TicketCount.codec(), opts)
  }
}

export interface UpdateWaits {
  set: string
  atLeader: boolean
  sequence: number
  add: Wait[]
  cancel: number[]
}

export namespace UpdateWaits {
  let _codec: Codec<UpdateWaits>

  export const codec = (): Codec<UpdateWaits> => {
    if (_codec == null) {
      _codec = message<UpdateWaits>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.set != null && obj.set !== '')) {
          w.uint32(10)
          w.string(obj.set)
        }

        if ((obj.atLeader != null && obj.atLeader !== false)) {
          w.uint32(16)
          w.bool(obj.atLeader)
        }

        if ((obj.sequence != null && obj.sequence !== 0)) {
          w.uint32(24)
          w.uint64Number(obj.sequence)
        }

        if (obj.add != null && obj.add.length > 0) {
          for (const value of obj.add) {
            w.uint32(34)
            Wait.codec().encode(value, w)
          }
        }

        if (obj.cancel != null && obj.cancel.length > 0) {
          for (const value of obj.cancel) {
            w.uint32(40)
            w.uint64Number(value)
          }
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          set: '',
          atLeader: false,
          sequence: 0,
          add: [],
          cancel: []
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.set = reader.string()
              break
            }
            case 2: {
              obj.atLeader = reader.bool()
              break
            }
            case 3: {
              obj.sequence = reader.uint64Number()
              break
            }
            case 4: {
              if (opts.limits?.add != null && obj.add.length === opts.limits.add) {
                throw new MaxLengthError('Decode error - repeated field "add" had too many elements')
              }

              obj.add.push(Wait.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.add$
              }))
              break
            }
            case 5: {
              if (opts.limits?.cancel != null && obj.cancel.length === opts.limits.cancel) {
                throw new MaxLengthError('Decode error - repeated field "cancel" had too many elements')
              }

              obj.cancel.push(reader.uint64Number())
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<UpdateWaits>): Uint8Array {
    return encodeMessage(obj, UpdateWaits.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<UpdateWaits>): UpdateWaits {
    return decodeMessage(buf, UpdateWaits.codec(), opts)
  }
}

export interface Wait {
  id: number
  changes?: Changes
  listen?: Listen
  waitForItems?: WaitForItems
}

export namespace Wait {
  let _codec: Codec<Wait>

  export const codec = (): Codec<Wait> => {
    if (_codec == null) {
      _codec = message<Wait>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.id != null && obj.id !== 0)) {
          w.uint32(8)
          w.uint64Number(obj.id)
        }

        if (obj.changes != null) {
          w.uint32(18)
          Changes.codec().encode(obj.changes, w)
        }

        if (obj.listen != null) {
          w.uint32(26)
          Listen.codec().encode(obj.listen, w)
        }

        if (obj.waitForItems != null) {
          w.uint32(34)
          WaitForItems.codec().encode(obj.waitForItems, w)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          id: 0
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.id = reader.uint64Number()
              break
            }
            case 2: {
              obj.changes = Changes.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.changes
              })
              break
            }
            case 3: {
              obj.listen = Listen.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.listen
              })
              break
            }
            case 4: {
              obj.waitForItems = WaitForItems.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.waitForItems
              })
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Wait>): Uint8Array {
    return encodeMessage(obj, Wait.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Wait>): Wait {
    return decodeMessage(buf, Wait.codec(), opts)
  }
}

export interface PollWaits {
  set: string
  atLeader: boolean
  sequence: number
  waitMs: number
  updates: number
}

export namespace PollWaits {
  let _codec: Codec<PollWaits>

  export const codec = (): Codec<PollWaits> => {
    if (_codec == null) {
      _codec = message<PollWaits>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.set != null && obj.set !== '')) {
          w.uint32(10)
          w.string(obj.set)
        }

        if ((obj.atLeader != null && obj.atLeader !== false)) {
          w.uint32(16)
          w.bool(obj.atLeader)
        }

        if ((obj.sequence != null && obj.sequence !== 0)) {
          w.uint32(24)
          w.uint64Number(obj.sequence)
        }

        if ((obj.waitMs != null && obj.waitMs !== 0)) {
          w.uint32(32)
          w.uint32(obj.waitMs)
        }

        if ((obj.updates != null && obj.updates !== 0)) {
          w.uint32(40)
          w.uint64Number(obj.updates)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          set: '',
          atLeader: false,
          sequence: 0,
          waitMs: 0,
          updates: 0
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.set = reader.string()
              break
            }
            case 2: {
              obj.atLeader = reader.bool()
              break
            }
            case 3: {
              obj.sequence = reader.uint64Number()
              break
            }
            case 4: {
              obj.waitMs = reader.uint32()
              break
            }
            case 5: {
              obj.updates = reader.uint64Number()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<PollWaits>): Uint8Array {
    return encodeMessage(obj, PollWaits.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<PollWaits>): PollWaits {
    return decodeMessage(buf, PollWaits.codec(), opts)
  }
}

export interface WaitAnswers {
  answers: WaitAnswer[]
  quiet?: QuietMark
  isLost: boolean
}

export namespace WaitAnswers {
  let _codec: Codec<WaitAnswers>

  export const codec = (): Codec<WaitAnswers> => {
    if (_codec == null) {
      _codec = message<WaitAnswers>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (obj.answers != null && obj.answers.length > 0) {
          for (const value of obj.answers) {
            w.uint32(10)
            WaitAnswer.codec().encode(value, w)
          }
        }

        if (obj.quiet != null) {
          w.uint32(18)
          QuietMark.codec().encode(obj.quiet, w)
        }

        if ((obj.isLost != null && obj.isLost !== false)) {
          w.uint32(24)
          w.bool(obj.isLost)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          answers: [],
          isLost: false
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              if (opts.limits?.answers != null && obj.answers.length === opts.limits.answers) {
                throw new MaxLengthError('Decode error - repeated field "answers" had too many elements')
              }

              obj.answers.push(WaitAnswer.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.answers$
              }))
              break
            }
            case 2: {
              obj.quiet = QuietMark.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.quiet
              })
              break
            }
            case 3: {
              obj.isLost = reader.bool()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<WaitAnswers>): Uint8Array {
    return encodeMessage(obj, WaitAnswers.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<WaitAnswers>): WaitAnswers {
    return decodeMessage(buf, WaitAnswers.codec(), opts)
  }
}

export interface WaitAnswer {
  id: number
  failure?: Failure
  changeList?: ChangeList
  messageList?: TopicMessageList
  itemsAwaited?: ItemsAwaited
}

export namespace WaitAnswer {
  let _codec: Codec<WaitAnswer>

  export const codec = (): Codec<WaitAnswer> => {
    if (_codec == null) {
      _codec = message<WaitAnswer>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.id != null && obj.id !== 0)) {
          w.uint32(8)
          w.uint64Number(obj.id)
        }

        if (obj.failure != null) {
          w.uint32(18)
          Failure.codec().encode(obj.failure, w)
        }

        if (obj.changeList != null) {
          w.uint32(26)
          ChangeList.codec().encode(obj.changeList, w)
        }

        if (obj.messageList != null) {
          w.uint32(34)
          TopicMessageList.codec().encode(obj.messageList, w)
        }

        if (obj.itemsAwaited != null) {
          w.uint32(42)
          ItemsAwaited.codec().encode(obj.itemsAwaited, w)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          id: 0
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.id = reader.uint64Number()
              break
            }
            case 2: {
              obj.failure = Failure.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.failure
              })
              break
            }
            case 3: {
              obj.changeList = ChangeList.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.changeList
              })
              break
            }
            case 4: {
              obj.messageList = TopicMessageList.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.messageList
              })
              break
            }
            case 5: {
              obj.itemsAwaited = ItemsAwaited.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.itemsAwaited
              })
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<WaitAnswer>): Uint8Array {
    return encodeMessage(obj, WaitAnswer.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<WaitAnswer>): WaitAnswer {
    return decodeMessage(buf, WaitAnswer.codec(), opts)
  }
}

export interface QuietMark {
  lastId: number
  revision: number
}

export namespace QuietMark {
  let _codec: Codec<QuietMark>

  export const codec = (): Codec<QuietMark> => {
    if (_codec == null) {
      _codec = message<QuietMark>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.lastId != null && obj.lastId !== 0)) {
          w.uint32(8)
          w.uint64Number(obj.lastId)
        }

        if ((obj.revision != null && obj.revision !== 0)) {
          w.uint32(16)
          w.uint64Number(obj.revision)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          lastId: 0,
          revision: 0
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.lastId = reader.uint64Number()
              break
            }
            case 2: {
              obj.revision = reader.uint64Number()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<QuietMark>): Uint8Array {
    return encodeMessage(obj, QuietMark.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<QuietMark>): QuietMark {
    return decodeMessage(buf, QuietMark.codec(), opts)
  }
}

export interface Listen {
  topic: string
  epoch: number
  position: number
  waitMs: number
}

export namespace Listen {
  let _codec: Codec<Listen>

  export const codec = (): Codec<Listen> => {
    if (_codec == null) {
      _codec = message<Listen>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.topic != null && obj.topic !== '')) {
          w.uint32(10)
          w.string(obj.topic)
        }

        if ((obj.epoch != null && obj.epoch !== 0)) {
          w.uint32(16)
          w.uint64Number(obj.epoch)
        }

        if ((obj.position != null && obj.position !== 0)) {
          w.uint32(24)
          w.uint64Number(obj.position)
        }

        if ((obj.waitMs != null && obj.waitMs !== 0)) {
          w.uint32(32)
          w.uint32(obj.waitMs)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          topic: '',
          epoch: 0,
          position: 0,
          waitMs: 0
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.topic = reader.string()
              break
            }
            case 2: {
              obj.epoch = reader.uint64Number()
              break
            }
            case 3: {
              obj.position = reader.uint64Number()
              break
            }
            case 4: {
              obj.waitMs = reader.uint32()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Listen>): Uint8Array {
    return encodeMessage(obj, Listen.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Listen>): Listen {
    return decodeMessage(buf, Listen.codec(), opts)
  }
}

export interface TopicMessageList {
  messages: TopicMessage[]
  epoch: number
  position: number
  missed: boolean
}

export namespace TopicMessageList {
  let _codec: Codec<TopicMessageList>

  export const codec = (): Codec<TopicMessageList> => {
    if (_codec == null) {
      _codec = message<TopicMessageList>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (obj.messages != null && obj.messages.length > 0) {
          for (const value of obj.messages) {
            w.uint32(10)
            TopicMessage.codec().encode(value, w)
          }
        }

        if ((obj.epoch != null && obj.epoch !== 0)) {
          w.uint32(16)
          w.uint64Number(obj.epoch)
        }

        if ((obj.position != null && obj.position !== 0)) {
          w.uint32(24)
          w.uint64Number(obj.position)
        }

        if ((obj.missed != null && obj.missed !== false)) {
          w.uint32(32)
          w.bool(obj.missed)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          messages: [],
          epoch: 0,
          position: 0,
          missed: false
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              if (opts.limits?.messages != null && obj.messages.length === opts.limits.messages) {
                throw new MaxLengthError('Decode error - repeated field "messages" had too many elements')
              }

              obj.messages.push(TopicMessage.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.messages$
              }))
              break
            }
            case 2: {
              obj.epoch = reader.uint64Number()
              break
            }
            case 3: {
              obj.position = reader.uint64Number()
              break
            }
            case 4: {
              obj.missed = reader.bool()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<TopicMessageList>): Uint8Array {
    return encodeMessage(obj, TopicMessageList.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<TopicMessageList>): TopicMessageList {
    return decodeMessage(buf, TopicMessageList.codec(), opts)
  }
}

export interface TopicMessage {
  data: Uint8Array
  publisher: string
}

export namespace TopicMessage {
  let _codec: Codec<TopicMessage>

  export const codec = (): Codec<TopicMessage> => {
    if (_codec == null) {
      _codec = message<TopicMessage>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.data != null && obj.data.byteLength > 0)) {
          w.uint32(10)
          w.bytes(obj.data)
        }

        if ((obj.publisher != null && obj.publisher !== '')) {
          w.uint32(18)
          w.string(obj.publisher)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          data: noBytes,
          publisher: ''
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.data = reader.bytes()
              break
            }
            case 2: {
              obj.publisher = reader.string()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<TopicMessage>): Uint8Array {
    return encodeMessage(obj, TopicMessage.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<TopicMessage>): TopicMessage {
    return decodeMessage(buf, TopicMessage.codec(), opts)
  }
}

export interface Barrier {}

export namespace Barrier {
  let _codec: Codec<Barrier>

  export const codec = (): Codec<Barrier> => {
    if (_codec == null) {
      _codec = message<Barrier>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {}

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Barrier>): Uint8Array {
    return encodeMessage(obj, Barrier.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Barrier>): Barrier {
    return decodeMessage(buf, Barrier.codec(), opts)
  }
}

export interface Index {
  index: number
  revision?: number
  admitsAll?: boolean
  bypassesRole?: boolean
}

export namespace Index {
  let _codec: Codec<Index>

  export const codec = (): Codec<Index> => {
    if (_codec == null) {
      _codec = message<Index>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.index != null && obj.index !== 0)) {
          w.uint32(8)
          w.uint64Number(obj.index)
        }

        if (obj.revision != null) {
          w.uint32(16)
          w.uint64Number(obj.revision)
        }

        if (obj.admitsAll != null) {
          w.uint32(24)
          w.bool(obj.admitsAll)
        }

        if (obj.bypassesRole != null) {
          w.uint32(32)
          w.bool(obj.bypassesRole)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          index: 0
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.index = reader.uint64Number()
              break
            }
            case 2: {
              obj.revision = reader.uint64Number()
              break
            }
            case 3: {
              obj.admitsAll = reader.bool()
              break
            }
            case 4: {
              obj.bypassesRole = reader.bool()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Index>): Uint8Array {
    return encodeMessage(obj, Index.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Index>): Index {
    return decodeMessage(buf, Index.codec(), opts)
  }
}

export interface Members {
  name?: string
}

export namespace Members {
  let _codec: Codec<Members>

  export const codec = (): Codec<Members> => {
    if (_codec == null) {
      _codec = message<Members>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (obj.name != null) {
          w.uint32(10)
          w.string(obj.name)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {}

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.name = reader.string()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Members>): Uint8Array {
    return encodeMessage(obj, Members.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Members>): Members {
    return decodeMessage(buf, Members.codec(), opts)
  }
}

export interface MemberList {
  members: Member[]
  clusterId: Uint8Array
  configurationIndex: number
  leader?: string
  term: number
  provisional: boolean
  pending: boolean
}

export namespace MemberList {
  let _codec: Codec<MemberList>

  export const codec = (): Codec<MemberList> => {
    if (_codec == null) {
      _codec = message<MemberList>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (obj.members != null && obj.members.length > 0) {
          for (const value of obj.members) {
            w.uint32(10)
            Member.codec().encode(value, w)
          }
        }

        if ((obj.clusterId != null && obj.clusterId.byteLength > 0)) {
          w.uint32(18)
          w.bytes(obj.clusterId)
        }

        if ((obj.configurationIndex != null && obj.configurationIndex !== 0)) {
          w.uint32(24)
          w.uint64Number(obj.configurationIndex)
        }

        if (obj.leader != null) {
          w.uint32(34)
          w.string(obj.leader)
        }

        if ((obj.term != null && obj.term !== 0)) {
          w.uint32(40)
          w.uint64Number(obj.term)
        }

        if ((obj.provisional != null && obj.provisional !== false)) {
          w.uint32(48)
          w.bool(obj.provisional)
        }

        if ((obj.pending != null && obj.pending !== false)) {
          w.uint32(56)
          w.bool(obj.pending)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          members: [],
          clusterId: noBytes,
          configurationIndex: 0,
          term: 0,
          provisional: false,
          pending: false
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              if (opts.limits?.members != null && obj.members.length === opts.limits.members) {
                throw new MaxLengthError('Decode error - repeated field "members" had too many elements')
              }

              obj.members.push(Member.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.members$
              }))
              break
            }
            case 2: {
              obj.clusterId = reader.bytes()
              break
            }
            case 3: {
              obj.configurationIndex = reader.uint64Number()
              break
            }
            case 4: {
              obj.leader = reader.string()
              break
            }
            case 5: {
              obj.term = reader.uint64Number()
              break
            }
            case 6: {
              obj.provisional = reader.bool()
              break
            }
            case 7: {
              obj.pending = reader.bool()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<MemberList>): Uint8Array {
    return encodeMessage(obj, MemberList.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<MemberList>): MemberList {
    return decodeMessage(buf, MemberList.codec(), opts)
  }
}

export interface Member {
  peer: string
  incarnation: string
  voter: boolean
  addresses: string[]
  name?: string
}

export namespace Member {
  let _codec: Codec<Member>

  export const codec = (): Codec<Member> => {
    if (_codec == null) {
      _codec = message<Member>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.peer != null && obj.peer !== '')) {
          w.uint32(10)
          w.string(obj.peer)
        }

        if ((obj.incarnation != null && obj.incarnation !== '')) {
          w.uint32(18)
          w.string(obj.incarnation)
        }

        if ((obj.voter != null && obj.voter !== false)) {
          w.uint32(24)
          w.bool(obj.voter)
        }

        if (obj.addresses != null && obj.addresses.length > 0) {
          for (const value of obj.addresses) {
            w.uint32(34)
            w.string(value)
          }
        }

        if (obj.name != null) {
          w.uint32(42)
          w.string(obj.name)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          peer: '',
          incarnation: '',
          voter: false,
          addresses: []
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.peer = reader.string()
              break
            }
            case 2: {
              obj.incarnation = reader.string()
              break
            }
            case 3: {
              obj.voter = reader.bool()
              break
            }
            case 4: {
              if (opts.limits?.addresses != null && obj.addresses.length === opts.limits.addresses) {
                throw new MaxLengthError('Decode error - repeated field "addresses" had too many elements')
              }

              obj.addresses.push(reader.string())
              break
            }
            case 5: {
              obj.name = reader.string()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Member>): Uint8Array {
    return encodeMessage(obj, Member.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Member>): Member {
    return decodeMessage(buf, Member.codec(), opts)
  }
}

export interface Stats {}

export namespace Stats {
  let _codec: Codec<Stats>

  export const codec = (): Codec<Stats> => {
    if (_codec == null) {
      _codec = message<Stats>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {}

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Stats>): Uint8Array {
    return encodeMessage(obj, Stats.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Stats>): Stats {
    return decodeMessage(buf, Stats.codec(), opts)
  }
}

export interface StatsJson {
  json: string
}

export namespace StatsJson {
  let _codec: Codec<StatsJson>

  export const codec = (): Codec<StatsJson> => {
    if (_codec == null) {
      _codec = message<StatsJson>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.json != null && obj.json !== '')) {
          w.uint32(10)
          w.string(obj.json)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          json: ''
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.json = reader.string()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<StatsJson>): Uint8Array {
    return encodeMessage(obj, StatsJson.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<StatsJson>): StatsJson {
    return decodeMessage(buf, StatsJson.codec(), opts)
  }
}

export enum ChangeOp {
  ADD_VOTER = 'ADD_VOTER',
  ADD_LEARNER = 'ADD_LEARNER',
  REMOVE = 'REMOVE',
  PROMOTE = 'PROMOTE',
  DEMOTE = 'DEMOTE'
}

enum __ChangeOpValues {
  ADD_VOTER = 0,
  ADD_LEARNER = 1,
  REMOVE = 2,
  PROMOTE = 3,
  DEMOTE = 4
}

export namespace ChangeOp {
  let _codec
  export const codec = (): Codec<ChangeOp> => {
    return _codec ??= enumeration<ChangeOp>(__ChangeOpValues)
  }
}

export interface Change {
  op: ChangeOp
  peer: string
  incarnation: string
}

export namespace Change {
  let _codec: Codec<Change>

  export const codec = (): Codec<Change> => {
    if (_codec == null) {
      _codec = message<Change>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (obj.op != null && __ChangeOpValues[obj.op] !== 0) {
          w.uint32(8)
          ChangeOp.codec().encode(obj.op, w)
        }

        if ((obj.peer != null && obj.peer !== '')) {
          w.uint32(18)
          w.string(obj.peer)
        }

        if ((obj.incarnation != null && obj.incarnation !== '')) {
          w.uint32(26)
          w.string(obj.incarnation)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          op: ChangeOp.ADD_VOTER,
          peer: '',
          incarnation: ''
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.op = ChangeOp.codec().decode(reader)
              break
            }
            case 2: {
              obj.peer = reader.string()
              break
            }
            case 3: {
              obj.incarnation = reader.string()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Change>): Uint8Array {
    return encodeMessage(obj, Change.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Change>): Change {
    return decodeMessage(buf, Change.codec(), opts)
  }
}

export interface ChangeMembers {
  changes: Change[]
  expectedIndex?: number
  force?: boolean
  leaving?: boolean
}

export namespace ChangeMembers {
  let _codec: Codec<ChangeMembers>

  export const codec = (): Codec<ChangeMembers> => {
    if (_codec == null) {
      _codec = message<ChangeMembers>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (obj.changes != null && obj.changes.length > 0) {
          for (const value of obj.changes) {
            w.uint32(10)
            Change.codec().encode(value, w)
          }
        }

        if (obj.expectedIndex != null) {
          w.uint32(16)
          w.uint64Number(obj.expectedIndex)
        }

        if (obj.force != null) {
          w.uint32(24)
          w.bool(obj.force)
        }

        if (obj.leaving != null) {
          w.uint32(32)
          w.bool(obj.leaving)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          changes: []
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              if (opts.limits?.changes != null && obj.changes.length === opts.limits.changes) {
                throw new MaxLengthError('Decode error - repeated field "changes" had too many elements')
              }

              obj.changes.push(Change.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.changes$
              }))
              break
            }
            case 2: {
              obj.expectedIndex = reader.uint64Number()
              break
            }
            case 3: {
              obj.force = reader.bool()
              break
            }
            case 4: {
              obj.leaving = reader.bool()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<ChangeMembers>): Uint8Array {
    return encodeMessage(obj, ChangeMembers.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<ChangeMembers>): ChangeMembers {
    return decodeMessage(buf, ChangeMembers.codec(), opts)
  }
}

export enum PolicyOp {
  AUTHORIZE = 'AUTHORIZE',
  DEAUTHORIZE = 'DEAUTHORIZE',
  SET_ROLE = 'SET_ROLE',
  CANCEL_MERGE = 'CANCEL_MERGE'
}

enum __PolicyOpValues {
  AUTHORIZE = 0,
  DEAUTHORIZE = 1,
  SET_ROLE = 2,
  CANCEL_MERGE = 3
}

export namespace PolicyOp {
  let _codec
  export const codec = (): Codec<PolicyOp> => {
    return _codec ??= enumeration<PolicyOp>(__PolicyOpValues)
  }
}

export interface ChangePolicy {
  op: PolicyOp
  peer: string
  prefix: Uint8Array
  role: string
  expectedIndex?: number
  clusterId?: string
}

export namespace ChangePolicy {
  let _codec: Codec<ChangePolicy>

  export const codec = (): Codec<ChangePolicy> => {
    if (_codec == null) {
      _codec = message<ChangePolicy>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (obj.op != null && __PolicyOpValues[obj.op] !== 0) {
          w.uint32(8)
          PolicyOp.codec().encode(obj.op, w)
        }

        if ((obj.peer != null && obj.peer !== '')) {
          w.uint32(18)
          w.string(obj.peer)
        }

        if ((obj.prefix != null && obj.prefix.byteLength > 0)) {
          w.uint32(26)
          w.bytes(obj.prefix)
        }

        if ((obj.role != null && obj.role !== '')) {
          w.uint32(34)
          w.string(obj.role)
        }

        if (obj.expectedIndex != null) {
          w.uint32(40)
          w.uint64Number(obj.expectedIndex)
        }

        if (obj.clusterId != null) {
          w.uint32(50)
          w.string(obj.clusterId)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          op: PolicyOp.AUTHORIZE,
          peer: '',
          prefix: noBytes,
          role: ''
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.op = PolicyOp.codec().decode(reader)
              break
            }
            case 2: {
              obj.peer = reader.string()
              break
            }
            case 3: {
              obj.prefix = reader.bytes()
              break
            }
            case 4: {
              obj.role = reader.string()
              break
            }
            case 5: {
              obj.expectedIndex = reader.uint64Number()
              break
            }
            case 6: {
              obj.clusterId = reader.string()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<ChangePolicy>): Uint8Array {
    return encodeMessage(obj, ChangePolicy.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<ChangePolicy>): ChangePolicy {
    return decodeMessage(buf, ChangePolicy.codec(), opts)
  }
}

export interface ReadPolicy {}

export namespace ReadPolicy {
  let _codec: Codec<ReadPolicy>

  export const codec = (): Codec<ReadPolicy> => {
    if (_codec == null) {
      _codec = message<ReadPolicy>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {}

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<ReadPolicy>): Uint8Array {
    return encodeMessage(obj, ReadPolicy.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<ReadPolicy>): ReadPolicy {
    return decodeMessage(buf, ReadPolicy.codec(), opts)
  }
}

export interface PolicyText {
  text: string
  configurationIndex: number
}

export namespace PolicyText {
  let _codec: Codec<PolicyText>

  export const codec = (): Codec<PolicyText> => {
    if (_codec == null) {
      _codec = message<PolicyText>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.text != null && obj.text !== '')) {
          w.uint32(10)
          w.string(obj.text)
        }

        if ((obj.configurationIndex != null && obj.configurationIndex !== 0)) {
          w.uint32(16)
          w.uint64Number(obj.configurationIndex)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          text: '',
          configurationIndex: 0
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.text = reader.string()
              break
            }
            case 2: {
              obj.configurationIndex = reader.uint64Number()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<PolicyText>): Uint8Array {
    return encodeMessage(obj, PolicyText.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<PolicyText>): PolicyText {
    return decodeMessage(buf, PolicyText.codec(), opts)
  }
}

export interface Transfer {
  peer?: string
}

export namespace Transfer {
  let _codec: Codec<Transfer>

  export const codec = (): Codec<Transfer> => {
    if (_codec == null) {
      _codec = message<Transfer>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (obj.peer != null) {
          w.uint32(10)
          w.string(obj.peer)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {}

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.peer = reader.string()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Transfer>): Uint8Array {
    return encodeMessage(obj, Transfer.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Transfer>): Transfer {
    return decodeMessage(buf, Transfer.codec(), opts)
  }
}

export interface Join {
  body: Uint8Array
  publicKey: Uint8Array
  signature: Uint8Array
}

export namespace Join {
  let _codec: Codec<Join>

  export const codec = (): Codec<Join> => {
    if (_codec == null) {
      _codec = message<Join>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.body != null && obj.body.byteLength > 0)) {
          w.uint32(10)
          w.bytes(obj.body)
        }

        if ((obj.publicKey != null && obj.publicKey.byteLength > 0)) {
          w.uint32(18)
          w.bytes(obj.publicKey)
        }

        if ((obj.signature != null && obj.signature.byteLength > 0)) {
          w.uint32(26)
          w.bytes(obj.signature)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          body: noBytes,
          publicKey: noBytes,
          signature: noBytes
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.body = reader.bytes()
              break
            }
            case 2: {
              obj.publicKey = reader.bytes()
              break
            }
            case 3: {
              obj.signature = reader.bytes()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Join>): Uint8Array {
    return encodeMessage(obj, Join.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Join>): Join {
    return decodeMessage(buf, Join.codec(), opts)
  }
}

export interface JoinBody {
  namespace: string
  clusterId: Uint8Array
  peer: string
  incarnation: string
  voter: boolean
  addresses: string[]
  nonce: Uint8Array
  configurationIndex: number
  byHand: boolean
  commandSet?: number
  machineVersion?: number
  isBuiltIn?: boolean
}

export namespace JoinBody {
  let _codec: Codec<JoinBody>

  export const codec = (): Codec<JoinBody> => {
    if (_codec == null) {
      _codec = message<JoinBody>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.namespace != null && obj.namespace !== '')) {
          w.uint32(10)
          w.string(obj.namespace)
        }

        if ((obj.clusterId != null && obj.clusterId.byteLength > 0)) {
          w.uint32(18)
          w.bytes(obj.clusterId)
        }

        if ((obj.peer != null && obj.peer !== '')) {
          w.uint32(26)
          w.string(obj.peer)
        }

        if ((obj.incarnation != null && obj.incarnation !== '')) {
          w.uint32(34)
          w.string(obj.incarnation)
        }

        if ((obj.voter != null && obj.voter !== false)) {
          w.uint32(40)
          w.bool(obj.voter)
        }

        if (obj.addresses != null && obj.addresses.length > 0) {
          for (const value of obj.addresses) {
            w.uint32(50)
            w.string(value)
          }
        }

        if ((obj.nonce != null && obj.nonce.byteLength > 0)) {
          w.uint32(58)
          w.bytes(obj.nonce)
        }

        if ((obj.configurationIndex != null && obj.configurationIndex !== 0)) {
          w.uint32(64)
          w.uint64Number(obj.configurationIndex)
        }

        if ((obj.byHand != null && obj.byHand !== false)) {
          w.uint32(72)
          w.bool(obj.byHand)
        }

        if (obj.commandSet != null) {
          w.uint32(80)
          w.uint32(obj.commandSet)
        }

        if (obj.machineVersion != null) {
          w.uint32(88)
          w.uint32(obj.machineVersion)
        }

        if (obj.isBuiltIn != null) {
          w.uint32(96)
          w.bool(obj.isBuiltIn)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          namespace: '',
          clusterId: noBytes,
          peer: '',
          incarnation: '',
          voter: false,
          addresses: [],
          nonce: noBytes,
          configurationIndex: 0,
          byHand: false
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.namespace = reader.string()
              break
            }
            case 2: {
              obj.clusterId = reader.bytes()
              break
            }
            case 3: {
              obj.peer = reader.string()
              break
            }
            case 4: {
              obj.incarnation = reader.string()
              break
            }
            case 5: {
              obj.voter = reader.bool()
              break
            }
            case 6: {
              if (opts.limits?.addresses != null && obj.addresses.length === opts.limits.addresses) {
                throw new MaxLengthError('Decode error - repeated field "addresses" had too many elements')
              }

              obj.addresses.push(reader.string())
              break
            }
            case 7: {
              obj.nonce = reader.bytes()
              break
            }
            case 8: {
              obj.configurationIndex = reader.uint64Number()
              break
            }
            case 9: {
              obj.byHand = reader.bool()
              break
            }
            case 10: {
              obj.commandSet = reader.uint32()
              break
            }
            case 11: {
              obj.machineVersion = reader.uint32()
              break
            }
            case 12: {
              obj.isBuiltIn = reader.bool()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<JoinBody>): Uint8Array {
    return encodeMessage(obj, JoinBody.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<JoinBody>): JoinBody {
    return decodeMessage(buf, JoinBody.codec(), opts)
  }
}

export interface Joined {
  clusterId: Uint8Array
  leader?: string
  members?: MemberList
}

export namespace Joined {
  let _codec: Codec<Joined>

  export const codec = (): Codec<Joined> => {
    if (_codec == null) {
      _codec = message<Joined>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.clusterId != null && obj.clusterId.byteLength > 0)) {
          w.uint32(10)
          w.bytes(obj.clusterId)
        }

        if (obj.leader != null) {
          w.uint32(18)
          w.string(obj.leader)
        }

        if (obj.members != null) {
          w.uint32(26)
          MemberList.codec().encode(obj.members, w)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          clusterId: noBytes
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.clusterId = reader.bytes()
              break
            }
            case 2: {
              obj.leader = reader.string()
              break
            }
            case 3: {
              obj.members = MemberList.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.members
              })
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Joined>): Uint8Array {
    return encodeMessage(obj, Joined.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Joined>): Joined {
    return decodeMessage(buf, Joined.codec(), opts)
  }
}

export interface ExchangePeers {}

export namespace ExchangePeers {
  let _codec: Codec<ExchangePeers>

  export const codec = (): Codec<ExchangePeers> => {
    if (_codec == null) {
      _codec = message<ExchangePeers>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {}

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<ExchangePeers>): Uint8Array {
    return encodeMessage(obj, ExchangePeers.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<ExchangePeers>): ExchangePeers {
    return decodeMessage(buf, ExchangePeers.codec(), opts)
  }
}

export interface PeerInfo {
  peer: string
  ageMs: number
  record: Uint8Array
  member: boolean
  report?: Uint8Array
}

export namespace PeerInfo {
  let _codec: Codec<PeerInfo>

  export const codec = (): Codec<PeerInfo> => {
    if (_codec == null) {
      _codec = message<PeerInfo>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.peer != null && obj.peer !== '')) {
          w.uint32(10)
          w.string(obj.peer)
        }

        if ((obj.ageMs != null && obj.ageMs !== 0)) {
          w.uint32(24)
          w.uint32(obj.ageMs)
        }

        if ((obj.record != null && obj.record.byteLength > 0)) {
          w.uint32(34)
          w.bytes(obj.record)
        }

        if ((obj.member != null && obj.member !== false)) {
          w.uint32(40)
          w.bool(obj.member)
        }

        if (obj.report != null) {
          w.uint32(762)
          w.bytes(obj.report)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          peer: '',
          ageMs: 0,
          record: noBytes,
          member: false
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.peer = reader.string()
              break
            }
            case 3: {
              obj.ageMs = reader.uint32()
              break
            }
            case 4: {
              obj.record = reader.bytes()
              break
            }
            case 5: {
              obj.member = reader.bool()
              break
            }
            case 95: {
              obj.report = reader.bytes()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<PeerInfo>): Uint8Array {
    return encodeMessage(obj, PeerInfo.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<PeerInfo>): PeerInfo {
    return decodeMessage(buf, PeerInfo.codec(), opts)
  }
}

export interface PeerList {
  peers: PeerInfo[]
  clusterId: Uint8Array
  leader?: string
  configurationIndex: number
  missingPath?: string
  electionMs?: number
  committed?: number
  waitsFor?: string
}

export namespace PeerList {
  let _codec: Codec<PeerList>

  export const codec = (): Codec<PeerList> => {
    if (_codec == null) {
      _codec = message<PeerList>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (obj.peers != null && obj.peers.length > 0) {
          for (const value of obj.peers) {
            w.uint32(10)
            PeerInfo.codec().encode(value, w)
          }
        }

        if ((obj.clusterId != null && obj.clusterId.byteLength > 0)) {
          w.uint32(18)
          w.bytes(obj.clusterId)
        }

        if (obj.leader != null) {
          w.uint32(26)
          w.string(obj.leader)
        }

        if ((obj.configurationIndex != null && obj.configurationIndex !== 0)) {
          w.uint32(32)
          w.uint64Number(obj.configurationIndex)
        }

        if (obj.missingPath != null) {
          w.uint32(762)
          w.string(obj.missingPath)
        }

        if (obj.electionMs != null) {
          w.uint32(40)
          w.uint32(obj.electionMs)
        }

        if (obj.committed != null) {
          w.uint32(48)
          w.uint64Number(obj.committed)
        }

        if (obj.waitsFor != null) {
          w.uint32(58)
          w.string(obj.waitsFor)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          peers: [],
          clusterId: noBytes,
          configurationIndex: 0
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              if (opts.limits?.peers != null && obj.peers.length === opts.limits.peers) {
                throw new MaxLengthError('Decode error - repeated field "peers" had too many elements')
              }

              obj.peers.push(PeerInfo.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.peers$
              }))
              break
            }
            case 2: {
              obj.clusterId = reader.bytes()
              break
            }
            case 3: {
              obj.leader = reader.string()
              break
            }
            case 4: {
              obj.configurationIndex = reader.uint64Number()
              break
            }
            case 95: {
              obj.missingPath = reader.string()
              break
            }
            case 5: {
              obj.electionMs = reader.uint32()
              break
            }
            case 6: {
              obj.committed = reader.uint64Number()
              break
            }
            case 7: {
              obj.waitsFor = reader.string()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<PeerList>): Uint8Array {
    return encodeMessage(obj, PeerList.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<PeerList>): PeerList {
    return decodeMessage(buf, PeerList.codec(), opts)
  }
}

export interface Meet {
  places: Uint8Array[]
  record: Uint8Array
  reports: Uint8Array[]
  askBack?: boolean
  witness?: boolean
  forming?: Forming
}

export namespace Meet {
  let _codec: Codec<Meet>

  export const codec = (): Codec<Meet> => {
    if (_codec == null) {
      _codec = message<Meet>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (obj.places != null && obj.places.length > 0) {
          for (const value of obj.places) {
            w.uint32(10)
            w.bytes(value)
          }
        }

        if ((obj.record != null && obj.record.byteLength > 0)) {
          w.uint32(26)
          w.bytes(obj.record)
        }

        if (obj.reports != null && obj.reports.length > 0) {
          for (const value of obj.reports) {
            w.uint32(34)
            w.bytes(value)
          }
        }

        if (obj.askBack != null) {
          w.uint32(40)
          w.bool(obj.askBack)
        }

        if (obj.witness != null) {
          w.uint32(760)
          w.bool(obj.witness)
        }

        if (obj.forming != null) {
          w.uint32(50)
          Forming.codec().encode(obj.forming, w)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          places: [],
          record: noBytes,
          reports: []
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              if (opts.limits?.places != null && obj.places.length === opts.limits.places) {
                throw new MaxLengthError('Decode error - repeated field "places" had too many elements')
              }

              obj.places.push(reader.bytes())
              break
            }
            case 3: {
              obj.record = reader.bytes()
              break
            }
            case 4: {
              if (opts.limits?.reports != null && obj.reports.length === opts.limits.reports) {
                throw new MaxLengthError('Decode error - repeated field "reports" had too many elements')
              }

              obj.reports.push(reader.bytes())
              break
            }
            case 5: {
              obj.askBack = reader.bool()
              break
            }
            case 95: {
              obj.witness = reader.bool()
              break
            }
            case 6: {
              obj.forming = Forming.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.forming
              })
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Meet>): Uint8Array {
    return encodeMessage(obj, Meet.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Meet>): Meet {
    return decodeMessage(buf, Meet.codec(), opts)
  }
}

export interface Forming {
  names: string[]
}

export namespace Forming {
  let _codec: Codec<Forming>

  export const codec = (): Codec<Forming> => {
    if (_codec == null) {
      _codec = message<Forming>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (obj.names != null && obj.names.length > 0) {
          for (const value of obj.names) {
            w.uint32(10)
            w.string(value)
          }
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          names: []
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              if (opts.limits?.names != null && obj.names.length === opts.limits.names) {
                throw new MaxLengthError('Decode error - repeated field "names" had too many elements')
              }

              obj.names.push(reader.string())
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Forming>): Uint8Array {
    return encodeMessage(obj, Forming.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Forming>): Forming {
    return decodeMessage(buf, Forming.codec(), opts)
  }
}

export interface Met {
  peers: PeerInfo[]
  dormant: boolean
  places: Place[]
  hosted?: Uint8Array
}

export namespace Met {
  let _codec: Codec<Met>

  export const codec = (): Codec<Met> => {
    if (_codec == null) {
      _codec = message<Met>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (obj.peers != null && obj.peers.length > 0) {
          for (const value of obj.peers) {
            w.uint32(10)
            PeerInfo.codec().encode(value, w)
          }
        }

        if ((obj.dormant != null && obj.dormant !== false)) {
          w.uint32(16)
          w.bool(obj.dormant)
        }

        if (obj.places != null && obj.places.length > 0) {
          for (const value of obj.places) {
            w.uint32(26)
            Place.codec().encode(value, w)
          }
        }

        if (obj.hosted != null) {
          w.uint32(34)
          w.bytes(obj.hosted)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          peers: [],
          dormant: false,
          places: []
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              if (opts.limits?.peers != null && obj.peers.length === opts.limits.peers) {
                throw new MaxLengthError('Decode error - repeated field "peers" had too many elements')
              }

              obj.peers.push(PeerInfo.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.peers$
              }))
              break
            }
            case 2: {
              obj.dormant = reader.bool()
              break
            }
            case 3: {
              if (opts.limits?.places != null && obj.places.length === opts.limits.places) {
                throw new MaxLengthError('Decode error - repeated field "places" had too many elements')
              }

              obj.places.push(Place.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.places$
              }))
              break
            }
            case 4: {
              obj.hosted = reader.bytes()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Met>): Uint8Array {
    return encodeMessage(obj, Met.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Met>): Met {
    return decodeMessage(buf, Met.codec(), opts)
  }
}

export interface Place {
  peers: number[]
  report?: Uint8Array
  dormant?: boolean
}

export namespace Place {
  let _codec: Codec<Place>

  export const codec = (): Codec<Place> => {
    if (_codec == null) {
      _codec = message<Place>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (obj.peers != null && obj.peers.length > 0) {
          for (const value of obj.peers) {
            w.uint32(8)
            w.uint32(value)
          }
        }

        if (obj.report != null) {
          w.uint32(18)
          w.bytes(obj.report)
        }

        if (obj.dormant != null) {
          w.uint32(24)
          w.bool(obj.dormant)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          peers: []
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              if (opts.limits?.peers != null && obj.peers.length === opts.limits.peers) {
                throw new MaxLengthError('Decode error - repeated field "peers" had too many elements')
              }

              obj.peers.push(reader.uint32())
              break
            }
            case 2: {
              obj.report = reader.bytes()
              break
            }
            case 3: {
              obj.dormant = reader.bool()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Place>): Uint8Array {
    return encodeMessage(obj, Place.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Place>): Place {
    return decodeMessage(buf, Place.codec(), opts)
  }
}

export interface FindHosts {
  places: Uint8Array[]
}

export namespace FindHosts {
  let _codec: Codec<FindHosts>

  export const codec = (): Codec<FindHosts> => {
    if (_codec == null) {
      _codec = message<FindHosts>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (obj.places != null && obj.places.length > 0) {
          for (const value of obj.places) {
            w.uint32(10)
            w.bytes(value)
          }
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          places: []
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              if (opts.limits?.places != null && obj.places.length === opts.limits.places) {
                throw new MaxLengthError('Decode error - repeated field "places" had too many elements')
              }

              obj.places.push(reader.bytes())
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<FindHosts>): Uint8Array {
    return encodeMessage(obj, FindHosts.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<FindHosts>): FindHosts {
    return decodeMessage(buf, FindHosts.codec(), opts)
  }
}

export interface StopHosting {
  places: Uint8Array[]
}

export namespace StopHosting {
  let _codec: Codec<StopHosting>

  export const codec = (): Codec<StopHosting> => {
    if (_codec == null) {
      _codec = message<StopHosting>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (obj.places != null && obj.places.length > 0) {
          for (const value of obj.places) {
            w.uint32(10)
            w.bytes(value)
          }
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          places: []
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              if (opts.limits?.places != null && obj.places.length === opts.limits.places) {
                throw new MaxLengthError('Decode error - repeated field "places" had too many elements')
              }

              obj.places.push(reader.bytes())
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<StopHosting>): Uint8Array {
    return encodeMessage(obj, StopHosting.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<StopHosting>): StopHosting {
    return decodeMessage(buf, StopHosting.codec(), opts)
  }
}

export interface Hosts {
  peers: PeerInfo[]
}

export namespace Hosts {
  let _codec: Codec<Hosts>

  export const codec = (): Codec<Hosts> => {
    if (_codec == null) {
      _codec = message<Hosts>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (obj.peers != null && obj.peers.length > 0) {
          for (const value of obj.peers) {
            w.uint32(10)
            PeerInfo.codec().encode(value, w)
          }
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          peers: []
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              if (opts.limits?.peers != null && obj.peers.length === opts.limits.peers) {
                throw new MaxLengthError('Decode error - repeated field "peers" had too many elements')
              }

              obj.peers.push(PeerInfo.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.peers$
              }))
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Hosts>): Uint8Array {
    return encodeMessage(obj, Hosts.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Hosts>): Hosts {
    return decodeMessage(buf, Hosts.codec(), opts)
  }
}

export interface Introduce {
  peer: string
  record?: Uint8Array
}

export namespace Introduce {
  let _codec: Codec<Introduce>

  export const codec = (): Codec<Introduce> => {
    if (_codec == null) {
      _codec = message<Introduce>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.peer != null && obj.peer !== '')) {
          w.uint32(10)
          w.string(obj.peer)
        }

        if (obj.record != null) {
          w.uint32(18)
          w.bytes(obj.record)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          peer: ''
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.peer = reader.string()
              break
            }
            case 2: {
              obj.record = reader.bytes()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Introduce>): Uint8Array {
    return encodeMessage(obj, Introduce.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Introduce>): Introduce {
    return decodeMessage(buf, Introduce.codec(), opts)
  }
}

export interface Introduction {
  connected: boolean
  observed?: string
}

export namespace Introduction {
  let _codec: Codec<Introduction>

  export const codec = (): Codec<Introduction> => {
    if (_codec == null) {
      _codec = message<Introduction>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.connected != null && obj.connected !== false)) {
          w.uint32(8)
          w.bool(obj.connected)
        }

        if (obj.observed != null) {
          w.uint32(18)
          w.string(obj.observed)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          connected: false
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.connected = reader.bool()
              break
            }
            case 2: {
              obj.observed = reader.string()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Introduction>): Uint8Array {
    return encodeMessage(obj, Introduction.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Introduction>): Introduction {
    return decodeMessage(buf, Introduction.codec(), opts)
  }
}

export interface DialBack {
  peer: string
  record: Uint8Array
  observed?: string
}

export namespace DialBack {
  let _codec: Codec<DialBack>

  export const codec = (): Codec<DialBack> => {
    if (_codec == null) {
      _codec = message<DialBack>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.peer != null && obj.peer !== '')) {
          w.uint32(10)
          w.string(obj.peer)
        }

        if ((obj.record != null && obj.record.byteLength > 0)) {
          w.uint32(18)
          w.bytes(obj.record)
        }

        if (obj.observed != null) {
          w.uint32(26)
          w.string(obj.observed)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          peer: '',
          record: noBytes
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.peer = reader.string()
              break
            }
            case 2: {
              obj.record = reader.bytes()
              break
            }
            case 3: {
              obj.observed = reader.string()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<DialBack>): Uint8Array {
    return encodeMessage(obj, DialBack.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<DialBack>): DialBack {
    return decodeMessage(buf, DialBack.codec(), opts)
  }
}

export interface Ready {
  group: boolean
  withoutSplit?: boolean
}

export namespace Ready {
  let _codec: Codec<Ready>

  export const codec = (): Codec<Ready> => {
    if (_codec == null) {
      _codec = message<Ready>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.group != null && obj.group !== false)) {
          w.uint32(8)
          w.bool(obj.group)
        }

        if (obj.withoutSplit != null) {
          w.uint32(16)
          w.bool(obj.withoutSplit)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          group: false
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.group = reader.bool()
              break
            }
            case 2: {
              obj.withoutSplit = reader.bool()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Ready>): Uint8Array {
    return encodeMessage(obj, Ready.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Ready>): Ready {
    return decodeMessage(buf, Ready.codec(), opts)
  }
}

export interface Readiness {
  ready: boolean
  faultTolerance: number
  why: string
}

export namespace Readiness {
  let _codec: Codec<Readiness>

  export const codec = (): Codec<Readiness> => {
    if (_codec == null) {
      _codec = message<Readiness>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.ready != null && obj.ready !== false)) {
          w.uint32(8)
          w.bool(obj.ready)
        }

        if ((obj.faultTolerance != null && obj.faultTolerance !== 0)) {
          w.uint32(16)
          w.sint32(obj.faultTolerance)
        }

        if ((obj.why != null && obj.why !== '')) {
          w.uint32(26)
          w.string(obj.why)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          ready: false,
          faultTolerance: 0,
          why: ''
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.ready = reader.bool()
              break
            }
            case 2: {
              obj.faultTolerance = reader.sint32()
              break
            }
            case 3: {
              obj.why = reader.string()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Readiness>): Uint8Array {
    return encodeMessage(obj, Readiness.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Readiness>): Readiness {
    return decodeMessage(buf, Readiness.codec(), opts)
  }
}

export interface Leave {
  force: boolean
}

export namespace Leave {
  let _codec: Codec<Leave>

  export const codec = (): Codec<Leave> => {
    if (_codec == null) {
      _codec = message<Leave>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.force != null && obj.force !== false)) {
          w.uint32(8)
          w.bool(obj.force)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          force: false
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.force = reader.bool()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Leave>): Uint8Array {
    return encodeMessage(obj, Leave.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Leave>): Leave {
    return decodeMessage(buf, Leave.codec(), opts)
  }
}

export interface GroupHealth {
  faultTolerance?: number
  faults: string[]
  lacksOnlySpace?: boolean
  uptime?: Uint8Array
  uncounted?: PeerIds
}

export namespace GroupHealth {
  let _codec: Codec<GroupHealth>

  export const codec = (): Codec<GroupHealth> => {
    if (_codec == null) {
      _codec = message<GroupHealth>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (obj.faultTolerance != null) {
          w.uint32(8)
          w.sint32(obj.faultTolerance)
        }

        if (obj.faults != null && obj.faults.length > 0) {
          for (const value of obj.faults) {
            w.uint32(602)
            w.string(value)
          }
        }

        if (obj.lacksOnlySpace != null) {
          w.uint32(608)
          w.bool(obj.lacksOnlySpace)
        }

        if (obj.uptime != null) {
          w.uint32(618)
          w.bytes(obj.uptime)
        }

        if (obj.uncounted != null) {
          w.uint32(626)
          PeerIds.codec().encode(obj.uncounted, w)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          faults: []
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.faultTolerance = reader.sint32()
              break
            }
            case 75: {
              if (opts.limits?.faults != null && obj.faults.length === opts.limits.faults) {
                throw new MaxLengthError('Decode error - repeated field "faults" had too many elements')
              }

              obj.faults.push(reader.string())
              break
            }
            case 76: {
              obj.lacksOnlySpace = reader.bool()
              break
            }
            case 77: {
              obj.uptime = reader.bytes()
              break
            }
            case 78: {
              obj.uncounted = PeerIds.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.uncounted
              })
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<GroupHealth>): Uint8Array {
    return encodeMessage(obj, GroupHealth.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<GroupHealth>): GroupHealth {
    return decodeMessage(buf, GroupHealth.codec(), opts)
  }
}

export interface PeerIds {
  peers: string[]
}

export namespace PeerIds {
  let _codec: Codec<PeerIds>

  export const codec = (): Codec<PeerIds> => {
    if (_codec == null) {
      _codec = message<PeerIds>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (obj.peers != null && obj.peers.length > 0) {
          for (const value of obj.peers) {
            w.uint32(10)
            w.string(value)
          }
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          peers: []
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              if (opts.limits?.peers != null && obj.peers.length === opts.limits.peers) {
                throw new MaxLengthError('Decode error - repeated field "peers" had too many elements')
              }

              obj.peers.push(reader.string())
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<PeerIds>): Uint8Array {
    return encodeMessage(obj, PeerIds.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<PeerIds>): PeerIds {
    return decodeMessage(buf, PeerIds.codec(), opts)
  }
}

export interface HealthReport {
  stalled: boolean
  paths: IndirectPath[]
  relays: string[]
  lacksThreads?: boolean
  draining?: boolean
  working?: boolean
  hung?: OwnMembers
  restoring?: OwnMembers
}

export namespace HealthReport {
  let _codec: Codec<HealthReport>

  export const codec = (): Codec<HealthReport> => {
    if (_codec == null) {
      _codec = message<HealthReport>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.stalled != null && obj.stalled !== false)) {
          w.uint32(8)
          w.bool(obj.stalled)
        }

        if (obj.paths != null && obj.paths.length > 0) {
          for (const value of obj.paths) {
            w.uint32(18)
            IndirectPath.codec().encode(value, w)
          }
        }

        if (obj.relays != null && obj.relays.length > 0) {
          for (const value of obj.relays) {
            w.uint32(26)
            w.string(value)
          }
        }

        if (obj.lacksThreads != null) {
          w.uint32(48)
          w.bool(obj.lacksThreads)
        }

        if (obj.draining != null) {
          w.uint32(32)
          w.bool(obj.draining)
        }

        if (obj.working != null) {
          w.uint32(40)
          w.bool(obj.working)
        }

        if (obj.hung != null) {
          w.uint32(58)
          OwnMembers.codec().encode(obj.hung, w)
        }

        if (obj.restoring != null) {
          w.uint32(66)
          OwnMembers.codec().encode(obj.restoring, w)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          stalled: false,
          paths: [],
          relays: []
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.stalled = reader.bool()
              break
            }
            case 2: {
              if (opts.limits?.paths != null && obj.paths.length === opts.limits.paths) {
                throw new MaxLengthError('Decode error - repeated field "paths" had too many elements')
              }

              obj.paths.push(IndirectPath.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.paths$
              }))
              break
            }
            case 3: {
              if (opts.limits?.relays != null && obj.relays.length === opts.limits.relays) {
                throw new MaxLengthError('Decode error - repeated field "relays" had too many elements')
              }

              obj.relays.push(reader.string())
              break
            }
            case 6: {
              obj.lacksThreads = reader.bool()
              break
            }
            case 4: {
              obj.draining = reader.bool()
              break
            }
            case 5: {
              obj.working = reader.bool()
              break
            }
            case 7: {
              obj.hung = OwnMembers.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.hung
              })
              break
            }
            case 8: {
              obj.restoring = OwnMembers.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.restoring
              })
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<HealthReport>): Uint8Array {
    return encodeMessage(obj, HealthReport.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<HealthReport>): HealthReport {
    return decodeMessage(buf, HealthReport.codec(), opts)
  }
}

export interface OwnMembers {
  incarnations: string[]
}

export namespace OwnMembers {
  let _codec: Codec<OwnMembers>

  export const codec = (): Codec<OwnMembers> => {
    if (_codec == null) {
      _codec = message<OwnMembers>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (obj.incarnations != null && obj.incarnations.length > 0) {
          for (const value of obj.incarnations) {
            w.uint32(10)
            w.string(value)
          }
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          incarnations: []
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              if (opts.limits?.incarnations != null && obj.incarnations.length === opts.limits.incarnations) {
                throw new MaxLengthError('Decode error - repeated field "incarnations" had too many elements')
              }

              obj.incarnations.push(reader.string())
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<OwnMembers>): Uint8Array {
    return encodeMessage(obj, OwnMembers.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<OwnMembers>): OwnMembers {
    return decodeMessage(buf, OwnMembers.codec(), opts)
  }
}

export interface IndirectPath {
  peer: string
  relay?: string
}

export namespace IndirectPath {
  let _codec: Codec<IndirectPath>

  export const codec = (): Codec<IndirectPath> => {
    if (_codec == null) {
      _codec = message<IndirectPath>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.peer != null && obj.peer !== '')) {
          w.uint32(10)
          w.string(obj.peer)
        }

        if (obj.relay != null) {
          w.uint32(18)
          w.string(obj.relay)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          peer: ''
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.peer = reader.string()
              break
            }
            case 2: {
              obj.relay = reader.string()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<IndirectPath>): Uint8Array {
    return encodeMessage(obj, IndirectPath.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<IndirectPath>): IndirectPath {
    return decodeMessage(buf, IndirectPath.codec(), opts)
  }
}

export interface KnownCommands {
  incarnation: string
  commandSet: number
}

export namespace KnownCommands {
  let _codec: Codec<KnownCommands>

  export const codec = (): Codec<KnownCommands> => {
    if (_codec == null) {
      _codec = message<KnownCommands>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.incarnation != null && obj.incarnation !== '')) {
          w.uint32(10)
          w.string(obj.incarnation)
        }

        if ((obj.commandSet != null && obj.commandSet !== 0)) {
          w.uint32(16)
          w.uint32(obj.commandSet)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          incarnation: '',
          commandSet: 0
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.incarnation = reader.string()
              break
            }
            case 2: {
              obj.commandSet = reader.uint32()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<KnownCommands>): Uint8Array {
    return encodeMessage(obj, KnownCommands.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<KnownCommands>): KnownCommands {
    return decodeMessage(buf, KnownCommands.codec(), opts)
  }
}

export interface ReadMachineVersion {}

export namespace ReadMachineVersion {
  let _codec: Codec<ReadMachineVersion>

  export const codec = (): Codec<ReadMachineVersion> => {
    if (_codec == null) {
      _codec = message<ReadMachineVersion>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {}

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<ReadMachineVersion>): Uint8Array {
    return encodeMessage(obj, ReadMachineVersion.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<ReadMachineVersion>): ReadMachineVersion {
    return decodeMessage(buf, ReadMachineVersion.codec(), opts)
  }
}

export interface MachineVersion {
  version: number
}

export namespace MachineVersion {
  let _codec: Codec<MachineVersion>

  export const codec = (): Codec<MachineVersion> => {
    if (_codec == null) {
      _codec = message<MachineVersion>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.version != null && obj.version !== 0)) {
          w.uint32(8)
          w.uint32(obj.version)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          version: 0
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.version = reader.uint32()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<MachineVersion>): Uint8Array {
    return encodeMessage(obj, MachineVersion.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<MachineVersion>): MachineVersion {
    return decodeMessage(buf, MachineVersion.codec(), opts)
  }
}

export interface Stopping {
  incarnation: string
}

export namespace Stopping {
  let _codec: Codec<Stopping>

  export const codec = (): Codec<Stopping> => {
    if (_codec == null) {
      _codec = message<Stopping>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.incarnation != null && obj.incarnation !== '')) {
          w.uint32(10)
          w.string(obj.incarnation)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          incarnation: ''
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.incarnation = reader.string()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Stopping>): Uint8Array {
    return encodeMessage(obj, Stopping.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Stopping>): Stopping {
    return decodeMessage(buf, Stopping.codec(), opts)
  }
}

export interface ReadDigest {
  index: number
  fingerprint?: MemberFingerprint
}

export namespace ReadDigest {
  let _codec: Codec<ReadDigest>

  export const codec = (): Codec<ReadDigest> => {
    if (_codec == null) {
      _codec = message<ReadDigest>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.index != null && obj.index !== 0)) {
          w.uint32(8)
          w.uint64Number(obj.index)
        }

        if (obj.fingerprint != null) {
          w.uint32(18)
          MemberFingerprint.codec().encode(obj.fingerprint, w)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          index: 0
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.index = reader.uint64Number()
              break
            }
            case 2: {
              obj.fingerprint = MemberFingerprint.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.fingerprint
              })
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<ReadDigest>): Uint8Array {
    return encodeMessage(obj, ReadDigest.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<ReadDigest>): ReadDigest {
    return decodeMessage(buf, ReadDigest.codec(), opts)
  }
}

export interface MemberFingerprint {
  incarnation: string
  value: number
}

export namespace MemberFingerprint {
  let _codec: Codec<MemberFingerprint>

  export const codec = (): Codec<MemberFingerprint> => {
    if (_codec == null) {
      _codec = message<MemberFingerprint>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.incarnation != null && obj.incarnation !== '')) {
          w.uint32(10)
          w.string(obj.incarnation)
        }

        if ((obj.value != null && obj.value !== 0)) {
          w.uint32(16)
          w.uint32(obj.value)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          incarnation: '',
          value: 0
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.incarnation = reader.string()
              break
            }
            case 2: {
              obj.value = reader.uint32()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<MemberFingerprint>): Uint8Array {
    return encodeMessage(obj, MemberFingerprint.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<MemberFingerprint>): MemberFingerprint {
    return decodeMessage(buf, MemberFingerprint.codec(), opts)
  }
}

export interface StateDigest {
  incarnation: string
  digest: string
  copy?: CopiedDigest
}

export namespace StateDigest {
  let _codec: Codec<StateDigest>

  export const codec = (): Codec<StateDigest> => {
    if (_codec == null) {
      _codec = message<StateDigest>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.incarnation != null && obj.incarnation !== '')) {
          w.uint32(10)
          w.string(obj.incarnation)
        }

        if ((obj.digest != null && obj.digest !== '')) {
          w.uint32(18)
          w.string(obj.digest)
        }

        if (obj.copy != null) {
          w.uint32(26)
          CopiedDigest.codec().encode(obj.copy, w)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          incarnation: '',
          digest: ''
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.incarnation = reader.string()
              break
            }
            case 2: {
              obj.digest = reader.string()
              break
            }
            case 3: {
              obj.copy = CopiedDigest.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.copy
              })
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<StateDigest>): Uint8Array {
    return encodeMessage(obj, StateDigest.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<StateDigest>): StateDigest {
    return decodeMessage(buf, StateDigest.codec(), opts)
  }
}

export interface CopiedDigest {
  digest: string
  replacesParty: boolean
}

export namespace CopiedDigest {
  let _codec: Codec<CopiedDigest>

  export const codec = (): Codec<CopiedDigest> => {
    if (_codec == null) {
      _codec = message<CopiedDigest>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.digest != null && obj.digest !== '')) {
          w.uint32(10)
          w.string(obj.digest)
        }

        if ((obj.replacesParty != null && obj.replacesParty !== false)) {
          w.uint32(16)
          w.bool(obj.replacesParty)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          digest: '',
          replacesParty: false
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.digest = reader.string()
              break
            }
            case 2: {
              obj.replacesParty = reader.bool()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<CopiedDigest>): Uint8Array {
    return encodeMessage(obj, CopiedDigest.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<CopiedDigest>): CopiedDigest {
    return decodeMessage(buf, CopiedDigest.codec(), opts)
  }
}

export interface MemberClocks {
  wall: number
  reading?: ClockReading
  estimate?: ClockEstimate
}

export namespace MemberClocks {
  let _codec: Codec<MemberClocks>

  export const codec = (): Codec<MemberClocks> => {
    if (_codec == null) {
      _codec = message<MemberClocks>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.wall != null && obj.wall !== 0)) {
          w.uint32(8)
          w.uint64Number(obj.wall)
        }

        if (obj.reading != null) {
          w.uint32(18)
          ClockReading.codec().encode(obj.reading, w)
        }

        if (obj.estimate != null) {
          w.uint32(26)
          ClockEstimate.codec().encode(obj.estimate, w)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          wall: 0
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.wall = reader.uint64Number()
              break
            }
            case 2: {
              obj.reading = ClockReading.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.reading
              })
              break
            }
            case 3: {
              obj.estimate = ClockEstimate.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.estimate
              })
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<MemberClocks>): Uint8Array {
    return encodeMessage(obj, MemberClocks.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<MemberClocks>): MemberClocks {
    return decodeMessage(buf, MemberClocks.codec(), opts)
  }
}

export interface ClockEstimate {
  term: number
  now: number
}

export namespace ClockEstimate {
  let _codec: Codec<ClockEstimate>

  export const codec = (): Codec<ClockEstimate> => {
    if (_codec == null) {
      _codec = message<ClockEstimate>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.term != null && obj.term !== 0)) {
          w.uint32(8)
          w.uint64Number(obj.term)
        }

        if ((obj.now != null && obj.now !== 0)) {
          w.uint32(16)
          w.uint64Number(obj.now)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          term: 0,
          now: 0
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.term = reader.uint64Number()
              break
            }
            case 2: {
              obj.now = reader.uint64Number()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<ClockEstimate>): Uint8Array {
    return encodeMessage(obj, ClockEstimate.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<ClockEstimate>): ClockEstimate {
    return decodeMessage(buf, ClockEstimate.codec(), opts)
  }
}

export interface ClockReading {
  revision: number
  now: number
}

export namespace ClockReading {
  let _codec: Codec<ClockReading>

  export const codec = (): Codec<ClockReading> => {
    if (_codec == null) {
      _codec = message<ClockReading>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.revision != null && obj.revision !== 0)) {
          w.uint32(8)
          w.uint64Number(obj.revision)
        }

        if ((obj.now != null && obj.now !== 0)) {
          w.uint32(16)
          w.uint64Number(obj.now)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          revision: 0,
          now: 0
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.revision = reader.uint64Number()
              break
            }
            case 2: {
              obj.now = reader.uint64Number()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<ClockReading>): Uint8Array {
    return encodeMessage(obj, ClockReading.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<ClockReading>): ClockReading {
    return decodeMessage(buf, ClockReading.codec(), opts)
  }
}

export interface BackupReport {
  record?: BackupRecord
  ageMs: number
  failure?: string
  isAble: boolean
  isBusy: boolean
  isDue: boolean
  request: number
  rivalry?: string
  placeFault?: string
}

export namespace BackupReport {
  let _codec: Codec<BackupReport>

  export const codec = (): Codec<BackupReport> => {
    if (_codec == null) {
      _codec = message<BackupReport>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (obj.record != null) {
          w.uint32(10)
          BackupRecord.codec().encode(obj.record, w)
        }

        if ((obj.ageMs != null && obj.ageMs !== 0)) {
          w.uint32(16)
          w.uint64Number(obj.ageMs)
        }

        if (obj.failure != null) {
          w.uint32(26)
          w.string(obj.failure)
        }

        if ((obj.isAble != null && obj.isAble !== false)) {
          w.uint32(32)
          w.bool(obj.isAble)
        }

        if ((obj.isBusy != null && obj.isBusy !== false)) {
          w.uint32(40)
          w.bool(obj.isBusy)
        }

        if ((obj.isDue != null && obj.isDue !== false)) {
          w.uint32(48)
          w.bool(obj.isDue)
        }

        if ((obj.request != null && obj.request !== 0)) {
          w.uint32(56)
          w.uint64Number(obj.request)
        }

        if (obj.rivalry != null) {
          w.uint32(66)
          w.string(obj.rivalry)
        }

        if (obj.placeFault != null) {
          w.uint32(74)
          w.string(obj.placeFault)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          ageMs: 0,
          isAble: false,
          isBusy: false,
          isDue: false,
          request: 0
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.record = BackupRecord.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.record
              })
              break
            }
            case 2: {
              obj.ageMs = reader.uint64Number()
              break
            }
            case 3: {
              obj.failure = reader.string()
              break
            }
            case 4: {
              obj.isAble = reader.bool()
              break
            }
            case 5: {
              obj.isBusy = reader.bool()
              break
            }
            case 6: {
              obj.isDue = reader.bool()
              break
            }
            case 7: {
              obj.request = reader.uint64Number()
              break
            }
            case 8: {
              obj.rivalry = reader.string()
              break
            }
            case 9: {
              obj.placeFault = reader.string()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<BackupReport>): Uint8Array {
    return encodeMessage(obj, BackupReport.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<BackupReport>): BackupReport {
    return decodeMessage(buf, BackupReport.codec(), opts)
  }
}

export interface BackupRecord {
  index: number
  serial: number
  revision?: number
  settings: string
  maker: string
  basis: string
  path: string
  bytes: number
  everyMs: number
  request: number
  isWithdrawn: boolean
}

export namespace BackupRecord {
  let _codec: Codec<BackupRecord>

  export const codec = (): Codec<BackupRecord> => {
    if (_codec == null) {
      _codec = message<BackupRecord>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.index != null && obj.index !== 0)) {
          w.uint32(8)
          w.uint64Number(obj.index)
        }

        if ((obj.serial != null && obj.serial !== 0)) {
          w.uint32(16)
          w.uint64Number(obj.serial)
        }

        if (obj.revision != null) {
          w.uint32(24)
          w.uint64Number(obj.revision)
        }

        if ((obj.settings != null && obj.settings !== '')) {
          w.uint32(34)
          w.string(obj.settings)
        }

        if ((obj.maker != null && obj.maker !== '')) {
          w.uint32(42)
          w.string(obj.maker)
        }

        if ((obj.basis != null && obj.basis !== '')) {
          w.uint32(50)
          w.string(obj.basis)
        }

        if ((obj.path != null && obj.path !== '')) {
          w.uint32(58)
          w.string(obj.path)
        }

        if ((obj.bytes != null && obj.bytes !== 0)) {
          w.uint32(64)
          w.uint64Number(obj.bytes)
        }

        if ((obj.everyMs != null && obj.everyMs !== 0)) {
          w.uint32(72)
          w.uint64Number(obj.everyMs)
        }

        if ((obj.request != null && obj.request !== 0)) {
          w.uint32(80)
          w.uint64Number(obj.request)
        }

        if ((obj.isWithdrawn != null && obj.isWithdrawn !== false)) {
          w.uint32(88)
          w.bool(obj.isWithdrawn)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          index: 0,
          serial: 0,
          settings: '',
          maker: '',
          basis: '',
          path: '',
          bytes: 0,
          everyMs: 0,
          request: 0,
          isWithdrawn: false
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.index = reader.uint64Number()
              break
            }
            case 2: {
              obj.serial = reader.uint64Number()
              break
            }
            case 3: {
              obj.revision = reader.uint64Number()
              break
            }
            case 4: {
              obj.settings = reader.string()
              break
            }
            case 5: {
              obj.maker = reader.string()
              break
            }
            case 6: {
              obj.basis = reader.string()
              break
            }
            case 7: {
              obj.path = reader.string()
              break
            }
            case 8: {
              obj.bytes = reader.uint64Number()
              break
            }
            case 9: {
              obj.everyMs = reader.uint64Number()
              break
            }
            case 10: {
              obj.request = reader.uint64Number()
              break
            }
            case 11: {
              obj.isWithdrawn = reader.bool()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<BackupRecord>): Uint8Array {
    return encodeMessage(obj, BackupRecord.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<BackupRecord>): BackupRecord {
    return decodeMessage(buf, BackupRecord.codec(), opts)
  }
}

export interface Verify {}

export namespace Verify {
  let _codec: Codec<Verify>

  export const codec = (): Codec<Verify> => {
    if (_codec == null) {
      _codec = message<Verify>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {}

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Verify>): Uint8Array {
    return encodeMessage(obj, Verify.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Verify>): Verify {
    return decodeMessage(buf, Verify.codec(), opts)
  }
}

export interface Verified {
  json: string
}

export namespace Verified {
  let _codec: Codec<Verified>

  export const codec = (): Codec<Verified> => {
    if (_codec == null) {
      _codec = message<Verified>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.json != null && obj.json !== '')) {
          w.uint32(10)
          w.string(obj.json)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          json: ''
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.json = reader.string()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Verified>): Uint8Array {
    return encodeMessage(obj, Verified.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Verified>): Verified {
    return decodeMessage(buf, Verified.codec(), opts)
  }
}

export interface Destroy {}

export namespace Destroy {
  let _codec: Codec<Destroy>

  export const codec = (): Codec<Destroy> => {
    if (_codec == null) {
      _codec = message<Destroy>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {}

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Destroy>): Uint8Array {
    return encodeMessage(obj, Destroy.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Destroy>): Destroy {
    return decodeMessage(buf, Destroy.codec(), opts)
  }
}

export interface Deleted {}

export namespace Deleted {
  let _codec: Codec<Deleted>

  export const codec = (): Codec<Deleted> => {
    if (_codec == null) {
      _codec = message<Deleted>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {}

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Deleted>): Uint8Array {
    return encodeMessage(obj, Deleted.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Deleted>): Deleted {
    return decodeMessage(buf, Deleted.codec(), opts)
  }
}

export interface ReadDeletion {}

export namespace ReadDeletion {
  let _codec: Codec<ReadDeletion>

  export const codec = (): Codec<ReadDeletion> => {
    if (_codec == null) {
      _codec = message<ReadDeletion>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {}

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<ReadDeletion>): Uint8Array {
    return encodeMessage(obj, ReadDeletion.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<ReadDeletion>): ReadDeletion {
    return decodeMessage(buf, ReadDeletion.codec(), opts)
  }
}

export interface ReadKnownGroup {
  places: Uint8Array[]
}

export namespace ReadKnownGroup {
  let _codec: Codec<ReadKnownGroup>

  export const codec = (): Codec<ReadKnownGroup> => {
    if (_codec == null) {
      _codec = message<ReadKnownGroup>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (obj.places != null && obj.places.length > 0) {
          for (const value of obj.places) {
            w.uint32(10)
            w.bytes(value)
          }
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          places: []
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              if (opts.limits?.places != null && obj.places.length === opts.limits.places) {
                throw new MaxLengthError('Decode error - repeated field "places" had too many elements')
              }

              obj.places.push(reader.bytes())
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<ReadKnownGroup>): Uint8Array {
    return encodeMessage(obj, ReadKnownGroup.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<ReadKnownGroup>): ReadKnownGroup {
    return decodeMessage(buf, ReadKnownGroup.codec(), opts)
  }
}

export interface KnownGroup {
  report?: Uint8Array
}

export namespace KnownGroup {
  let _codec: Codec<KnownGroup>

  export const codec = (): Codec<KnownGroup> => {
    if (_codec == null) {
      _codec = message<KnownGroup>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (obj.report != null) {
          w.uint32(10)
          w.bytes(obj.report)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {}

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.report = reader.bytes()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<KnownGroup>): Uint8Array {
    return encodeMessage(obj, KnownGroup.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<KnownGroup>): KnownGroup {
    return decodeMessage(buf, KnownGroup.codec(), opts)
  }
}

export interface ReadGroupFacts {}

export namespace ReadGroupFacts {
  let _codec: Codec<ReadGroupFacts>

  export const codec = (): Codec<ReadGroupFacts> => {
    if (_codec == null) {
      _codec = message<ReadGroupFacts>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {}

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<ReadGroupFacts>): Uint8Array {
    return encodeMessage(obj, ReadGroupFacts.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<ReadGroupFacts>): ReadGroupFacts {
    return decodeMessage(buf, ReadGroupFacts.codec(), opts)
  }
}

export interface GroupFacts {
  clusterId: Uint8Array
  configurationIndex: number
  settled: boolean
  voters: string[]
  provisional: boolean
  willingness: number
  accepts: string[]
  declines: string[]
  absorbed: string[]
  retired?: string
  rules: string
  replaced: string[]
  uptime?: Uint8Array
  recovery?: Recovery
  hasLeader?: boolean
  majorities: string[]
  ancestors: string[]
  lastEntries: LastEntry[]
  precedence?: Precedence
}

export namespace GroupFacts {
  let _codec: Codec<GroupFacts>

  export const codec = (): Codec<GroupFacts> => {
    if (_codec == null) {
      _codec = message<GroupFacts>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.clusterId != null && obj.clusterId.byteLength > 0)) {
          w.uint32(10)
          w.bytes(obj.clusterId)
        }

        if ((obj.configurationIndex != null && obj.configurationIndex !== 0)) {
          w.uint32(16)
          w.uint64Number(obj.configurationIndex)
        }

        if ((obj.settled != null && obj.settled !== false)) {
          w.uint32(24)
          w.bool(obj.settled)
        }

        if (obj.voters != null && obj.voters.length > 0) {
          for (const value of obj.voters) {
            w.uint32(34)
            w.string(value)
          }
        }

        if ((obj.provisional != null && obj.provisional !== false)) {
          w.uint32(40)
          w.bool(obj.provisional)
        }

        if ((obj.willingness != null && obj.willingness !== 0)) {
          w.uint32(48)
          w.uint32(obj.willingness)
        }

        if (obj.accepts != null && obj.accepts.length > 0) {
          for (const value of obj.accepts) {
            w.uint32(58)
            w.string(value)
          }
        }

        if (obj.declines != null && obj.declines.length > 0) {
          for (const value of obj.declines) {
            w.uint32(66)
            w.string(value)
          }
        }

        if (obj.absorbed != null && obj.absorbed.length > 0) {
          for (const value of obj.absorbed) {
            w.uint32(74)
            w.string(value)
          }
        }

        if (obj.retired != null) {
          w.uint32(82)
          w.string(obj.retired)
        }

        if ((obj.rules != null && obj.rules !== '')) {
          w.uint32(90)
          w.string(obj.rules)
        }

        if (obj.replaced != null && obj.replaced.length > 0) {
          for (const value of obj.replaced) {
            w.uint32(98)
            w.string(value)
          }
        }

        if (obj.uptime != null) {
          w.uint32(106)
          w.bytes(obj.uptime)
        }

        if (obj.recovery != null) {
          w.uint32(114)
          Recovery.codec().encode(obj.recovery, w)
        }

        if (obj.hasLeader != null) {
          w.uint32(120)
          w.bool(obj.hasLeader)
        }

        if (obj.majorities != null && obj.majorities.length > 0) {
          for (const value of obj.majorities) {
            w.uint32(130)
            w.string(value)
          }
        }

        if (obj.ancestors != null && obj.ancestors.length > 0) {
          for (const value of obj.ancestors) {
            w.uint32(138)
            w.string(value)
          }
        }

        if (obj.lastEntries != null && obj.lastEntries.length > 0) {
          for (const value of obj.lastEntries) {
            w.uint32(146)
            LastEntry.codec().encode(value, w)
          }
        }

        if (obj.precedence != null) {
          w.uint32(154)
          Precedence.codec().encode(obj.precedence, w)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          clusterId: noBytes,
          configurationIndex: 0,
          settled: false,
          voters: [],
          provisional: false,
          willingness: 0,
          accepts: [],
          declines: [],
          absorbed: [],
          rules: '',
          replaced: [],
          majorities: [],
          ancestors: [],
          lastEntries: []
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.clusterId = reader.bytes()
              break
            }
            case 2: {
              obj.configurationIndex = reader.uint64Number()
              break
            }
            case 3: {
              obj.settled = reader.bool()
              break
            }
            case 4: {
              if (opts.limits?.voters != null && obj.voters.length === opts.limits.voters) {
                throw new MaxLengthError('Decode error - repeated field "voters" had too many elements')
              }

              obj.voters.push(reader.string())
              break
            }
            case 5: {
              obj.provisional = reader.bool()
              break
            }
            case 6: {
              obj.willingness = reader.uint32()
              break
            }
            case 7: {
              if (opts.limits?.accepts != null && obj.accepts.length === opts.limits.accepts) {
                throw new MaxLengthError('Decode error - repeated field "accepts" had too many elements')
              }

              obj.accepts.push(reader.string())
              break
            }
            case 8: {
              if (opts.limits?.declines != null && obj.declines.length === opts.limits.declines) {
                throw new MaxLengthError('Decode error - repeated field "declines" had too many elements')
              }

              obj.declines.push(reader.string())
              break
            }
            case 9: {
              if (opts.limits?.absorbed != null && obj.absorbed.length === opts.limits.absorbed) {
                throw new MaxLengthError('Decode error - repeated field "absorbed" had too many elements')
              }

              obj.absorbed.push(reader.string())
              break
            }
            case 10: {
              obj.retired = reader.string()
              break
            }
            case 11: {
              obj.rules = reader.string()
              break
            }
            case 12: {
              if (opts.limits?.replaced != null && obj.replaced.length === opts.limits.replaced) {
                throw new MaxLengthError('Decode error - repeated field "replaced" had too many elements')
              }

              obj.replaced.push(reader.string())
              break
            }
            case 13: {
              obj.uptime = reader.bytes()
              break
            }
            case 14: {
              obj.recovery = Recovery.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.recovery
              })
              break
            }
            case 15: {
              obj.hasLeader = reader.bool()
              break
            }
            case 16: {
              if (opts.limits?.majorities != null && obj.majorities.length === opts.limits.majorities) {
                throw new MaxLengthError('Decode error - repeated field "majorities" had too many elements')
              }

              obj.majorities.push(reader.string())
              break
            }
            case 17: {
              if (opts.limits?.ancestors != null && obj.ancestors.length === opts.limits.ancestors) {
                throw new MaxLengthError('Decode error - repeated field "ancestors" had too many elements')
              }

              obj.ancestors.push(reader.string())
              break
            }
            case 18: {
              if (opts.limits?.lastEntries != null && obj.lastEntries.length === opts.limits.lastEntries) {
                throw new MaxLengthError('Decode error - repeated field "lastEntries" had too many elements')
              }

              obj.lastEntries.push(LastEntry.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.lastEntries$
              }))
              break
            }
            case 19: {
              obj.precedence = Precedence.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.precedence
              })
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<GroupFacts>): Uint8Array {
    return encodeMessage(obj, GroupFacts.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<GroupFacts>): GroupFacts {
    return decodeMessage(buf, GroupFacts.codec(), opts)
  }
}

export interface Precedence {
  founded: number
  restoredAt?: number
  waitsFor?: string
  waitsToMerge: boolean
  conflicts: string[]
  outlived: string[]
}

export namespace Precedence {
  let _codec: Codec<Precedence>

  export const codec = (): Codec<Precedence> => {
    if (_codec == null) {
      _codec = message<Precedence>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.founded != null && obj.founded !== 0)) {
          w.uint32(8)
          w.uint64Number(obj.founded)
        }

        if (obj.restoredAt != null) {
          w.uint32(16)
          w.uint64Number(obj.restoredAt)
        }

        if (obj.waitsFor != null) {
          w.uint32(26)
          w.string(obj.waitsFor)
        }

        if ((obj.waitsToMerge != null && obj.waitsToMerge !== false)) {
          w.uint32(32)
          w.bool(obj.waitsToMerge)
        }

        if (obj.conflicts != null && obj.conflicts.length > 0) {
          for (const value of obj.conflicts) {
            w.uint32(42)
            w.string(value)
          }
        }

        if (obj.outlived != null && obj.outlived.length > 0) {
          for (const value of obj.outlived) {
            w.uint32(50)
            w.string(value)
          }
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          founded: 0,
          waitsToMerge: false,
          conflicts: [],
          outlived: []
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.founded = reader.uint64Number()
              break
            }
            case 2: {
              obj.restoredAt = reader.uint64Number()
              break
            }
            case 3: {
              obj.waitsFor = reader.string()
              break
            }
            case 4: {
              obj.waitsToMerge = reader.bool()
              break
            }
            case 5: {
              if (opts.limits?.conflicts != null && obj.conflicts.length === opts.limits.conflicts) {
                throw new MaxLengthError('Decode error - repeated field "conflicts" had too many elements')
              }

              obj.conflicts.push(reader.string())
              break
            }
            case 6: {
              if (opts.limits?.outlived != null && obj.outlived.length === opts.limits.outlived) {
                throw new MaxLengthError('Decode error - repeated field "outlived" had too many elements')
              }

              obj.outlived.push(reader.string())
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Precedence>): Uint8Array {
    return encodeMessage(obj, Precedence.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Precedence>): Precedence {
    return decodeMessage(buf, Precedence.codec(), opts)
  }
}

export interface LastEntry {
  clusterId: string
  time: number
}

export namespace LastEntry {
  let _codec: Codec<LastEntry>

  export const codec = (): Codec<LastEntry> => {
    if (_codec == null) {
      _codec = message<LastEntry>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.clusterId != null && obj.clusterId !== '')) {
          w.uint32(10)
          w.string(obj.clusterId)
        }

        if ((obj.time != null && obj.time !== 0)) {
          w.uint32(16)
          w.uint64Number(obj.time)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          clusterId: '',
          time: 0
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.clusterId = reader.string()
              break
            }
            case 2: {
              obj.time = reader.uint64Number()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<LastEntry>): Uint8Array {
    return encodeMessage(obj, LastEntry.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<LastEntry>): LastEntry {
    return decodeMessage(buf, LastEntry.codec(), opts)
  }
}

export interface Recovery {
  from: string
  founder: string
  index: number
}

export namespace Recovery {
  let _codec: Codec<Recovery>

  export const codec = (): Codec<Recovery> => {
    if (_codec == null) {
      _codec = message<Recovery>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.from != null && obj.from !== '')) {
          w.uint32(10)
          w.string(obj.from)
        }

        if ((obj.founder != null && obj.founder !== '')) {
          w.uint32(18)
          w.string(obj.founder)
        }

        if ((obj.index != null && obj.index !== 0)) {
          w.uint32(24)
          w.uint64Number(obj.index)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          from: '',
          founder: '',
          index: 0
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.from = reader.string()
              break
            }
            case 2: {
              obj.founder = reader.string()
              break
            }
            case 3: {
              obj.index = reader.uint64Number()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Recovery>): Uint8Array {
    return encodeMessage(obj, Recovery.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Recovery>): Recovery {
    return decodeMessage(buf, Recovery.codec(), opts)
  }
}

export interface ReadSnapshot {
  id?: string
  chunk: number
}

export namespace ReadSnapshot {
  let _codec: Codec<ReadSnapshot>

  export const codec = (): Codec<ReadSnapshot> => {
    if (_codec == null) {
      _codec = message<ReadSnapshot>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (obj.id != null) {
          w.uint32(10)
          w.string(obj.id)
        }

        if ((obj.chunk != null && obj.chunk !== 0)) {
          w.uint32(16)
          w.uint32(obj.chunk)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          chunk: 0
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.id = reader.string()
              break
            }
            case 2: {
              obj.chunk = reader.uint32()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<ReadSnapshot>): Uint8Array {
    return encodeMessage(obj, ReadSnapshot.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<ReadSnapshot>): ReadSnapshot {
    return decodeMessage(buf, ReadSnapshot.codec(), opts)
  }
}

export interface BackupPiece {
  pool: string
  name: string
  ticket: string
  position: number
  data: Uint8Array
  last: boolean
}

export namespace BackupPiece {
  let _codec: Codec<BackupPiece>

  export const codec = (): Codec<BackupPiece> => {
    if (_codec == null) {
      _codec = message<BackupPiece>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.pool != null && obj.pool !== '')) {
          w.uint32(10)
          w.string(obj.pool)
        }

        if ((obj.name != null && obj.name !== '')) {
          w.uint32(18)
          w.string(obj.name)
        }

        if ((obj.ticket != null && obj.ticket !== '')) {
          w.uint32(26)
          w.string(obj.ticket)
        }

        if ((obj.position != null && obj.position !== 0)) {
          w.uint32(32)
          w.uint32(obj.position)
        }

        if ((obj.data != null && obj.data.byteLength > 0)) {
          w.uint32(42)
          w.bytes(obj.data)
        }

        if ((obj.last != null && obj.last !== false)) {
          w.uint32(48)
          w.bool(obj.last)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          pool: '',
          name: '',
          ticket: '',
          position: 0,
          data: noBytes,
          last: false
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.pool = reader.string()
              break
            }
            case 2: {
              obj.name = reader.string()
              break
            }
            case 3: {
              obj.ticket = reader.string()
              break
            }
            case 4: {
              obj.position = reader.uint32()
              break
            }
            case 5: {
              obj.data = reader.bytes()
              break
            }
            case 6: {
              obj.last = reader.bool()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<BackupPiece>): Uint8Array {
    return encodeMessage(obj, BackupPiece.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<BackupPiece>): BackupPiece {
    return decodeMessage(buf, BackupPiece.codec(), opts)
  }
}

export interface SnapshotPart {
  manifest: string
  data: Uint8Array
}

export namespace SnapshotPart {
  let _codec: Codec<SnapshotPart>

  export const codec = (): Codec<SnapshotPart> => {
    if (_codec == null) {
      _codec = message<SnapshotPart>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.manifest != null && obj.manifest !== '')) {
          w.uint32(10)
          w.string(obj.manifest)
        }

        if ((obj.data != null && obj.data.byteLength > 0)) {
          w.uint32(18)
          w.bytes(obj.data)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          manifest: '',
          data: noBytes
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.manifest = reader.string()
              break
            }
            case 2: {
              obj.data = reader.bytes()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<SnapshotPart>): Uint8Array {
    return encodeMessage(obj, SnapshotPart.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<SnapshotPart>): SnapshotPart {
    return decodeMessage(buf, SnapshotPart.codec(), opts)
  }
}

export interface LeaderLoad {
  leads: number
  groups: Uint8Array[]
  chosen: Uint8Array[]
}

export namespace LeaderLoad {
  let _codec: Codec<LeaderLoad>

  export const codec = (): Codec<LeaderLoad> => {
    if (_codec == null) {
      _codec = message<LeaderLoad>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.leads != null && obj.leads !== 0)) {
          w.uint32(8)
          w.uint32(obj.leads)
        }

        if (obj.groups != null && obj.groups.length > 0) {
          for (const value of obj.groups) {
            w.uint32(18)
            w.bytes(value)
          }
        }

        if (obj.chosen != null && obj.chosen.length > 0) {
          for (const value of obj.chosen) {
            w.uint32(26)
            w.bytes(value)
          }
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          leads: 0,
          groups: [],
          chosen: []
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.leads = reader.uint32()
              break
            }
            case 2: {
              if (opts.limits?.groups != null && obj.groups.length === opts.limits.groups) {
                throw new MaxLengthError('Decode error - repeated field "groups" had too many elements')
              }

              obj.groups.push(reader.bytes())
              break
            }
            case 3: {
              if (opts.limits?.chosen != null && obj.chosen.length === opts.limits.chosen) {
                throw new MaxLengthError('Decode error - repeated field "chosen" had too many elements')
              }

              obj.chosen.push(reader.bytes())
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<LeaderLoad>): Uint8Array {
    return encodeMessage(obj, LeaderLoad.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<LeaderLoad>): LeaderLoad {
    return decodeMessage(buf, LeaderLoad.codec(), opts)
  }
}

export interface DiskReport {
  freeBytes: number
  reserveBytes: number
}

export namespace DiskReport {
  let _codec: Codec<DiskReport>

  export const codec = (): Codec<DiskReport> => {
    if (_codec == null) {
      _codec = message<DiskReport>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.freeBytes != null && obj.freeBytes !== 0)) {
          w.uint32(8)
          w.uint64Number(obj.freeBytes)
        }

        if ((obj.reserveBytes != null && obj.reserveBytes !== 0)) {
          w.uint32(16)
          w.uint64Number(obj.reserveBytes)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          freeBytes: 0,
          reserveBytes: 0
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.freeBytes = reader.uint64Number()
              break
            }
            case 2: {
              obj.reserveBytes = reader.uint64Number()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<DiskReport>): Uint8Array {
    return encodeMessage(obj, DiskReport.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<DiskReport>): DiskReport {
    return decodeMessage(buf, DiskReport.codec(), opts)
  }
}

export interface PoolQuestion {
  pool: string
  probe?: boolean
  drain?: string
  leave?: string
}

export namespace PoolQuestion {
  let _codec: Codec<PoolQuestion>

  export const codec = (): Codec<PoolQuestion> => {
    if (_codec == null) {
      _codec = message<PoolQuestion>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.pool != null && obj.pool !== '')) {
          w.uint32(10)
          w.string(obj.pool)
        }

        if (obj.probe != null) {
          w.uint32(16)
          w.bool(obj.probe)
        }

        if (obj.drain != null) {
          w.uint32(26)
          w.string(obj.drain)
        }

        if (obj.leave != null) {
          w.uint32(34)
          w.string(obj.leave)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          pool: ''
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.pool = reader.string()
              break
            }
            case 2: {
              obj.probe = reader.bool()
              break
            }
            case 3: {
              obj.drain = reader.string()
              break
            }
            case 4: {
              obj.leave = reader.string()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<PoolQuestion>): Uint8Array {
    return encodeMessage(obj, PoolQuestion.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<PoolQuestion>): PoolQuestion {
    return decodeMessage(buf, PoolQuestion.codec(), opts)
  }
}

export interface SafeToStop {}

export namespace SafeToStop {
  let _codec: Codec<SafeToStop>

  export const codec = (): Codec<SafeToStop> => {
    if (_codec == null) {
      _codec = message<SafeToStop>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {}

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<SafeToStop>): Uint8Array {
    return encodeMessage(obj, SafeToStop.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<SafeToStop>): SafeToStop {
    return decodeMessage(buf, SafeToStop.codec(), opts)
  }
}

export interface Outstanding {
  missing: string[]
  copies: number
  alarms: string[]
  isMember: boolean
  isKnown: boolean
}

export namespace Outstanding {
  let _codec: Codec<Outstanding>

  export const codec = (): Codec<Outstanding> => {
    if (_codec == null) {
      _codec = message<Outstanding>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if (obj.missing != null && obj.missing.length > 0) {
          for (const value of obj.missing) {
            w.uint32(10)
            w.string(value)
          }
        }

        if ((obj.copies != null && obj.copies !== 0)) {
          w.uint32(16)
          w.uint32(obj.copies)
        }

        if (obj.alarms != null && obj.alarms.length > 0) {
          for (const value of obj.alarms) {
            w.uint32(26)
            w.string(value)
          }
        }

        if ((obj.isMember != null && obj.isMember !== false)) {
          w.uint32(32)
          w.bool(obj.isMember)
        }

        if ((obj.isKnown != null && obj.isKnown !== false)) {
          w.uint32(40)
          w.bool(obj.isKnown)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          missing: [],
          copies: 0,
          alarms: [],
          isMember: false,
          isKnown: false
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              if (opts.limits?.missing != null && obj.missing.length === opts.limits.missing) {
                throw new MaxLengthError('Decode error - repeated field "missing" had too many elements')
              }

              obj.missing.push(reader.string())
              break
            }
            case 2: {
              obj.copies = reader.uint32()
              break
            }
            case 3: {
              if (opts.limits?.alarms != null && obj.alarms.length === opts.limits.alarms) {
                throw new MaxLengthError('Decode error - repeated field "alarms" had too many elements')
              }

              obj.alarms.push(reader.string())
              break
            }
            case 4: {
              obj.isMember = reader.bool()
              break
            }
            case 5: {
              obj.isKnown = reader.bool()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Outstanding>): Uint8Array {
    return encodeMessage(obj, Outstanding.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Outstanding>): Outstanding {
    return decodeMessage(buf, Outstanding.codec(), opts)
  }
}

export interface Compact {
  start: boolean
}

export namespace Compact {
  let _codec: Codec<Compact>

  export const codec = (): Codec<Compact> => {
    if (_codec == null) {
      _codec = message<Compact>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.start != null && obj.start !== false)) {
          w.uint32(8)
          w.bool(obj.start)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          start: false
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.start = reader.bool()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Compact>): Uint8Array {
    return encodeMessage(obj, Compact.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Compact>): Compact {
    return decodeMessage(buf, Compact.codec(), opts)
  }
}

export interface CompactionState {
  running: boolean
  phase: string
  done: number
  total: number
  bytesBefore: number
  bytesAfter: number
  error?: string
  held?: HeldSpace
}

export namespace CompactionState {
  let _codec: Codec<CompactionState>

  export const codec = (): Codec<CompactionState> => {
    if (_codec == null) {
      _codec = message<CompactionState>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.running != null && obj.running !== false)) {
          w.uint32(8)
          w.bool(obj.running)
        }

        if ((obj.phase != null && obj.phase !== '')) {
          w.uint32(18)
          w.string(obj.phase)
        }

        if ((obj.done != null && obj.done !== 0)) {
          w.uint32(24)
          w.uint32(obj.done)
        }

        if ((obj.total != null && obj.total !== 0)) {
          w.uint32(32)
          w.uint32(obj.total)
        }

        if ((obj.bytesBefore != null && obj.bytesBefore !== 0)) {
          w.uint32(40)
          w.uint64Number(obj.bytesBefore)
        }

        if ((obj.bytesAfter != null && obj.bytesAfter !== 0)) {
          w.uint32(48)
          w.uint64Number(obj.bytesAfter)
        }

        if (obj.error != null) {
          w.uint32(58)
          w.string(obj.error)
        }

        if (obj.held != null) {
          w.uint32(66)
          HeldSpace.codec().encode(obj.held, w)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          running: false,
          phase: '',
          done: 0,
          total: 0,
          bytesBefore: 0,
          bytesAfter: 0
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.running = reader.bool()
              break
            }
            case 2: {
              obj.phase = reader.string()
              break
            }
            case 3: {
              obj.done = reader.uint32()
              break
            }
            case 4: {
              obj.total = reader.uint32()
              break
            }
            case 5: {
              obj.bytesBefore = reader.uint64Number()
              break
            }
            case 6: {
              obj.bytesAfter = reader.uint64Number()
              break
            }
            case 7: {
              obj.error = reader.string()
              break
            }
            case 8: {
              obj.held = HeldSpace.codec().decode(reader, reader.uint32(), {
                limits: opts.limits?.held
              })
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<CompactionState>): Uint8Array {
    return encodeMessage(obj, CompactionState.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<CompactionState>): CompactionState {
    return decodeMessage(buf, CompactionState.codec(), opts)
  }
}

export interface HeldSpace {
  bytes: number
  namespaces: string[]
}

export namespace HeldSpace {
  let _codec: Codec<HeldSpace>

  export const codec = (): Codec<HeldSpace> => {
    if (_codec == null) {
      _codec = message<HeldSpace>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.bytes != null && obj.bytes !== 0)) {
          w.uint32(8)
          w.uint64Number(obj.bytes)
        }

        if (obj.namespaces != null && obj.namespaces.length > 0) {
          for (const value of obj.namespaces) {
            w.uint32(18)
            w.string(value)
          }
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          bytes: 0,
          namespaces: []
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.bytes = reader.uint64Number()
              break
            }
            case 2: {
              if (opts.limits?.namespaces != null && obj.namespaces.length === opts.limits.namespaces) {
                throw new MaxLengthError('Decode error - repeated field "namespaces" had too many elements')
              }

              obj.namespaces.push(reader.string())
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<HeldSpace>): Uint8Array {
    return encodeMessage(obj, HeldSpace.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<HeldSpace>): HeldSpace {
    return decodeMessage(buf, HeldSpace.codec(), opts)
  }
}

export interface Formation {
  message: Uint8Array
}

export namespace Formation {
  let _codec: Codec<Formation>

  export const codec = (): Codec<Formation> => {
    if (_codec == null) {
      _codec = message<Formation>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.message != null && obj.message.byteLength > 0)) {
          w.uint32(10)
          w.bytes(obj.message)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          message: noBytes
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.message = reader.bytes()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Formation>): Uint8Array {
    return encodeMessage(obj, Formation.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Formation>): Formation {
    return decodeMessage(buf, Formation.codec(), opts)
  }
}

export interface Removed {
  configurationIndex: number
}

export namespace Removed {
  let _codec: Codec<Removed>

  export const codec = (): Codec<Removed> => {
    if (_codec == null) {
      _codec = message<Removed>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.configurationIndex != null && obj.configurationIndex !== 0)) {
          w.uint32(8)
          w.uint64Number(obj.configurationIndex)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          configurationIndex: 0
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.configurationIndex = reader.uint64Number()
              break
            }
            default: {
              reader.skipType(tag & 7)
              break
            }
          }
        }

        return obj
      })
    }

    return _codec
  }

  export function encode (obj: Partial<Removed>): Uint8Array {
    return encodeMessage(obj, Removed.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList, opts?: DecodeOptions<Removed>): Removed {
    return decodeMessage(buf, Removed.codec(), opts)
  }
}
