// @ts-nocheck
/* eslint-disable require-yield */

import { FrameReader, mapEnum } from '../../stream/reader.js'
import { encodeFrame } from '../../stream/writer.js'
import type { FrameWriter } from '../../stream/writer.js'
import type { DecodeOptions } from 'protons-runtime'

const noBytes = new Uint8Array(0)

export interface CommandFrame {
  requests: Request[]
  responses: Response[]
  cancels: number[]
  hello?: Hello
  sealed?: Sealed
}

export namespace CommandFrame {
  export function write (obj: Partial<CommandFrame>, w: FrameWriter): void {
    if (obj.requests != null && obj.requests.length > 0) {
      for (const value of obj.requests) {
        w.message(10, Request, value)
      }
    }

    if (obj.responses != null && obj.responses.length > 0) {
      for (const value of obj.responses) {
        w.message(18, Response, value)
      }
    }

    if (obj.cancels != null && obj.cancels.length > 0) {
      for (const value of obj.cancels) {
        w.varint(24, value)
      }
    }

    if (obj.hello != null) {
      w.message(34, Hello, obj.hello)
    }

    if (obj.sealed != null) {
      w.message(42, Sealed, obj.sealed)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<CommandFrame>['limits']): CommandFrame {
    const obj: any = {
      requests: [],
      responses: [],
      cancels: []
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (limits?.requests != null && obj.requests.length === limits.requests) {
            throw new RangeError('Decode error - repeated field "requests" had too many elements')
          }

          obj.requests.push(Request.read(reader, reader.enter(), limits?.requests$))
          break
        }
        case 2: {
          if (limits?.responses != null && obj.responses.length === limits.responses) {
            throw new RangeError('Decode error - repeated field "responses" had too many elements')
          }

          obj.responses.push(Response.read(reader, reader.enter(), limits?.responses$))
          break
        }
        case 3: {
          if (limits?.cancels != null && obj.cancels.length === limits.cancels) {
            throw new RangeError('Decode error - repeated field "cancels" had too many elements')
          }

          obj.cancels.push((reader.varint ?? reader.wrongType()))
          break
        }
        case 4: {
          obj.hello = Hello.read(reader, reader.enter(), limits?.hello)
          break
        }
        case 5: {
          obj.sealed = Sealed.read(reader, reader.enter(), limits?.sealed)
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<CommandFrame>): Uint8Array {
    return encodeFrame(CommandFrame, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<CommandFrame>): CommandFrame {
    return CommandFrame.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface Hello {
  major: number
  minor: number
  salt?: Uint8Array
}

export namespace Hello {
  export function write (obj: Partial<Hello>, w: FrameWriter): void {
    if ((obj.major != null && obj.major !== 0)) {
      w.varint(8, obj.major >>> 0)
    }

    if ((obj.minor != null && obj.minor !== 0)) {
      w.varint(16, obj.minor >>> 0)
    }

    if (obj.salt != null) {
      w.bytes(26, obj.salt)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Hello>['limits']): Hello {
    const obj: any = {
      major: 0,
      minor: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.major = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
        case 2: {
          obj.minor = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
        case 3: {
          obj.salt = reader.bytes()
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Hello>): Uint8Array {
    return encodeFrame(Hello, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Hello>): Hello {
    return Hello.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface Sealed {
  boxes: SealedCommands[]
  refusals: BoxRefusal[]
}

export namespace Sealed {
  export function write (obj: Partial<Sealed>, w: FrameWriter): void {
    if (obj.boxes != null && obj.boxes.length > 0) {
      for (const value of obj.boxes) {
        w.message(10, SealedCommands, value)
      }
    }

    if (obj.refusals != null && obj.refusals.length > 0) {
      for (const value of obj.refusals) {
        w.message(18, BoxRefusal, value)
      }
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Sealed>['limits']): Sealed {
    const obj: any = {
      boxes: [],
      refusals: []
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (limits?.boxes != null && obj.boxes.length === limits.boxes) {
            throw new RangeError('Decode error - repeated field "boxes" had too many elements')
          }

          obj.boxes.push(SealedCommands.read(reader, reader.enter(), limits?.boxes$))
          break
        }
        case 2: {
          if (limits?.refusals != null && obj.refusals.length === limits.refusals) {
            throw new RangeError('Decode error - repeated field "refusals" had too many elements')
          }

          obj.refusals.push(BoxRefusal.read(reader, reader.enter(), limits?.refusals$))
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Sealed>): Uint8Array {
    return encodeFrame(Sealed, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Sealed>): Sealed {
    return Sealed.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface SealedCommands {
  namespace: string
  keyId: Uint8Array
  sequence: number
  sealed: Uint8Array
}

export namespace SealedCommands {
  export function write (obj: Partial<SealedCommands>, w: FrameWriter): void {
    if ((obj.namespace != null && obj.namespace !== '')) {
      w.string(10, obj.namespace)
    }

    if ((obj.keyId != null && obj.keyId.byteLength > 0)) {
      w.bytes(18, obj.keyId)
    }

    if ((obj.sequence != null && obj.sequence !== 0)) {
      w.varint(24, obj.sequence)
    }

    if ((obj.sealed != null && obj.sealed.byteLength > 0)) {
      w.bytes(34, obj.sealed)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<SealedCommands>['limits']): SealedCommands {
    const obj: any = {
      namespace: '',
      keyId: noBytes,
      sequence: 0,
      sealed: noBytes
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.namespace = reader.string()
          break
        }
        case 2: {
          obj.keyId = reader.bytes()
          break
        }
        case 3: {
          obj.sequence = (reader.varint ?? reader.wrongType())
          break
        }
        case 4: {
          obj.sealed = reader.bytes()
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<SealedCommands>): Uint8Array {
    return encodeFrame(SealedCommands, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<SealedCommands>): SealedCommands {
    return SealedCommands.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface BoxRefusal {
  namespace: string
  keyId: Uint8Array
  sequence: number
  failure?: Failure
}

export namespace BoxRefusal {
  export function write (obj: Partial<BoxRefusal>, w: FrameWriter): void {
    if ((obj.namespace != null && obj.namespace !== '')) {
      w.string(10, obj.namespace)
    }

    if ((obj.keyId != null && obj.keyId.byteLength > 0)) {
      w.bytes(18, obj.keyId)
    }

    if ((obj.sequence != null && obj.sequence !== 0)) {
      w.varint(24, obj.sequence)
    }

    if (obj.failure != null) {
      w.message(34, Failure, obj.failure)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<BoxRefusal>['limits']): BoxRefusal {
    const obj: any = {
      namespace: '',
      keyId: noBytes,
      sequence: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.namespace = reader.string()
          break
        }
        case 2: {
          obj.keyId = reader.bytes()
          break
        }
        case 3: {
          obj.sequence = (reader.varint ?? reader.wrongType())
          break
        }
        case 4: {
          obj.failure = Failure.read(reader, reader.enter(), limits?.failure)
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<BoxRefusal>): Uint8Array {
    return encodeFrame(BoxRefusal, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<BoxRefusal>): BoxRefusal {
    return BoxRefusal.read(new FrameReader(buf), buf.length, opts?.limits)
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
  export function write (obj: Partial<Request>, w: FrameWriter): void {
    if ((obj.id != null && obj.id !== 0)) {
      w.varint(8, obj.id)
    }

    if ((obj.namespace != null && obj.namespace !== '')) {
      w.string(18, obj.namespace)
    }

    if ((obj.forwarded != null && obj.forwarded !== false)) {
      w.varint(24, obj.forwarded ? 1 : 0)
    }

    if ((obj.timeoutMs != null && obj.timeoutMs !== 0)) {
      w.varint(32, obj.timeoutMs >>> 0)
    }

    if (obj.origin != null) {
      w.string(42, obj.origin)
    }

    if (obj.clusterId != null) {
      w.bytes(50, obj.clusterId)
    }

    if (obj.relayed != null) {
      w.varint(56, obj.relayed ? 1 : 0)
    }

    if (obj.movable != null) {
      w.varint(72, obj.movable ? 1 : 0)
    }

    if (obj.propose != null) {
      w.message(82, Propose, obj.propose)
    }

    if (obj.proposeOnce != null) {
      w.message(1362, Propose, obj.proposeOnce)
    }

    if (obj.get != null) {
      w.message(90, Get, obj.get)
    }

    if (obj.scan != null) {
      w.message(98, Scan, obj.scan)
    }

    if (obj.barrier != null) {
      w.message(106, Barrier, obj.barrier)
    }

    if (obj.members != null) {
      w.message(114, Members, obj.members)
    }

    if (obj.stats != null) {
      w.message(122, Stats, obj.stats)
    }

    if (obj.changeMembers != null) {
      w.message(130, ChangeMembers, obj.changeMembers)
    }

    if (obj.transfer != null) {
      w.message(138, Transfer, obj.transfer)
    }

    if (obj.join != null) {
      w.message(146, Join, obj.join)
    }

    if (obj.exchangePeers != null) {
      w.message(154, ExchangePeers, obj.exchangePeers)
    }

    if (obj.formation != null) {
      w.message(162, Formation, obj.formation)
    }

    if (obj.removed != null) {
      w.message(170, Removed, obj.removed)
    }

    if (obj.changePolicy != null) {
      w.message(178, ChangePolicy, obj.changePolicy)
    }

    if (obj.readPolicy != null) {
      w.message(186, ReadPolicy, obj.readPolicy)
    }

    if (obj.changes != null) {
      w.message(194, Changes, obj.changes)
    }

    if (obj.keepAlive != null) {
      w.message(202, KeepAlive, obj.keepAlive)
    }

    if (obj.leaseStatus != null) {
      w.message(210, LeaseStatus, obj.leaseStatus)
    }

    if (obj.listLeases != null) {
      w.message(218, ListLeases, obj.listLeases)
    }

    if (obj.publish != null) {
      w.message(226, Publish, obj.publish)
    }

    if (obj.listen != null) {
      w.message(234, Listen, obj.listen)
    }

    if (obj.ready != null) {
      w.message(242, Ready, obj.ready)
    }

    if (obj.leave != null) {
      w.message(250, Leave, obj.leave)
    }

    if (obj.groupHealth != null) {
      w.message(258, GroupHealth, obj.groupHealth)
    }

    if (obj.operatorToken != null) {
      w.string(266, obj.operatorToken)
    }

    if (obj.accessToken != null) {
      w.string(66, obj.accessToken)
    }

    if (obj.forPool != null) {
      w.varint(1040, obj.forPool ? 1 : 0)
    }

    if (obj.passTo != null) {
      w.string(1050, obj.passTo)
    }

    if (obj.meet != null) {
      w.message(282, Meet, obj.meet)
    }

    if (obj.readGroupFacts != null) {
      w.message(306, ReadGroupFacts, obj.readGroupFacts)
    }

    if (obj.leaderLoad != null) {
      w.message(314, LeaderLoad, obj.leaderLoad)
    }

    if (obj.getMany != null) {
      w.message(322, GetMany, obj.getMany)
    }

    if (obj.readSnapshot != null) {
      w.message(362, ReadSnapshot, obj.readSnapshot)
    }

    if (obj.knownCommands != null) {
      w.message(370, KnownCommands, obj.knownCommands)
    }

    if (obj.readMachineVersion != null) {
      w.message(1522, ReadMachineVersion, obj.readMachineVersion)
    }

    if (obj.raiseMachineVersion != null) {
      w.message(1530, MachineVersion, obj.raiseMachineVersion)
    }

    if (obj.readDigest != null) {
      w.message(378, ReadDigest, obj.readDigest)
    }

    if (obj.verify != null) {
      w.message(386, Verify, obj.verify)
    }

    if (obj.destroy != null) {
      w.message(482, Destroy, obj.destroy)
    }

    if (obj.deleted != null) {
      w.message(490, Deleted, obj.deleted)
    }

    if (obj.readDeletion != null) {
      w.message(498, ReadDeletion, obj.readDeletion)
    }

    if (obj.readQuota != null) {
      w.message(394, ReadQuota, obj.readQuota)
    }

    if (obj.diskReport != null) {
      w.message(442, DiskReport, obj.diskReport)
    }

    if (obj.compact != null) {
      w.message(450, Compact, obj.compact)
    }

    if (obj.poolQuestion != null) {
      w.message(882, PoolQuestion, obj.poolQuestion)
    }

    if (obj.safeToStop != null) {
      w.message(890, SafeToStop, obj.safeToStop)
    }

    if (obj.stopping != null) {
      w.message(562, Stopping, obj.stopping)
    }

    if (obj.memberClocks != null) {
      w.message(458, MemberClocks, obj.memberClocks)
    }

    if (obj.healthReport != null) {
      w.message(602, HealthReport, obj.healthReport)
    }

    if (obj.introduce != null) {
      w.message(722, Introduce, obj.introduce)
    }

    if (obj.dialBack != null) {
      w.message(730, DialBack, obj.dialBack)
    }

    if (obj.backupReport != null) {
      w.message(1002, BackupReport, obj.backupReport)
    }

    if (obj.backupPiece != null) {
      w.message(922, BackupPiece, obj.backupPiece)
    }

    if (obj.readKnownGroup != null) {
      w.message(802, ReadKnownGroup, obj.readKnownGroup)
    }

    if (obj.waitForItems != null) {
      w.message(1122, WaitForItems, obj.waitForItems)
    }

    if (obj.readUnattended != null) {
      w.message(1130, ReadUnattended, obj.readUnattended)
    }

    if (obj.listBacklogs != null) {
      w.message(1138, ListBacklogs, obj.listBacklogs)
    }

    if (obj.countTickets != null) {
      w.message(1146, CountTickets, obj.countTickets)
    }

    if (obj.updateWaits != null) {
      w.message(1202, UpdateWaits, obj.updateWaits)
    }

    if (obj.pollWaits != null) {
      w.message(1210, PollWaits, obj.pollWaits)
    }

    if (obj.findHosts != null) {
      w.message(1282, FindHosts, obj.findHosts)
    }

    if (obj.stopHosting != null) {
      w.message(1290, StopHosting, obj.stopHosting)
    }

    if (obj.machineQuery != null) {
      w.message(1442, MachineQuery, obj.machineQuery)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Request>['limits']): Request {
    const obj: any = {
      id: 0,
      namespace: '',
      forwarded: false,
      timeoutMs: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.id = (reader.varint ?? reader.wrongType())
          break
        }
        case 2: {
          obj.namespace = reader.string()
          break
        }
        case 3: {
          obj.forwarded = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 4: {
          obj.timeoutMs = (reader.varint ?? reader.wrongType()) >>> 0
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
          obj.relayed = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 9: {
          obj.movable = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 10: {
          obj.propose = Propose.read(reader, reader.enter(), limits?.propose)
          break
        }
        case 170: {
          obj.proposeOnce = Propose.read(reader, reader.enter(), limits?.proposeOnce)
          break
        }
        case 11: {
          obj.get = Get.read(reader, reader.enter(), limits?.get)
          break
        }
        case 12: {
          obj.scan = Scan.read(reader, reader.enter(), limits?.scan)
          break
        }
        case 13: {
          obj.barrier = Barrier.read(reader, reader.enter(), limits?.barrier)
          break
        }
        case 14: {
          obj.members = Members.read(reader, reader.enter(), limits?.members)
          break
        }
        case 15: {
          obj.stats = Stats.read(reader, reader.enter(), limits?.stats)
          break
        }
        case 16: {
          obj.changeMembers = ChangeMembers.read(reader, reader.enter(), limits?.changeMembers)
          break
        }
        case 17: {
          obj.transfer = Transfer.read(reader, reader.enter(), limits?.transfer)
          break
        }
        case 18: {
          obj.join = Join.read(reader, reader.enter(), limits?.join)
          break
        }
        case 19: {
          obj.exchangePeers = ExchangePeers.read(reader, reader.enter(), limits?.exchangePeers)
          break
        }
        case 20: {
          obj.formation = Formation.read(reader, reader.enter(), limits?.formation)
          break
        }
        case 21: {
          obj.removed = Removed.read(reader, reader.enter(), limits?.removed)
          break
        }
        case 22: {
          obj.changePolicy = ChangePolicy.read(reader, reader.enter(), limits?.changePolicy)
          break
        }
        case 23: {
          obj.readPolicy = ReadPolicy.read(reader, reader.enter(), limits?.readPolicy)
          break
        }
        case 24: {
          obj.changes = Changes.read(reader, reader.enter(), limits?.changes)
          break
        }
        case 25: {
          obj.keepAlive = KeepAlive.read(reader, reader.enter(), limits?.keepAlive)
          break
        }
        case 26: {
          obj.leaseStatus = LeaseStatus.read(reader, reader.enter(), limits?.leaseStatus)
          break
        }
        case 27: {
          obj.listLeases = ListLeases.read(reader, reader.enter(), limits?.listLeases)
          break
        }
        case 28: {
          obj.publish = Publish.read(reader, reader.enter(), limits?.publish)
          break
        }
        case 29: {
          obj.listen = Listen.read(reader, reader.enter(), limits?.listen)
          break
        }
        case 30: {
          obj.ready = Ready.read(reader, reader.enter(), limits?.ready)
          break
        }
        case 31: {
          obj.leave = Leave.read(reader, reader.enter(), limits?.leave)
          break
        }
        case 32: {
          obj.groupHealth = GroupHealth.read(reader, reader.enter(), limits?.groupHealth)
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
          obj.forPool = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 131: {
          obj.passTo = reader.string()
          break
        }
        case 35: {
          obj.meet = Meet.read(reader, reader.enter(), limits?.meet)
          break
        }
        case 38: {
          obj.readGroupFacts = ReadGroupFacts.read(reader, reader.enter(), limits?.readGroupFacts)
          break
        }
        case 39: {
          obj.leaderLoad = LeaderLoad.read(reader, reader.enter(), limits?.leaderLoad)
          break
        }
        case 40: {
          obj.getMany = GetMany.read(reader, reader.enter(), limits?.getMany)
          break
        }
        case 45: {
          obj.readSnapshot = ReadSnapshot.read(reader, reader.enter(), limits?.readSnapshot)
          break
        }
        case 46: {
          obj.knownCommands = KnownCommands.read(reader, reader.enter(), limits?.knownCommands)
          break
        }
        case 190: {
          obj.readMachineVersion = ReadMachineVersion.read(reader, reader.enter(), limits?.readMachineVersion)
          break
        }
        case 191: {
          obj.raiseMachineVersion = MachineVersion.read(reader, reader.enter(), limits?.raiseMachineVersion)
          break
        }
        case 47: {
          obj.readDigest = ReadDigest.read(reader, reader.enter(), limits?.readDigest)
          break
        }
        case 48: {
          obj.verify = Verify.read(reader, reader.enter(), limits?.verify)
          break
        }
        case 60: {
          obj.destroy = Destroy.read(reader, reader.enter(), limits?.destroy)
          break
        }
        case 61: {
          obj.deleted = Deleted.read(reader, reader.enter(), limits?.deleted)
          break
        }
        case 62: {
          obj.readDeletion = ReadDeletion.read(reader, reader.enter(), limits?.readDeletion)
          break
        }
        case 49: {
          obj.readQuota = ReadQuota.read(reader, reader.enter(), limits?.readQuota)
          break
        }
        case 55: {
          obj.diskReport = DiskReport.read(reader, reader.enter(), limits?.diskReport)
          break
        }
        case 56: {
          obj.compact = Compact.read(reader, reader.enter(), limits?.compact)
          break
        }
        case 110: {
          obj.poolQuestion = PoolQuestion.read(reader, reader.enter(), limits?.poolQuestion)
          break
        }
        case 111: {
          obj.safeToStop = SafeToStop.read(reader, reader.enter(), limits?.safeToStop)
          break
        }
        case 70: {
          obj.stopping = Stopping.read(reader, reader.enter(), limits?.stopping)
          break
        }
        case 57: {
          obj.memberClocks = MemberClocks.read(reader, reader.enter(), limits?.memberClocks)
          break
        }
        case 75: {
          obj.healthReport = HealthReport.read(reader, reader.enter(), limits?.healthReport)
          break
        }
        case 90: {
          obj.introduce = Introduce.read(reader, reader.enter(), limits?.introduce)
          break
        }
        case 91: {
          obj.dialBack = DialBack.read(reader, reader.enter(), limits?.dialBack)
          break
        }
        case 125: {
          obj.backupReport = BackupReport.read(reader, reader.enter(), limits?.backupReport)
          break
        }
        case 115: {
          obj.backupPiece = BackupPiece.read(reader, reader.enter(), limits?.backupPiece)
          break
        }
        case 100: {
          obj.readKnownGroup = ReadKnownGroup.read(reader, reader.enter(), limits?.readKnownGroup)
          break
        }
        case 140: {
          obj.waitForItems = WaitForItems.read(reader, reader.enter(), limits?.waitForItems)
          break
        }
        case 141: {
          obj.readUnattended = ReadUnattended.read(reader, reader.enter(), limits?.readUnattended)
          break
        }
        case 142: {
          obj.listBacklogs = ListBacklogs.read(reader, reader.enter(), limits?.listBacklogs)
          break
        }
        case 143: {
          obj.countTickets = CountTickets.read(reader, reader.enter(), limits?.countTickets)
          break
        }
        case 150: {
          obj.updateWaits = UpdateWaits.read(reader, reader.enter(), limits?.updateWaits)
          break
        }
        case 151: {
          obj.pollWaits = PollWaits.read(reader, reader.enter(), limits?.pollWaits)
          break
        }
        case 160: {
          obj.findHosts = FindHosts.read(reader, reader.enter(), limits?.findHosts)
          break
        }
        case 161: {
          obj.stopHosting = StopHosting.read(reader, reader.enter(), limits?.stopHosting)
          break
        }
        case 180: {
          obj.machineQuery = MachineQuery.read(reader, reader.enter(), limits?.machineQuery)
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Request>): Uint8Array {
    return encodeFrame(Request, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Request>): Request {
    return Request.read(new FrameReader(buf), buf.length, opts?.limits)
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
  export function write (obj: Partial<Response>, w: FrameWriter): void {
    if ((obj.id != null && obj.id !== 0)) {
      w.varint(8, obj.id)
    }

    if (obj.failure != null) {
      w.message(18, Failure, obj.failure)
    }

    if (obj.leader != null) {
      w.string(26, obj.leader)
    }

    if (obj.proposed != null) {
      w.message(82, Proposed, obj.proposed)
    }

    if (obj.got != null) {
      w.message(90, Got, obj.got)
    }

    if (obj.rowList != null) {
      w.message(98, RowList, obj.rowList)
    }

    if (obj.index != null) {
      w.message(106, Index, obj.index)
    }

    if (obj.memberList != null) {
      w.message(114, MemberList, obj.memberList)
    }

    if (obj.stats != null) {
      w.message(122, StatsJson, obj.stats)
    }

    if (obj.joined != null) {
      w.message(130, Joined, obj.joined)
    }

    if (obj.peerList != null) {
      w.message(138, PeerList, obj.peerList)
    }

    if (obj.formation != null) {
      w.message(146, Formation, obj.formation)
    }

    if (obj.policy != null) {
      w.message(154, PolicyText, obj.policy)
    }

    if (obj.changeList != null) {
      w.message(162, ChangeList, obj.changeList)
    }

    if (obj.leaseList != null) {
      w.message(170, LeaseList, obj.leaseList)
    }

    if (obj.leaseState != null) {
      w.message(178, LeaseState, obj.leaseState)
    }

    if (obj.published != null) {
      w.message(186, Published, obj.published)
    }

    if (obj.messageList != null) {
      w.message(194, TopicMessageList, obj.messageList)
    }

    if (obj.readiness != null) {
      w.message(202, Readiness, obj.readiness)
    }

    if (obj.groupHealth != null) {
      w.message(210, GroupHealth, obj.groupHealth)
    }

    if (obj.met != null) {
      w.message(242, Met, obj.met)
    }

    if (obj.groupFacts != null) {
      w.message(266, GroupFacts, obj.groupFacts)
    }

    if (obj.leaderLoad != null) {
      w.message(274, LeaderLoad, obj.leaderLoad)
    }

    if (obj.gotMany != null) {
      w.message(282, GotMany, obj.gotMany)
    }

    if (obj.introduction != null) {
      w.message(722, Introduction, obj.introduction)
    }

    if (obj.knownGroup != null) {
      w.message(802, KnownGroup, obj.knownGroup)
    }

    if (obj.snapshotPart != null) {
      w.message(362, SnapshotPart, obj.snapshotPart)
    }

    if (obj.stateDigest != null) {
      w.message(378, StateDigest, obj.stateDigest)
    }

    if (obj.machineVersion != null) {
      w.message(1522, MachineVersion, obj.machineVersion)
    }

    if (obj.verified != null) {
      w.message(386, Verified, obj.verified)
    }

    if (obj.deleted != null) {
      w.message(490, Deleted, obj.deleted)
    }

    if (obj.quotaState != null) {
      w.message(394, QuotaState, obj.quotaState)
    }

    if (obj.compaction != null) {
      w.message(450, CompactionState, obj.compaction)
    }

    if (obj.outstanding != null) {
      w.message(882, Outstanding, obj.outstanding)
    }

    if (obj.healthReport != null) {
      w.message(602, HealthReport, obj.healthReport)
    }

    if (obj.backupReport != null) {
      w.message(1002, BackupReport, obj.backupReport)
    }

    if (obj.memberClocks != null) {
      w.message(458, MemberClocks, obj.memberClocks)
    }

    if (obj.itemsAwaited != null) {
      w.message(1122, ItemsAwaited, obj.itemsAwaited)
    }

    if (obj.unattended != null) {
      w.message(1130, Unattended, obj.unattended)
    }

    if (obj.backlogList != null) {
      w.message(1138, BacklogList, obj.backlogList)
    }

    if (obj.ticketCount != null) {
      w.message(1146, TicketCount, obj.ticketCount)
    }

    if (obj.waitAnswers != null) {
      w.message(1202, WaitAnswers, obj.waitAnswers)
    }

    if (obj.hosts != null) {
      w.message(1282, Hosts, obj.hosts)
    }

    if (obj.machineAnswer != null) {
      w.message(1442, MachineAnswer, obj.machineAnswer)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Response>['limits']): Response {
    const obj: any = {
      id: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.id = (reader.varint ?? reader.wrongType())
          break
        }
        case 2: {
          obj.failure = Failure.read(reader, reader.enter(), limits?.failure)
          break
        }
        case 3: {
          obj.leader = reader.string()
          break
        }
        case 10: {
          obj.proposed = Proposed.read(reader, reader.enter(), limits?.proposed)
          break
        }
        case 11: {
          obj.got = Got.read(reader, reader.enter(), limits?.got)
          break
        }
        case 12: {
          obj.rowList = RowList.read(reader, reader.enter(), limits?.rowList)
          break
        }
        case 13: {
          obj.index = Index.read(reader, reader.enter(), limits?.index)
          break
        }
        case 14: {
          obj.memberList = MemberList.read(reader, reader.enter(), limits?.memberList)
          break
        }
        case 15: {
          obj.stats = StatsJson.read(reader, reader.enter(), limits?.stats)
          break
        }
        case 16: {
          obj.joined = Joined.read(reader, reader.enter(), limits?.joined)
          break
        }
        case 17: {
          obj.peerList = PeerList.read(reader, reader.enter(), limits?.peerList)
          break
        }
        case 18: {
          obj.formation = Formation.read(reader, reader.enter(), limits?.formation)
          break
        }
        case 19: {
          obj.policy = PolicyText.read(reader, reader.enter(), limits?.policy)
          break
        }
        case 20: {
          obj.changeList = ChangeList.read(reader, reader.enter(), limits?.changeList)
          break
        }
        case 21: {
          obj.leaseList = LeaseList.read(reader, reader.enter(), limits?.leaseList)
          break
        }
        case 22: {
          obj.leaseState = LeaseState.read(reader, reader.enter(), limits?.leaseState)
          break
        }
        case 23: {
          obj.published = Published.read(reader, reader.enter(), limits?.published)
          break
        }
        case 24: {
          obj.messageList = TopicMessageList.read(reader, reader.enter(), limits?.messageList)
          break
        }
        case 25: {
          obj.readiness = Readiness.read(reader, reader.enter(), limits?.readiness)
          break
        }
        case 26: {
          obj.groupHealth = GroupHealth.read(reader, reader.enter(), limits?.groupHealth)
          break
        }
        case 30: {
          obj.met = Met.read(reader, reader.enter(), limits?.met)
          break
        }
        case 33: {
          obj.groupFacts = GroupFacts.read(reader, reader.enter(), limits?.groupFacts)
          break
        }
        case 34: {
          obj.leaderLoad = LeaderLoad.read(reader, reader.enter(), limits?.leaderLoad)
          break
        }
        case 35: {
          obj.gotMany = GotMany.read(reader, reader.enter(), limits?.gotMany)
          break
        }
        case 90: {
          obj.introduction = Introduction.read(reader, reader.enter(), limits?.introduction)
          break
        }
        case 100: {
          obj.knownGroup = KnownGroup.read(reader, reader.enter(), limits?.knownGroup)
          break
        }
        case 45: {
          obj.snapshotPart = SnapshotPart.read(reader, reader.enter(), limits?.snapshotPart)
          break
        }
        case 47: {
          obj.stateDigest = StateDigest.read(reader, reader.enter(), limits?.stateDigest)
          break
        }
        case 190: {
          obj.machineVersion = MachineVersion.read(reader, reader.enter(), limits?.machineVersion)
          break
        }
        case 48: {
          obj.verified = Verified.read(reader, reader.enter(), limits?.verified)
          break
        }
        case 61: {
          obj.deleted = Deleted.read(reader, reader.enter(), limits?.deleted)
          break
        }
        case 49: {
          obj.quotaState = QuotaState.read(reader, reader.enter(), limits?.quotaState)
          break
        }
        case 56: {
          obj.compaction = CompactionState.read(reader, reader.enter(), limits?.compaction)
          break
        }
        case 110: {
          obj.outstanding = Outstanding.read(reader, reader.enter(), limits?.outstanding)
          break
        }
        case 75: {
          obj.healthReport = HealthReport.read(reader, reader.enter(), limits?.healthReport)
          break
        }
        case 125: {
          obj.backupReport = BackupReport.read(reader, reader.enter(), limits?.backupReport)
          break
        }
        case 57: {
          obj.memberClocks = MemberClocks.read(reader, reader.enter(), limits?.memberClocks)
          break
        }
        case 140: {
          obj.itemsAwaited = ItemsAwaited.read(reader, reader.enter(), limits?.itemsAwaited)
          break
        }
        case 141: {
          obj.unattended = Unattended.read(reader, reader.enter(), limits?.unattended)
          break
        }
        case 142: {
          obj.backlogList = BacklogList.read(reader, reader.enter(), limits?.backlogList)
          break
        }
        case 143: {
          obj.ticketCount = TicketCount.read(reader, reader.enter(), limits?.ticketCount)
          break
        }
        case 150: {
          obj.waitAnswers = WaitAnswers.read(reader, reader.enter(), limits?.waitAnswers)
          break
        }
        case 160: {
          obj.hosts = Hosts.read(reader, reader.enter(), limits?.hosts)
          break
        }
        case 180: {
          obj.machineAnswer = MachineAnswer.read(reader, reader.enter(), limits?.machineAnswer)
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Response>): Uint8Array {
    return encodeFrame(Response, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Response>): Response {
    return Response.read(new FrameReader(buf), buf.length, opts?.limits)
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
  export function write (obj: Partial<Failure>, w: FrameWriter): void {
    if ((obj.name != null && obj.name !== '')) {
      w.string(10, obj.name)
    }

    if ((obj.message != null && obj.message !== '')) {
      w.string(18, obj.message)
    }

    if (obj.leader != null) {
      w.string(26, obj.leader)
    }

    if (obj.missing != null) {
      w.string(34, obj.missing)
    }

    if (obj.isBlank != null) {
      w.varint(48, obj.isBlank ? 1 : 0)
    }

    if (obj.hint != null) {
      w.string(58, obj.hint)
    }

    if (obj.reason != null) {
      w.string(66, obj.reason)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Failure>['limits']): Failure {
    const obj: any = {
      name: '',
      message: ''
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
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
          obj.isBlank = (reader.varint ?? reader.wrongType()) !== 0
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
      }
    }

    return obj
  }

  export function encode (obj: Partial<Failure>): Uint8Array {
    return encodeFrame(Failure, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Failure>): Failure {
    return Failure.read(new FrameReader(buf), buf.length, opts?.limits)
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

export interface Propose {
  command: Uint8Array
  kv: boolean
  claims?: LeaseClaims
  absorbedRevision?: number
  once?: WriteId
  needsVersion?: number
  round?: number
  withoutOffer?: boolean
}

export namespace Propose {
  export function write (obj: Partial<Propose>, w: FrameWriter): void {
    if ((obj.command != null && obj.command.byteLength > 0)) {
      w.bytes(10, obj.command)
    }

    if ((obj.kv != null && obj.kv !== false)) {
      w.varint(16, obj.kv ? 1 : 0)
    }

    if (obj.claims != null) {
      w.message(26, LeaseClaims, obj.claims)
    }

    if (obj.absorbedRevision != null) {
      w.varint(32, obj.absorbedRevision)
    }

    if (obj.once != null) {
      w.message(42, WriteId, obj.once)
    }

    if (obj.needsVersion != null) {
      w.varint(48, obj.needsVersion >>> 0)
    }

    if (obj.round != null) {
      w.varint(56, obj.round >>> 0)
    }

    if (obj.withoutOffer != null) {
      w.varint(64, obj.withoutOffer ? 1 : 0)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Propose>['limits']): Propose {
    const obj: any = {
      command: noBytes,
      kv: false
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.command = reader.bytes()
          break
        }
        case 2: {
          obj.kv = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 3: {
          obj.claims = LeaseClaims.read(reader, reader.enter(), limits?.claims)
          break
        }
        case 4: {
          obj.absorbedRevision = (reader.varint ?? reader.wrongType())
          break
        }
        case 5: {
          obj.once = WriteId.read(reader, reader.enter(), limits?.once)
          break
        }
        case 6: {
          obj.needsVersion = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
        case 7: {
          obj.round = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
        case 8: {
          obj.withoutOffer = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Propose>): Uint8Array {
    return encodeFrame(Propose, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Propose>): Propose {
    return Propose.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface WriteId {
  id: string
  after: number
  leftOut: Refused[]
  caller?: string
}

export namespace WriteId {
  export function write (obj: Partial<WriteId>, w: FrameWriter): void {
    if ((obj.id != null && obj.id !== '')) {
      w.string(10, obj.id)
    }

    if ((obj.after != null && obj.after !== 0)) {
      w.varint(16, obj.after)
    }

    if (obj.leftOut != null && obj.leftOut.length > 0) {
      for (const value of obj.leftOut) {
        w.message(26, Refused, value)
      }
    }

    if (obj.caller != null) {
      w.string(34, obj.caller)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<WriteId>['limits']): WriteId {
    const obj: any = {
      id: '',
      after: 0,
      leftOut: []
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.id = reader.string()
          break
        }
        case 2: {
          obj.after = (reader.varint ?? reader.wrongType())
          break
        }
        case 3: {
          if (limits?.leftOut != null && obj.leftOut.length === limits.leftOut) {
            throw new RangeError('Decode error - repeated field "leftOut" had too many elements')
          }

          obj.leftOut.push(Refused.read(reader, reader.enter(), limits?.leftOut$))
          break
        }
        case 4: {
          obj.caller = reader.string()
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<WriteId>): Uint8Array {
    return encodeFrame(WriteId, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<WriteId>): WriteId {
    return WriteId.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface LeaseClaims {
  list: LeaseClaim[]
}

export namespace LeaseClaims {
  export function write (obj: Partial<LeaseClaims>, w: FrameWriter): void {
    if (obj.list != null && obj.list.length > 0) {
      for (const value of obj.list) {
        w.message(10, LeaseClaim, value)
      }
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<LeaseClaims>['limits']): LeaseClaims {
    const obj: any = {
      list: []
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (limits?.list != null && obj.list.length === limits.list) {
            throw new RangeError('Decode error - repeated field "list" had too many elements')
          }

          obj.list.push(LeaseClaim.read(reader, reader.enter(), limits?.list$))
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<LeaseClaims>): Uint8Array {
    return encodeFrame(LeaseClaims, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<LeaseClaims>): LeaseClaims {
    return LeaseClaims.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface LeaseClaim {
  id: number
  claim: string
}

export namespace LeaseClaim {
  export function write (obj: Partial<LeaseClaim>, w: FrameWriter): void {
    if ((obj.id != null && obj.id !== 0)) {
      w.varint(8, obj.id)
    }

    if ((obj.claim != null && obj.claim !== '')) {
      w.string(18, obj.claim)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<LeaseClaim>['limits']): LeaseClaim {
    const obj: any = {
      id: 0,
      claim: ''
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.id = (reader.varint ?? reader.wrongType())
          break
        }
        case 2: {
          obj.claim = reader.string()
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<LeaseClaim>): Uint8Array {
    return encodeFrame(LeaseClaim, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<LeaseClaim>): LeaseClaim {
    return LeaseClaim.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface Proposed {
  index: number
  result: Uint8Array
  refused: Refused[]
  isRecorded?: boolean
}

export namespace Proposed {
  export function write (obj: Partial<Proposed>, w: FrameWriter): void {
    if ((obj.index != null && obj.index !== 0)) {
      w.varint(8, obj.index)
    }

    if ((obj.result != null && obj.result.byteLength > 0)) {
      w.bytes(18, obj.result)
    }

    if (obj.refused != null && obj.refused.length > 0) {
      for (const value of obj.refused) {
        w.message(26, Refused, value)
      }
    }

    if (obj.isRecorded != null) {
      w.varint(32, obj.isRecorded ? 1 : 0)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Proposed>['limits']): Proposed {
    const obj: any = {
      index: 0,
      result: noBytes,
      refused: []
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.index = (reader.varint ?? reader.wrongType())
          break
        }
        case 2: {
          obj.result = reader.bytes()
          break
        }
        case 3: {
          if (limits?.refused != null && obj.refused.length === limits.refused) {
            throw new RangeError('Decode error - repeated field "refused" had too many elements')
          }

          obj.refused.push(Refused.read(reader, reader.enter(), limits?.refused$))
          break
        }
        case 4: {
          obj.isRecorded = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Proposed>): Uint8Array {
    return encodeFrame(Proposed, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Proposed>): Proposed {
    return Proposed.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface Refused {
  position: number
  failure?: Failure
}

export namespace Refused {
  export function write (obj: Partial<Refused>, w: FrameWriter): void {
    if ((obj.position != null && obj.position !== 0)) {
      w.varint(8, obj.position >>> 0)
    }

    if (obj.failure != null) {
      w.message(18, Failure, obj.failure)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Refused>['limits']): Refused {
    const obj: any = {
      position: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.position = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
        case 2: {
          obj.failure = Failure.read(reader, reader.enter(), limits?.failure)
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Refused>): Uint8Array {
    return encodeFrame(Refused, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Refused>): Refused {
    return Refused.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface ReadQuota {
  consistency: Consistency
  maxAgeMs?: number
}

export namespace ReadQuota {
  export function write (obj: Partial<ReadQuota>, w: FrameWriter): void {
    if (obj.consistency != null && __ConsistencyValues[obj.consistency] !== 0) {
      w.varint(8, mapEnum(__ConsistencyValues, obj.consistency))
    }

    if (obj.maxAgeMs != null) {
      w.varint(16, obj.maxAgeMs >>> 0)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<ReadQuota>['limits']): ReadQuota {
    const obj: any = {
      consistency: Consistency.LINEARIZABLE
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.consistency = mapEnum(__ConsistencyValues, (reader.varint ?? reader.wrongType()))
          break
        }
        case 2: {
          obj.maxAgeMs = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<ReadQuota>): Uint8Array {
    return encodeFrame(ReadQuota, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<ReadQuota>): ReadQuota {
    return ReadQuota.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface MachineQuery {
  data: Uint8Array
  consistency: Consistency
  maxAgeMs?: number
}

export namespace MachineQuery {
  export function write (obj: Partial<MachineQuery>, w: FrameWriter): void {
    if ((obj.data != null && obj.data.byteLength > 0)) {
      w.bytes(10, obj.data)
    }

    if (obj.consistency != null && __ConsistencyValues[obj.consistency] !== 0) {
      w.varint(16, mapEnum(__ConsistencyValues, obj.consistency))
    }

    if (obj.maxAgeMs != null) {
      w.varint(24, obj.maxAgeMs >>> 0)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<MachineQuery>['limits']): MachineQuery {
    const obj: any = {
      data: noBytes,
      consistency: Consistency.LINEARIZABLE
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.data = reader.bytes()
          break
        }
        case 2: {
          obj.consistency = mapEnum(__ConsistencyValues, (reader.varint ?? reader.wrongType()))
          break
        }
        case 3: {
          obj.maxAgeMs = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<MachineQuery>): Uint8Array {
    return encodeFrame(MachineQuery, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<MachineQuery>): MachineQuery {
    return MachineQuery.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface MachineAnswer {
  result: Uint8Array
  index: number
}

export namespace MachineAnswer {
  export function write (obj: Partial<MachineAnswer>, w: FrameWriter): void {
    if ((obj.result != null && obj.result.byteLength > 0)) {
      w.bytes(10, obj.result)
    }

    if ((obj.index != null && obj.index !== 0)) {
      w.varint(16, obj.index)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<MachineAnswer>['limits']): MachineAnswer {
    const obj: any = {
      result: noBytes,
      index: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.result = reader.bytes()
          break
        }
        case 2: {
          obj.index = (reader.varint ?? reader.wrongType())
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<MachineAnswer>): Uint8Array {
    return encodeFrame(MachineAnswer, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<MachineAnswer>): MachineAnswer {
    return MachineAnswer.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface QuotaAmounts {
  bytes?: number
  keys?: number
}

export namespace QuotaAmounts {
  export function write (obj: Partial<QuotaAmounts>, w: FrameWriter): void {
    if (obj.bytes != null) {
      w.varint(8, obj.bytes)
    }

    if (obj.keys != null) {
      w.varint(16, obj.keys)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<QuotaAmounts>['limits']): QuotaAmounts {
    const obj: any = {}

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.bytes = (reader.varint ?? reader.wrongType())
          break
        }
        case 2: {
          obj.keys = (reader.varint ?? reader.wrongType())
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<QuotaAmounts>): Uint8Array {
    return encodeFrame(QuotaAmounts, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<QuotaAmounts>): QuotaAmounts {
    return QuotaAmounts.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface QuotaState {
  limits?: QuotaAmounts
  usage?: QuotaAmounts
  counting: boolean
  freshness?: Freshness
}

export namespace QuotaState {
  export function write (obj: Partial<QuotaState>, w: FrameWriter): void {
    if (obj.limits != null) {
      w.message(10, QuotaAmounts, obj.limits)
    }

    if (obj.usage != null) {
      w.message(18, QuotaAmounts, obj.usage)
    }

    if ((obj.counting != null && obj.counting !== false)) {
      w.varint(24, obj.counting ? 1 : 0)
    }

    if (obj.freshness != null) {
      w.message(34, Freshness, obj.freshness)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<QuotaState>['limits']): QuotaState {
    const obj: any = {
      counting: false
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.limits = QuotaAmounts.read(reader, reader.enter(), limits?.limits)
          break
        }
        case 2: {
          obj.usage = QuotaAmounts.read(reader, reader.enter(), limits?.usage)
          break
        }
        case 3: {
          obj.counting = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 4: {
          obj.freshness = Freshness.read(reader, reader.enter(), limits?.freshness)
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<QuotaState>): Uint8Array {
    return encodeFrame(QuotaState, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<QuotaState>): QuotaState {
    return QuotaState.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface Get {
  key: Uint8Array
  consistency: Consistency
  maxAgeMs?: number
}

export namespace Get {
  export function write (obj: Partial<Get>, w: FrameWriter): void {
    if ((obj.key != null && obj.key.byteLength > 0)) {
      w.bytes(10, obj.key)
    }

    if (obj.consistency != null && __ConsistencyValues[obj.consistency] !== 0) {
      w.varint(16, mapEnum(__ConsistencyValues, obj.consistency))
    }

    if (obj.maxAgeMs != null) {
      w.varint(24, obj.maxAgeMs >>> 0)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Get>['limits']): Get {
    const obj: any = {
      key: noBytes,
      consistency: Consistency.LINEARIZABLE
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.key = reader.bytes()
          break
        }
        case 2: {
          obj.consistency = mapEnum(__ConsistencyValues, (reader.varint ?? reader.wrongType()))
          break
        }
        case 3: {
          obj.maxAgeMs = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Get>): Uint8Array {
    return encodeFrame(Get, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Get>): Get {
    return Get.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface Got {
  found: boolean
  value: Uint8Array
  facts?: RowFacts
  freshness?: Freshness
}

export namespace Got {
  export function write (obj: Partial<Got>, w: FrameWriter): void {
    if ((obj.found != null && obj.found !== false)) {
      w.varint(8, obj.found ? 1 : 0)
    }

    if ((obj.value != null && obj.value.byteLength > 0)) {
      w.bytes(18, obj.value)
    }

    if (obj.facts != null) {
      w.message(26, RowFacts, obj.facts)
    }

    if (obj.freshness != null) {
      w.message(34, Freshness, obj.freshness)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Got>['limits']): Got {
    const obj: any = {
      found: false,
      value: noBytes
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.found = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 2: {
          obj.value = reader.bytes()
          break
        }
        case 3: {
          obj.facts = RowFacts.read(reader, reader.enter(), limits?.facts)
          break
        }
        case 4: {
          obj.freshness = Freshness.read(reader, reader.enter(), limits?.freshness)
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Got>): Uint8Array {
    return encodeFrame(Got, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Got>): Got {
    return Got.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface GetMany {
  keys: Uint8Array[]
  consistency: Consistency
  maxAgeMs?: number
}

export namespace GetMany {
  export function write (obj: Partial<GetMany>, w: FrameWriter): void {
    if (obj.keys != null && obj.keys.length > 0) {
      for (const value of obj.keys) {
        w.bytes(10, value)
      }
    }

    if (obj.consistency != null && __ConsistencyValues[obj.consistency] !== 0) {
      w.varint(16, mapEnum(__ConsistencyValues, obj.consistency))
    }

    if (obj.maxAgeMs != null) {
      w.varint(24, obj.maxAgeMs >>> 0)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<GetMany>['limits']): GetMany {
    const obj: any = {
      keys: [],
      consistency: Consistency.LINEARIZABLE
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (limits?.keys != null && obj.keys.length === limits.keys) {
            throw new RangeError('Decode error - repeated field "keys" had too many elements')
          }

          obj.keys.push(reader.bytes())
          break
        }
        case 2: {
          obj.consistency = mapEnum(__ConsistencyValues, (reader.varint ?? reader.wrongType()))
          break
        }
        case 3: {
          obj.maxAgeMs = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<GetMany>): Uint8Array {
    return encodeFrame(GetMany, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<GetMany>): GetMany {
    return GetMany.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface GotMany {
  values: Got[]
  freshness?: Freshness
  refused: Refused[]
}

export namespace GotMany {
  export function write (obj: Partial<GotMany>, w: FrameWriter): void {
    if (obj.values != null && obj.values.length > 0) {
      for (const value of obj.values) {
        w.message(10, Got, value)
      }
    }

    if (obj.freshness != null) {
      w.message(18, Freshness, obj.freshness)
    }

    if (obj.refused != null && obj.refused.length > 0) {
      for (const value of obj.refused) {
        w.message(26, Refused, value)
      }
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<GotMany>['limits']): GotMany {
    const obj: any = {
      values: [],
      refused: []
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (limits?.values != null && obj.values.length === limits.values) {
            throw new RangeError('Decode error - repeated field "values" had too many elements')
          }

          obj.values.push(Got.read(reader, reader.enter(), limits?.values$))
          break
        }
        case 2: {
          obj.freshness = Freshness.read(reader, reader.enter(), limits?.freshness)
          break
        }
        case 3: {
          if (limits?.refused != null && obj.refused.length === limits.refused) {
            throw new RangeError('Decode error - repeated field "refused" had too many elements')
          }

          obj.refused.push(Refused.read(reader, reader.enter(), limits?.refused$))
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<GotMany>): Uint8Array {
    return encodeFrame(GotMany, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<GotMany>): GotMany {
    return GotMany.read(new FrameReader(buf), buf.length, opts?.limits)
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
  export function write (obj: Partial<RowFacts>, w: FrameWriter): void {
    if ((obj.createRevision != null && obj.createRevision !== 0)) {
      w.varint(8, obj.createRevision)
    }

    if ((obj.modRevision != null && obj.modRevision !== 0)) {
      w.varint(16, obj.modRevision)
    }

    if ((obj.version != null && obj.version !== 0)) {
      w.varint(24, obj.version)
    }

    if ((obj.lease != null && obj.lease !== 0)) {
      w.varint(32, obj.lease)
    }

    if (obj.modTime != null) {
      w.varint(40, obj.modTime)
    }

    if (obj.ttlMs != null) {
      w.varint(48, obj.ttlMs)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<RowFacts>['limits']): RowFacts {
    const obj: any = {
      createRevision: 0,
      modRevision: 0,
      version: 0,
      lease: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.createRevision = (reader.varint ?? reader.wrongType())
          break
        }
        case 2: {
          obj.modRevision = (reader.varint ?? reader.wrongType())
          break
        }
        case 3: {
          obj.version = (reader.varint ?? reader.wrongType())
          break
        }
        case 4: {
          obj.lease = (reader.varint ?? reader.wrongType())
          break
        }
        case 5: {
          obj.modTime = (reader.varint ?? reader.wrongType())
          break
        }
        case 6: {
          obj.ttlMs = (reader.varint ?? reader.wrongType())
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<RowFacts>): Uint8Array {
    return encodeFrame(RowFacts, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<RowFacts>): RowFacts {
    return RowFacts.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface Freshness {
  revision: number
  ageMs?: number
  index?: number
}

export namespace Freshness {
  export function write (obj: Partial<Freshness>, w: FrameWriter): void {
    if ((obj.revision != null && obj.revision !== 0)) {
      w.varint(8, obj.revision)
    }

    if (obj.ageMs != null) {
      w.varint(16, obj.ageMs >>> 0)
    }

    if (obj.index != null) {
      w.varint(24, obj.index)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Freshness>['limits']): Freshness {
    const obj: any = {
      revision: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.revision = (reader.varint ?? reader.wrongType())
          break
        }
        case 2: {
          obj.ageMs = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
        case 3: {
          obj.index = (reader.varint ?? reader.wrongType())
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Freshness>): Uint8Array {
    return encodeFrame(Freshness, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Freshness>): Freshness {
    return Freshness.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface Row {
  key: Uint8Array
  value: Uint8Array
  facts?: RowFacts
}

export namespace Row {
  export function write (obj: Partial<Row>, w: FrameWriter): void {
    if ((obj.key != null && obj.key.byteLength > 0)) {
      w.bytes(10, obj.key)
    }

    if ((obj.value != null && obj.value.byteLength > 0)) {
      w.bytes(18, obj.value)
    }

    if (obj.facts != null) {
      w.message(26, RowFacts, obj.facts)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Row>['limits']): Row {
    const obj: any = {
      key: noBytes,
      value: noBytes
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.key = reader.bytes()
          break
        }
        case 2: {
          obj.value = reader.bytes()
          break
        }
        case 3: {
          obj.facts = RowFacts.read(reader, reader.enter(), limits?.facts)
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Row>): Uint8Array {
    return encodeFrame(Row, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Row>): Row {
    return Row.read(new FrameReader(buf), buf.length, opts?.limits)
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
  jumps?: boolean
}

export namespace Scan {
  export function write (obj: Partial<Scan>, w: FrameWriter): void {
    if ((obj.from != null && obj.from.byteLength > 0)) {
      w.bytes(10, obj.from)
    }

    if (obj.to != null) {
      w.bytes(18, obj.to)
    }

    if ((obj.limit != null && obj.limit !== 0)) {
      w.varint(24, obj.limit >>> 0)
    }

    if ((obj.keysOnly != null && obj.keysOnly !== false)) {
      w.varint(32, obj.keysOnly ? 1 : 0)
    }

    if ((obj.reverse != null && obj.reverse !== false)) {
      w.varint(40, obj.reverse ? 1 : 0)
    }

    if (obj.consistency != null && __ConsistencyValues[obj.consistency] !== 0) {
      w.varint(48, mapEnum(__ConsistencyValues, obj.consistency))
    }

    if (obj.maxAgeMs != null) {
      w.varint(56, obj.maxAgeMs >>> 0)
    }

    if (obj.ttls != null) {
      w.varint(64, obj.ttls ? 1 : 0)
    }

    if (obj.view != null) {
      w.string(74, obj.view)
    }

    if (obj.keepsView != null) {
      w.varint(80, obj.keepsView ? 1 : 0)
    }

    if (obj.jumps != null) {
      w.varint(88, obj.jumps ? 1 : 0)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Scan>['limits']): Scan {
    const obj: any = {
      from: noBytes,
      limit: 0,
      keysOnly: false,
      reverse: false,
      consistency: Consistency.LINEARIZABLE
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.from = reader.bytes()
          break
        }
        case 2: {
          obj.to = reader.bytes()
          break
        }
        case 3: {
          obj.limit = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
        case 4: {
          obj.keysOnly = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 5: {
          obj.reverse = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 6: {
          obj.consistency = mapEnum(__ConsistencyValues, (reader.varint ?? reader.wrongType()))
          break
        }
        case 7: {
          obj.maxAgeMs = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
        case 8: {
          obj.ttls = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 9: {
          obj.view = reader.string()
          break
        }
        case 10: {
          obj.keepsView = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 11: {
          obj.jumps = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Scan>): Uint8Array {
    return encodeFrame(Scan, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Scan>): Scan {
    return Scan.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface RowList {
  rows: Row[]
  more: boolean
  freshness?: Freshness
  view?: string
  jumps?: Uint8Array
}

export namespace RowList {
  export function write (obj: Partial<RowList>, w: FrameWriter): void {
    if (obj.rows != null && obj.rows.length > 0) {
      for (const value of obj.rows) {
        w.message(10, Row, value)
      }
    }

    if ((obj.more != null && obj.more !== false)) {
      w.varint(16, obj.more ? 1 : 0)
    }

    if (obj.freshness != null) {
      w.message(26, Freshness, obj.freshness)
    }

    if (obj.view != null) {
      w.string(42, obj.view)
    }

    if (obj.jumps != null) {
      w.bytes(50, obj.jumps)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<RowList>['limits']): RowList {
    const obj: any = {
      rows: [],
      more: false
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (limits?.rows != null && obj.rows.length === limits.rows) {
            throw new RangeError('Decode error - repeated field "rows" had too many elements')
          }

          obj.rows.push(Row.read(reader, reader.enter(), limits?.rows$))
          break
        }
        case 2: {
          obj.more = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 3: {
          obj.freshness = Freshness.read(reader, reader.enter(), limits?.freshness)
          break
        }
        case 5: {
          obj.view = reader.string()
          break
        }
        case 6: {
          obj.jumps = reader.bytes()
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<RowList>): Uint8Array {
    return encodeFrame(RowList, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<RowList>): RowList {
    return RowList.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface Changes {
  from: Uint8Array
  to?: Uint8Array
  revision: number
  skip: number
  waitMs: number
  maxBytes: number
  expiredFrom?: Uint8Array
}

export namespace Changes {
  export function write (obj: Partial<Changes>, w: FrameWriter): void {
    if ((obj.from != null && obj.from.byteLength > 0)) {
      w.bytes(10, obj.from)
    }

    if (obj.to != null) {
      w.bytes(18, obj.to)
    }

    if ((obj.revision != null && obj.revision !== 0)) {
      w.varint(24, obj.revision)
    }

    if ((obj.skip != null && obj.skip !== 0)) {
      w.varint(32, obj.skip >>> 0)
    }

    if ((obj.waitMs != null && obj.waitMs !== 0)) {
      w.varint(40, obj.waitMs >>> 0)
    }

    if ((obj.maxBytes != null && obj.maxBytes !== 0)) {
      w.varint(48, obj.maxBytes >>> 0)
    }

    if (obj.expiredFrom != null) {
      w.bytes(58, obj.expiredFrom)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Changes>['limits']): Changes {
    const obj: any = {
      from: noBytes,
      revision: 0,
      skip: 0,
      waitMs: 0,
      maxBytes: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.from = reader.bytes()
          break
        }
        case 2: {
          obj.to = reader.bytes()
          break
        }
        case 3: {
          obj.revision = (reader.varint ?? reader.wrongType())
          break
        }
        case 4: {
          obj.skip = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
        case 5: {
          obj.waitMs = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
        case 6: {
          obj.maxBytes = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
        case 7: {
          obj.expiredFrom = reader.bytes()
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Changes>): Uint8Array {
    return encodeFrame(Changes, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Changes>): Changes {
    return Changes.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface ChangeList {
  changes: RowChange[]
  next: number
  nextSkip: number
  compacted?: number
  nextExpired?: Uint8Array
}

export namespace ChangeList {
  export function write (obj: Partial<ChangeList>, w: FrameWriter): void {
    if (obj.changes != null && obj.changes.length > 0) {
      for (const value of obj.changes) {
        w.message(10, RowChange, value)
      }
    }

    if ((obj.next != null && obj.next !== 0)) {
      w.varint(16, obj.next)
    }

    if ((obj.nextSkip != null && obj.nextSkip !== 0)) {
      w.varint(24, obj.nextSkip >>> 0)
    }

    if (obj.compacted != null) {
      w.varint(32, obj.compacted)
    }

    if (obj.nextExpired != null) {
      w.bytes(42, obj.nextExpired)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<ChangeList>['limits']): ChangeList {
    const obj: any = {
      changes: [],
      next: 0,
      nextSkip: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (limits?.changes != null && obj.changes.length === limits.changes) {
            throw new RangeError('Decode error - repeated field "changes" had too many elements')
          }

          obj.changes.push(RowChange.read(reader, reader.enter(), limits?.changes$))
          break
        }
        case 2: {
          obj.next = (reader.varint ?? reader.wrongType())
          break
        }
        case 3: {
          obj.nextSkip = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
        case 4: {
          obj.compacted = (reader.varint ?? reader.wrongType())
          break
        }
        case 5: {
          obj.nextExpired = reader.bytes()
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<ChangeList>): Uint8Array {
    return encodeFrame(ChangeList, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<ChangeList>): ChangeList {
    return ChangeList.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface RowChange {
  row?: Row
  deleted: Uint8Array
  revision: number
}

export namespace RowChange {
  export function write (obj: Partial<RowChange>, w: FrameWriter): void {
    if (obj.row != null) {
      w.message(10, Row, obj.row)
    }

    if ((obj.deleted != null && obj.deleted.byteLength > 0)) {
      w.bytes(18, obj.deleted)
    }

    if ((obj.revision != null && obj.revision !== 0)) {
      w.varint(24, obj.revision)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<RowChange>['limits']): RowChange {
    const obj: any = {
      deleted: noBytes,
      revision: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.row = Row.read(reader, reader.enter(), limits?.row)
          break
        }
        case 2: {
          obj.deleted = reader.bytes()
          break
        }
        case 3: {
          obj.revision = (reader.varint ?? reader.wrongType())
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<RowChange>): Uint8Array {
    return encodeFrame(RowChange, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<RowChange>): RowChange {
    return RowChange.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface KeepAlive {
  leases: number[]
  bare?: boolean
  readAbsorbed?: boolean
  claims?: LeaseClaims
}

export namespace KeepAlive {
  export function write (obj: Partial<KeepAlive>, w: FrameWriter): void {
    if (obj.leases != null && obj.leases.length > 0) {
      for (const value of obj.leases) {
        w.varint(8, value)
      }
    }

    if (obj.bare != null) {
      w.varint(16, obj.bare ? 1 : 0)
    }

    if (obj.readAbsorbed != null) {
      w.varint(24, obj.readAbsorbed ? 1 : 0)
    }

    if (obj.claims != null) {
      w.message(34, LeaseClaims, obj.claims)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<KeepAlive>['limits']): KeepAlive {
    const obj: any = {
      leases: []
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (limits?.leases != null && obj.leases.length === limits.leases) {
            throw new RangeError('Decode error - repeated field "leases" had too many elements')
          }

          obj.leases.push((reader.varint ?? reader.wrongType()))
          break
        }
        case 2: {
          obj.bare = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 3: {
          obj.readAbsorbed = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 4: {
          obj.claims = LeaseClaims.read(reader, reader.enter(), limits?.claims)
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<KeepAlive>): Uint8Array {
    return encodeFrame(KeepAlive, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<KeepAlive>): KeepAlive {
    return KeepAlive.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface LeaseStatus {
  lease: number
  claim?: string
}

export namespace LeaseStatus {
  export function write (obj: Partial<LeaseStatus>, w: FrameWriter): void {
    if ((obj.lease != null && obj.lease !== 0)) {
      w.varint(8, obj.lease)
    }

    if (obj.claim != null) {
      w.string(18, obj.claim)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<LeaseStatus>['limits']): LeaseStatus {
    const obj: any = {
      lease: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.lease = (reader.varint ?? reader.wrongType())
          break
        }
        case 2: {
          obj.claim = reader.string()
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<LeaseStatus>): Uint8Array {
    return encodeFrame(LeaseStatus, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<LeaseStatus>): LeaseStatus {
    return LeaseStatus.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface ListLeases {
  after: number
  limit: number
}

export namespace ListLeases {
  export function write (obj: Partial<ListLeases>, w: FrameWriter): void {
    if ((obj.after != null && obj.after !== 0)) {
      w.varint(8, obj.after)
    }

    if ((obj.limit != null && obj.limit !== 0)) {
      w.varint(16, obj.limit >>> 0)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<ListLeases>['limits']): ListLeases {
    const obj: any = {
      after: 0,
      limit: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.after = (reader.varint ?? reader.wrongType())
          break
        }
        case 2: {
          obj.limit = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<ListLeases>): Uint8Array {
    return encodeFrame(ListLeases, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<ListLeases>): ListLeases {
    return ListLeases.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface Lease {
  id: number
  ttlMs: number
}

export namespace Lease {
  export function write (obj: Partial<Lease>, w: FrameWriter): void {
    if ((obj.id != null && obj.id !== 0)) {
      w.varint(8, obj.id)
    }

    if ((obj.ttlMs != null && obj.ttlMs !== 0)) {
      w.varint(16, obj.ttlMs >>> 0)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Lease>['limits']): Lease {
    const obj: any = {
      id: 0,
      ttlMs: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.id = (reader.varint ?? reader.wrongType())
          break
        }
        case 2: {
          obj.ttlMs = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Lease>): Uint8Array {
    return encodeFrame(Lease, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Lease>): Lease {
    return Lease.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface LeaseList {
  leases: Lease[]
  more: boolean
  absorbedRevision?: number
  checksTickets?: boolean
}

export namespace LeaseList {
  export function write (obj: Partial<LeaseList>, w: FrameWriter): void {
    if (obj.leases != null && obj.leases.length > 0) {
      for (const value of obj.leases) {
        w.message(10, Lease, value)
      }
    }

    if ((obj.more != null && obj.more !== false)) {
      w.varint(16, obj.more ? 1 : 0)
    }

    if (obj.absorbedRevision != null) {
      w.varint(24, obj.absorbedRevision)
    }

    if (obj.checksTickets != null) {
      w.varint(40, obj.checksTickets ? 1 : 0)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<LeaseList>['limits']): LeaseList {
    const obj: any = {
      leases: [],
      more: false
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (limits?.leases != null && obj.leases.length === limits.leases) {
            throw new RangeError('Decode error - repeated field "leases" had too many elements')
          }

          obj.leases.push(Lease.read(reader, reader.enter(), limits?.leases$))
          break
        }
        case 2: {
          obj.more = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 3: {
          obj.absorbedRevision = (reader.varint ?? reader.wrongType())
          break
        }
        case 5: {
          obj.checksTickets = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<LeaseList>): Uint8Array {
    return encodeFrame(LeaseList, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<LeaseList>): LeaseList {
    return LeaseList.read(new FrameReader(buf), buf.length, opts?.limits)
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
  export function write (obj: Partial<LeaseState>, w: FrameWriter): void {
    if ((obj.ttlMs != null && obj.ttlMs !== 0)) {
      w.varint(8, obj.ttlMs >>> 0)
    }

    if ((obj.remainingMs != null && obj.remainingMs !== 0)) {
      w.varint(16, obj.remainingMs >>> 0)
    }

    if (obj.keys != null && obj.keys.length > 0) {
      for (const value of obj.keys) {
        w.bytes(26, value)
      }
    }

    if (obj.holder != null) {
      w.string(34, obj.holder)
    }

    if (obj.hasClaim != null) {
      w.varint(40, obj.hasClaim ? 1 : 0)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<LeaseState>['limits']): LeaseState {
    const obj: any = {
      ttlMs: 0,
      remainingMs: 0,
      keys: []
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.ttlMs = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
        case 2: {
          obj.remainingMs = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
        case 3: {
          if (limits?.keys != null && obj.keys.length === limits.keys) {
            throw new RangeError('Decode error - repeated field "keys" had too many elements')
          }

          obj.keys.push(reader.bytes())
          break
        }
        case 4: {
          obj.holder = reader.string()
          break
        }
        case 5: {
          obj.hasClaim = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<LeaseState>): Uint8Array {
    return encodeFrame(LeaseState, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<LeaseState>): LeaseState {
    return LeaseState.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface Publish {
  topic: string
  data: Uint8Array
}

export namespace Publish {
  export function write (obj: Partial<Publish>, w: FrameWriter): void {
    if ((obj.topic != null && obj.topic !== '')) {
      w.string(10, obj.topic)
    }

    if ((obj.data != null && obj.data.byteLength > 0)) {
      w.bytes(18, obj.data)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Publish>['limits']): Publish {
    const obj: any = {
      topic: '',
      data: noBytes
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.topic = reader.string()
          break
        }
        case 2: {
          obj.data = reader.bytes()
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Publish>): Uint8Array {
    return encodeFrame(Publish, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Publish>): Publish {
    return Publish.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface Published {
  subscribers: number
}

export namespace Published {
  export function write (obj: Partial<Published>, w: FrameWriter): void {
    if ((obj.subscribers != null && obj.subscribers !== 0)) {
      w.varint(8, obj.subscribers >>> 0)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Published>['limits']): Published {
    const obj: any = {
      subscribers: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.subscribers = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Published>): Uint8Array {
    return encodeFrame(Published, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Published>): Published {
    return Published.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface WaitForItems {
  queue: string
  limit: number
  after: number
  waitMs: number
}

export namespace WaitForItems {
  export function write (obj: Partial<WaitForItems>, w: FrameWriter): void {
    if ((obj.queue != null && obj.queue !== '')) {
      w.string(10, obj.queue)
    }

    if ((obj.limit != null && obj.limit !== 0)) {
      w.varint(16, obj.limit >>> 0)
    }

    if ((obj.after != null && obj.after !== 0)) {
      w.varint(24, obj.after)
    }

    if ((obj.waitMs != null && obj.waitMs !== 0)) {
      w.varint(32, obj.waitMs >>> 0)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<WaitForItems>['limits']): WaitForItems {
    const obj: any = {
      queue: '',
      limit: 0,
      after: 0,
      waitMs: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.queue = reader.string()
          break
        }
        case 2: {
          obj.limit = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
        case 3: {
          obj.after = (reader.varint ?? reader.wrongType())
          break
        }
        case 4: {
          obj.waitMs = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<WaitForItems>): Uint8Array {
    return encodeFrame(WaitForItems, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<WaitForItems>): WaitForItems {
    return WaitForItems.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface ItemsAwaited {
  take: boolean
  declined: boolean
}

export namespace ItemsAwaited {
  export function write (obj: Partial<ItemsAwaited>, w: FrameWriter): void {
    if ((obj.take != null && obj.take !== false)) {
      w.varint(8, obj.take ? 1 : 0)
    }

    if ((obj.declined != null && obj.declined !== false)) {
      w.varint(16, obj.declined ? 1 : 0)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<ItemsAwaited>['limits']): ItemsAwaited {
    const obj: any = {
      take: false,
      declined: false
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.take = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 2: {
          obj.declined = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<ItemsAwaited>): Uint8Array {
    return encodeFrame(ItemsAwaited, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<ItemsAwaited>): ItemsAwaited {
    return ItemsAwaited.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface ReadUnattended {
  queue: string
}

export namespace ReadUnattended {
  export function write (obj: Partial<ReadUnattended>, w: FrameWriter): void {
    if ((obj.queue != null && obj.queue !== '')) {
      w.string(10, obj.queue)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<ReadUnattended>['limits']): ReadUnattended {
    const obj: any = {
      queue: ''
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.queue = reader.string()
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<ReadUnattended>): Uint8Array {
    return encodeFrame(ReadUnattended, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<ReadUnattended>): ReadUnattended {
    return ReadUnattended.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface Unattended {
  ms: number
  oldestReadyMs: number
}

export namespace Unattended {
  export function write (obj: Partial<Unattended>, w: FrameWriter): void {
    if ((obj.ms != null && obj.ms !== 0)) {
      w.varint(8, obj.ms)
    }

    if ((obj.oldestReadyMs != null && obj.oldestReadyMs !== 0)) {
      w.varint(16, obj.oldestReadyMs)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Unattended>['limits']): Unattended {
    const obj: any = {
      ms: 0,
      oldestReadyMs: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.ms = (reader.varint ?? reader.wrongType())
          break
        }
        case 2: {
          obj.oldestReadyMs = (reader.varint ?? reader.wrongType())
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Unattended>): Uint8Array {
    return encodeFrame(Unattended, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Unattended>): Unattended {
    return Unattended.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface ListBacklogs {
  limit: number
}

export namespace ListBacklogs {
  export function write (obj: Partial<ListBacklogs>, w: FrameWriter): void {
    if ((obj.limit != null && obj.limit !== 0)) {
      w.varint(8, obj.limit >>> 0)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<ListBacklogs>['limits']): ListBacklogs {
    const obj: any = {
      limit: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.limit = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<ListBacklogs>): Uint8Array {
    return encodeFrame(ListBacklogs, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<ListBacklogs>): ListBacklogs {
    return ListBacklogs.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface BacklogList {
  queues: string[]
  more: boolean
}

export namespace BacklogList {
  export function write (obj: Partial<BacklogList>, w: FrameWriter): void {
    if (obj.queues != null && obj.queues.length > 0) {
      for (const value of obj.queues) {
        w.string(10, value)
      }
    }

    if ((obj.more != null && obj.more !== false)) {
      w.varint(16, obj.more ? 1 : 0)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<BacklogList>['limits']): BacklogList {
    const obj: any = {
      queues: [],
      more: false
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (limits?.queues != null && obj.queues.length === limits.queues) {
            throw new RangeError('Decode error - repeated field "queues" had too many elements')
          }

          obj.queues.push(reader.string())
          break
        }
        case 2: {
          obj.more = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<BacklogList>): Uint8Array {
    return encodeFrame(BacklogList, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<BacklogList>): BacklogList {
    return BacklogList.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface CountTickets {
  semaphore: string
  permits: number
}

export namespace CountTickets {
  export function write (obj: Partial<CountTickets>, w: FrameWriter): void {
    if ((obj.semaphore != null && obj.semaphore !== '')) {
      w.string(10, obj.semaphore)
    }

    if ((obj.permits != null && obj.permits !== 0)) {
      w.varint(16, obj.permits >>> 0)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<CountTickets>['limits']): CountTickets {
    const obj: any = {
      semaphore: '',
      permits: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.semaphore = reader.string()
          break
        }
        case 2: {
          obj.permits = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<CountTickets>): Uint8Array {
    return encodeFrame(CountTickets, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<CountTickets>): CountTickets {
    return CountTickets.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface TicketCount {
  revision: number
  count: number
  admittedUpTo: number
}

export namespace TicketCount {
  export function write (obj: Partial<TicketCount>, w: FrameWriter): void {
    if ((obj.revision != null && obj.revision !== 0)) {
      w.varint(8, obj.revision)
    }

    if ((obj.count != null && obj.count !== 0)) {
      w.varint(16, obj.count >>> 0)
    }

    if ((obj.admittedUpTo != null && obj.admittedUpTo !== 0)) {
      w.varint(24, obj.admittedUpTo)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<TicketCount>['limits']): TicketCount {
    const obj: any = {
      revision: 0,
      count: 0,
      admittedUpTo: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.revision = (reader.varint ?? reader.wrongType())
          break
        }
        case 2: {
          obj.count = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
        case 3: {
          obj.admittedUpTo = (reader.varint ?? reader.wrongType())
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<TicketCount>): Uint8Array {
    return encodeFrame(TicketCount, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<TicketCount>): TicketCount {
    return TicketCount.read(new FrameReader(buf), buf.length, opts?.limits)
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
  export function write (obj: Partial<UpdateWaits>, w: FrameWriter): void {
    if ((obj.set != null && obj.set !== '')) {
      w.string(10, obj.set)
    }

    if ((obj.atLeader != null && obj.atLeader !== false)) {
      w.varint(16, obj.atLeader ? 1 : 0)
    }

    if ((obj.sequence != null && obj.sequence !== 0)) {
      w.varint(24, obj.sequence)
    }

    if (obj.add != null && obj.add.length > 0) {
      for (const value of obj.add) {
        w.message(34, Wait, value)
      }
    }

    if (obj.cancel != null && obj.cancel.length > 0) {
      for (const value of obj.cancel) {
        w.varint(40, value)
      }
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<UpdateWaits>['limits']): UpdateWaits {
    const obj: any = {
      set: '',
      atLeader: false,
      sequence: 0,
      add: [],
      cancel: []
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.set = reader.string()
          break
        }
        case 2: {
          obj.atLeader = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 3: {
          obj.sequence = (reader.varint ?? reader.wrongType())
          break
        }
        case 4: {
          if (limits?.add != null && obj.add.length === limits.add) {
            throw new RangeError('Decode error - repeated field "add" had too many elements')
          }

          obj.add.push(Wait.read(reader, reader.enter(), limits?.add$))
          break
        }
        case 5: {
          if (limits?.cancel != null && obj.cancel.length === limits.cancel) {
            throw new RangeError('Decode error - repeated field "cancel" had too many elements')
          }

          obj.cancel.push((reader.varint ?? reader.wrongType()))
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<UpdateWaits>): Uint8Array {
    return encodeFrame(UpdateWaits, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<UpdateWaits>): UpdateWaits {
    return UpdateWaits.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface Wait {
  id: number
  changes?: Changes
  listen?: Listen
  waitForItems?: WaitForItems
}

export namespace Wait {
  export function write (obj: Partial<Wait>, w: FrameWriter): void {
    if ((obj.id != null && obj.id !== 0)) {
      w.varint(8, obj.id)
    }

    if (obj.changes != null) {
      w.message(18, Changes, obj.changes)
    }

    if (obj.listen != null) {
      w.message(26, Listen, obj.listen)
    }

    if (obj.waitForItems != null) {
      w.message(34, WaitForItems, obj.waitForItems)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Wait>['limits']): Wait {
    const obj: any = {
      id: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.id = (reader.varint ?? reader.wrongType())
          break
        }
        case 2: {
          obj.changes = Changes.read(reader, reader.enter(), limits?.changes)
          break
        }
        case 3: {
          obj.listen = Listen.read(reader, reader.enter(), limits?.listen)
          break
        }
        case 4: {
          obj.waitForItems = WaitForItems.read(reader, reader.enter(), limits?.waitForItems)
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Wait>): Uint8Array {
    return encodeFrame(Wait, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Wait>): Wait {
    return Wait.read(new FrameReader(buf), buf.length, opts?.limits)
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
  export function write (obj: Partial<PollWaits>, w: FrameWriter): void {
    if ((obj.set != null && obj.set !== '')) {
      w.string(10, obj.set)
    }

    if ((obj.atLeader != null && obj.atLeader !== false)) {
      w.varint(16, obj.atLeader ? 1 : 0)
    }

    if ((obj.sequence != null && obj.sequence !== 0)) {
      w.varint(24, obj.sequence)
    }

    if ((obj.waitMs != null && obj.waitMs !== 0)) {
      w.varint(32, obj.waitMs >>> 0)
    }

    if ((obj.updates != null && obj.updates !== 0)) {
      w.varint(40, obj.updates)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<PollWaits>['limits']): PollWaits {
    const obj: any = {
      set: '',
      atLeader: false,
      sequence: 0,
      waitMs: 0,
      updates: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.set = reader.string()
          break
        }
        case 2: {
          obj.atLeader = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 3: {
          obj.sequence = (reader.varint ?? reader.wrongType())
          break
        }
        case 4: {
          obj.waitMs = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
        case 5: {
          obj.updates = (reader.varint ?? reader.wrongType())
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<PollWaits>): Uint8Array {
    return encodeFrame(PollWaits, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<PollWaits>): PollWaits {
    return PollWaits.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface WaitAnswers {
  answers: WaitAnswer[]
  quiet?: QuietMark
  isLost: boolean
}

export namespace WaitAnswers {
  export function write (obj: Partial<WaitAnswers>, w: FrameWriter): void {
    if (obj.answers != null && obj.answers.length > 0) {
      for (const value of obj.answers) {
        w.message(10, WaitAnswer, value)
      }
    }

    if (obj.quiet != null) {
      w.message(18, QuietMark, obj.quiet)
    }

    if ((obj.isLost != null && obj.isLost !== false)) {
      w.varint(24, obj.isLost ? 1 : 0)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<WaitAnswers>['limits']): WaitAnswers {
    const obj: any = {
      answers: [],
      isLost: false
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (limits?.answers != null && obj.answers.length === limits.answers) {
            throw new RangeError('Decode error - repeated field "answers" had too many elements')
          }

          obj.answers.push(WaitAnswer.read(reader, reader.enter(), limits?.answers$))
          break
        }
        case 2: {
          obj.quiet = QuietMark.read(reader, reader.enter(), limits?.quiet)
          break
        }
        case 3: {
          obj.isLost = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<WaitAnswers>): Uint8Array {
    return encodeFrame(WaitAnswers, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<WaitAnswers>): WaitAnswers {
    return WaitAnswers.read(new FrameReader(buf), buf.length, opts?.limits)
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
  export function write (obj: Partial<WaitAnswer>, w: FrameWriter): void {
    if ((obj.id != null && obj.id !== 0)) {
      w.varint(8, obj.id)
    }

    if (obj.failure != null) {
      w.message(18, Failure, obj.failure)
    }

    if (obj.changeList != null) {
      w.message(26, ChangeList, obj.changeList)
    }

    if (obj.messageList != null) {
      w.message(34, TopicMessageList, obj.messageList)
    }

    if (obj.itemsAwaited != null) {
      w.message(42, ItemsAwaited, obj.itemsAwaited)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<WaitAnswer>['limits']): WaitAnswer {
    const obj: any = {
      id: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.id = (reader.varint ?? reader.wrongType())
          break
        }
        case 2: {
          obj.failure = Failure.read(reader, reader.enter(), limits?.failure)
          break
        }
        case 3: {
          obj.changeList = ChangeList.read(reader, reader.enter(), limits?.changeList)
          break
        }
        case 4: {
          obj.messageList = TopicMessageList.read(reader, reader.enter(), limits?.messageList)
          break
        }
        case 5: {
          obj.itemsAwaited = ItemsAwaited.read(reader, reader.enter(), limits?.itemsAwaited)
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<WaitAnswer>): Uint8Array {
    return encodeFrame(WaitAnswer, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<WaitAnswer>): WaitAnswer {
    return WaitAnswer.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface QuietMark {
  lastId: number
  revision: number
}

export namespace QuietMark {
  export function write (obj: Partial<QuietMark>, w: FrameWriter): void {
    if ((obj.lastId != null && obj.lastId !== 0)) {
      w.varint(8, obj.lastId)
    }

    if ((obj.revision != null && obj.revision !== 0)) {
      w.varint(16, obj.revision)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<QuietMark>['limits']): QuietMark {
    const obj: any = {
      lastId: 0,
      revision: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.lastId = (reader.varint ?? reader.wrongType())
          break
        }
        case 2: {
          obj.revision = (reader.varint ?? reader.wrongType())
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<QuietMark>): Uint8Array {
    return encodeFrame(QuietMark, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<QuietMark>): QuietMark {
    return QuietMark.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface Listen {
  topic: string
  epoch: number
  position: number
  waitMs: number
}

export namespace Listen {
  export function write (obj: Partial<Listen>, w: FrameWriter): void {
    if ((obj.topic != null && obj.topic !== '')) {
      w.string(10, obj.topic)
    }

    if ((obj.epoch != null && obj.epoch !== 0)) {
      w.varint(16, obj.epoch)
    }

    if ((obj.position != null && obj.position !== 0)) {
      w.varint(24, obj.position)
    }

    if ((obj.waitMs != null && obj.waitMs !== 0)) {
      w.varint(32, obj.waitMs >>> 0)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Listen>['limits']): Listen {
    const obj: any = {
      topic: '',
      epoch: 0,
      position: 0,
      waitMs: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.topic = reader.string()
          break
        }
        case 2: {
          obj.epoch = (reader.varint ?? reader.wrongType())
          break
        }
        case 3: {
          obj.position = (reader.varint ?? reader.wrongType())
          break
        }
        case 4: {
          obj.waitMs = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Listen>): Uint8Array {
    return encodeFrame(Listen, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Listen>): Listen {
    return Listen.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface TopicMessageList {
  messages: TopicMessage[]
  epoch: number
  position: number
  missed: boolean
}

export namespace TopicMessageList {
  export function write (obj: Partial<TopicMessageList>, w: FrameWriter): void {
    if (obj.messages != null && obj.messages.length > 0) {
      for (const value of obj.messages) {
        w.message(10, TopicMessage, value)
      }
    }

    if ((obj.epoch != null && obj.epoch !== 0)) {
      w.varint(16, obj.epoch)
    }

    if ((obj.position != null && obj.position !== 0)) {
      w.varint(24, obj.position)
    }

    if ((obj.missed != null && obj.missed !== false)) {
      w.varint(32, obj.missed ? 1 : 0)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<TopicMessageList>['limits']): TopicMessageList {
    const obj: any = {
      messages: [],
      epoch: 0,
      position: 0,
      missed: false
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (limits?.messages != null && obj.messages.length === limits.messages) {
            throw new RangeError('Decode error - repeated field "messages" had too many elements')
          }

          obj.messages.push(TopicMessage.read(reader, reader.enter(), limits?.messages$))
          break
        }
        case 2: {
          obj.epoch = (reader.varint ?? reader.wrongType())
          break
        }
        case 3: {
          obj.position = (reader.varint ?? reader.wrongType())
          break
        }
        case 4: {
          obj.missed = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<TopicMessageList>): Uint8Array {
    return encodeFrame(TopicMessageList, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<TopicMessageList>): TopicMessageList {
    return TopicMessageList.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface TopicMessage {
  data: Uint8Array
  publisher: string
}

export namespace TopicMessage {
  export function write (obj: Partial<TopicMessage>, w: FrameWriter): void {
    if ((obj.data != null && obj.data.byteLength > 0)) {
      w.bytes(10, obj.data)
    }

    if ((obj.publisher != null && obj.publisher !== '')) {
      w.string(18, obj.publisher)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<TopicMessage>['limits']): TopicMessage {
    const obj: any = {
      data: noBytes,
      publisher: ''
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.data = reader.bytes()
          break
        }
        case 2: {
          obj.publisher = reader.string()
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<TopicMessage>): Uint8Array {
    return encodeFrame(TopicMessage, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<TopicMessage>): TopicMessage {
    return TopicMessage.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface Barrier {}

export namespace Barrier {
  export function write (obj: Partial<Barrier>, w: FrameWriter): void {
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Barrier>['limits']): Barrier {
    const obj: any = {}

    while (reader.pos < end) {
      switch (reader.next(end)) {
      }
    }

    return obj
  }

  export function encode (obj: Partial<Barrier>): Uint8Array {
    return encodeFrame(Barrier, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Barrier>): Barrier {
    return Barrier.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface Index {
  index: number
  revision?: number
  admitsAll?: boolean
  bypassesRole?: boolean
}

export namespace Index {
  export function write (obj: Partial<Index>, w: FrameWriter): void {
    if ((obj.index != null && obj.index !== 0)) {
      w.varint(8, obj.index)
    }

    if (obj.revision != null) {
      w.varint(16, obj.revision)
    }

    if (obj.admitsAll != null) {
      w.varint(24, obj.admitsAll ? 1 : 0)
    }

    if (obj.bypassesRole != null) {
      w.varint(32, obj.bypassesRole ? 1 : 0)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Index>['limits']): Index {
    const obj: any = {
      index: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.index = (reader.varint ?? reader.wrongType())
          break
        }
        case 2: {
          obj.revision = (reader.varint ?? reader.wrongType())
          break
        }
        case 3: {
          obj.admitsAll = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 4: {
          obj.bypassesRole = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Index>): Uint8Array {
    return encodeFrame(Index, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Index>): Index {
    return Index.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface Members {
  name?: string
}

export namespace Members {
  export function write (obj: Partial<Members>, w: FrameWriter): void {
    if (obj.name != null) {
      w.string(10, obj.name)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Members>['limits']): Members {
    const obj: any = {}

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.name = reader.string()
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Members>): Uint8Array {
    return encodeFrame(Members, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Members>): Members {
    return Members.read(new FrameReader(buf), buf.length, opts?.limits)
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
  export function write (obj: Partial<MemberList>, w: FrameWriter): void {
    if (obj.members != null && obj.members.length > 0) {
      for (const value of obj.members) {
        w.message(10, Member, value)
      }
    }

    if ((obj.clusterId != null && obj.clusterId.byteLength > 0)) {
      w.bytes(18, obj.clusterId)
    }

    if ((obj.configurationIndex != null && obj.configurationIndex !== 0)) {
      w.varint(24, obj.configurationIndex)
    }

    if (obj.leader != null) {
      w.string(34, obj.leader)
    }

    if ((obj.term != null && obj.term !== 0)) {
      w.varint(40, obj.term)
    }

    if ((obj.provisional != null && obj.provisional !== false)) {
      w.varint(48, obj.provisional ? 1 : 0)
    }

    if ((obj.pending != null && obj.pending !== false)) {
      w.varint(56, obj.pending ? 1 : 0)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<MemberList>['limits']): MemberList {
    const obj: any = {
      members: [],
      clusterId: noBytes,
      configurationIndex: 0,
      term: 0,
      provisional: false,
      pending: false
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (limits?.members != null && obj.members.length === limits.members) {
            throw new RangeError('Decode error - repeated field "members" had too many elements')
          }

          obj.members.push(Member.read(reader, reader.enter(), limits?.members$))
          break
        }
        case 2: {
          obj.clusterId = reader.bytes()
          break
        }
        case 3: {
          obj.configurationIndex = (reader.varint ?? reader.wrongType())
          break
        }
        case 4: {
          obj.leader = reader.string()
          break
        }
        case 5: {
          obj.term = (reader.varint ?? reader.wrongType())
          break
        }
        case 6: {
          obj.provisional = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 7: {
          obj.pending = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<MemberList>): Uint8Array {
    return encodeFrame(MemberList, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<MemberList>): MemberList {
    return MemberList.read(new FrameReader(buf), buf.length, opts?.limits)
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
  export function write (obj: Partial<Member>, w: FrameWriter): void {
    if ((obj.peer != null && obj.peer !== '')) {
      w.string(10, obj.peer)
    }

    if ((obj.incarnation != null && obj.incarnation !== '')) {
      w.string(18, obj.incarnation)
    }

    if ((obj.voter != null && obj.voter !== false)) {
      w.varint(24, obj.voter ? 1 : 0)
    }

    if (obj.addresses != null && obj.addresses.length > 0) {
      for (const value of obj.addresses) {
        w.string(34, value)
      }
    }

    if (obj.name != null) {
      w.string(42, obj.name)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Member>['limits']): Member {
    const obj: any = {
      peer: '',
      incarnation: '',
      voter: false,
      addresses: []
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.peer = reader.string()
          break
        }
        case 2: {
          obj.incarnation = reader.string()
          break
        }
        case 3: {
          obj.voter = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 4: {
          if (limits?.addresses != null && obj.addresses.length === limits.addresses) {
            throw new RangeError('Decode error - repeated field "addresses" had too many elements')
          }

          obj.addresses.push(reader.string())
          break
        }
        case 5: {
          obj.name = reader.string()
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Member>): Uint8Array {
    return encodeFrame(Member, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Member>): Member {
    return Member.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface Stats {}

export namespace Stats {
  export function write (obj: Partial<Stats>, w: FrameWriter): void {
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Stats>['limits']): Stats {
    const obj: any = {}

    while (reader.pos < end) {
      switch (reader.next(end)) {
      }
    }

    return obj
  }

  export function encode (obj: Partial<Stats>): Uint8Array {
    return encodeFrame(Stats, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Stats>): Stats {
    return Stats.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface StatsJson {
  json: string
}

export namespace StatsJson {
  export function write (obj: Partial<StatsJson>, w: FrameWriter): void {
    if ((obj.json != null && obj.json !== '')) {
      w.string(10, obj.json)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<StatsJson>['limits']): StatsJson {
    const obj: any = {
      json: ''
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.json = reader.string()
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<StatsJson>): Uint8Array {
    return encodeFrame(StatsJson, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<StatsJson>): StatsJson {
    return StatsJson.read(new FrameReader(buf), buf.length, opts?.limits)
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

export interface Change {
  op: ChangeOp
  peer: string
  incarnation: string
}

export namespace Change {
  export function write (obj: Partial<Change>, w: FrameWriter): void {
    if (obj.op != null && __ChangeOpValues[obj.op] !== 0) {
      w.varint(8, mapEnum(__ChangeOpValues, obj.op))
    }

    if ((obj.peer != null && obj.peer !== '')) {
      w.string(18, obj.peer)
    }

    if ((obj.incarnation != null && obj.incarnation !== '')) {
      w.string(26, obj.incarnation)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Change>['limits']): Change {
    const obj: any = {
      op: ChangeOp.ADD_VOTER,
      peer: '',
      incarnation: ''
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.op = mapEnum(__ChangeOpValues, (reader.varint ?? reader.wrongType()))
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
      }
    }

    return obj
  }

  export function encode (obj: Partial<Change>): Uint8Array {
    return encodeFrame(Change, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Change>): Change {
    return Change.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface ChangeMembers {
  changes: Change[]
  expectedIndex?: number
  force?: boolean
  leaving?: boolean
}

export namespace ChangeMembers {
  export function write (obj: Partial<ChangeMembers>, w: FrameWriter): void {
    if (obj.changes != null && obj.changes.length > 0) {
      for (const value of obj.changes) {
        w.message(10, Change, value)
      }
    }

    if (obj.expectedIndex != null) {
      w.varint(16, obj.expectedIndex)
    }

    if (obj.force != null) {
      w.varint(24, obj.force ? 1 : 0)
    }

    if (obj.leaving != null) {
      w.varint(32, obj.leaving ? 1 : 0)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<ChangeMembers>['limits']): ChangeMembers {
    const obj: any = {
      changes: []
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (limits?.changes != null && obj.changes.length === limits.changes) {
            throw new RangeError('Decode error - repeated field "changes" had too many elements')
          }

          obj.changes.push(Change.read(reader, reader.enter(), limits?.changes$))
          break
        }
        case 2: {
          obj.expectedIndex = (reader.varint ?? reader.wrongType())
          break
        }
        case 3: {
          obj.force = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 4: {
          obj.leaving = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<ChangeMembers>): Uint8Array {
    return encodeFrame(ChangeMembers, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<ChangeMembers>): ChangeMembers {
    return ChangeMembers.read(new FrameReader(buf), buf.length, opts?.limits)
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

export interface ChangePolicy {
  op: PolicyOp
  peer: string
  prefix: Uint8Array
  role: string
  expectedIndex?: number
  clusterId?: string
}

export namespace ChangePolicy {
  export function write (obj: Partial<ChangePolicy>, w: FrameWriter): void {
    if (obj.op != null && __PolicyOpValues[obj.op] !== 0) {
      w.varint(8, mapEnum(__PolicyOpValues, obj.op))
    }

    if ((obj.peer != null && obj.peer !== '')) {
      w.string(18, obj.peer)
    }

    if ((obj.prefix != null && obj.prefix.byteLength > 0)) {
      w.bytes(26, obj.prefix)
    }

    if ((obj.role != null && obj.role !== '')) {
      w.string(34, obj.role)
    }

    if (obj.expectedIndex != null) {
      w.varint(40, obj.expectedIndex)
    }

    if (obj.clusterId != null) {
      w.string(50, obj.clusterId)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<ChangePolicy>['limits']): ChangePolicy {
    const obj: any = {
      op: PolicyOp.AUTHORIZE,
      peer: '',
      prefix: noBytes,
      role: ''
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.op = mapEnum(__PolicyOpValues, (reader.varint ?? reader.wrongType()))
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
          obj.expectedIndex = (reader.varint ?? reader.wrongType())
          break
        }
        case 6: {
          obj.clusterId = reader.string()
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<ChangePolicy>): Uint8Array {
    return encodeFrame(ChangePolicy, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<ChangePolicy>): ChangePolicy {
    return ChangePolicy.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface ReadPolicy {}

export namespace ReadPolicy {
  export function write (obj: Partial<ReadPolicy>, w: FrameWriter): void {
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<ReadPolicy>['limits']): ReadPolicy {
    const obj: any = {}

    while (reader.pos < end) {
      switch (reader.next(end)) {
      }
    }

    return obj
  }

  export function encode (obj: Partial<ReadPolicy>): Uint8Array {
    return encodeFrame(ReadPolicy, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<ReadPolicy>): ReadPolicy {
    return ReadPolicy.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface PolicyText {
  text: string
  configurationIndex: number
}

export namespace PolicyText {
  export function write (obj: Partial<PolicyText>, w: FrameWriter): void {
    if ((obj.text != null && obj.text !== '')) {
      w.string(10, obj.text)
    }

    if ((obj.configurationIndex != null && obj.configurationIndex !== 0)) {
      w.varint(16, obj.configurationIndex)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<PolicyText>['limits']): PolicyText {
    const obj: any = {
      text: '',
      configurationIndex: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.text = reader.string()
          break
        }
        case 2: {
          obj.configurationIndex = (reader.varint ?? reader.wrongType())
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<PolicyText>): Uint8Array {
    return encodeFrame(PolicyText, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<PolicyText>): PolicyText {
    return PolicyText.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface Transfer {
  peer?: string
}

export namespace Transfer {
  export function write (obj: Partial<Transfer>, w: FrameWriter): void {
    if (obj.peer != null) {
      w.string(10, obj.peer)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Transfer>['limits']): Transfer {
    const obj: any = {}

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.peer = reader.string()
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Transfer>): Uint8Array {
    return encodeFrame(Transfer, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Transfer>): Transfer {
    return Transfer.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface Join {
  body: Uint8Array
  publicKey: Uint8Array
  signature: Uint8Array
}

export namespace Join {
  export function write (obj: Partial<Join>, w: FrameWriter): void {
    if ((obj.body != null && obj.body.byteLength > 0)) {
      w.bytes(10, obj.body)
    }

    if ((obj.publicKey != null && obj.publicKey.byteLength > 0)) {
      w.bytes(18, obj.publicKey)
    }

    if ((obj.signature != null && obj.signature.byteLength > 0)) {
      w.bytes(26, obj.signature)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Join>['limits']): Join {
    const obj: any = {
      body: noBytes,
      publicKey: noBytes,
      signature: noBytes
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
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
      }
    }

    return obj
  }

  export function encode (obj: Partial<Join>): Uint8Array {
    return encodeFrame(Join, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Join>): Join {
    return Join.read(new FrameReader(buf), buf.length, opts?.limits)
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
  export function write (obj: Partial<JoinBody>, w: FrameWriter): void {
    if ((obj.namespace != null && obj.namespace !== '')) {
      w.string(10, obj.namespace)
    }

    if ((obj.clusterId != null && obj.clusterId.byteLength > 0)) {
      w.bytes(18, obj.clusterId)
    }

    if ((obj.peer != null && obj.peer !== '')) {
      w.string(26, obj.peer)
    }

    if ((obj.incarnation != null && obj.incarnation !== '')) {
      w.string(34, obj.incarnation)
    }

    if ((obj.voter != null && obj.voter !== false)) {
      w.varint(40, obj.voter ? 1 : 0)
    }

    if (obj.addresses != null && obj.addresses.length > 0) {
      for (const value of obj.addresses) {
        w.string(50, value)
      }
    }

    if ((obj.nonce != null && obj.nonce.byteLength > 0)) {
      w.bytes(58, obj.nonce)
    }

    if ((obj.configurationIndex != null && obj.configurationIndex !== 0)) {
      w.varint(64, obj.configurationIndex)
    }

    if ((obj.byHand != null && obj.byHand !== false)) {
      w.varint(72, obj.byHand ? 1 : 0)
    }

    if (obj.commandSet != null) {
      w.varint(80, obj.commandSet >>> 0)
    }

    if (obj.machineVersion != null) {
      w.varint(88, obj.machineVersion >>> 0)
    }

    if (obj.isBuiltIn != null) {
      w.varint(96, obj.isBuiltIn ? 1 : 0)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<JoinBody>['limits']): JoinBody {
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

    while (reader.pos < end) {
      switch (reader.next(end)) {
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
          obj.voter = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 6: {
          if (limits?.addresses != null && obj.addresses.length === limits.addresses) {
            throw new RangeError('Decode error - repeated field "addresses" had too many elements')
          }

          obj.addresses.push(reader.string())
          break
        }
        case 7: {
          obj.nonce = reader.bytes()
          break
        }
        case 8: {
          obj.configurationIndex = (reader.varint ?? reader.wrongType())
          break
        }
        case 9: {
          obj.byHand = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 10: {
          obj.commandSet = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
        case 11: {
          obj.machineVersion = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
        case 12: {
          obj.isBuiltIn = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<JoinBody>): Uint8Array {
    return encodeFrame(JoinBody, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<JoinBody>): JoinBody {
    return JoinBody.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface Joined {
  clusterId: Uint8Array
  leader?: string
  members?: MemberList
}

export namespace Joined {
  export function write (obj: Partial<Joined>, w: FrameWriter): void {
    if ((obj.clusterId != null && obj.clusterId.byteLength > 0)) {
      w.bytes(10, obj.clusterId)
    }

    if (obj.leader != null) {
      w.string(18, obj.leader)
    }

    if (obj.members != null) {
      w.message(26, MemberList, obj.members)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Joined>['limits']): Joined {
    const obj: any = {
      clusterId: noBytes
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.clusterId = reader.bytes()
          break
        }
        case 2: {
          obj.leader = reader.string()
          break
        }
        case 3: {
          obj.members = MemberList.read(reader, reader.enter(), limits?.members)
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Joined>): Uint8Array {
    return encodeFrame(Joined, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Joined>): Joined {
    return Joined.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface ExchangePeers {}

export namespace ExchangePeers {
  export function write (obj: Partial<ExchangePeers>, w: FrameWriter): void {
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<ExchangePeers>['limits']): ExchangePeers {
    const obj: any = {}

    while (reader.pos < end) {
      switch (reader.next(end)) {
      }
    }

    return obj
  }

  export function encode (obj: Partial<ExchangePeers>): Uint8Array {
    return encodeFrame(ExchangePeers, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<ExchangePeers>): ExchangePeers {
    return ExchangePeers.read(new FrameReader(buf), buf.length, opts?.limits)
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
  export function write (obj: Partial<PeerInfo>, w: FrameWriter): void {
    if ((obj.peer != null && obj.peer !== '')) {
      w.string(10, obj.peer)
    }

    if ((obj.ageMs != null && obj.ageMs !== 0)) {
      w.varint(24, obj.ageMs >>> 0)
    }

    if ((obj.record != null && obj.record.byteLength > 0)) {
      w.bytes(34, obj.record)
    }

    if ((obj.member != null && obj.member !== false)) {
      w.varint(40, obj.member ? 1 : 0)
    }

    if (obj.report != null) {
      w.bytes(762, obj.report)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<PeerInfo>['limits']): PeerInfo {
    const obj: any = {
      peer: '',
      ageMs: 0,
      record: noBytes,
      member: false
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.peer = reader.string()
          break
        }
        case 3: {
          obj.ageMs = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
        case 4: {
          obj.record = reader.bytes()
          break
        }
        case 5: {
          obj.member = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 95: {
          obj.report = reader.bytes()
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<PeerInfo>): Uint8Array {
    return encodeFrame(PeerInfo, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<PeerInfo>): PeerInfo {
    return PeerInfo.read(new FrameReader(buf), buf.length, opts?.limits)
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
  export function write (obj: Partial<PeerList>, w: FrameWriter): void {
    if (obj.peers != null && obj.peers.length > 0) {
      for (const value of obj.peers) {
        w.message(10, PeerInfo, value)
      }
    }

    if ((obj.clusterId != null && obj.clusterId.byteLength > 0)) {
      w.bytes(18, obj.clusterId)
    }

    if (obj.leader != null) {
      w.string(26, obj.leader)
    }

    if ((obj.configurationIndex != null && obj.configurationIndex !== 0)) {
      w.varint(32, obj.configurationIndex)
    }

    if (obj.missingPath != null) {
      w.string(762, obj.missingPath)
    }

    if (obj.electionMs != null) {
      w.varint(40, obj.electionMs >>> 0)
    }

    if (obj.committed != null) {
      w.varint(48, obj.committed)
    }

    if (obj.waitsFor != null) {
      w.string(58, obj.waitsFor)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<PeerList>['limits']): PeerList {
    const obj: any = {
      peers: [],
      clusterId: noBytes,
      configurationIndex: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (limits?.peers != null && obj.peers.length === limits.peers) {
            throw new RangeError('Decode error - repeated field "peers" had too many elements')
          }

          obj.peers.push(PeerInfo.read(reader, reader.enter(), limits?.peers$))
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
          obj.configurationIndex = (reader.varint ?? reader.wrongType())
          break
        }
        case 95: {
          obj.missingPath = reader.string()
          break
        }
        case 5: {
          obj.electionMs = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
        case 6: {
          obj.committed = (reader.varint ?? reader.wrongType())
          break
        }
        case 7: {
          obj.waitsFor = reader.string()
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<PeerList>): Uint8Array {
    return encodeFrame(PeerList, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<PeerList>): PeerList {
    return PeerList.read(new FrameReader(buf), buf.length, opts?.limits)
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
  export function write (obj: Partial<Meet>, w: FrameWriter): void {
    if (obj.places != null && obj.places.length > 0) {
      for (const value of obj.places) {
        w.bytes(10, value)
      }
    }

    if ((obj.record != null && obj.record.byteLength > 0)) {
      w.bytes(26, obj.record)
    }

    if (obj.reports != null && obj.reports.length > 0) {
      for (const value of obj.reports) {
        w.bytes(34, value)
      }
    }

    if (obj.askBack != null) {
      w.varint(40, obj.askBack ? 1 : 0)
    }

    if (obj.witness != null) {
      w.varint(760, obj.witness ? 1 : 0)
    }

    if (obj.forming != null) {
      w.message(50, Forming, obj.forming)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Meet>['limits']): Meet {
    const obj: any = {
      places: [],
      record: noBytes,
      reports: []
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (limits?.places != null && obj.places.length === limits.places) {
            throw new RangeError('Decode error - repeated field "places" had too many elements')
          }

          obj.places.push(reader.bytes())
          break
        }
        case 3: {
          obj.record = reader.bytes()
          break
        }
        case 4: {
          if (limits?.reports != null && obj.reports.length === limits.reports) {
            throw new RangeError('Decode error - repeated field "reports" had too many elements')
          }

          obj.reports.push(reader.bytes())
          break
        }
        case 5: {
          obj.askBack = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 95: {
          obj.witness = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 6: {
          obj.forming = Forming.read(reader, reader.enter(), limits?.forming)
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Meet>): Uint8Array {
    return encodeFrame(Meet, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Meet>): Meet {
    return Meet.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface Forming {
  names: string[]
}

export namespace Forming {
  export function write (obj: Partial<Forming>, w: FrameWriter): void {
    if (obj.names != null && obj.names.length > 0) {
      for (const value of obj.names) {
        w.string(10, value)
      }
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Forming>['limits']): Forming {
    const obj: any = {
      names: []
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (limits?.names != null && obj.names.length === limits.names) {
            throw new RangeError('Decode error - repeated field "names" had too many elements')
          }

          obj.names.push(reader.string())
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Forming>): Uint8Array {
    return encodeFrame(Forming, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Forming>): Forming {
    return Forming.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface Met {
  peers: PeerInfo[]
  dormant: boolean
  places: Place[]
  hosted?: Uint8Array
}

export namespace Met {
  export function write (obj: Partial<Met>, w: FrameWriter): void {
    if (obj.peers != null && obj.peers.length > 0) {
      for (const value of obj.peers) {
        w.message(10, PeerInfo, value)
      }
    }

    if ((obj.dormant != null && obj.dormant !== false)) {
      w.varint(16, obj.dormant ? 1 : 0)
    }

    if (obj.places != null && obj.places.length > 0) {
      for (const value of obj.places) {
        w.message(26, Place, value)
      }
    }

    if (obj.hosted != null) {
      w.bytes(34, obj.hosted)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Met>['limits']): Met {
    const obj: any = {
      peers: [],
      dormant: false,
      places: []
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (limits?.peers != null && obj.peers.length === limits.peers) {
            throw new RangeError('Decode error - repeated field "peers" had too many elements')
          }

          obj.peers.push(PeerInfo.read(reader, reader.enter(), limits?.peers$))
          break
        }
        case 2: {
          obj.dormant = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 3: {
          if (limits?.places != null && obj.places.length === limits.places) {
            throw new RangeError('Decode error - repeated field "places" had too many elements')
          }

          obj.places.push(Place.read(reader, reader.enter(), limits?.places$))
          break
        }
        case 4: {
          obj.hosted = reader.bytes()
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Met>): Uint8Array {
    return encodeFrame(Met, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Met>): Met {
    return Met.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface Place {
  peers: number[]
  report?: Uint8Array
  dormant?: boolean
}

export namespace Place {
  export function write (obj: Partial<Place>, w: FrameWriter): void {
    if (obj.peers != null && obj.peers.length > 0) {
      for (const value of obj.peers) {
        w.varint(8, value >>> 0)
      }
    }

    if (obj.report != null) {
      w.bytes(18, obj.report)
    }

    if (obj.dormant != null) {
      w.varint(24, obj.dormant ? 1 : 0)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Place>['limits']): Place {
    const obj: any = {
      peers: []
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (limits?.peers != null && obj.peers.length === limits.peers) {
            throw new RangeError('Decode error - repeated field "peers" had too many elements')
          }

          obj.peers.push((reader.varint ?? reader.wrongType()) >>> 0)
          break
        }
        case 2: {
          obj.report = reader.bytes()
          break
        }
        case 3: {
          obj.dormant = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Place>): Uint8Array {
    return encodeFrame(Place, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Place>): Place {
    return Place.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface FindHosts {
  places: Uint8Array[]
}

export namespace FindHosts {
  export function write (obj: Partial<FindHosts>, w: FrameWriter): void {
    if (obj.places != null && obj.places.length > 0) {
      for (const value of obj.places) {
        w.bytes(10, value)
      }
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<FindHosts>['limits']): FindHosts {
    const obj: any = {
      places: []
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (limits?.places != null && obj.places.length === limits.places) {
            throw new RangeError('Decode error - repeated field "places" had too many elements')
          }

          obj.places.push(reader.bytes())
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<FindHosts>): Uint8Array {
    return encodeFrame(FindHosts, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<FindHosts>): FindHosts {
    return FindHosts.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface StopHosting {
  places: Uint8Array[]
}

export namespace StopHosting {
  export function write (obj: Partial<StopHosting>, w: FrameWriter): void {
    if (obj.places != null && obj.places.length > 0) {
      for (const value of obj.places) {
        w.bytes(10, value)
      }
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<StopHosting>['limits']): StopHosting {
    const obj: any = {
      places: []
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (limits?.places != null && obj.places.length === limits.places) {
            throw new RangeError('Decode error - repeated field "places" had too many elements')
          }

          obj.places.push(reader.bytes())
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<StopHosting>): Uint8Array {
    return encodeFrame(StopHosting, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<StopHosting>): StopHosting {
    return StopHosting.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface Hosts {
  peers: PeerInfo[]
}

export namespace Hosts {
  export function write (obj: Partial<Hosts>, w: FrameWriter): void {
    if (obj.peers != null && obj.peers.length > 0) {
      for (const value of obj.peers) {
        w.message(10, PeerInfo, value)
      }
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Hosts>['limits']): Hosts {
    const obj: any = {
      peers: []
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (limits?.peers != null && obj.peers.length === limits.peers) {
            throw new RangeError('Decode error - repeated field "peers" had too many elements')
          }

          obj.peers.push(PeerInfo.read(reader, reader.enter(), limits?.peers$))
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Hosts>): Uint8Array {
    return encodeFrame(Hosts, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Hosts>): Hosts {
    return Hosts.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface Introduce {
  peer: string
  record?: Uint8Array
}

export namespace Introduce {
  export function write (obj: Partial<Introduce>, w: FrameWriter): void {
    if ((obj.peer != null && obj.peer !== '')) {
      w.string(10, obj.peer)
    }

    if (obj.record != null) {
      w.bytes(18, obj.record)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Introduce>['limits']): Introduce {
    const obj: any = {
      peer: ''
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.peer = reader.string()
          break
        }
        case 2: {
          obj.record = reader.bytes()
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Introduce>): Uint8Array {
    return encodeFrame(Introduce, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Introduce>): Introduce {
    return Introduce.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface Introduction {
  connected: boolean
  observed?: string
}

export namespace Introduction {
  export function write (obj: Partial<Introduction>, w: FrameWriter): void {
    if ((obj.connected != null && obj.connected !== false)) {
      w.varint(8, obj.connected ? 1 : 0)
    }

    if (obj.observed != null) {
      w.string(18, obj.observed)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Introduction>['limits']): Introduction {
    const obj: any = {
      connected: false
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.connected = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 2: {
          obj.observed = reader.string()
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Introduction>): Uint8Array {
    return encodeFrame(Introduction, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Introduction>): Introduction {
    return Introduction.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface DialBack {
  peer: string
  record: Uint8Array
  observed?: string
}

export namespace DialBack {
  export function write (obj: Partial<DialBack>, w: FrameWriter): void {
    if ((obj.peer != null && obj.peer !== '')) {
      w.string(10, obj.peer)
    }

    if ((obj.record != null && obj.record.byteLength > 0)) {
      w.bytes(18, obj.record)
    }

    if (obj.observed != null) {
      w.string(26, obj.observed)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<DialBack>['limits']): DialBack {
    const obj: any = {
      peer: '',
      record: noBytes
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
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
      }
    }

    return obj
  }

  export function encode (obj: Partial<DialBack>): Uint8Array {
    return encodeFrame(DialBack, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<DialBack>): DialBack {
    return DialBack.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface Ready {
  group: boolean
  withoutSplit?: boolean
}

export namespace Ready {
  export function write (obj: Partial<Ready>, w: FrameWriter): void {
    if ((obj.group != null && obj.group !== false)) {
      w.varint(8, obj.group ? 1 : 0)
    }

    if (obj.withoutSplit != null) {
      w.varint(16, obj.withoutSplit ? 1 : 0)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Ready>['limits']): Ready {
    const obj: any = {
      group: false
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.group = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 2: {
          obj.withoutSplit = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Ready>): Uint8Array {
    return encodeFrame(Ready, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Ready>): Ready {
    return Ready.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface Readiness {
  ready: boolean
  faultTolerance: number
  why: string
}

export namespace Readiness {
  export function write (obj: Partial<Readiness>, w: FrameWriter): void {
    if ((obj.ready != null && obj.ready !== false)) {
      w.varint(8, obj.ready ? 1 : 0)
    }

    if ((obj.faultTolerance != null && obj.faultTolerance !== 0)) {
      w.varint(16, ((obj.faultTolerance << 1) ^ (obj.faultTolerance >> 31)) >>> 0)
    }

    if ((obj.why != null && obj.why !== '')) {
      w.string(26, obj.why)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Readiness>['limits']): Readiness {
    const obj: any = {
      ready: false,
      faultTolerance: 0,
      why: ''
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.ready = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 2: {
          obj.faultTolerance = ((reader.varint ?? reader.wrongType()) >>> 1) ^ -(reader.varint & 1)
          break
        }
        case 3: {
          obj.why = reader.string()
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Readiness>): Uint8Array {
    return encodeFrame(Readiness, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Readiness>): Readiness {
    return Readiness.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface Leave {
  force: boolean
}

export namespace Leave {
  export function write (obj: Partial<Leave>, w: FrameWriter): void {
    if ((obj.force != null && obj.force !== false)) {
      w.varint(8, obj.force ? 1 : 0)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Leave>['limits']): Leave {
    const obj: any = {
      force: false
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.force = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Leave>): Uint8Array {
    return encodeFrame(Leave, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Leave>): Leave {
    return Leave.read(new FrameReader(buf), buf.length, opts?.limits)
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
  export function write (obj: Partial<GroupHealth>, w: FrameWriter): void {
    if (obj.faultTolerance != null) {
      w.varint(8, ((obj.faultTolerance << 1) ^ (obj.faultTolerance >> 31)) >>> 0)
    }

    if (obj.faults != null && obj.faults.length > 0) {
      for (const value of obj.faults) {
        w.string(602, value)
      }
    }

    if (obj.lacksOnlySpace != null) {
      w.varint(608, obj.lacksOnlySpace ? 1 : 0)
    }

    if (obj.uptime != null) {
      w.bytes(618, obj.uptime)
    }

    if (obj.uncounted != null) {
      w.message(626, PeerIds, obj.uncounted)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<GroupHealth>['limits']): GroupHealth {
    const obj: any = {
      faults: []
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.faultTolerance = ((reader.varint ?? reader.wrongType()) >>> 1) ^ -(reader.varint & 1)
          break
        }
        case 75: {
          if (limits?.faults != null && obj.faults.length === limits.faults) {
            throw new RangeError('Decode error - repeated field "faults" had too many elements')
          }

          obj.faults.push(reader.string())
          break
        }
        case 76: {
          obj.lacksOnlySpace = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 77: {
          obj.uptime = reader.bytes()
          break
        }
        case 78: {
          obj.uncounted = PeerIds.read(reader, reader.enter(), limits?.uncounted)
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<GroupHealth>): Uint8Array {
    return encodeFrame(GroupHealth, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<GroupHealth>): GroupHealth {
    return GroupHealth.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface PeerIds {
  peers: string[]
}

export namespace PeerIds {
  export function write (obj: Partial<PeerIds>, w: FrameWriter): void {
    if (obj.peers != null && obj.peers.length > 0) {
      for (const value of obj.peers) {
        w.string(10, value)
      }
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<PeerIds>['limits']): PeerIds {
    const obj: any = {
      peers: []
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (limits?.peers != null && obj.peers.length === limits.peers) {
            throw new RangeError('Decode error - repeated field "peers" had too many elements')
          }

          obj.peers.push(reader.string())
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<PeerIds>): Uint8Array {
    return encodeFrame(PeerIds, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<PeerIds>): PeerIds {
    return PeerIds.read(new FrameReader(buf), buf.length, opts?.limits)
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
  export function write (obj: Partial<HealthReport>, w: FrameWriter): void {
    if ((obj.stalled != null && obj.stalled !== false)) {
      w.varint(8, obj.stalled ? 1 : 0)
    }

    if (obj.paths != null && obj.paths.length > 0) {
      for (const value of obj.paths) {
        w.message(18, IndirectPath, value)
      }
    }

    if (obj.relays != null && obj.relays.length > 0) {
      for (const value of obj.relays) {
        w.string(26, value)
      }
    }

    if (obj.lacksThreads != null) {
      w.varint(48, obj.lacksThreads ? 1 : 0)
    }

    if (obj.draining != null) {
      w.varint(32, obj.draining ? 1 : 0)
    }

    if (obj.working != null) {
      w.varint(40, obj.working ? 1 : 0)
    }

    if (obj.hung != null) {
      w.message(58, OwnMembers, obj.hung)
    }

    if (obj.restoring != null) {
      w.message(66, OwnMembers, obj.restoring)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<HealthReport>['limits']): HealthReport {
    const obj: any = {
      stalled: false,
      paths: [],
      relays: []
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.stalled = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 2: {
          if (limits?.paths != null && obj.paths.length === limits.paths) {
            throw new RangeError('Decode error - repeated field "paths" had too many elements')
          }

          obj.paths.push(IndirectPath.read(reader, reader.enter(), limits?.paths$))
          break
        }
        case 3: {
          if (limits?.relays != null && obj.relays.length === limits.relays) {
            throw new RangeError('Decode error - repeated field "relays" had too many elements')
          }

          obj.relays.push(reader.string())
          break
        }
        case 6: {
          obj.lacksThreads = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 4: {
          obj.draining = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 5: {
          obj.working = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 7: {
          obj.hung = OwnMembers.read(reader, reader.enter(), limits?.hung)
          break
        }
        case 8: {
          obj.restoring = OwnMembers.read(reader, reader.enter(), limits?.restoring)
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<HealthReport>): Uint8Array {
    return encodeFrame(HealthReport, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<HealthReport>): HealthReport {
    return HealthReport.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface OwnMembers {
  incarnations: string[]
}

export namespace OwnMembers {
  export function write (obj: Partial<OwnMembers>, w: FrameWriter): void {
    if (obj.incarnations != null && obj.incarnations.length > 0) {
      for (const value of obj.incarnations) {
        w.string(10, value)
      }
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<OwnMembers>['limits']): OwnMembers {
    const obj: any = {
      incarnations: []
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (limits?.incarnations != null && obj.incarnations.length === limits.incarnations) {
            throw new RangeError('Decode error - repeated field "incarnations" had too many elements')
          }

          obj.incarnations.push(reader.string())
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<OwnMembers>): Uint8Array {
    return encodeFrame(OwnMembers, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<OwnMembers>): OwnMembers {
    return OwnMembers.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface IndirectPath {
  peer: string
  relay?: string
}

export namespace IndirectPath {
  export function write (obj: Partial<IndirectPath>, w: FrameWriter): void {
    if ((obj.peer != null && obj.peer !== '')) {
      w.string(10, obj.peer)
    }

    if (obj.relay != null) {
      w.string(18, obj.relay)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<IndirectPath>['limits']): IndirectPath {
    const obj: any = {
      peer: ''
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.peer = reader.string()
          break
        }
        case 2: {
          obj.relay = reader.string()
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<IndirectPath>): Uint8Array {
    return encodeFrame(IndirectPath, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<IndirectPath>): IndirectPath {
    return IndirectPath.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface KnownCommands {
  incarnation: string
  commandSet: number
}

export namespace KnownCommands {
  export function write (obj: Partial<KnownCommands>, w: FrameWriter): void {
    if ((obj.incarnation != null && obj.incarnation !== '')) {
      w.string(10, obj.incarnation)
    }

    if ((obj.commandSet != null && obj.commandSet !== 0)) {
      w.varint(16, obj.commandSet >>> 0)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<KnownCommands>['limits']): KnownCommands {
    const obj: any = {
      incarnation: '',
      commandSet: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.incarnation = reader.string()
          break
        }
        case 2: {
          obj.commandSet = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<KnownCommands>): Uint8Array {
    return encodeFrame(KnownCommands, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<KnownCommands>): KnownCommands {
    return KnownCommands.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface ReadMachineVersion {}

export namespace ReadMachineVersion {
  export function write (obj: Partial<ReadMachineVersion>, w: FrameWriter): void {
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<ReadMachineVersion>['limits']): ReadMachineVersion {
    const obj: any = {}

    while (reader.pos < end) {
      switch (reader.next(end)) {
      }
    }

    return obj
  }

  export function encode (obj: Partial<ReadMachineVersion>): Uint8Array {
    return encodeFrame(ReadMachineVersion, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<ReadMachineVersion>): ReadMachineVersion {
    return ReadMachineVersion.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface MachineVersion {
  version: number
}

export namespace MachineVersion {
  export function write (obj: Partial<MachineVersion>, w: FrameWriter): void {
    if ((obj.version != null && obj.version !== 0)) {
      w.varint(8, obj.version >>> 0)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<MachineVersion>['limits']): MachineVersion {
    const obj: any = {
      version: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.version = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<MachineVersion>): Uint8Array {
    return encodeFrame(MachineVersion, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<MachineVersion>): MachineVersion {
    return MachineVersion.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface Stopping {
  incarnation: string
}

export namespace Stopping {
  export function write (obj: Partial<Stopping>, w: FrameWriter): void {
    if ((obj.incarnation != null && obj.incarnation !== '')) {
      w.string(10, obj.incarnation)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Stopping>['limits']): Stopping {
    const obj: any = {
      incarnation: ''
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.incarnation = reader.string()
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Stopping>): Uint8Array {
    return encodeFrame(Stopping, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Stopping>): Stopping {
    return Stopping.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface ReadDigest {
  index: number
  fingerprint?: MemberFingerprint
}

export namespace ReadDigest {
  export function write (obj: Partial<ReadDigest>, w: FrameWriter): void {
    if ((obj.index != null && obj.index !== 0)) {
      w.varint(8, obj.index)
    }

    if (obj.fingerprint != null) {
      w.message(18, MemberFingerprint, obj.fingerprint)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<ReadDigest>['limits']): ReadDigest {
    const obj: any = {
      index: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.index = (reader.varint ?? reader.wrongType())
          break
        }
        case 2: {
          obj.fingerprint = MemberFingerprint.read(reader, reader.enter(), limits?.fingerprint)
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<ReadDigest>): Uint8Array {
    return encodeFrame(ReadDigest, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<ReadDigest>): ReadDigest {
    return ReadDigest.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface MemberFingerprint {
  incarnation: string
  value: number
}

export namespace MemberFingerprint {
  export function write (obj: Partial<MemberFingerprint>, w: FrameWriter): void {
    if ((obj.incarnation != null && obj.incarnation !== '')) {
      w.string(10, obj.incarnation)
    }

    if ((obj.value != null && obj.value !== 0)) {
      w.varint(16, obj.value >>> 0)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<MemberFingerprint>['limits']): MemberFingerprint {
    const obj: any = {
      incarnation: '',
      value: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.incarnation = reader.string()
          break
        }
        case 2: {
          obj.value = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<MemberFingerprint>): Uint8Array {
    return encodeFrame(MemberFingerprint, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<MemberFingerprint>): MemberFingerprint {
    return MemberFingerprint.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface StateDigest {
  incarnation: string
  digest: string
  copy?: CopiedDigest
}

export namespace StateDigest {
  export function write (obj: Partial<StateDigest>, w: FrameWriter): void {
    if ((obj.incarnation != null && obj.incarnation !== '')) {
      w.string(10, obj.incarnation)
    }

    if ((obj.digest != null && obj.digest !== '')) {
      w.string(18, obj.digest)
    }

    if (obj.copy != null) {
      w.message(26, CopiedDigest, obj.copy)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<StateDigest>['limits']): StateDigest {
    const obj: any = {
      incarnation: '',
      digest: ''
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.incarnation = reader.string()
          break
        }
        case 2: {
          obj.digest = reader.string()
          break
        }
        case 3: {
          obj.copy = CopiedDigest.read(reader, reader.enter(), limits?.copy)
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<StateDigest>): Uint8Array {
    return encodeFrame(StateDigest, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<StateDigest>): StateDigest {
    return StateDigest.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface CopiedDigest {
  digest: string
  replacesParty: boolean
}

export namespace CopiedDigest {
  export function write (obj: Partial<CopiedDigest>, w: FrameWriter): void {
    if ((obj.digest != null && obj.digest !== '')) {
      w.string(10, obj.digest)
    }

    if ((obj.replacesParty != null && obj.replacesParty !== false)) {
      w.varint(16, obj.replacesParty ? 1 : 0)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<CopiedDigest>['limits']): CopiedDigest {
    const obj: any = {
      digest: '',
      replacesParty: false
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.digest = reader.string()
          break
        }
        case 2: {
          obj.replacesParty = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<CopiedDigest>): Uint8Array {
    return encodeFrame(CopiedDigest, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<CopiedDigest>): CopiedDigest {
    return CopiedDigest.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface MemberClocks {
  wall: number
  reading?: ClockReading
  estimate?: ClockEstimate
}

export namespace MemberClocks {
  export function write (obj: Partial<MemberClocks>, w: FrameWriter): void {
    if ((obj.wall != null && obj.wall !== 0)) {
      w.varint(8, obj.wall)
    }

    if (obj.reading != null) {
      w.message(18, ClockReading, obj.reading)
    }

    if (obj.estimate != null) {
      w.message(26, ClockEstimate, obj.estimate)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<MemberClocks>['limits']): MemberClocks {
    const obj: any = {
      wall: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.wall = (reader.varint ?? reader.wrongType())
          break
        }
        case 2: {
          obj.reading = ClockReading.read(reader, reader.enter(), limits?.reading)
          break
        }
        case 3: {
          obj.estimate = ClockEstimate.read(reader, reader.enter(), limits?.estimate)
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<MemberClocks>): Uint8Array {
    return encodeFrame(MemberClocks, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<MemberClocks>): MemberClocks {
    return MemberClocks.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface ClockEstimate {
  term: number
  now: number
}

export namespace ClockEstimate {
  export function write (obj: Partial<ClockEstimate>, w: FrameWriter): void {
    if ((obj.term != null && obj.term !== 0)) {
      w.varint(8, obj.term)
    }

    if ((obj.now != null && obj.now !== 0)) {
      w.varint(16, obj.now)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<ClockEstimate>['limits']): ClockEstimate {
    const obj: any = {
      term: 0,
      now: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.term = (reader.varint ?? reader.wrongType())
          break
        }
        case 2: {
          obj.now = (reader.varint ?? reader.wrongType())
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<ClockEstimate>): Uint8Array {
    return encodeFrame(ClockEstimate, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<ClockEstimate>): ClockEstimate {
    return ClockEstimate.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface ClockReading {
  revision: number
  now: number
}

export namespace ClockReading {
  export function write (obj: Partial<ClockReading>, w: FrameWriter): void {
    if ((obj.revision != null && obj.revision !== 0)) {
      w.varint(8, obj.revision)
    }

    if ((obj.now != null && obj.now !== 0)) {
      w.varint(16, obj.now)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<ClockReading>['limits']): ClockReading {
    const obj: any = {
      revision: 0,
      now: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.revision = (reader.varint ?? reader.wrongType())
          break
        }
        case 2: {
          obj.now = (reader.varint ?? reader.wrongType())
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<ClockReading>): Uint8Array {
    return encodeFrame(ClockReading, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<ClockReading>): ClockReading {
    return ClockReading.read(new FrameReader(buf), buf.length, opts?.limits)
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
  export function write (obj: Partial<BackupReport>, w: FrameWriter): void {
    if (obj.record != null) {
      w.message(10, BackupRecord, obj.record)
    }

    if ((obj.ageMs != null && obj.ageMs !== 0)) {
      w.varint(16, obj.ageMs)
    }

    if (obj.failure != null) {
      w.string(26, obj.failure)
    }

    if ((obj.isAble != null && obj.isAble !== false)) {
      w.varint(32, obj.isAble ? 1 : 0)
    }

    if ((obj.isBusy != null && obj.isBusy !== false)) {
      w.varint(40, obj.isBusy ? 1 : 0)
    }

    if ((obj.isDue != null && obj.isDue !== false)) {
      w.varint(48, obj.isDue ? 1 : 0)
    }

    if ((obj.request != null && obj.request !== 0)) {
      w.varint(56, obj.request)
    }

    if (obj.rivalry != null) {
      w.string(66, obj.rivalry)
    }

    if (obj.placeFault != null) {
      w.string(74, obj.placeFault)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<BackupReport>['limits']): BackupReport {
    const obj: any = {
      ageMs: 0,
      isAble: false,
      isBusy: false,
      isDue: false,
      request: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.record = BackupRecord.read(reader, reader.enter(), limits?.record)
          break
        }
        case 2: {
          obj.ageMs = (reader.varint ?? reader.wrongType())
          break
        }
        case 3: {
          obj.failure = reader.string()
          break
        }
        case 4: {
          obj.isAble = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 5: {
          obj.isBusy = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 6: {
          obj.isDue = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 7: {
          obj.request = (reader.varint ?? reader.wrongType())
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
      }
    }

    return obj
  }

  export function encode (obj: Partial<BackupReport>): Uint8Array {
    return encodeFrame(BackupReport, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<BackupReport>): BackupReport {
    return BackupReport.read(new FrameReader(buf), buf.length, opts?.limits)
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
  export function write (obj: Partial<BackupRecord>, w: FrameWriter): void {
    if ((obj.index != null && obj.index !== 0)) {
      w.varint(8, obj.index)
    }

    if ((obj.serial != null && obj.serial !== 0)) {
      w.varint(16, obj.serial)
    }

    if (obj.revision != null) {
      w.varint(24, obj.revision)
    }

    if ((obj.settings != null && obj.settings !== '')) {
      w.string(34, obj.settings)
    }

    if ((obj.maker != null && obj.maker !== '')) {
      w.string(42, obj.maker)
    }

    if ((obj.basis != null && obj.basis !== '')) {
      w.string(50, obj.basis)
    }

    if ((obj.path != null && obj.path !== '')) {
      w.string(58, obj.path)
    }

    if ((obj.bytes != null && obj.bytes !== 0)) {
      w.varint(64, obj.bytes)
    }

    if ((obj.everyMs != null && obj.everyMs !== 0)) {
      w.varint(72, obj.everyMs)
    }

    if ((obj.request != null && obj.request !== 0)) {
      w.varint(80, obj.request)
    }

    if ((obj.isWithdrawn != null && obj.isWithdrawn !== false)) {
      w.varint(88, obj.isWithdrawn ? 1 : 0)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<BackupRecord>['limits']): BackupRecord {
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

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.index = (reader.varint ?? reader.wrongType())
          break
        }
        case 2: {
          obj.serial = (reader.varint ?? reader.wrongType())
          break
        }
        case 3: {
          obj.revision = (reader.varint ?? reader.wrongType())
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
          obj.bytes = (reader.varint ?? reader.wrongType())
          break
        }
        case 9: {
          obj.everyMs = (reader.varint ?? reader.wrongType())
          break
        }
        case 10: {
          obj.request = (reader.varint ?? reader.wrongType())
          break
        }
        case 11: {
          obj.isWithdrawn = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<BackupRecord>): Uint8Array {
    return encodeFrame(BackupRecord, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<BackupRecord>): BackupRecord {
    return BackupRecord.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface Verify {}

export namespace Verify {
  export function write (obj: Partial<Verify>, w: FrameWriter): void {
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Verify>['limits']): Verify {
    const obj: any = {}

    while (reader.pos < end) {
      switch (reader.next(end)) {
      }
    }

    return obj
  }

  export function encode (obj: Partial<Verify>): Uint8Array {
    return encodeFrame(Verify, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Verify>): Verify {
    return Verify.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface Verified {
  json: string
}

export namespace Verified {
  export function write (obj: Partial<Verified>, w: FrameWriter): void {
    if ((obj.json != null && obj.json !== '')) {
      w.string(10, obj.json)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Verified>['limits']): Verified {
    const obj: any = {
      json: ''
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.json = reader.string()
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Verified>): Uint8Array {
    return encodeFrame(Verified, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Verified>): Verified {
    return Verified.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface Destroy {}

export namespace Destroy {
  export function write (obj: Partial<Destroy>, w: FrameWriter): void {
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Destroy>['limits']): Destroy {
    const obj: any = {}

    while (reader.pos < end) {
      switch (reader.next(end)) {
      }
    }

    return obj
  }

  export function encode (obj: Partial<Destroy>): Uint8Array {
    return encodeFrame(Destroy, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Destroy>): Destroy {
    return Destroy.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface Deleted {
  restMs?: number
}

export namespace Deleted {
  export function write (obj: Partial<Deleted>, w: FrameWriter): void {
    if (obj.restMs != null) {
      w.varint(8, obj.restMs >>> 0)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Deleted>['limits']): Deleted {
    const obj: any = {}

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.restMs = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Deleted>): Uint8Array {
    return encodeFrame(Deleted, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Deleted>): Deleted {
    return Deleted.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface ReadDeletion {}

export namespace ReadDeletion {
  export function write (obj: Partial<ReadDeletion>, w: FrameWriter): void {
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<ReadDeletion>['limits']): ReadDeletion {
    const obj: any = {}

    while (reader.pos < end) {
      switch (reader.next(end)) {
      }
    }

    return obj
  }

  export function encode (obj: Partial<ReadDeletion>): Uint8Array {
    return encodeFrame(ReadDeletion, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<ReadDeletion>): ReadDeletion {
    return ReadDeletion.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface ReadKnownGroup {
  places: Uint8Array[]
}

export namespace ReadKnownGroup {
  export function write (obj: Partial<ReadKnownGroup>, w: FrameWriter): void {
    if (obj.places != null && obj.places.length > 0) {
      for (const value of obj.places) {
        w.bytes(10, value)
      }
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<ReadKnownGroup>['limits']): ReadKnownGroup {
    const obj: any = {
      places: []
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (limits?.places != null && obj.places.length === limits.places) {
            throw new RangeError('Decode error - repeated field "places" had too many elements')
          }

          obj.places.push(reader.bytes())
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<ReadKnownGroup>): Uint8Array {
    return encodeFrame(ReadKnownGroup, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<ReadKnownGroup>): ReadKnownGroup {
    return ReadKnownGroup.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface KnownGroup {
  report?: Uint8Array
}

export namespace KnownGroup {
  export function write (obj: Partial<KnownGroup>, w: FrameWriter): void {
    if (obj.report != null) {
      w.bytes(10, obj.report)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<KnownGroup>['limits']): KnownGroup {
    const obj: any = {}

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.report = reader.bytes()
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<KnownGroup>): Uint8Array {
    return encodeFrame(KnownGroup, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<KnownGroup>): KnownGroup {
    return KnownGroup.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface ReadGroupFacts {}

export namespace ReadGroupFacts {
  export function write (obj: Partial<ReadGroupFacts>, w: FrameWriter): void {
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<ReadGroupFacts>['limits']): ReadGroupFacts {
    const obj: any = {}

    while (reader.pos < end) {
      switch (reader.next(end)) {
      }
    }

    return obj
  }

  export function encode (obj: Partial<ReadGroupFacts>): Uint8Array {
    return encodeFrame(ReadGroupFacts, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<ReadGroupFacts>): ReadGroupFacts {
    return ReadGroupFacts.read(new FrameReader(buf), buf.length, opts?.limits)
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
  export function write (obj: Partial<GroupFacts>, w: FrameWriter): void {
    if ((obj.clusterId != null && obj.clusterId.byteLength > 0)) {
      w.bytes(10, obj.clusterId)
    }

    if ((obj.configurationIndex != null && obj.configurationIndex !== 0)) {
      w.varint(16, obj.configurationIndex)
    }

    if ((obj.settled != null && obj.settled !== false)) {
      w.varint(24, obj.settled ? 1 : 0)
    }

    if (obj.voters != null && obj.voters.length > 0) {
      for (const value of obj.voters) {
        w.string(34, value)
      }
    }

    if ((obj.provisional != null && obj.provisional !== false)) {
      w.varint(40, obj.provisional ? 1 : 0)
    }

    if ((obj.willingness != null && obj.willingness !== 0)) {
      w.varint(48, obj.willingness >>> 0)
    }

    if (obj.accepts != null && obj.accepts.length > 0) {
      for (const value of obj.accepts) {
        w.string(58, value)
      }
    }

    if (obj.declines != null && obj.declines.length > 0) {
      for (const value of obj.declines) {
        w.string(66, value)
      }
    }

    if (obj.absorbed != null && obj.absorbed.length > 0) {
      for (const value of obj.absorbed) {
        w.string(74, value)
      }
    }

    if (obj.retired != null) {
      w.string(82, obj.retired)
    }

    if ((obj.rules != null && obj.rules !== '')) {
      w.string(90, obj.rules)
    }

    if (obj.replaced != null && obj.replaced.length > 0) {
      for (const value of obj.replaced) {
        w.string(98, value)
      }
    }

    if (obj.uptime != null) {
      w.bytes(106, obj.uptime)
    }

    if (obj.recovery != null) {
      w.message(114, Recovery, obj.recovery)
    }

    if (obj.hasLeader != null) {
      w.varint(120, obj.hasLeader ? 1 : 0)
    }

    if (obj.majorities != null && obj.majorities.length > 0) {
      for (const value of obj.majorities) {
        w.string(130, value)
      }
    }

    if (obj.ancestors != null && obj.ancestors.length > 0) {
      for (const value of obj.ancestors) {
        w.string(138, value)
      }
    }

    if (obj.lastEntries != null && obj.lastEntries.length > 0) {
      for (const value of obj.lastEntries) {
        w.message(146, LastEntry, value)
      }
    }

    if (obj.precedence != null) {
      w.message(154, Precedence, obj.precedence)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<GroupFacts>['limits']): GroupFacts {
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

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.clusterId = reader.bytes()
          break
        }
        case 2: {
          obj.configurationIndex = (reader.varint ?? reader.wrongType())
          break
        }
        case 3: {
          obj.settled = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 4: {
          if (limits?.voters != null && obj.voters.length === limits.voters) {
            throw new RangeError('Decode error - repeated field "voters" had too many elements')
          }

          obj.voters.push(reader.string())
          break
        }
        case 5: {
          obj.provisional = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 6: {
          obj.willingness = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
        case 7: {
          if (limits?.accepts != null && obj.accepts.length === limits.accepts) {
            throw new RangeError('Decode error - repeated field "accepts" had too many elements')
          }

          obj.accepts.push(reader.string())
          break
        }
        case 8: {
          if (limits?.declines != null && obj.declines.length === limits.declines) {
            throw new RangeError('Decode error - repeated field "declines" had too many elements')
          }

          obj.declines.push(reader.string())
          break
        }
        case 9: {
          if (limits?.absorbed != null && obj.absorbed.length === limits.absorbed) {
            throw new RangeError('Decode error - repeated field "absorbed" had too many elements')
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
          if (limits?.replaced != null && obj.replaced.length === limits.replaced) {
            throw new RangeError('Decode error - repeated field "replaced" had too many elements')
          }

          obj.replaced.push(reader.string())
          break
        }
        case 13: {
          obj.uptime = reader.bytes()
          break
        }
        case 14: {
          obj.recovery = Recovery.read(reader, reader.enter(), limits?.recovery)
          break
        }
        case 15: {
          obj.hasLeader = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 16: {
          if (limits?.majorities != null && obj.majorities.length === limits.majorities) {
            throw new RangeError('Decode error - repeated field "majorities" had too many elements')
          }

          obj.majorities.push(reader.string())
          break
        }
        case 17: {
          if (limits?.ancestors != null && obj.ancestors.length === limits.ancestors) {
            throw new RangeError('Decode error - repeated field "ancestors" had too many elements')
          }

          obj.ancestors.push(reader.string())
          break
        }
        case 18: {
          if (limits?.lastEntries != null && obj.lastEntries.length === limits.lastEntries) {
            throw new RangeError('Decode error - repeated field "lastEntries" had too many elements')
          }

          obj.lastEntries.push(LastEntry.read(reader, reader.enter(), limits?.lastEntries$))
          break
        }
        case 19: {
          obj.precedence = Precedence.read(reader, reader.enter(), limits?.precedence)
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<GroupFacts>): Uint8Array {
    return encodeFrame(GroupFacts, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<GroupFacts>): GroupFacts {
    return GroupFacts.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface Precedence {
  founded: number
  restoredAt?: number
  waitsFor?: string
  waitsToMerge: boolean
  conflicts: string[]
  outlived: string[]
  isWritten?: boolean
}

export namespace Precedence {
  export function write (obj: Partial<Precedence>, w: FrameWriter): void {
    if ((obj.founded != null && obj.founded !== 0)) {
      w.varint(8, obj.founded)
    }

    if (obj.restoredAt != null) {
      w.varint(16, obj.restoredAt)
    }

    if (obj.waitsFor != null) {
      w.string(26, obj.waitsFor)
    }

    if ((obj.waitsToMerge != null && obj.waitsToMerge !== false)) {
      w.varint(32, obj.waitsToMerge ? 1 : 0)
    }

    if (obj.conflicts != null && obj.conflicts.length > 0) {
      for (const value of obj.conflicts) {
        w.string(42, value)
      }
    }

    if (obj.outlived != null && obj.outlived.length > 0) {
      for (const value of obj.outlived) {
        w.string(50, value)
      }
    }

    if (obj.isWritten != null) {
      w.varint(56, obj.isWritten ? 1 : 0)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Precedence>['limits']): Precedence {
    const obj: any = {
      founded: 0,
      waitsToMerge: false,
      conflicts: [],
      outlived: []
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.founded = (reader.varint ?? reader.wrongType())
          break
        }
        case 2: {
          obj.restoredAt = (reader.varint ?? reader.wrongType())
          break
        }
        case 3: {
          obj.waitsFor = reader.string()
          break
        }
        case 4: {
          obj.waitsToMerge = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 5: {
          if (limits?.conflicts != null && obj.conflicts.length === limits.conflicts) {
            throw new RangeError('Decode error - repeated field "conflicts" had too many elements')
          }

          obj.conflicts.push(reader.string())
          break
        }
        case 6: {
          if (limits?.outlived != null && obj.outlived.length === limits.outlived) {
            throw new RangeError('Decode error - repeated field "outlived" had too many elements')
          }

          obj.outlived.push(reader.string())
          break
        }
        case 7: {
          obj.isWritten = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Precedence>): Uint8Array {
    return encodeFrame(Precedence, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Precedence>): Precedence {
    return Precedence.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface LastEntry {
  clusterId: string
  time: number
}

export namespace LastEntry {
  export function write (obj: Partial<LastEntry>, w: FrameWriter): void {
    if ((obj.clusterId != null && obj.clusterId !== '')) {
      w.string(10, obj.clusterId)
    }

    if ((obj.time != null && obj.time !== 0)) {
      w.varint(16, obj.time)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<LastEntry>['limits']): LastEntry {
    const obj: any = {
      clusterId: '',
      time: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.clusterId = reader.string()
          break
        }
        case 2: {
          obj.time = (reader.varint ?? reader.wrongType())
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<LastEntry>): Uint8Array {
    return encodeFrame(LastEntry, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<LastEntry>): LastEntry {
    return LastEntry.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface Recovery {
  from: string
  founder: string
  index: number
}

export namespace Recovery {
  export function write (obj: Partial<Recovery>, w: FrameWriter): void {
    if ((obj.from != null && obj.from !== '')) {
      w.string(10, obj.from)
    }

    if ((obj.founder != null && obj.founder !== '')) {
      w.string(18, obj.founder)
    }

    if ((obj.index != null && obj.index !== 0)) {
      w.varint(24, obj.index)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Recovery>['limits']): Recovery {
    const obj: any = {
      from: '',
      founder: '',
      index: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.from = reader.string()
          break
        }
        case 2: {
          obj.founder = reader.string()
          break
        }
        case 3: {
          obj.index = (reader.varint ?? reader.wrongType())
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Recovery>): Uint8Array {
    return encodeFrame(Recovery, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Recovery>): Recovery {
    return Recovery.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface ReadSnapshot {
  id?: string
  chunk: number
}

export namespace ReadSnapshot {
  export function write (obj: Partial<ReadSnapshot>, w: FrameWriter): void {
    if (obj.id != null) {
      w.string(10, obj.id)
    }

    if ((obj.chunk != null && obj.chunk !== 0)) {
      w.varint(16, obj.chunk >>> 0)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<ReadSnapshot>['limits']): ReadSnapshot {
    const obj: any = {
      chunk: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.id = reader.string()
          break
        }
        case 2: {
          obj.chunk = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<ReadSnapshot>): Uint8Array {
    return encodeFrame(ReadSnapshot, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<ReadSnapshot>): ReadSnapshot {
    return ReadSnapshot.read(new FrameReader(buf), buf.length, opts?.limits)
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
  export function write (obj: Partial<BackupPiece>, w: FrameWriter): void {
    if ((obj.pool != null && obj.pool !== '')) {
      w.string(10, obj.pool)
    }

    if ((obj.name != null && obj.name !== '')) {
      w.string(18, obj.name)
    }

    if ((obj.ticket != null && obj.ticket !== '')) {
      w.string(26, obj.ticket)
    }

    if ((obj.position != null && obj.position !== 0)) {
      w.varint(32, obj.position >>> 0)
    }

    if ((obj.data != null && obj.data.byteLength > 0)) {
      w.bytes(42, obj.data)
    }

    if ((obj.last != null && obj.last !== false)) {
      w.varint(48, obj.last ? 1 : 0)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<BackupPiece>['limits']): BackupPiece {
    const obj: any = {
      pool: '',
      name: '',
      ticket: '',
      position: 0,
      data: noBytes,
      last: false
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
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
          obj.position = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
        case 5: {
          obj.data = reader.bytes()
          break
        }
        case 6: {
          obj.last = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<BackupPiece>): Uint8Array {
    return encodeFrame(BackupPiece, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<BackupPiece>): BackupPiece {
    return BackupPiece.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface SnapshotPart {
  manifest: string
  data: Uint8Array
}

export namespace SnapshotPart {
  export function write (obj: Partial<SnapshotPart>, w: FrameWriter): void {
    if ((obj.manifest != null && obj.manifest !== '')) {
      w.string(10, obj.manifest)
    }

    if ((obj.data != null && obj.data.byteLength > 0)) {
      w.bytes(18, obj.data)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<SnapshotPart>['limits']): SnapshotPart {
    const obj: any = {
      manifest: '',
      data: noBytes
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.manifest = reader.string()
          break
        }
        case 2: {
          obj.data = reader.bytes()
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<SnapshotPart>): Uint8Array {
    return encodeFrame(SnapshotPart, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<SnapshotPart>): SnapshotPart {
    return SnapshotPart.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface LeaderLoad {
  leads: number
  groups: Uint8Array[]
  chosen: Uint8Array[]
}

export namespace LeaderLoad {
  export function write (obj: Partial<LeaderLoad>, w: FrameWriter): void {
    if ((obj.leads != null && obj.leads !== 0)) {
      w.varint(8, obj.leads >>> 0)
    }

    if (obj.groups != null && obj.groups.length > 0) {
      for (const value of obj.groups) {
        w.bytes(18, value)
      }
    }

    if (obj.chosen != null && obj.chosen.length > 0) {
      for (const value of obj.chosen) {
        w.bytes(26, value)
      }
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<LeaderLoad>['limits']): LeaderLoad {
    const obj: any = {
      leads: 0,
      groups: [],
      chosen: []
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.leads = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
        case 2: {
          if (limits?.groups != null && obj.groups.length === limits.groups) {
            throw new RangeError('Decode error - repeated field "groups" had too many elements')
          }

          obj.groups.push(reader.bytes())
          break
        }
        case 3: {
          if (limits?.chosen != null && obj.chosen.length === limits.chosen) {
            throw new RangeError('Decode error - repeated field "chosen" had too many elements')
          }

          obj.chosen.push(reader.bytes())
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<LeaderLoad>): Uint8Array {
    return encodeFrame(LeaderLoad, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<LeaderLoad>): LeaderLoad {
    return LeaderLoad.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface DiskReport {
  freeBytes: number
  reserveBytes: number
}

export namespace DiskReport {
  export function write (obj: Partial<DiskReport>, w: FrameWriter): void {
    if ((obj.freeBytes != null && obj.freeBytes !== 0)) {
      w.varint(8, obj.freeBytes)
    }

    if ((obj.reserveBytes != null && obj.reserveBytes !== 0)) {
      w.varint(16, obj.reserveBytes)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<DiskReport>['limits']): DiskReport {
    const obj: any = {
      freeBytes: 0,
      reserveBytes: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.freeBytes = (reader.varint ?? reader.wrongType())
          break
        }
        case 2: {
          obj.reserveBytes = (reader.varint ?? reader.wrongType())
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<DiskReport>): Uint8Array {
    return encodeFrame(DiskReport, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<DiskReport>): DiskReport {
    return DiskReport.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface PoolQuestion {
  pool: string
  probe?: boolean
  drain?: string
  leave?: string
}

export namespace PoolQuestion {
  export function write (obj: Partial<PoolQuestion>, w: FrameWriter): void {
    if ((obj.pool != null && obj.pool !== '')) {
      w.string(10, obj.pool)
    }

    if (obj.probe != null) {
      w.varint(16, obj.probe ? 1 : 0)
    }

    if (obj.drain != null) {
      w.string(26, obj.drain)
    }

    if (obj.leave != null) {
      w.string(34, obj.leave)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<PoolQuestion>['limits']): PoolQuestion {
    const obj: any = {
      pool: ''
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.pool = reader.string()
          break
        }
        case 2: {
          obj.probe = (reader.varint ?? reader.wrongType()) !== 0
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
      }
    }

    return obj
  }

  export function encode (obj: Partial<PoolQuestion>): Uint8Array {
    return encodeFrame(PoolQuestion, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<PoolQuestion>): PoolQuestion {
    return PoolQuestion.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface SafeToStop {}

export namespace SafeToStop {
  export function write (obj: Partial<SafeToStop>, w: FrameWriter): void {
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<SafeToStop>['limits']): SafeToStop {
    const obj: any = {}

    while (reader.pos < end) {
      switch (reader.next(end)) {
      }
    }

    return obj
  }

  export function encode (obj: Partial<SafeToStop>): Uint8Array {
    return encodeFrame(SafeToStop, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<SafeToStop>): SafeToStop {
    return SafeToStop.read(new FrameReader(buf), buf.length, opts?.limits)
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
  export function write (obj: Partial<Outstanding>, w: FrameWriter): void {
    if (obj.missing != null && obj.missing.length > 0) {
      for (const value of obj.missing) {
        w.string(10, value)
      }
    }

    if ((obj.copies != null && obj.copies !== 0)) {
      w.varint(16, obj.copies >>> 0)
    }

    if (obj.alarms != null && obj.alarms.length > 0) {
      for (const value of obj.alarms) {
        w.string(26, value)
      }
    }

    if ((obj.isMember != null && obj.isMember !== false)) {
      w.varint(32, obj.isMember ? 1 : 0)
    }

    if ((obj.isKnown != null && obj.isKnown !== false)) {
      w.varint(40, obj.isKnown ? 1 : 0)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Outstanding>['limits']): Outstanding {
    const obj: any = {
      missing: [],
      copies: 0,
      alarms: [],
      isMember: false,
      isKnown: false
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (limits?.missing != null && obj.missing.length === limits.missing) {
            throw new RangeError('Decode error - repeated field "missing" had too many elements')
          }

          obj.missing.push(reader.string())
          break
        }
        case 2: {
          obj.copies = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
        case 3: {
          if (limits?.alarms != null && obj.alarms.length === limits.alarms) {
            throw new RangeError('Decode error - repeated field "alarms" had too many elements')
          }

          obj.alarms.push(reader.string())
          break
        }
        case 4: {
          obj.isMember = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 5: {
          obj.isKnown = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Outstanding>): Uint8Array {
    return encodeFrame(Outstanding, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Outstanding>): Outstanding {
    return Outstanding.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface Compact {
  start: boolean
}

export namespace Compact {
  export function write (obj: Partial<Compact>, w: FrameWriter): void {
    if ((obj.start != null && obj.start !== false)) {
      w.varint(8, obj.start ? 1 : 0)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Compact>['limits']): Compact {
    const obj: any = {
      start: false
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.start = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Compact>): Uint8Array {
    return encodeFrame(Compact, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Compact>): Compact {
    return Compact.read(new FrameReader(buf), buf.length, opts?.limits)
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
  export function write (obj: Partial<CompactionState>, w: FrameWriter): void {
    if ((obj.running != null && obj.running !== false)) {
      w.varint(8, obj.running ? 1 : 0)
    }

    if ((obj.phase != null && obj.phase !== '')) {
      w.string(18, obj.phase)
    }

    if ((obj.done != null && obj.done !== 0)) {
      w.varint(24, obj.done >>> 0)
    }

    if ((obj.total != null && obj.total !== 0)) {
      w.varint(32, obj.total >>> 0)
    }

    if ((obj.bytesBefore != null && obj.bytesBefore !== 0)) {
      w.varint(40, obj.bytesBefore)
    }

    if ((obj.bytesAfter != null && obj.bytesAfter !== 0)) {
      w.varint(48, obj.bytesAfter)
    }

    if (obj.error != null) {
      w.string(58, obj.error)
    }

    if (obj.held != null) {
      w.message(66, HeldSpace, obj.held)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<CompactionState>['limits']): CompactionState {
    const obj: any = {
      running: false,
      phase: '',
      done: 0,
      total: 0,
      bytesBefore: 0,
      bytesAfter: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.running = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 2: {
          obj.phase = reader.string()
          break
        }
        case 3: {
          obj.done = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
        case 4: {
          obj.total = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
        case 5: {
          obj.bytesBefore = (reader.varint ?? reader.wrongType())
          break
        }
        case 6: {
          obj.bytesAfter = (reader.varint ?? reader.wrongType())
          break
        }
        case 7: {
          obj.error = reader.string()
          break
        }
        case 8: {
          obj.held = HeldSpace.read(reader, reader.enter(), limits?.held)
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<CompactionState>): Uint8Array {
    return encodeFrame(CompactionState, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<CompactionState>): CompactionState {
    return CompactionState.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface HeldSpace {
  bytes: number
  namespaces: string[]
}

export namespace HeldSpace {
  export function write (obj: Partial<HeldSpace>, w: FrameWriter): void {
    if ((obj.bytes != null && obj.bytes !== 0)) {
      w.varint(8, obj.bytes)
    }

    if (obj.namespaces != null && obj.namespaces.length > 0) {
      for (const value of obj.namespaces) {
        w.string(18, value)
      }
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<HeldSpace>['limits']): HeldSpace {
    const obj: any = {
      bytes: 0,
      namespaces: []
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.bytes = (reader.varint ?? reader.wrongType())
          break
        }
        case 2: {
          if (limits?.namespaces != null && obj.namespaces.length === limits.namespaces) {
            throw new RangeError('Decode error - repeated field "namespaces" had too many elements')
          }

          obj.namespaces.push(reader.string())
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<HeldSpace>): Uint8Array {
    return encodeFrame(HeldSpace, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<HeldSpace>): HeldSpace {
    return HeldSpace.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface Formation {
  message: Uint8Array
}

export namespace Formation {
  export function write (obj: Partial<Formation>, w: FrameWriter): void {
    if ((obj.message != null && obj.message.byteLength > 0)) {
      w.bytes(10, obj.message)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Formation>['limits']): Formation {
    const obj: any = {
      message: noBytes
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.message = reader.bytes()
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Formation>): Uint8Array {
    return encodeFrame(Formation, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Formation>): Formation {
    return Formation.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}

export interface Removed {
  configurationIndex: number
}

export namespace Removed {
  export function write (obj: Partial<Removed>, w: FrameWriter): void {
    if ((obj.configurationIndex != null && obj.configurationIndex !== 0)) {
      w.varint(8, obj.configurationIndex)
    }
  }

  export function read (reader: FrameReader, end: number, limits?: DecodeOptions<Removed>['limits']): Removed {
    const obj: any = {
      configurationIndex: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.configurationIndex = (reader.varint ?? reader.wrongType())
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Removed>): Uint8Array {
    return encodeFrame(Removed, obj).slice()
  }

  export function decode (buf: Uint8Array, opts?: DecodeOptions<Removed>): Removed {
    return Removed.read(new FrameReader(buf), buf.length, opts?.limits)
  }
}
