// @ts-nocheck
/* eslint-disable require-yield */

import { FrameReader, mapEnum } from '../../stream/reader.js'
import { encodeFrame } from '../../stream/writer.js'
import type { FrameWriter } from '../../stream/writer.js'

const noBytes = new Uint8Array(0)

export interface CommandFrame {
  requests: Request[]
  responses: Response[]
  cancels: number[]
  hello?: Hello
  sealed?: Sealed
}

export namespace CommandFrame {
  export const limits = { requests: 16384, responses: 16384, cancels: 16384 }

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

  export function read (reader: FrameReader, end: number): CommandFrame {
    const obj: any = {
      requests: [],
      responses: [],
      cancels: []
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (obj.requests.length === limits.requests) {
            throw new RangeError(`CommandFrame.requests has too many elements, the limit is ${limits.requests}`)
          }

          reader.count()
          obj.requests.push(Request.read(reader, reader.enter()))
          break
        }
        case 2: {
          if (obj.responses.length === limits.responses) {
            throw new RangeError(`CommandFrame.responses has too many elements, the limit is ${limits.responses}`)
          }

          reader.count()
          obj.responses.push(Response.read(reader, reader.enter()))
          break
        }
        case 3: {
          if (obj.cancels.length === limits.cancels) {
            throw new RangeError(`CommandFrame.cancels has too many elements, the limit is ${limits.cancels}`)
          }

          reader.count()
          obj.cancels.push((reader.varint ?? reader.wrongType()))
          break
        }
        case 4: {
          obj.hello = Hello.read(reader, reader.enter())
          break
        }
        case 5: {
          obj.sealed = Sealed.read(reader, reader.enter())
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<CommandFrame>): Uint8Array {
    return encodeFrame(CommandFrame, obj).slice()
  }

  export function decode (buf: Uint8Array): CommandFrame {
    return CommandFrame.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<CommandFrame>): number {
    let bytes = 16
    if (obj.requests != null) for (const value of obj.requests) bytes += 16 + Request.size(value)
    if (obj.responses != null) for (const value of obj.responses) bytes += 16 + Response.size(value)
    if (obj.cancels != null) for (const value of obj.cancels) bytes += 16 + 10
    if (obj.hello != null) bytes += Hello.size(obj.hello)
    if (obj.sealed != null) bytes += Sealed.size(obj.sealed)
    return bytes
  }

  export function replaceBytes (obj: CommandFrame, replace: (bytes: Uint8Array) => Uint8Array): CommandFrame {
    if (obj.requests != null) for (const value of obj.requests) Request.replaceBytes(value, replace)
    if (obj.responses != null) for (const value of obj.responses) Response.replaceBytes(value, replace)
    if (obj.hello != null) Hello.replaceBytes(obj.hello, replace)
    if (obj.sealed != null) Sealed.replaceBytes(obj.sealed, replace)
    return obj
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

  export function read (reader: FrameReader, end: number): Hello {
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

  export function decode (buf: Uint8Array): Hello {
    return Hello.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Hello>): number {
    let bytes = 16
    if (obj.major != null) bytes += 10
    if (obj.minor != null) bytes += 10
    if (obj.salt != null) bytes += 16 + obj.salt.byteLength
    return bytes
  }

  export function replaceBytes (obj: Hello, replace: (bytes: Uint8Array) => Uint8Array): Hello {
    if (obj.salt != null) obj.salt = replace(obj.salt)
    return obj
  }
}

export interface Sealed {
  boxes: SealedCommands[]
  refusals: BoxRefusal[]
}

export namespace Sealed {
  export const limits = { boxes: 16384, refusals: 16384 }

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

  export function read (reader: FrameReader, end: number): Sealed {
    const obj: any = {
      boxes: [],
      refusals: []
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (obj.boxes.length === limits.boxes) {
            throw new RangeError(`Sealed.boxes has too many elements, the limit is ${limits.boxes}`)
          }

          reader.count()
          obj.boxes.push(SealedCommands.read(reader, reader.enter()))
          break
        }
        case 2: {
          if (obj.refusals.length === limits.refusals) {
            throw new RangeError(`Sealed.refusals has too many elements, the limit is ${limits.refusals}`)
          }

          reader.count()
          obj.refusals.push(BoxRefusal.read(reader, reader.enter()))
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Sealed>): Uint8Array {
    return encodeFrame(Sealed, obj).slice()
  }

  export function decode (buf: Uint8Array): Sealed {
    return Sealed.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Sealed>): number {
    let bytes = 16
    if (obj.boxes != null) for (const value of obj.boxes) bytes += 16 + SealedCommands.size(value)
    if (obj.refusals != null) for (const value of obj.refusals) bytes += 16 + BoxRefusal.size(value)
    return bytes
  }

  export function replaceBytes (obj: Sealed, replace: (bytes: Uint8Array) => Uint8Array): Sealed {
    if (obj.boxes != null) for (const value of obj.boxes) SealedCommands.replaceBytes(value, replace)
    if (obj.refusals != null) for (const value of obj.refusals) BoxRefusal.replaceBytes(value, replace)
    return obj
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

  export function read (reader: FrameReader, end: number): SealedCommands {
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

  export function decode (buf: Uint8Array): SealedCommands {
    return SealedCommands.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<SealedCommands>): number {
    let bytes = 16
    if (obj.namespace != null) bytes += 16 + 3 * obj.namespace.length
    if (obj.keyId != null) bytes += 16 + obj.keyId.byteLength
    if (obj.sequence != null) bytes += 10
    if (obj.sealed != null) bytes += 16 + obj.sealed.byteLength
    return bytes
  }

  export function replaceBytes (obj: SealedCommands, replace: (bytes: Uint8Array) => Uint8Array): SealedCommands {
    if (obj.keyId != null) obj.keyId = replace(obj.keyId)
    if (obj.sealed != null) obj.sealed = replace(obj.sealed)
    return obj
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

  export function read (reader: FrameReader, end: number): BoxRefusal {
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
          obj.failure = Failure.read(reader, reader.enter())
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<BoxRefusal>): Uint8Array {
    return encodeFrame(BoxRefusal, obj).slice()
  }

  export function decode (buf: Uint8Array): BoxRefusal {
    return BoxRefusal.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<BoxRefusal>): number {
    let bytes = 16
    if (obj.namespace != null) bytes += 16 + 3 * obj.namespace.length
    if (obj.keyId != null) bytes += 16 + obj.keyId.byteLength
    if (obj.sequence != null) bytes += 10
    if (obj.failure != null) bytes += Failure.size(obj.failure)
    return bytes
  }

  export function replaceBytes (obj: BoxRefusal, replace: (bytes: Uint8Array) => Uint8Array): BoxRefusal {
    if (obj.keyId != null) obj.keyId = replace(obj.keyId)
    return obj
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

  export function read (reader: FrameReader, end: number): Request {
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
          obj.propose = Propose.read(reader, reader.enter())
          break
        }
        case 170: {
          obj.proposeOnce = Propose.read(reader, reader.enter())
          break
        }
        case 11: {
          obj.get = Get.read(reader, reader.enter())
          break
        }
        case 12: {
          obj.scan = Scan.read(reader, reader.enter())
          break
        }
        case 13: {
          obj.barrier = Barrier.read(reader, reader.enter())
          break
        }
        case 14: {
          obj.members = Members.read(reader, reader.enter())
          break
        }
        case 15: {
          obj.stats = Stats.read(reader, reader.enter())
          break
        }
        case 16: {
          obj.changeMembers = ChangeMembers.read(reader, reader.enter())
          break
        }
        case 17: {
          obj.transfer = Transfer.read(reader, reader.enter())
          break
        }
        case 18: {
          obj.join = Join.read(reader, reader.enter())
          break
        }
        case 19: {
          obj.exchangePeers = ExchangePeers.read(reader, reader.enter())
          break
        }
        case 20: {
          obj.formation = Formation.read(reader, reader.enter())
          break
        }
        case 21: {
          obj.removed = Removed.read(reader, reader.enter())
          break
        }
        case 22: {
          obj.changePolicy = ChangePolicy.read(reader, reader.enter())
          break
        }
        case 23: {
          obj.readPolicy = ReadPolicy.read(reader, reader.enter())
          break
        }
        case 24: {
          obj.changes = Changes.read(reader, reader.enter())
          break
        }
        case 25: {
          obj.keepAlive = KeepAlive.read(reader, reader.enter())
          break
        }
        case 26: {
          obj.leaseStatus = LeaseStatus.read(reader, reader.enter())
          break
        }
        case 27: {
          obj.listLeases = ListLeases.read(reader, reader.enter())
          break
        }
        case 28: {
          obj.publish = Publish.read(reader, reader.enter())
          break
        }
        case 29: {
          obj.listen = Listen.read(reader, reader.enter())
          break
        }
        case 30: {
          obj.ready = Ready.read(reader, reader.enter())
          break
        }
        case 31: {
          obj.leave = Leave.read(reader, reader.enter())
          break
        }
        case 32: {
          obj.groupHealth = GroupHealth.read(reader, reader.enter())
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
          obj.meet = Meet.read(reader, reader.enter())
          break
        }
        case 38: {
          obj.readGroupFacts = ReadGroupFacts.read(reader, reader.enter())
          break
        }
        case 39: {
          obj.leaderLoad = LeaderLoad.read(reader, reader.enter())
          break
        }
        case 40: {
          obj.getMany = GetMany.read(reader, reader.enter())
          break
        }
        case 45: {
          obj.readSnapshot = ReadSnapshot.read(reader, reader.enter())
          break
        }
        case 46: {
          obj.knownCommands = KnownCommands.read(reader, reader.enter())
          break
        }
        case 190: {
          obj.readMachineVersion = ReadMachineVersion.read(reader, reader.enter())
          break
        }
        case 191: {
          obj.raiseMachineVersion = MachineVersion.read(reader, reader.enter())
          break
        }
        case 47: {
          obj.readDigest = ReadDigest.read(reader, reader.enter())
          break
        }
        case 48: {
          obj.verify = Verify.read(reader, reader.enter())
          break
        }
        case 60: {
          obj.destroy = Destroy.read(reader, reader.enter())
          break
        }
        case 61: {
          obj.deleted = Deleted.read(reader, reader.enter())
          break
        }
        case 62: {
          obj.readDeletion = ReadDeletion.read(reader, reader.enter())
          break
        }
        case 49: {
          obj.readQuota = ReadQuota.read(reader, reader.enter())
          break
        }
        case 55: {
          obj.diskReport = DiskReport.read(reader, reader.enter())
          break
        }
        case 56: {
          obj.compact = Compact.read(reader, reader.enter())
          break
        }
        case 110: {
          obj.poolQuestion = PoolQuestion.read(reader, reader.enter())
          break
        }
        case 111: {
          obj.safeToStop = SafeToStop.read(reader, reader.enter())
          break
        }
        case 70: {
          obj.stopping = Stopping.read(reader, reader.enter())
          break
        }
        case 57: {
          obj.memberClocks = MemberClocks.read(reader, reader.enter())
          break
        }
        case 75: {
          obj.healthReport = HealthReport.read(reader, reader.enter())
          break
        }
        case 90: {
          obj.introduce = Introduce.read(reader, reader.enter())
          break
        }
        case 91: {
          obj.dialBack = DialBack.read(reader, reader.enter())
          break
        }
        case 125: {
          obj.backupReport = BackupReport.read(reader, reader.enter())
          break
        }
        case 115: {
          obj.backupPiece = BackupPiece.read(reader, reader.enter())
          break
        }
        case 100: {
          obj.readKnownGroup = ReadKnownGroup.read(reader, reader.enter())
          break
        }
        case 140: {
          obj.waitForItems = WaitForItems.read(reader, reader.enter())
          break
        }
        case 141: {
          obj.readUnattended = ReadUnattended.read(reader, reader.enter())
          break
        }
        case 142: {
          obj.listBacklogs = ListBacklogs.read(reader, reader.enter())
          break
        }
        case 143: {
          obj.countTickets = CountTickets.read(reader, reader.enter())
          break
        }
        case 150: {
          obj.updateWaits = UpdateWaits.read(reader, reader.enter())
          break
        }
        case 151: {
          obj.pollWaits = PollWaits.read(reader, reader.enter())
          break
        }
        case 160: {
          obj.findHosts = FindHosts.read(reader, reader.enter())
          break
        }
        case 161: {
          obj.stopHosting = StopHosting.read(reader, reader.enter())
          break
        }
        case 180: {
          obj.machineQuery = MachineQuery.read(reader, reader.enter())
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Request>): Uint8Array {
    return encodeFrame(Request, obj).slice()
  }

  export function decode (buf: Uint8Array): Request {
    return Request.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Request>): number {
    let bytes = 16
    for (const key in obj) {
      switch (key) {
        case 'id': if (obj.id != null) bytes += 10; break
        case 'namespace': if (obj.namespace != null) bytes += 16 + 3 * obj.namespace.length; break
        case 'forwarded': if (obj.forwarded != null) bytes += 10; break
        case 'timeoutMs': if (obj.timeoutMs != null) bytes += 10; break
        case 'origin': if (obj.origin != null) bytes += 16 + 3 * obj.origin.length; break
        case 'clusterId': if (obj.clusterId != null) bytes += 16 + obj.clusterId.byteLength; break
        case 'relayed': if (obj.relayed != null) bytes += 10; break
        case 'movable': if (obj.movable != null) bytes += 10; break
        case 'propose': if (obj.propose != null) bytes += Propose.size(obj.propose); break
        case 'proposeOnce': if (obj.proposeOnce != null) bytes += Propose.size(obj.proposeOnce); break
        case 'get': if (obj.get != null) bytes += Get.size(obj.get); break
        case 'scan': if (obj.scan != null) bytes += Scan.size(obj.scan); break
        case 'barrier': if (obj.barrier != null) bytes += Barrier.size(obj.barrier); break
        case 'members': if (obj.members != null) bytes += Members.size(obj.members); break
        case 'stats': if (obj.stats != null) bytes += Stats.size(obj.stats); break
        case 'changeMembers': if (obj.changeMembers != null) bytes += ChangeMembers.size(obj.changeMembers); break
        case 'transfer': if (obj.transfer != null) bytes += Transfer.size(obj.transfer); break
        case 'join': if (obj.join != null) bytes += Join.size(obj.join); break
        case 'exchangePeers': if (obj.exchangePeers != null) bytes += ExchangePeers.size(obj.exchangePeers); break
        case 'formation': if (obj.formation != null) bytes += Formation.size(obj.formation); break
        case 'removed': if (obj.removed != null) bytes += Removed.size(obj.removed); break
        case 'changePolicy': if (obj.changePolicy != null) bytes += ChangePolicy.size(obj.changePolicy); break
        case 'readPolicy': if (obj.readPolicy != null) bytes += ReadPolicy.size(obj.readPolicy); break
        case 'changes': if (obj.changes != null) bytes += Changes.size(obj.changes); break
        case 'keepAlive': if (obj.keepAlive != null) bytes += KeepAlive.size(obj.keepAlive); break
        case 'leaseStatus': if (obj.leaseStatus != null) bytes += LeaseStatus.size(obj.leaseStatus); break
        case 'listLeases': if (obj.listLeases != null) bytes += ListLeases.size(obj.listLeases); break
        case 'publish': if (obj.publish != null) bytes += Publish.size(obj.publish); break
        case 'listen': if (obj.listen != null) bytes += Listen.size(obj.listen); break
        case 'ready': if (obj.ready != null) bytes += Ready.size(obj.ready); break
        case 'leave': if (obj.leave != null) bytes += Leave.size(obj.leave); break
        case 'groupHealth': if (obj.groupHealth != null) bytes += GroupHealth.size(obj.groupHealth); break
        case 'operatorToken': if (obj.operatorToken != null) bytes += 16 + 3 * obj.operatorToken.length; break
        case 'accessToken': if (obj.accessToken != null) bytes += 16 + 3 * obj.accessToken.length; break
        case 'forPool': if (obj.forPool != null) bytes += 10; break
        case 'passTo': if (obj.passTo != null) bytes += 16 + 3 * obj.passTo.length; break
        case 'meet': if (obj.meet != null) bytes += Meet.size(obj.meet); break
        case 'readGroupFacts': if (obj.readGroupFacts != null) bytes += ReadGroupFacts.size(obj.readGroupFacts); break
        case 'leaderLoad': if (obj.leaderLoad != null) bytes += LeaderLoad.size(obj.leaderLoad); break
        case 'getMany': if (obj.getMany != null) bytes += GetMany.size(obj.getMany); break
        case 'readSnapshot': if (obj.readSnapshot != null) bytes += ReadSnapshot.size(obj.readSnapshot); break
        case 'knownCommands': if (obj.knownCommands != null) bytes += KnownCommands.size(obj.knownCommands); break
        case 'readMachineVersion': if (obj.readMachineVersion != null) bytes += ReadMachineVersion.size(obj.readMachineVersion); break
        case 'raiseMachineVersion': if (obj.raiseMachineVersion != null) bytes += MachineVersion.size(obj.raiseMachineVersion); break
        case 'readDigest': if (obj.readDigest != null) bytes += ReadDigest.size(obj.readDigest); break
        case 'verify': if (obj.verify != null) bytes += Verify.size(obj.verify); break
        case 'destroy': if (obj.destroy != null) bytes += Destroy.size(obj.destroy); break
        case 'deleted': if (obj.deleted != null) bytes += Deleted.size(obj.deleted); break
        case 'readDeletion': if (obj.readDeletion != null) bytes += ReadDeletion.size(obj.readDeletion); break
        case 'readQuota': if (obj.readQuota != null) bytes += ReadQuota.size(obj.readQuota); break
        case 'diskReport': if (obj.diskReport != null) bytes += DiskReport.size(obj.diskReport); break
        case 'compact': if (obj.compact != null) bytes += Compact.size(obj.compact); break
        case 'poolQuestion': if (obj.poolQuestion != null) bytes += PoolQuestion.size(obj.poolQuestion); break
        case 'safeToStop': if (obj.safeToStop != null) bytes += SafeToStop.size(obj.safeToStop); break
        case 'stopping': if (obj.stopping != null) bytes += Stopping.size(obj.stopping); break
        case 'memberClocks': if (obj.memberClocks != null) bytes += MemberClocks.size(obj.memberClocks); break
        case 'healthReport': if (obj.healthReport != null) bytes += HealthReport.size(obj.healthReport); break
        case 'introduce': if (obj.introduce != null) bytes += Introduce.size(obj.introduce); break
        case 'dialBack': if (obj.dialBack != null) bytes += DialBack.size(obj.dialBack); break
        case 'backupReport': if (obj.backupReport != null) bytes += BackupReport.size(obj.backupReport); break
        case 'backupPiece': if (obj.backupPiece != null) bytes += BackupPiece.size(obj.backupPiece); break
        case 'readKnownGroup': if (obj.readKnownGroup != null) bytes += ReadKnownGroup.size(obj.readKnownGroup); break
        case 'waitForItems': if (obj.waitForItems != null) bytes += WaitForItems.size(obj.waitForItems); break
        case 'readUnattended': if (obj.readUnattended != null) bytes += ReadUnattended.size(obj.readUnattended); break
        case 'listBacklogs': if (obj.listBacklogs != null) bytes += ListBacklogs.size(obj.listBacklogs); break
        case 'countTickets': if (obj.countTickets != null) bytes += CountTickets.size(obj.countTickets); break
        case 'updateWaits': if (obj.updateWaits != null) bytes += UpdateWaits.size(obj.updateWaits); break
        case 'pollWaits': if (obj.pollWaits != null) bytes += PollWaits.size(obj.pollWaits); break
        case 'findHosts': if (obj.findHosts != null) bytes += FindHosts.size(obj.findHosts); break
        case 'stopHosting': if (obj.stopHosting != null) bytes += StopHosting.size(obj.stopHosting); break
        case 'machineQuery': if (obj.machineQuery != null) bytes += MachineQuery.size(obj.machineQuery); break
      }
    }
    return bytes
  }

  export function replaceBytes (obj: Request, replace: (bytes: Uint8Array) => Uint8Array): Request {
    for (const key in obj) {
      switch (key) {
        case 'clusterId': if (obj.clusterId != null) obj.clusterId = replace(obj.clusterId); break
        case 'propose': if (obj.propose != null) Propose.replaceBytes(obj.propose, replace); break
        case 'proposeOnce': if (obj.proposeOnce != null) Propose.replaceBytes(obj.proposeOnce, replace); break
        case 'get': if (obj.get != null) Get.replaceBytes(obj.get, replace); break
        case 'scan': if (obj.scan != null) Scan.replaceBytes(obj.scan, replace); break
        case 'join': if (obj.join != null) Join.replaceBytes(obj.join, replace); break
        case 'formation': if (obj.formation != null) Formation.replaceBytes(obj.formation, replace); break
        case 'changePolicy': if (obj.changePolicy != null) ChangePolicy.replaceBytes(obj.changePolicy, replace); break
        case 'changes': if (obj.changes != null) Changes.replaceBytes(obj.changes, replace); break
        case 'publish': if (obj.publish != null) Publish.replaceBytes(obj.publish, replace); break
        case 'groupHealth': if (obj.groupHealth != null) GroupHealth.replaceBytes(obj.groupHealth, replace); break
        case 'meet': if (obj.meet != null) Meet.replaceBytes(obj.meet, replace); break
        case 'leaderLoad': if (obj.leaderLoad != null) LeaderLoad.replaceBytes(obj.leaderLoad, replace); break
        case 'getMany': if (obj.getMany != null) GetMany.replaceBytes(obj.getMany, replace); break
        case 'introduce': if (obj.introduce != null) Introduce.replaceBytes(obj.introduce, replace); break
        case 'dialBack': if (obj.dialBack != null) DialBack.replaceBytes(obj.dialBack, replace); break
        case 'backupPiece': if (obj.backupPiece != null) BackupPiece.replaceBytes(obj.backupPiece, replace); break
        case 'readKnownGroup': if (obj.readKnownGroup != null) ReadKnownGroup.replaceBytes(obj.readKnownGroup, replace); break
        case 'updateWaits': if (obj.updateWaits != null) UpdateWaits.replaceBytes(obj.updateWaits, replace); break
        case 'findHosts': if (obj.findHosts != null) FindHosts.replaceBytes(obj.findHosts, replace); break
        case 'stopHosting': if (obj.stopHosting != null) StopHosting.replaceBytes(obj.stopHosting, replace); break
        case 'machineQuery': if (obj.machineQuery != null) MachineQuery.replaceBytes(obj.machineQuery, replace); break
      }
    }
    return obj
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

  export function read (reader: FrameReader, end: number): Response {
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
          obj.failure = Failure.read(reader, reader.enter())
          break
        }
        case 3: {
          obj.leader = reader.string()
          break
        }
        case 10: {
          obj.proposed = Proposed.read(reader, reader.enter())
          break
        }
        case 11: {
          obj.got = Got.read(reader, reader.enter())
          break
        }
        case 12: {
          obj.rowList = RowList.read(reader, reader.enter())
          break
        }
        case 13: {
          obj.index = Index.read(reader, reader.enter())
          break
        }
        case 14: {
          obj.memberList = MemberList.read(reader, reader.enter())
          break
        }
        case 15: {
          obj.stats = StatsJson.read(reader, reader.enter())
          break
        }
        case 16: {
          obj.joined = Joined.read(reader, reader.enter())
          break
        }
        case 17: {
          obj.peerList = PeerList.read(reader, reader.enter())
          break
        }
        case 18: {
          obj.formation = Formation.read(reader, reader.enter())
          break
        }
        case 19: {
          obj.policy = PolicyText.read(reader, reader.enter())
          break
        }
        case 20: {
          obj.changeList = ChangeList.read(reader, reader.enter())
          break
        }
        case 21: {
          obj.leaseList = LeaseList.read(reader, reader.enter())
          break
        }
        case 22: {
          obj.leaseState = LeaseState.read(reader, reader.enter())
          break
        }
        case 23: {
          obj.published = Published.read(reader, reader.enter())
          break
        }
        case 24: {
          obj.messageList = TopicMessageList.read(reader, reader.enter())
          break
        }
        case 25: {
          obj.readiness = Readiness.read(reader, reader.enter())
          break
        }
        case 26: {
          obj.groupHealth = GroupHealth.read(reader, reader.enter())
          break
        }
        case 30: {
          obj.met = Met.read(reader, reader.enter())
          break
        }
        case 33: {
          obj.groupFacts = GroupFacts.read(reader, reader.enter())
          break
        }
        case 34: {
          obj.leaderLoad = LeaderLoad.read(reader, reader.enter())
          break
        }
        case 35: {
          obj.gotMany = GotMany.read(reader, reader.enter())
          break
        }
        case 90: {
          obj.introduction = Introduction.read(reader, reader.enter())
          break
        }
        case 100: {
          obj.knownGroup = KnownGroup.read(reader, reader.enter())
          break
        }
        case 45: {
          obj.snapshotPart = SnapshotPart.read(reader, reader.enter())
          break
        }
        case 47: {
          obj.stateDigest = StateDigest.read(reader, reader.enter())
          break
        }
        case 190: {
          obj.machineVersion = MachineVersion.read(reader, reader.enter())
          break
        }
        case 48: {
          obj.verified = Verified.read(reader, reader.enter())
          break
        }
        case 61: {
          obj.deleted = Deleted.read(reader, reader.enter())
          break
        }
        case 49: {
          obj.quotaState = QuotaState.read(reader, reader.enter())
          break
        }
        case 56: {
          obj.compaction = CompactionState.read(reader, reader.enter())
          break
        }
        case 110: {
          obj.outstanding = Outstanding.read(reader, reader.enter())
          break
        }
        case 75: {
          obj.healthReport = HealthReport.read(reader, reader.enter())
          break
        }
        case 125: {
          obj.backupReport = BackupReport.read(reader, reader.enter())
          break
        }
        case 57: {
          obj.memberClocks = MemberClocks.read(reader, reader.enter())
          break
        }
        case 140: {
          obj.itemsAwaited = ItemsAwaited.read(reader, reader.enter())
          break
        }
        case 141: {
          obj.unattended = Unattended.read(reader, reader.enter())
          break
        }
        case 142: {
          obj.backlogList = BacklogList.read(reader, reader.enter())
          break
        }
        case 143: {
          obj.ticketCount = TicketCount.read(reader, reader.enter())
          break
        }
        case 150: {
          obj.waitAnswers = WaitAnswers.read(reader, reader.enter())
          break
        }
        case 160: {
          obj.hosts = Hosts.read(reader, reader.enter())
          break
        }
        case 180: {
          obj.machineAnswer = MachineAnswer.read(reader, reader.enter())
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Response>): Uint8Array {
    return encodeFrame(Response, obj).slice()
  }

  export function decode (buf: Uint8Array): Response {
    return Response.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Response>): number {
    let bytes = 16
    for (const key in obj) {
      switch (key) {
        case 'id': if (obj.id != null) bytes += 10; break
        case 'failure': if (obj.failure != null) bytes += Failure.size(obj.failure); break
        case 'leader': if (obj.leader != null) bytes += 16 + 3 * obj.leader.length; break
        case 'proposed': if (obj.proposed != null) bytes += Proposed.size(obj.proposed); break
        case 'got': if (obj.got != null) bytes += Got.size(obj.got); break
        case 'rowList': if (obj.rowList != null) bytes += RowList.size(obj.rowList); break
        case 'index': if (obj.index != null) bytes += Index.size(obj.index); break
        case 'memberList': if (obj.memberList != null) bytes += MemberList.size(obj.memberList); break
        case 'stats': if (obj.stats != null) bytes += StatsJson.size(obj.stats); break
        case 'joined': if (obj.joined != null) bytes += Joined.size(obj.joined); break
        case 'peerList': if (obj.peerList != null) bytes += PeerList.size(obj.peerList); break
        case 'formation': if (obj.formation != null) bytes += Formation.size(obj.formation); break
        case 'policy': if (obj.policy != null) bytes += PolicyText.size(obj.policy); break
        case 'changeList': if (obj.changeList != null) bytes += ChangeList.size(obj.changeList); break
        case 'leaseList': if (obj.leaseList != null) bytes += LeaseList.size(obj.leaseList); break
        case 'leaseState': if (obj.leaseState != null) bytes += LeaseState.size(obj.leaseState); break
        case 'published': if (obj.published != null) bytes += Published.size(obj.published); break
        case 'messageList': if (obj.messageList != null) bytes += TopicMessageList.size(obj.messageList); break
        case 'readiness': if (obj.readiness != null) bytes += Readiness.size(obj.readiness); break
        case 'groupHealth': if (obj.groupHealth != null) bytes += GroupHealth.size(obj.groupHealth); break
        case 'met': if (obj.met != null) bytes += Met.size(obj.met); break
        case 'groupFacts': if (obj.groupFacts != null) bytes += GroupFacts.size(obj.groupFacts); break
        case 'leaderLoad': if (obj.leaderLoad != null) bytes += LeaderLoad.size(obj.leaderLoad); break
        case 'gotMany': if (obj.gotMany != null) bytes += GotMany.size(obj.gotMany); break
        case 'introduction': if (obj.introduction != null) bytes += Introduction.size(obj.introduction); break
        case 'knownGroup': if (obj.knownGroup != null) bytes += KnownGroup.size(obj.knownGroup); break
        case 'snapshotPart': if (obj.snapshotPart != null) bytes += SnapshotPart.size(obj.snapshotPart); break
        case 'stateDigest': if (obj.stateDigest != null) bytes += StateDigest.size(obj.stateDigest); break
        case 'machineVersion': if (obj.machineVersion != null) bytes += MachineVersion.size(obj.machineVersion); break
        case 'verified': if (obj.verified != null) bytes += Verified.size(obj.verified); break
        case 'deleted': if (obj.deleted != null) bytes += Deleted.size(obj.deleted); break
        case 'quotaState': if (obj.quotaState != null) bytes += QuotaState.size(obj.quotaState); break
        case 'compaction': if (obj.compaction != null) bytes += CompactionState.size(obj.compaction); break
        case 'outstanding': if (obj.outstanding != null) bytes += Outstanding.size(obj.outstanding); break
        case 'healthReport': if (obj.healthReport != null) bytes += HealthReport.size(obj.healthReport); break
        case 'backupReport': if (obj.backupReport != null) bytes += BackupReport.size(obj.backupReport); break
        case 'memberClocks': if (obj.memberClocks != null) bytes += MemberClocks.size(obj.memberClocks); break
        case 'itemsAwaited': if (obj.itemsAwaited != null) bytes += ItemsAwaited.size(obj.itemsAwaited); break
        case 'unattended': if (obj.unattended != null) bytes += Unattended.size(obj.unattended); break
        case 'backlogList': if (obj.backlogList != null) bytes += BacklogList.size(obj.backlogList); break
        case 'ticketCount': if (obj.ticketCount != null) bytes += TicketCount.size(obj.ticketCount); break
        case 'waitAnswers': if (obj.waitAnswers != null) bytes += WaitAnswers.size(obj.waitAnswers); break
        case 'hosts': if (obj.hosts != null) bytes += Hosts.size(obj.hosts); break
        case 'machineAnswer': if (obj.machineAnswer != null) bytes += MachineAnswer.size(obj.machineAnswer); break
      }
    }
    return bytes
  }

  export function replaceBytes (obj: Response, replace: (bytes: Uint8Array) => Uint8Array): Response {
    for (const key in obj) {
      switch (key) {
        case 'proposed': if (obj.proposed != null) Proposed.replaceBytes(obj.proposed, replace); break
        case 'got': if (obj.got != null) Got.replaceBytes(obj.got, replace); break
        case 'rowList': if (obj.rowList != null) RowList.replaceBytes(obj.rowList, replace); break
        case 'memberList': if (obj.memberList != null) MemberList.replaceBytes(obj.memberList, replace); break
        case 'joined': if (obj.joined != null) Joined.replaceBytes(obj.joined, replace); break
        case 'peerList': if (obj.peerList != null) PeerList.replaceBytes(obj.peerList, replace); break
        case 'formation': if (obj.formation != null) Formation.replaceBytes(obj.formation, replace); break
        case 'changeList': if (obj.changeList != null) ChangeList.replaceBytes(obj.changeList, replace); break
        case 'leaseState': if (obj.leaseState != null) LeaseState.replaceBytes(obj.leaseState, replace); break
        case 'messageList': if (obj.messageList != null) TopicMessageList.replaceBytes(obj.messageList, replace); break
        case 'groupHealth': if (obj.groupHealth != null) GroupHealth.replaceBytes(obj.groupHealth, replace); break
        case 'met': if (obj.met != null) Met.replaceBytes(obj.met, replace); break
        case 'groupFacts': if (obj.groupFacts != null) GroupFacts.replaceBytes(obj.groupFacts, replace); break
        case 'leaderLoad': if (obj.leaderLoad != null) LeaderLoad.replaceBytes(obj.leaderLoad, replace); break
        case 'gotMany': if (obj.gotMany != null) GotMany.replaceBytes(obj.gotMany, replace); break
        case 'knownGroup': if (obj.knownGroup != null) KnownGroup.replaceBytes(obj.knownGroup, replace); break
        case 'snapshotPart': if (obj.snapshotPart != null) SnapshotPart.replaceBytes(obj.snapshotPart, replace); break
        case 'waitAnswers': if (obj.waitAnswers != null) WaitAnswers.replaceBytes(obj.waitAnswers, replace); break
        case 'hosts': if (obj.hosts != null) Hosts.replaceBytes(obj.hosts, replace); break
        case 'machineAnswer': if (obj.machineAnswer != null) MachineAnswer.replaceBytes(obj.machineAnswer, replace); break
      }
    }
    return obj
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

  export function read (reader: FrameReader, end: number): Failure {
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

  export function decode (buf: Uint8Array): Failure {
    return Failure.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Failure>): number {
    let bytes = 16
    if (obj.name != null) bytes += 16 + 3 * obj.name.length
    if (obj.message != null) bytes += 16 + 3 * obj.message.length
    if (obj.leader != null) bytes += 16 + 3 * obj.leader.length
    if (obj.missing != null) bytes += 16 + 3 * obj.missing.length
    if (obj.isBlank != null) bytes += 10
    if (obj.hint != null) bytes += 16 + 3 * obj.hint.length
    if (obj.reason != null) bytes += 16 + 3 * obj.reason.length
    return bytes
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
  readsTimeLeft?: boolean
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

    if (obj.readsTimeLeft != null) {
      w.varint(72, obj.readsTimeLeft ? 1 : 0)
    }
  }

  export function read (reader: FrameReader, end: number): Propose {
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
          obj.claims = LeaseClaims.read(reader, reader.enter())
          break
        }
        case 4: {
          obj.absorbedRevision = (reader.varint ?? reader.wrongType())
          break
        }
        case 5: {
          obj.once = WriteId.read(reader, reader.enter())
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
        case 9: {
          obj.readsTimeLeft = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Propose>): Uint8Array {
    return encodeFrame(Propose, obj).slice()
  }

  export function decode (buf: Uint8Array): Propose {
    return Propose.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Propose>): number {
    let bytes = 16
    if (obj.command != null) bytes += 16 + obj.command.byteLength
    if (obj.kv != null) bytes += 10
    if (obj.claims != null) bytes += LeaseClaims.size(obj.claims)
    if (obj.absorbedRevision != null) bytes += 10
    if (obj.once != null) bytes += WriteId.size(obj.once)
    if (obj.needsVersion != null) bytes += 10
    if (obj.round != null) bytes += 10
    if (obj.withoutOffer != null) bytes += 10
    if (obj.readsTimeLeft != null) bytes += 10
    return bytes
  }

  export function replaceBytes (obj: Propose, replace: (bytes: Uint8Array) => Uint8Array): Propose {
    if (obj.command != null) obj.command = replace(obj.command)
    return obj
  }
}

export interface WriteId {
  id: string
  after: number
  leftOut: Refused[]
  caller?: string
}

export namespace WriteId {
  export const limits = { leftOut: 16384 }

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

  export function read (reader: FrameReader, end: number): WriteId {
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
          if (obj.leftOut.length === limits.leftOut) {
            throw new RangeError(`WriteId.leftOut has too many elements, the limit is ${limits.leftOut}`)
          }

          reader.count()
          obj.leftOut.push(Refused.read(reader, reader.enter()))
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

  export function decode (buf: Uint8Array): WriteId {
    return WriteId.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<WriteId>): number {
    let bytes = 16
    if (obj.id != null) bytes += 16 + 3 * obj.id.length
    if (obj.after != null) bytes += 10
    if (obj.leftOut != null) for (const value of obj.leftOut) bytes += 16 + Refused.size(value)
    if (obj.caller != null) bytes += 16 + 3 * obj.caller.length
    return bytes
  }
}

export interface LeaseClaims {
  list: LeaseClaim[]
}

export namespace LeaseClaims {
  export const limits = { list: 16384 }

  export function write (obj: Partial<LeaseClaims>, w: FrameWriter): void {
    if (obj.list != null && obj.list.length > 0) {
      for (const value of obj.list) {
        w.message(10, LeaseClaim, value)
      }
    }
  }

  export function read (reader: FrameReader, end: number): LeaseClaims {
    const obj: any = {
      list: []
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (obj.list.length === limits.list) {
            throw new RangeError(`LeaseClaims.list has too many elements, the limit is ${limits.list}`)
          }

          reader.count()
          obj.list.push(LeaseClaim.read(reader, reader.enter()))
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<LeaseClaims>): Uint8Array {
    return encodeFrame(LeaseClaims, obj).slice()
  }

  export function decode (buf: Uint8Array): LeaseClaims {
    return LeaseClaims.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<LeaseClaims>): number {
    let bytes = 16
    if (obj.list != null) for (const value of obj.list) bytes += 16 + LeaseClaim.size(value)
    return bytes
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

  export function read (reader: FrameReader, end: number): LeaseClaim {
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

  export function decode (buf: Uint8Array): LeaseClaim {
    return LeaseClaim.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<LeaseClaim>): number {
    let bytes = 16
    if (obj.id != null) bytes += 10
    if (obj.claim != null) bytes += 16 + 3 * obj.claim.length
    return bytes
  }
}

export interface Proposed {
  index: number
  result: Uint8Array
  refused: Refused[]
  isRecorded?: boolean
}

export namespace Proposed {
  export const limits = { refused: 16384 }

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

  export function read (reader: FrameReader, end: number): Proposed {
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
          if (obj.refused.length === limits.refused) {
            throw new RangeError(`Proposed.refused has too many elements, the limit is ${limits.refused}`)
          }

          reader.count()
          obj.refused.push(Refused.read(reader, reader.enter()))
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

  export function decode (buf: Uint8Array): Proposed {
    return Proposed.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Proposed>): number {
    let bytes = 16
    if (obj.index != null) bytes += 10
    if (obj.result != null) bytes += 16 + obj.result.byteLength
    if (obj.refused != null) for (const value of obj.refused) bytes += 16 + Refused.size(value)
    if (obj.isRecorded != null) bytes += 10
    return bytes
  }

  export function replaceBytes (obj: Proposed, replace: (bytes: Uint8Array) => Uint8Array): Proposed {
    if (obj.result != null) obj.result = replace(obj.result)
    return obj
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

  export function read (reader: FrameReader, end: number): Refused {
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
          obj.failure = Failure.read(reader, reader.enter())
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Refused>): Uint8Array {
    return encodeFrame(Refused, obj).slice()
  }

  export function decode (buf: Uint8Array): Refused {
    return Refused.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Refused>): number {
    let bytes = 16
    if (obj.position != null) bytes += 10
    if (obj.failure != null) bytes += Failure.size(obj.failure)
    return bytes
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

  export function read (reader: FrameReader, end: number): ReadQuota {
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

  export function decode (buf: Uint8Array): ReadQuota {
    return ReadQuota.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<ReadQuota>): number {
    let bytes = 16
    if (obj.consistency != null) bytes += 10
    if (obj.maxAgeMs != null) bytes += 10
    return bytes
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

  export function read (reader: FrameReader, end: number): MachineQuery {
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

  export function decode (buf: Uint8Array): MachineQuery {
    return MachineQuery.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<MachineQuery>): number {
    let bytes = 16
    if (obj.data != null) bytes += 16 + obj.data.byteLength
    if (obj.consistency != null) bytes += 10
    if (obj.maxAgeMs != null) bytes += 10
    return bytes
  }

  export function replaceBytes (obj: MachineQuery, replace: (bytes: Uint8Array) => Uint8Array): MachineQuery {
    if (obj.data != null) obj.data = replace(obj.data)
    return obj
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

  export function read (reader: FrameReader, end: number): MachineAnswer {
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

  export function decode (buf: Uint8Array): MachineAnswer {
    return MachineAnswer.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<MachineAnswer>): number {
    let bytes = 16
    if (obj.result != null) bytes += 16 + obj.result.byteLength
    if (obj.index != null) bytes += 10
    return bytes
  }

  export function replaceBytes (obj: MachineAnswer, replace: (bytes: Uint8Array) => Uint8Array): MachineAnswer {
    if (obj.result != null) obj.result = replace(obj.result)
    return obj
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

  export function read (reader: FrameReader, end: number): QuotaAmounts {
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

  export function decode (buf: Uint8Array): QuotaAmounts {
    return QuotaAmounts.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<QuotaAmounts>): number {
    let bytes = 16
    if (obj.bytes != null) bytes += 10
    if (obj.keys != null) bytes += 10
    return bytes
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

  export function read (reader: FrameReader, end: number): QuotaState {
    const obj: any = {
      counting: false
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.limits = QuotaAmounts.read(reader, reader.enter())
          break
        }
        case 2: {
          obj.usage = QuotaAmounts.read(reader, reader.enter())
          break
        }
        case 3: {
          obj.counting = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 4: {
          obj.freshness = Freshness.read(reader, reader.enter())
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<QuotaState>): Uint8Array {
    return encodeFrame(QuotaState, obj).slice()
  }

  export function decode (buf: Uint8Array): QuotaState {
    return QuotaState.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<QuotaState>): number {
    let bytes = 16
    if (obj.limits != null) bytes += QuotaAmounts.size(obj.limits)
    if (obj.usage != null) bytes += QuotaAmounts.size(obj.usage)
    if (obj.counting != null) bytes += 10
    if (obj.freshness != null) bytes += Freshness.size(obj.freshness)
    return bytes
  }
}

export interface Get {
  key: Uint8Array
  consistency: Consistency
  maxAgeMs?: number
  ttls?: boolean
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

    if (obj.ttls != null) {
      w.varint(32, obj.ttls ? 1 : 0)
    }
  }

  export function read (reader: FrameReader, end: number): Get {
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
        case 4: {
          obj.ttls = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Get>): Uint8Array {
    return encodeFrame(Get, obj).slice()
  }

  export function decode (buf: Uint8Array): Get {
    return Get.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Get>): number {
    let bytes = 16
    if (obj.key != null) bytes += 16 + obj.key.byteLength
    if (obj.consistency != null) bytes += 10
    if (obj.maxAgeMs != null) bytes += 10
    if (obj.ttls != null) bytes += 10
    return bytes
  }

  export function replaceBytes (obj: Get, replace: (bytes: Uint8Array) => Uint8Array): Get {
    if (obj.key != null) obj.key = replace(obj.key)
    return obj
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

  export function read (reader: FrameReader, end: number): Got {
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
          obj.facts = RowFacts.read(reader, reader.enter())
          break
        }
        case 4: {
          obj.freshness = Freshness.read(reader, reader.enter())
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Got>): Uint8Array {
    return encodeFrame(Got, obj).slice()
  }

  export function decode (buf: Uint8Array): Got {
    return Got.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Got>): number {
    let bytes = 16
    if (obj.found != null) bytes += 10
    if (obj.value != null) bytes += 16 + obj.value.byteLength
    if (obj.facts != null) bytes += RowFacts.size(obj.facts)
    if (obj.freshness != null) bytes += Freshness.size(obj.freshness)
    return bytes
  }

  export function replaceBytes (obj: Got, replace: (bytes: Uint8Array) => Uint8Array): Got {
    if (obj.value != null) obj.value = replace(obj.value)
    return obj
  }
}

export interface GetMany {
  keys: Uint8Array[]
  consistency: Consistency
  maxAgeMs?: number
  ttls?: boolean
}

export namespace GetMany {
  export const limits = { keys: 1024 }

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

    if (obj.ttls != null) {
      w.varint(32, obj.ttls ? 1 : 0)
    }
  }

  export function read (reader: FrameReader, end: number): GetMany {
    const obj: any = {
      keys: [],
      consistency: Consistency.LINEARIZABLE
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (obj.keys.length === limits.keys) {
            throw new RangeError(`GetMany.keys has too many elements, the limit is ${limits.keys}`)
          }

          reader.count()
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
        case 4: {
          obj.ttls = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<GetMany>): Uint8Array {
    return encodeFrame(GetMany, obj).slice()
  }

  export function decode (buf: Uint8Array): GetMany {
    return GetMany.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<GetMany>): number {
    let bytes = 16
    if (obj.keys != null) for (const value of obj.keys) bytes += 16 + 16 + value.byteLength
    if (obj.consistency != null) bytes += 10
    if (obj.maxAgeMs != null) bytes += 10
    if (obj.ttls != null) bytes += 10
    return bytes
  }

  export function replaceBytes (obj: GetMany, replace: (bytes: Uint8Array) => Uint8Array): GetMany {
    if (obj.keys != null) obj.keys = obj.keys.map(value => replace(value))
    return obj
  }
}

export interface GotMany {
  values: Got[]
  freshness?: Freshness
  refused: Refused[]
}

export namespace GotMany {
  export const limits = { values: 1024, refused: 1024 }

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

  export function read (reader: FrameReader, end: number): GotMany {
    const obj: any = {
      values: [],
      refused: []
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (obj.values.length === limits.values) {
            throw new RangeError(`GotMany.values has too many elements, the limit is ${limits.values}`)
          }

          reader.count()
          obj.values.push(Got.read(reader, reader.enter()))
          break
        }
        case 2: {
          obj.freshness = Freshness.read(reader, reader.enter())
          break
        }
        case 3: {
          if (obj.refused.length === limits.refused) {
            throw new RangeError(`GotMany.refused has too many elements, the limit is ${limits.refused}`)
          }

          reader.count()
          obj.refused.push(Refused.read(reader, reader.enter()))
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<GotMany>): Uint8Array {
    return encodeFrame(GotMany, obj).slice()
  }

  export function decode (buf: Uint8Array): GotMany {
    return GotMany.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<GotMany>): number {
    let bytes = 16
    if (obj.values != null) for (const value of obj.values) bytes += 16 + Got.size(value)
    if (obj.freshness != null) bytes += Freshness.size(obj.freshness)
    if (obj.refused != null) for (const value of obj.refused) bytes += 16 + Refused.size(value)
    return bytes
  }

  export function replaceBytes (obj: GotMany, replace: (bytes: Uint8Array) => Uint8Array): GotMany {
    if (obj.values != null) for (const value of obj.values) Got.replaceBytes(value, replace)
    return obj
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

  export function read (reader: FrameReader, end: number): RowFacts {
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

  export function decode (buf: Uint8Array): RowFacts {
    return RowFacts.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<RowFacts>): number {
    let bytes = 16
    if (obj.createRevision != null) bytes += 10
    if (obj.modRevision != null) bytes += 10
    if (obj.version != null) bytes += 10
    if (obj.lease != null) bytes += 10
    if (obj.modTime != null) bytes += 10
    if (obj.ttlMs != null) bytes += 10
    return bytes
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

  export function read (reader: FrameReader, end: number): Freshness {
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

  export function decode (buf: Uint8Array): Freshness {
    return Freshness.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Freshness>): number {
    let bytes = 16
    if (obj.revision != null) bytes += 10
    if (obj.ageMs != null) bytes += 10
    if (obj.index != null) bytes += 10
    return bytes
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

  export function read (reader: FrameReader, end: number): Row {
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
          obj.facts = RowFacts.read(reader, reader.enter())
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Row>): Uint8Array {
    return encodeFrame(Row, obj).slice()
  }

  export function decode (buf: Uint8Array): Row {
    return Row.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Row>): number {
    let bytes = 16
    if (obj.key != null) bytes += 16 + obj.key.byteLength
    if (obj.value != null) bytes += 16 + obj.value.byteLength
    if (obj.facts != null) bytes += RowFacts.size(obj.facts)
    return bytes
  }

  export function replaceBytes (obj: Row, replace: (bytes: Uint8Array) => Uint8Array): Row {
    if (obj.key != null) obj.key = replace(obj.key)
    if (obj.value != null) obj.value = replace(obj.value)
    return obj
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

  export function read (reader: FrameReader, end: number): Scan {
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

  export function decode (buf: Uint8Array): Scan {
    return Scan.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Scan>): number {
    let bytes = 16
    if (obj.from != null) bytes += 16 + obj.from.byteLength
    if (obj.to != null) bytes += 16 + obj.to.byteLength
    if (obj.limit != null) bytes += 10
    if (obj.keysOnly != null) bytes += 10
    if (obj.reverse != null) bytes += 10
    if (obj.consistency != null) bytes += 10
    if (obj.maxAgeMs != null) bytes += 10
    if (obj.ttls != null) bytes += 10
    if (obj.view != null) bytes += 16 + 3 * obj.view.length
    if (obj.keepsView != null) bytes += 10
    if (obj.jumps != null) bytes += 10
    return bytes
  }

  export function replaceBytes (obj: Scan, replace: (bytes: Uint8Array) => Uint8Array): Scan {
    if (obj.from != null) obj.from = replace(obj.from)
    if (obj.to != null) obj.to = replace(obj.to)
    return obj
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
  export const limits = { rows: 65536 }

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

  export function read (reader: FrameReader, end: number): RowList {
    const obj: any = {
      rows: [],
      more: false
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (obj.rows.length === limits.rows) {
            throw new RangeError(`RowList.rows has too many elements, the limit is ${limits.rows}`)
          }

          reader.count()
          obj.rows.push(Row.read(reader, reader.enter()))
          break
        }
        case 2: {
          obj.more = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 3: {
          obj.freshness = Freshness.read(reader, reader.enter())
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

  export function decode (buf: Uint8Array): RowList {
    return RowList.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<RowList>): number {
    let bytes = 16
    if (obj.rows != null) for (const value of obj.rows) bytes += 16 + Row.size(value)
    if (obj.more != null) bytes += 10
    if (obj.freshness != null) bytes += Freshness.size(obj.freshness)
    if (obj.view != null) bytes += 16 + 3 * obj.view.length
    if (obj.jumps != null) bytes += 16 + obj.jumps.byteLength
    return bytes
  }

  export function replaceBytes (obj: RowList, replace: (bytes: Uint8Array) => Uint8Array): RowList {
    if (obj.rows != null) for (const value of obj.rows) Row.replaceBytes(value, replace)
    if (obj.jumps != null) obj.jumps = replace(obj.jumps)
    return obj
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

  export function read (reader: FrameReader, end: number): Changes {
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

  export function decode (buf: Uint8Array): Changes {
    return Changes.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Changes>): number {
    let bytes = 16
    if (obj.from != null) bytes += 16 + obj.from.byteLength
    if (obj.to != null) bytes += 16 + obj.to.byteLength
    if (obj.revision != null) bytes += 10
    if (obj.skip != null) bytes += 10
    if (obj.waitMs != null) bytes += 10
    if (obj.maxBytes != null) bytes += 10
    if (obj.expiredFrom != null) bytes += 16 + obj.expiredFrom.byteLength
    return bytes
  }

  export function replaceBytes (obj: Changes, replace: (bytes: Uint8Array) => Uint8Array): Changes {
    if (obj.from != null) obj.from = replace(obj.from)
    if (obj.to != null) obj.to = replace(obj.to)
    if (obj.expiredFrom != null) obj.expiredFrom = replace(obj.expiredFrom)
    return obj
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
  export const limits = { changes: 65536 }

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

  export function read (reader: FrameReader, end: number): ChangeList {
    const obj: any = {
      changes: [],
      next: 0,
      nextSkip: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (obj.changes.length === limits.changes) {
            throw new RangeError(`ChangeList.changes has too many elements, the limit is ${limits.changes}`)
          }

          reader.count()
          obj.changes.push(RowChange.read(reader, reader.enter()))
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

  export function decode (buf: Uint8Array): ChangeList {
    return ChangeList.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<ChangeList>): number {
    let bytes = 16
    if (obj.changes != null) for (const value of obj.changes) bytes += 16 + RowChange.size(value)
    if (obj.next != null) bytes += 10
    if (obj.nextSkip != null) bytes += 10
    if (obj.compacted != null) bytes += 10
    if (obj.nextExpired != null) bytes += 16 + obj.nextExpired.byteLength
    return bytes
  }

  export function replaceBytes (obj: ChangeList, replace: (bytes: Uint8Array) => Uint8Array): ChangeList {
    if (obj.changes != null) for (const value of obj.changes) RowChange.replaceBytes(value, replace)
    if (obj.nextExpired != null) obj.nextExpired = replace(obj.nextExpired)
    return obj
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

  export function read (reader: FrameReader, end: number): RowChange {
    const obj: any = {
      deleted: noBytes,
      revision: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.row = Row.read(reader, reader.enter())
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

  export function decode (buf: Uint8Array): RowChange {
    return RowChange.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<RowChange>): number {
    let bytes = 16
    if (obj.row != null) bytes += Row.size(obj.row)
    if (obj.deleted != null) bytes += 16 + obj.deleted.byteLength
    if (obj.revision != null) bytes += 10
    return bytes
  }

  export function replaceBytes (obj: RowChange, replace: (bytes: Uint8Array) => Uint8Array): RowChange {
    if (obj.row != null) Row.replaceBytes(obj.row, replace)
    if (obj.deleted != null) obj.deleted = replace(obj.deleted)
    return obj
  }
}

export interface KeepAlive {
  leases: number[]
  bare?: boolean
  readAbsorbed?: boolean
  claims?: LeaseClaims
}

export namespace KeepAlive {
  export const limits = { leases: 1024 }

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

  export function read (reader: FrameReader, end: number): KeepAlive {
    const obj: any = {
      leases: []
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (obj.leases.length === limits.leases) {
            throw new RangeError(`KeepAlive.leases has too many elements, the limit is ${limits.leases}`)
          }

          reader.count()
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
          obj.claims = LeaseClaims.read(reader, reader.enter())
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<KeepAlive>): Uint8Array {
    return encodeFrame(KeepAlive, obj).slice()
  }

  export function decode (buf: Uint8Array): KeepAlive {
    return KeepAlive.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<KeepAlive>): number {
    let bytes = 16
    if (obj.leases != null) for (const value of obj.leases) bytes += 16 + 10
    if (obj.bare != null) bytes += 10
    if (obj.readAbsorbed != null) bytes += 10
    if (obj.claims != null) bytes += LeaseClaims.size(obj.claims)
    return bytes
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

  export function read (reader: FrameReader, end: number): LeaseStatus {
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

  export function decode (buf: Uint8Array): LeaseStatus {
    return LeaseStatus.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<LeaseStatus>): number {
    let bytes = 16
    if (obj.lease != null) bytes += 10
    if (obj.claim != null) bytes += 16 + 3 * obj.claim.length
    return bytes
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

  export function read (reader: FrameReader, end: number): ListLeases {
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

  export function decode (buf: Uint8Array): ListLeases {
    return ListLeases.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<ListLeases>): number {
    let bytes = 16
    if (obj.after != null) bytes += 10
    if (obj.limit != null) bytes += 10
    return bytes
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

  export function read (reader: FrameReader, end: number): Lease {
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

  export function decode (buf: Uint8Array): Lease {
    return Lease.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Lease>): number {
    let bytes = 16
    if (obj.id != null) bytes += 10
    if (obj.ttlMs != null) bytes += 10
    return bytes
  }
}

export interface LeaseList {
  leases: Lease[]
  more: boolean
  absorbedRevision?: number
  checksTickets?: boolean
}

export namespace LeaseList {
  export const limits = { leases: 65536 }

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

  export function read (reader: FrameReader, end: number): LeaseList {
    const obj: any = {
      leases: [],
      more: false
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (obj.leases.length === limits.leases) {
            throw new RangeError(`LeaseList.leases has too many elements, the limit is ${limits.leases}`)
          }

          reader.count()
          obj.leases.push(Lease.read(reader, reader.enter()))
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

  export function decode (buf: Uint8Array): LeaseList {
    return LeaseList.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<LeaseList>): number {
    let bytes = 16
    if (obj.leases != null) for (const value of obj.leases) bytes += 16 + Lease.size(value)
    if (obj.more != null) bytes += 10
    if (obj.absorbedRevision != null) bytes += 10
    if (obj.checksTickets != null) bytes += 10
    return bytes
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
  export const limits = { keys: 65536 }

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

  export function read (reader: FrameReader, end: number): LeaseState {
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
          if (obj.keys.length === limits.keys) {
            throw new RangeError(`LeaseState.keys has too many elements, the limit is ${limits.keys}`)
          }

          reader.count()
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

  export function decode (buf: Uint8Array): LeaseState {
    return LeaseState.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<LeaseState>): number {
    let bytes = 16
    if (obj.ttlMs != null) bytes += 10
    if (obj.remainingMs != null) bytes += 10
    if (obj.keys != null) for (const value of obj.keys) bytes += 16 + 16 + value.byteLength
    if (obj.holder != null) bytes += 16 + 3 * obj.holder.length
    if (obj.hasClaim != null) bytes += 10
    return bytes
  }

  export function replaceBytes (obj: LeaseState, replace: (bytes: Uint8Array) => Uint8Array): LeaseState {
    if (obj.keys != null) obj.keys = obj.keys.map(value => replace(value))
    return obj
  }
}

export interface Publish {
  topic: string
  data: Uint8Array
  further: Uint8Array[]
  sender?: string
  round?: number
}

export namespace Publish {
  export const limits = { further: 1024 }

  export function write (obj: Partial<Publish>, w: FrameWriter): void {
    if ((obj.topic != null && obj.topic !== '')) {
      w.string(10, obj.topic)
    }

    if ((obj.data != null && obj.data.byteLength > 0)) {
      w.bytes(18, obj.data)
    }

    if (obj.further != null && obj.further.length > 0) {
      for (const value of obj.further) {
        w.bytes(26, value)
      }
    }

    if (obj.sender != null) {
      w.string(34, obj.sender)
    }

    if (obj.round != null) {
      w.varint(40, obj.round >>> 0)
    }
  }

  export function read (reader: FrameReader, end: number): Publish {
    const obj: any = {
      topic: '',
      data: noBytes,
      further: []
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
        case 3: {
          if (obj.further.length === limits.further) {
            throw new RangeError(`Publish.further has too many elements, the limit is ${limits.further}`)
          }

          reader.count()
          obj.further.push(reader.bytes())
          break
        }
        case 4: {
          obj.sender = reader.string()
          break
        }
        case 5: {
          obj.round = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Publish>): Uint8Array {
    return encodeFrame(Publish, obj).slice()
  }

  export function decode (buf: Uint8Array): Publish {
    return Publish.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Publish>): number {
    let bytes = 16
    if (obj.topic != null) bytes += 16 + 3 * obj.topic.length
    if (obj.data != null) bytes += 16 + obj.data.byteLength
    if (obj.further != null) for (const value of obj.further) bytes += 16 + 16 + value.byteLength
    if (obj.sender != null) bytes += 16 + 3 * obj.sender.length
    if (obj.round != null) bytes += 10
    return bytes
  }

  export function replaceBytes (obj: Publish, replace: (bytes: Uint8Array) => Uint8Array): Publish {
    if (obj.data != null) obj.data = replace(obj.data)
    if (obj.further != null) obj.further = obj.further.map(value => replace(value))
    return obj
  }
}

export interface Published {
  subscribers: number
  further: number
}

export namespace Published {
  export function write (obj: Partial<Published>, w: FrameWriter): void {
    if ((obj.subscribers != null && obj.subscribers !== 0)) {
      w.varint(8, obj.subscribers >>> 0)
    }

    if ((obj.further != null && obj.further !== 0)) {
      w.varint(16, obj.further >>> 0)
    }
  }

  export function read (reader: FrameReader, end: number): Published {
    const obj: any = {
      subscribers: 0,
      further: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.subscribers = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
        case 2: {
          obj.further = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Published>): Uint8Array {
    return encodeFrame(Published, obj).slice()
  }

  export function decode (buf: Uint8Array): Published {
    return Published.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Published>): number {
    let bytes = 16
    if (obj.subscribers != null) bytes += 10
    if (obj.further != null) bytes += 10
    return bytes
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

  export function read (reader: FrameReader, end: number): WaitForItems {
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

  export function decode (buf: Uint8Array): WaitForItems {
    return WaitForItems.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<WaitForItems>): number {
    let bytes = 16
    if (obj.queue != null) bytes += 16 + 3 * obj.queue.length
    if (obj.limit != null) bytes += 10
    if (obj.after != null) bytes += 10
    if (obj.waitMs != null) bytes += 10
    return bytes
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

  export function read (reader: FrameReader, end: number): ItemsAwaited {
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

  export function decode (buf: Uint8Array): ItemsAwaited {
    return ItemsAwaited.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<ItemsAwaited>): number {
    let bytes = 16
    if (obj.take != null) bytes += 10
    if (obj.declined != null) bytes += 10
    return bytes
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

  export function read (reader: FrameReader, end: number): ReadUnattended {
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

  export function decode (buf: Uint8Array): ReadUnattended {
    return ReadUnattended.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<ReadUnattended>): number {
    let bytes = 16
    if (obj.queue != null) bytes += 16 + 3 * obj.queue.length
    return bytes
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

  export function read (reader: FrameReader, end: number): Unattended {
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

  export function decode (buf: Uint8Array): Unattended {
    return Unattended.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Unattended>): number {
    let bytes = 16
    if (obj.ms != null) bytes += 10
    if (obj.oldestReadyMs != null) bytes += 10
    return bytes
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

  export function read (reader: FrameReader, end: number): ListBacklogs {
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

  export function decode (buf: Uint8Array): ListBacklogs {
    return ListBacklogs.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<ListBacklogs>): number {
    let bytes = 16
    if (obj.limit != null) bytes += 10
    return bytes
  }
}

export interface BacklogList {
  queues: string[]
  more: boolean
}

export namespace BacklogList {
  export const limits = { queues: 65536 }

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

  export function read (reader: FrameReader, end: number): BacklogList {
    const obj: any = {
      queues: [],
      more: false
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (obj.queues.length === limits.queues) {
            throw new RangeError(`BacklogList.queues has too many elements, the limit is ${limits.queues}`)
          }

          reader.count()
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

  export function decode (buf: Uint8Array): BacklogList {
    return BacklogList.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<BacklogList>): number {
    let bytes = 16
    if (obj.queues != null) for (const value of obj.queues) bytes += 16 + 16 + 3 * value.length
    if (obj.more != null) bytes += 10
    return bytes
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

  export function read (reader: FrameReader, end: number): CountTickets {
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

  export function decode (buf: Uint8Array): CountTickets {
    return CountTickets.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<CountTickets>): number {
    let bytes = 16
    if (obj.semaphore != null) bytes += 16 + 3 * obj.semaphore.length
    if (obj.permits != null) bytes += 10
    return bytes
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

  export function read (reader: FrameReader, end: number): TicketCount {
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

  export function decode (buf: Uint8Array): TicketCount {
    return TicketCount.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<TicketCount>): number {
    let bytes = 16
    if (obj.revision != null) bytes += 10
    if (obj.count != null) bytes += 10
    if (obj.admittedUpTo != null) bytes += 10
    return bytes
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
  export const limits = { add: 512, cancel: 512 }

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

  export function read (reader: FrameReader, end: number): UpdateWaits {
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
          if (obj.add.length === limits.add) {
            throw new RangeError(`UpdateWaits.add has too many elements, the limit is ${limits.add}`)
          }

          reader.count()
          obj.add.push(Wait.read(reader, reader.enter()))
          break
        }
        case 5: {
          if (obj.cancel.length === limits.cancel) {
            throw new RangeError(`UpdateWaits.cancel has too many elements, the limit is ${limits.cancel}`)
          }

          reader.count()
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

  export function decode (buf: Uint8Array): UpdateWaits {
    return UpdateWaits.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<UpdateWaits>): number {
    let bytes = 16
    if (obj.set != null) bytes += 16 + 3 * obj.set.length
    if (obj.atLeader != null) bytes += 10
    if (obj.sequence != null) bytes += 10
    if (obj.add != null) for (const value of obj.add) bytes += 16 + Wait.size(value)
    if (obj.cancel != null) for (const value of obj.cancel) bytes += 16 + 10
    return bytes
  }

  export function replaceBytes (obj: UpdateWaits, replace: (bytes: Uint8Array) => Uint8Array): UpdateWaits {
    if (obj.add != null) for (const value of obj.add) Wait.replaceBytes(value, replace)
    return obj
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

  export function read (reader: FrameReader, end: number): Wait {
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
          obj.changes = Changes.read(reader, reader.enter())
          break
        }
        case 3: {
          obj.listen = Listen.read(reader, reader.enter())
          break
        }
        case 4: {
          obj.waitForItems = WaitForItems.read(reader, reader.enter())
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Wait>): Uint8Array {
    return encodeFrame(Wait, obj).slice()
  }

  export function decode (buf: Uint8Array): Wait {
    return Wait.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Wait>): number {
    let bytes = 16
    if (obj.id != null) bytes += 10
    if (obj.changes != null) bytes += Changes.size(obj.changes)
    if (obj.listen != null) bytes += Listen.size(obj.listen)
    if (obj.waitForItems != null) bytes += WaitForItems.size(obj.waitForItems)
    return bytes
  }

  export function replaceBytes (obj: Wait, replace: (bytes: Uint8Array) => Uint8Array): Wait {
    if (obj.changes != null) Changes.replaceBytes(obj.changes, replace)
    return obj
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

  export function read (reader: FrameReader, end: number): PollWaits {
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

  export function decode (buf: Uint8Array): PollWaits {
    return PollWaits.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<PollWaits>): number {
    let bytes = 16
    if (obj.set != null) bytes += 16 + 3 * obj.set.length
    if (obj.atLeader != null) bytes += 10
    if (obj.sequence != null) bytes += 10
    if (obj.waitMs != null) bytes += 10
    if (obj.updates != null) bytes += 10
    return bytes
  }
}

export interface WaitAnswers {
  answers: WaitAnswer[]
  quiet?: QuietMark
  isLost: boolean
}

export namespace WaitAnswers {
  export const limits = { answers: 512 }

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

  export function read (reader: FrameReader, end: number): WaitAnswers {
    const obj: any = {
      answers: [],
      isLost: false
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (obj.answers.length === limits.answers) {
            throw new RangeError(`WaitAnswers.answers has too many elements, the limit is ${limits.answers}`)
          }

          reader.count()
          obj.answers.push(WaitAnswer.read(reader, reader.enter()))
          break
        }
        case 2: {
          obj.quiet = QuietMark.read(reader, reader.enter())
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

  export function decode (buf: Uint8Array): WaitAnswers {
    return WaitAnswers.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<WaitAnswers>): number {
    let bytes = 16
    if (obj.answers != null) for (const value of obj.answers) bytes += 16 + WaitAnswer.size(value)
    if (obj.quiet != null) bytes += QuietMark.size(obj.quiet)
    if (obj.isLost != null) bytes += 10
    return bytes
  }

  export function replaceBytes (obj: WaitAnswers, replace: (bytes: Uint8Array) => Uint8Array): WaitAnswers {
    if (obj.answers != null) for (const value of obj.answers) WaitAnswer.replaceBytes(value, replace)
    return obj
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

  export function read (reader: FrameReader, end: number): WaitAnswer {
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
          obj.failure = Failure.read(reader, reader.enter())
          break
        }
        case 3: {
          obj.changeList = ChangeList.read(reader, reader.enter())
          break
        }
        case 4: {
          obj.messageList = TopicMessageList.read(reader, reader.enter())
          break
        }
        case 5: {
          obj.itemsAwaited = ItemsAwaited.read(reader, reader.enter())
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<WaitAnswer>): Uint8Array {
    return encodeFrame(WaitAnswer, obj).slice()
  }

  export function decode (buf: Uint8Array): WaitAnswer {
    return WaitAnswer.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<WaitAnswer>): number {
    let bytes = 16
    if (obj.id != null) bytes += 10
    if (obj.failure != null) bytes += Failure.size(obj.failure)
    if (obj.changeList != null) bytes += ChangeList.size(obj.changeList)
    if (obj.messageList != null) bytes += TopicMessageList.size(obj.messageList)
    if (obj.itemsAwaited != null) bytes += ItemsAwaited.size(obj.itemsAwaited)
    return bytes
  }

  export function replaceBytes (obj: WaitAnswer, replace: (bytes: Uint8Array) => Uint8Array): WaitAnswer {
    if (obj.changeList != null) ChangeList.replaceBytes(obj.changeList, replace)
    if (obj.messageList != null) TopicMessageList.replaceBytes(obj.messageList, replace)
    return obj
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

  export function read (reader: FrameReader, end: number): QuietMark {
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

  export function decode (buf: Uint8Array): QuietMark {
    return QuietMark.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<QuietMark>): number {
    let bytes = 16
    if (obj.lastId != null) bytes += 10
    if (obj.revision != null) bytes += 10
    return bytes
  }
}

export interface Listen {
  topic: string
  epoch: number
  position: number
  waitMs: number
  listener: string
  stays: boolean
  leaves: boolean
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

    if ((obj.listener != null && obj.listener !== '')) {
      w.string(42, obj.listener)
    }

    if ((obj.stays != null && obj.stays !== false)) {
      w.varint(48, obj.stays ? 1 : 0)
    }

    if ((obj.leaves != null && obj.leaves !== false)) {
      w.varint(56, obj.leaves ? 1 : 0)
    }
  }

  export function read (reader: FrameReader, end: number): Listen {
    const obj: any = {
      topic: '',
      epoch: 0,
      position: 0,
      waitMs: 0,
      listener: '',
      stays: false,
      leaves: false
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
        case 5: {
          obj.listener = reader.string()
          break
        }
        case 6: {
          obj.stays = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 7: {
          obj.leaves = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Listen>): Uint8Array {
    return encodeFrame(Listen, obj).slice()
  }

  export function decode (buf: Uint8Array): Listen {
    return Listen.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Listen>): number {
    let bytes = 16
    if (obj.topic != null) bytes += 16 + 3 * obj.topic.length
    if (obj.epoch != null) bytes += 10
    if (obj.position != null) bytes += 10
    if (obj.waitMs != null) bytes += 10
    if (obj.listener != null) bytes += 16 + 3 * obj.listener.length
    if (obj.stays != null) bytes += 10
    if (obj.leaves != null) bytes += 10
    return bytes
  }
}

export interface TopicMessageList {
  messages: TopicMessage[]
  epoch: number
  position: number
  missed: boolean
}

export namespace TopicMessageList {
  export const limits = { messages: 65536 }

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

  export function read (reader: FrameReader, end: number): TopicMessageList {
    const obj: any = {
      messages: [],
      epoch: 0,
      position: 0,
      missed: false
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (obj.messages.length === limits.messages) {
            throw new RangeError(`TopicMessageList.messages has too many elements, the limit is ${limits.messages}`)
          }

          reader.count()
          obj.messages.push(TopicMessage.read(reader, reader.enter()))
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

  export function decode (buf: Uint8Array): TopicMessageList {
    return TopicMessageList.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<TopicMessageList>): number {
    let bytes = 16
    if (obj.messages != null) for (const value of obj.messages) bytes += 16 + TopicMessage.size(value)
    if (obj.epoch != null) bytes += 10
    if (obj.position != null) bytes += 10
    if (obj.missed != null) bytes += 10
    return bytes
  }

  export function replaceBytes (obj: TopicMessageList, replace: (bytes: Uint8Array) => Uint8Array): TopicMessageList {
    if (obj.messages != null) for (const value of obj.messages) TopicMessage.replaceBytes(value, replace)
    return obj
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

  export function read (reader: FrameReader, end: number): TopicMessage {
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

  export function decode (buf: Uint8Array): TopicMessage {
    return TopicMessage.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<TopicMessage>): number {
    let bytes = 16
    if (obj.data != null) bytes += 16 + obj.data.byteLength
    if (obj.publisher != null) bytes += 16 + 3 * obj.publisher.length
    return bytes
  }

  export function replaceBytes (obj: TopicMessage, replace: (bytes: Uint8Array) => Uint8Array): TopicMessage {
    if (obj.data != null) obj.data = replace(obj.data)
    return obj
  }
}

export interface Barrier {}

export namespace Barrier {
  export function write (obj: Partial<Barrier>, w: FrameWriter): void {
  }

  export function read (reader: FrameReader, end: number): Barrier {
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

  export function decode (buf: Uint8Array): Barrier {
    return Barrier.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Barrier>): number {
    let bytes = 16
    return bytes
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

  export function read (reader: FrameReader, end: number): Index {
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

  export function decode (buf: Uint8Array): Index {
    return Index.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Index>): number {
    let bytes = 16
    if (obj.index != null) bytes += 10
    if (obj.revision != null) bytes += 10
    if (obj.admitsAll != null) bytes += 10
    if (obj.bypassesRole != null) bytes += 10
    return bytes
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

  export function read (reader: FrameReader, end: number): Members {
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

  export function decode (buf: Uint8Array): Members {
    return Members.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Members>): number {
    let bytes = 16
    if (obj.name != null) bytes += 16 + 3 * obj.name.length
    return bytes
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
  export const limits = { members: 4096 }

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

  export function read (reader: FrameReader, end: number): MemberList {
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
          if (obj.members.length === limits.members) {
            throw new RangeError(`MemberList.members has too many elements, the limit is ${limits.members}`)
          }

          reader.count()
          obj.members.push(Member.read(reader, reader.enter()))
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

  export function decode (buf: Uint8Array): MemberList {
    return MemberList.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<MemberList>): number {
    let bytes = 16
    if (obj.members != null) for (const value of obj.members) bytes += 16 + Member.size(value)
    if (obj.clusterId != null) bytes += 16 + obj.clusterId.byteLength
    if (obj.configurationIndex != null) bytes += 10
    if (obj.leader != null) bytes += 16 + 3 * obj.leader.length
    if (obj.term != null) bytes += 10
    if (obj.provisional != null) bytes += 10
    if (obj.pending != null) bytes += 10
    return bytes
  }

  export function replaceBytes (obj: MemberList, replace: (bytes: Uint8Array) => Uint8Array): MemberList {
    if (obj.clusterId != null) obj.clusterId = replace(obj.clusterId)
    return obj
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
  export const limits = { addresses: 256 }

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

  export function read (reader: FrameReader, end: number): Member {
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
          if (obj.addresses.length === limits.addresses) {
            throw new RangeError(`Member.addresses has too many elements, the limit is ${limits.addresses}`)
          }

          reader.count()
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

  export function decode (buf: Uint8Array): Member {
    return Member.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Member>): number {
    let bytes = 16
    if (obj.peer != null) bytes += 16 + 3 * obj.peer.length
    if (obj.incarnation != null) bytes += 16 + 3 * obj.incarnation.length
    if (obj.voter != null) bytes += 10
    if (obj.addresses != null) for (const value of obj.addresses) bytes += 16 + 16 + 3 * value.length
    if (obj.name != null) bytes += 16 + 3 * obj.name.length
    return bytes
  }
}

export interface Stats {}

export namespace Stats {
  export function write (obj: Partial<Stats>, w: FrameWriter): void {
  }

  export function read (reader: FrameReader, end: number): Stats {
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

  export function decode (buf: Uint8Array): Stats {
    return Stats.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Stats>): number {
    let bytes = 16
    return bytes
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

  export function read (reader: FrameReader, end: number): StatsJson {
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

  export function decode (buf: Uint8Array): StatsJson {
    return StatsJson.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<StatsJson>): number {
    let bytes = 16
    if (obj.json != null) bytes += 16 + 3 * obj.json.length
    return bytes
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

  export function read (reader: FrameReader, end: number): Change {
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

  export function decode (buf: Uint8Array): Change {
    return Change.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Change>): number {
    let bytes = 16
    if (obj.op != null) bytes += 10
    if (obj.peer != null) bytes += 16 + 3 * obj.peer.length
    if (obj.incarnation != null) bytes += 16 + 3 * obj.incarnation.length
    return bytes
  }
}

export interface ChangeMembers {
  changes: Change[]
  expectedIndex?: number
  force?: boolean
  leaving?: boolean
}

export namespace ChangeMembers {
  export const limits = { changes: 1024 }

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

  export function read (reader: FrameReader, end: number): ChangeMembers {
    const obj: any = {
      changes: []
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (obj.changes.length === limits.changes) {
            throw new RangeError(`ChangeMembers.changes has too many elements, the limit is ${limits.changes}`)
          }

          reader.count()
          obj.changes.push(Change.read(reader, reader.enter()))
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

  export function decode (buf: Uint8Array): ChangeMembers {
    return ChangeMembers.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<ChangeMembers>): number {
    let bytes = 16
    if (obj.changes != null) for (const value of obj.changes) bytes += 16 + Change.size(value)
    if (obj.expectedIndex != null) bytes += 10
    if (obj.force != null) bytes += 10
    if (obj.leaving != null) bytes += 10
    return bytes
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

  export function read (reader: FrameReader, end: number): ChangePolicy {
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

  export function decode (buf: Uint8Array): ChangePolicy {
    return ChangePolicy.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<ChangePolicy>): number {
    let bytes = 16
    if (obj.op != null) bytes += 10
    if (obj.peer != null) bytes += 16 + 3 * obj.peer.length
    if (obj.prefix != null) bytes += 16 + obj.prefix.byteLength
    if (obj.role != null) bytes += 16 + 3 * obj.role.length
    if (obj.expectedIndex != null) bytes += 10
    if (obj.clusterId != null) bytes += 16 + 3 * obj.clusterId.length
    return bytes
  }

  export function replaceBytes (obj: ChangePolicy, replace: (bytes: Uint8Array) => Uint8Array): ChangePolicy {
    if (obj.prefix != null) obj.prefix = replace(obj.prefix)
    return obj
  }
}

export interface ReadPolicy {}

export namespace ReadPolicy {
  export function write (obj: Partial<ReadPolicy>, w: FrameWriter): void {
  }

  export function read (reader: FrameReader, end: number): ReadPolicy {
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

  export function decode (buf: Uint8Array): ReadPolicy {
    return ReadPolicy.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<ReadPolicy>): number {
    let bytes = 16
    return bytes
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

  export function read (reader: FrameReader, end: number): PolicyText {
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

  export function decode (buf: Uint8Array): PolicyText {
    return PolicyText.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<PolicyText>): number {
    let bytes = 16
    if (obj.text != null) bytes += 16 + 3 * obj.text.length
    if (obj.configurationIndex != null) bytes += 10
    return bytes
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

  export function read (reader: FrameReader, end: number): Transfer {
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

  export function decode (buf: Uint8Array): Transfer {
    return Transfer.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Transfer>): number {
    let bytes = 16
    if (obj.peer != null) bytes += 16 + 3 * obj.peer.length
    return bytes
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

  export function read (reader: FrameReader, end: number): Join {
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

  export function decode (buf: Uint8Array): Join {
    return Join.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Join>): number {
    let bytes = 16
    if (obj.body != null) bytes += 16 + obj.body.byteLength
    if (obj.publicKey != null) bytes += 16 + obj.publicKey.byteLength
    if (obj.signature != null) bytes += 16 + obj.signature.byteLength
    return bytes
  }

  export function replaceBytes (obj: Join, replace: (bytes: Uint8Array) => Uint8Array): Join {
    if (obj.body != null) obj.body = replace(obj.body)
    if (obj.publicKey != null) obj.publicKey = replace(obj.publicKey)
    if (obj.signature != null) obj.signature = replace(obj.signature)
    return obj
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
  export const limits = { addresses: 32 }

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

  export function read (reader: FrameReader, end: number): JoinBody {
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
          if (obj.addresses.length === limits.addresses) {
            throw new RangeError(`JoinBody.addresses has too many elements, the limit is ${limits.addresses}`)
          }

          reader.count()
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

  export function decode (buf: Uint8Array): JoinBody {
    return JoinBody.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<JoinBody>): number {
    let bytes = 16
    if (obj.namespace != null) bytes += 16 + 3 * obj.namespace.length
    if (obj.clusterId != null) bytes += 16 + obj.clusterId.byteLength
    if (obj.peer != null) bytes += 16 + 3 * obj.peer.length
    if (obj.incarnation != null) bytes += 16 + 3 * obj.incarnation.length
    if (obj.voter != null) bytes += 10
    if (obj.addresses != null) for (const value of obj.addresses) bytes += 16 + 16 + 3 * value.length
    if (obj.nonce != null) bytes += 16 + obj.nonce.byteLength
    if (obj.configurationIndex != null) bytes += 10
    if (obj.byHand != null) bytes += 10
    if (obj.commandSet != null) bytes += 10
    if (obj.machineVersion != null) bytes += 10
    if (obj.isBuiltIn != null) bytes += 10
    return bytes
  }

  export function replaceBytes (obj: JoinBody, replace: (bytes: Uint8Array) => Uint8Array): JoinBody {
    if (obj.clusterId != null) obj.clusterId = replace(obj.clusterId)
    if (obj.nonce != null) obj.nonce = replace(obj.nonce)
    return obj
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

  export function read (reader: FrameReader, end: number): Joined {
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
          obj.members = MemberList.read(reader, reader.enter())
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Joined>): Uint8Array {
    return encodeFrame(Joined, obj).slice()
  }

  export function decode (buf: Uint8Array): Joined {
    return Joined.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Joined>): number {
    let bytes = 16
    if (obj.clusterId != null) bytes += 16 + obj.clusterId.byteLength
    if (obj.leader != null) bytes += 16 + 3 * obj.leader.length
    if (obj.members != null) bytes += MemberList.size(obj.members)
    return bytes
  }

  export function replaceBytes (obj: Joined, replace: (bytes: Uint8Array) => Uint8Array): Joined {
    if (obj.clusterId != null) obj.clusterId = replace(obj.clusterId)
    if (obj.members != null) MemberList.replaceBytes(obj.members, replace)
    return obj
  }
}

export interface ExchangePeers {}

export namespace ExchangePeers {
  export function write (obj: Partial<ExchangePeers>, w: FrameWriter): void {
  }

  export function read (reader: FrameReader, end: number): ExchangePeers {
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

  export function decode (buf: Uint8Array): ExchangePeers {
    return ExchangePeers.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<ExchangePeers>): number {
    let bytes = 16
    return bytes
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

  export function read (reader: FrameReader, end: number): PeerInfo {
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

  export function decode (buf: Uint8Array): PeerInfo {
    return PeerInfo.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<PeerInfo>): number {
    let bytes = 16
    if (obj.peer != null) bytes += 16 + 3 * obj.peer.length
    if (obj.ageMs != null) bytes += 10
    if (obj.record != null) bytes += 16 + obj.record.byteLength
    if (obj.member != null) bytes += 10
    if (obj.report != null) bytes += 16 + obj.report.byteLength
    return bytes
  }

  export function replaceBytes (obj: PeerInfo, replace: (bytes: Uint8Array) => Uint8Array): PeerInfo {
    if (obj.record != null) obj.record = replace(obj.record)
    if (obj.report != null) obj.report = replace(obj.report)
    return obj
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
  export const limits = { peers: 4096 }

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

  export function read (reader: FrameReader, end: number): PeerList {
    const obj: any = {
      peers: [],
      clusterId: noBytes,
      configurationIndex: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (obj.peers.length === limits.peers) {
            throw new RangeError(`PeerList.peers has too many elements, the limit is ${limits.peers}`)
          }

          reader.count()
          obj.peers.push(PeerInfo.read(reader, reader.enter()))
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

  export function decode (buf: Uint8Array): PeerList {
    return PeerList.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<PeerList>): number {
    let bytes = 16
    if (obj.peers != null) for (const value of obj.peers) bytes += 16 + PeerInfo.size(value)
    if (obj.clusterId != null) bytes += 16 + obj.clusterId.byteLength
    if (obj.leader != null) bytes += 16 + 3 * obj.leader.length
    if (obj.configurationIndex != null) bytes += 10
    if (obj.missingPath != null) bytes += 16 + 3 * obj.missingPath.length
    if (obj.electionMs != null) bytes += 10
    if (obj.committed != null) bytes += 10
    if (obj.waitsFor != null) bytes += 16 + 3 * obj.waitsFor.length
    return bytes
  }

  export function replaceBytes (obj: PeerList, replace: (bytes: Uint8Array) => Uint8Array): PeerList {
    if (obj.peers != null) for (const value of obj.peers) PeerInfo.replaceBytes(value, replace)
    if (obj.clusterId != null) obj.clusterId = replace(obj.clusterId)
    return obj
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
  export const limits = { places: 1024, reports: 1024 }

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

  export function read (reader: FrameReader, end: number): Meet {
    const obj: any = {
      places: [],
      record: noBytes,
      reports: []
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (obj.places.length === limits.places) {
            throw new RangeError(`Meet.places has too many elements, the limit is ${limits.places}`)
          }

          reader.count()
          obj.places.push(reader.bytes())
          break
        }
        case 3: {
          obj.record = reader.bytes()
          break
        }
        case 4: {
          if (obj.reports.length === limits.reports) {
            throw new RangeError(`Meet.reports has too many elements, the limit is ${limits.reports}`)
          }

          reader.count()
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
          obj.forming = Forming.read(reader, reader.enter())
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Meet>): Uint8Array {
    return encodeFrame(Meet, obj).slice()
  }

  export function decode (buf: Uint8Array): Meet {
    return Meet.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Meet>): number {
    let bytes = 16
    if (obj.places != null) for (const value of obj.places) bytes += 16 + 16 + value.byteLength
    if (obj.record != null) bytes += 16 + obj.record.byteLength
    if (obj.reports != null) for (const value of obj.reports) bytes += 16 + 16 + value.byteLength
    if (obj.askBack != null) bytes += 10
    if (obj.witness != null) bytes += 10
    if (obj.forming != null) bytes += Forming.size(obj.forming)
    return bytes
  }

  export function replaceBytes (obj: Meet, replace: (bytes: Uint8Array) => Uint8Array): Meet {
    if (obj.places != null) obj.places = obj.places.map(value => replace(value))
    if (obj.record != null) obj.record = replace(obj.record)
    if (obj.reports != null) obj.reports = obj.reports.map(value => replace(value))
    return obj
  }
}

export interface Forming {
  names: string[]
}

export namespace Forming {
  export const limits = { names: 64 }

  export function write (obj: Partial<Forming>, w: FrameWriter): void {
    if (obj.names != null && obj.names.length > 0) {
      for (const value of obj.names) {
        w.string(10, value)
      }
    }
  }

  export function read (reader: FrameReader, end: number): Forming {
    const obj: any = {
      names: []
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (obj.names.length === limits.names) {
            throw new RangeError(`Forming.names has too many elements, the limit is ${limits.names}`)
          }

          reader.count()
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

  export function decode (buf: Uint8Array): Forming {
    return Forming.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Forming>): number {
    let bytes = 16
    if (obj.names != null) for (const value of obj.names) bytes += 16 + 16 + 3 * value.length
    return bytes
  }
}

export interface Met {
  peers: PeerInfo[]
  dormant: boolean
  places: Place[]
  hosted?: Uint8Array
}

export namespace Met {
  export const limits = { peers: 4096, places: 1024 }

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

  export function read (reader: FrameReader, end: number): Met {
    const obj: any = {
      peers: [],
      dormant: false,
      places: []
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (obj.peers.length === limits.peers) {
            throw new RangeError(`Met.peers has too many elements, the limit is ${limits.peers}`)
          }

          reader.count()
          obj.peers.push(PeerInfo.read(reader, reader.enter()))
          break
        }
        case 2: {
          obj.dormant = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 3: {
          if (obj.places.length === limits.places) {
            throw new RangeError(`Met.places has too many elements, the limit is ${limits.places}`)
          }

          reader.count()
          obj.places.push(Place.read(reader, reader.enter()))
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

  export function decode (buf: Uint8Array): Met {
    return Met.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Met>): number {
    let bytes = 16
    if (obj.peers != null) for (const value of obj.peers) bytes += 16 + PeerInfo.size(value)
    if (obj.dormant != null) bytes += 10
    if (obj.places != null) for (const value of obj.places) bytes += 16 + Place.size(value)
    if (obj.hosted != null) bytes += 16 + obj.hosted.byteLength
    return bytes
  }

  export function replaceBytes (obj: Met, replace: (bytes: Uint8Array) => Uint8Array): Met {
    if (obj.peers != null) for (const value of obj.peers) PeerInfo.replaceBytes(value, replace)
    if (obj.places != null) for (const value of obj.places) Place.replaceBytes(value, replace)
    if (obj.hosted != null) obj.hosted = replace(obj.hosted)
    return obj
  }
}

export interface Place {
  peers: number[]
  report?: Uint8Array
  dormant?: boolean
}

export namespace Place {
  export const limits = { peers: 64 }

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

  export function read (reader: FrameReader, end: number): Place {
    const obj: any = {
      peers: []
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (obj.peers.length === limits.peers) {
            throw new RangeError(`Place.peers has too many elements, the limit is ${limits.peers}`)
          }

          reader.count()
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

  export function decode (buf: Uint8Array): Place {
    return Place.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Place>): number {
    let bytes = 16
    if (obj.peers != null) for (const value of obj.peers) bytes += 16 + 10
    if (obj.report != null) bytes += 16 + obj.report.byteLength
    if (obj.dormant != null) bytes += 10
    return bytes
  }

  export function replaceBytes (obj: Place, replace: (bytes: Uint8Array) => Uint8Array): Place {
    if (obj.report != null) obj.report = replace(obj.report)
    return obj
  }
}

export interface FindHosts {
  places: Uint8Array[]
}

export namespace FindHosts {
  export const limits = { places: 1024 }

  export function write (obj: Partial<FindHosts>, w: FrameWriter): void {
    if (obj.places != null && obj.places.length > 0) {
      for (const value of obj.places) {
        w.bytes(10, value)
      }
    }
  }

  export function read (reader: FrameReader, end: number): FindHosts {
    const obj: any = {
      places: []
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (obj.places.length === limits.places) {
            throw new RangeError(`FindHosts.places has too many elements, the limit is ${limits.places}`)
          }

          reader.count()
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

  export function decode (buf: Uint8Array): FindHosts {
    return FindHosts.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<FindHosts>): number {
    let bytes = 16
    if (obj.places != null) for (const value of obj.places) bytes += 16 + 16 + value.byteLength
    return bytes
  }

  export function replaceBytes (obj: FindHosts, replace: (bytes: Uint8Array) => Uint8Array): FindHosts {
    if (obj.places != null) obj.places = obj.places.map(value => replace(value))
    return obj
  }
}

export interface StopHosting {
  places: Uint8Array[]
}

export namespace StopHosting {
  export const limits = { places: 1024 }

  export function write (obj: Partial<StopHosting>, w: FrameWriter): void {
    if (obj.places != null && obj.places.length > 0) {
      for (const value of obj.places) {
        w.bytes(10, value)
      }
    }
  }

  export function read (reader: FrameReader, end: number): StopHosting {
    const obj: any = {
      places: []
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (obj.places.length === limits.places) {
            throw new RangeError(`StopHosting.places has too many elements, the limit is ${limits.places}`)
          }

          reader.count()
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

  export function decode (buf: Uint8Array): StopHosting {
    return StopHosting.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<StopHosting>): number {
    let bytes = 16
    if (obj.places != null) for (const value of obj.places) bytes += 16 + 16 + value.byteLength
    return bytes
  }

  export function replaceBytes (obj: StopHosting, replace: (bytes: Uint8Array) => Uint8Array): StopHosting {
    if (obj.places != null) obj.places = obj.places.map(value => replace(value))
    return obj
  }
}

export interface Hosts {
  peers: PeerInfo[]
}

export namespace Hosts {
  export const limits = { peers: 4096 }

  export function write (obj: Partial<Hosts>, w: FrameWriter): void {
    if (obj.peers != null && obj.peers.length > 0) {
      for (const value of obj.peers) {
        w.message(10, PeerInfo, value)
      }
    }
  }

  export function read (reader: FrameReader, end: number): Hosts {
    const obj: any = {
      peers: []
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (obj.peers.length === limits.peers) {
            throw new RangeError(`Hosts.peers has too many elements, the limit is ${limits.peers}`)
          }

          reader.count()
          obj.peers.push(PeerInfo.read(reader, reader.enter()))
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Hosts>): Uint8Array {
    return encodeFrame(Hosts, obj).slice()
  }

  export function decode (buf: Uint8Array): Hosts {
    return Hosts.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Hosts>): number {
    let bytes = 16
    if (obj.peers != null) for (const value of obj.peers) bytes += 16 + PeerInfo.size(value)
    return bytes
  }

  export function replaceBytes (obj: Hosts, replace: (bytes: Uint8Array) => Uint8Array): Hosts {
    if (obj.peers != null) for (const value of obj.peers) PeerInfo.replaceBytes(value, replace)
    return obj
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

  export function read (reader: FrameReader, end: number): Introduce {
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

  export function decode (buf: Uint8Array): Introduce {
    return Introduce.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Introduce>): number {
    let bytes = 16
    if (obj.peer != null) bytes += 16 + 3 * obj.peer.length
    if (obj.record != null) bytes += 16 + obj.record.byteLength
    return bytes
  }

  export function replaceBytes (obj: Introduce, replace: (bytes: Uint8Array) => Uint8Array): Introduce {
    if (obj.record != null) obj.record = replace(obj.record)
    return obj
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

  export function read (reader: FrameReader, end: number): Introduction {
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

  export function decode (buf: Uint8Array): Introduction {
    return Introduction.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Introduction>): number {
    let bytes = 16
    if (obj.connected != null) bytes += 10
    if (obj.observed != null) bytes += 16 + 3 * obj.observed.length
    return bytes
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

  export function read (reader: FrameReader, end: number): DialBack {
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

  export function decode (buf: Uint8Array): DialBack {
    return DialBack.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<DialBack>): number {
    let bytes = 16
    if (obj.peer != null) bytes += 16 + 3 * obj.peer.length
    if (obj.record != null) bytes += 16 + obj.record.byteLength
    if (obj.observed != null) bytes += 16 + 3 * obj.observed.length
    return bytes
  }

  export function replaceBytes (obj: DialBack, replace: (bytes: Uint8Array) => Uint8Array): DialBack {
    if (obj.record != null) obj.record = replace(obj.record)
    return obj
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

  export function read (reader: FrameReader, end: number): Ready {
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

  export function decode (buf: Uint8Array): Ready {
    return Ready.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Ready>): number {
    let bytes = 16
    if (obj.group != null) bytes += 10
    if (obj.withoutSplit != null) bytes += 10
    return bytes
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

  export function read (reader: FrameReader, end: number): Readiness {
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

  export function decode (buf: Uint8Array): Readiness {
    return Readiness.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Readiness>): number {
    let bytes = 16
    if (obj.ready != null) bytes += 10
    if (obj.faultTolerance != null) bytes += 10
    if (obj.why != null) bytes += 16 + 3 * obj.why.length
    return bytes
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

  export function read (reader: FrameReader, end: number): Leave {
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

  export function decode (buf: Uint8Array): Leave {
    return Leave.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Leave>): number {
    let bytes = 16
    if (obj.force != null) bytes += 10
    return bytes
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
  export const limits = { faults: 65536 }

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

  export function read (reader: FrameReader, end: number): GroupHealth {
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
          if (obj.faults.length === limits.faults) {
            throw new RangeError(`GroupHealth.faults has too many elements, the limit is ${limits.faults}`)
          }

          reader.count()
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
          obj.uncounted = PeerIds.read(reader, reader.enter())
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<GroupHealth>): Uint8Array {
    return encodeFrame(GroupHealth, obj).slice()
  }

  export function decode (buf: Uint8Array): GroupHealth {
    return GroupHealth.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<GroupHealth>): number {
    let bytes = 16
    if (obj.faultTolerance != null) bytes += 10
    if (obj.faults != null) for (const value of obj.faults) bytes += 16 + 16 + 3 * value.length
    if (obj.lacksOnlySpace != null) bytes += 10
    if (obj.uptime != null) bytes += 16 + obj.uptime.byteLength
    if (obj.uncounted != null) bytes += PeerIds.size(obj.uncounted)
    return bytes
  }

  export function replaceBytes (obj: GroupHealth, replace: (bytes: Uint8Array) => Uint8Array): GroupHealth {
    if (obj.uptime != null) obj.uptime = replace(obj.uptime)
    return obj
  }
}

export interface PeerIds {
  peers: string[]
}

export namespace PeerIds {
  export const limits = { peers: 65536 }

  export function write (obj: Partial<PeerIds>, w: FrameWriter): void {
    if (obj.peers != null && obj.peers.length > 0) {
      for (const value of obj.peers) {
        w.string(10, value)
      }
    }
  }

  export function read (reader: FrameReader, end: number): PeerIds {
    const obj: any = {
      peers: []
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (obj.peers.length === limits.peers) {
            throw new RangeError(`PeerIds.peers has too many elements, the limit is ${limits.peers}`)
          }

          reader.count()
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

  export function decode (buf: Uint8Array): PeerIds {
    return PeerIds.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<PeerIds>): number {
    let bytes = 16
    if (obj.peers != null) for (const value of obj.peers) bytes += 16 + 16 + 3 * value.length
    return bytes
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
  export const limits = { paths: 65536, relays: 65536 }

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

  export function read (reader: FrameReader, end: number): HealthReport {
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
          if (obj.paths.length === limits.paths) {
            throw new RangeError(`HealthReport.paths has too many elements, the limit is ${limits.paths}`)
          }

          reader.count()
          obj.paths.push(IndirectPath.read(reader, reader.enter()))
          break
        }
        case 3: {
          if (obj.relays.length === limits.relays) {
            throw new RangeError(`HealthReport.relays has too many elements, the limit is ${limits.relays}`)
          }

          reader.count()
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
          obj.hung = OwnMembers.read(reader, reader.enter())
          break
        }
        case 8: {
          obj.restoring = OwnMembers.read(reader, reader.enter())
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<HealthReport>): Uint8Array {
    return encodeFrame(HealthReport, obj).slice()
  }

  export function decode (buf: Uint8Array): HealthReport {
    return HealthReport.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<HealthReport>): number {
    let bytes = 16
    if (obj.stalled != null) bytes += 10
    if (obj.paths != null) for (const value of obj.paths) bytes += 16 + IndirectPath.size(value)
    if (obj.relays != null) for (const value of obj.relays) bytes += 16 + 16 + 3 * value.length
    if (obj.lacksThreads != null) bytes += 10
    if (obj.draining != null) bytes += 10
    if (obj.working != null) bytes += 10
    if (obj.hung != null) bytes += OwnMembers.size(obj.hung)
    if (obj.restoring != null) bytes += OwnMembers.size(obj.restoring)
    return bytes
  }
}

export interface OwnMembers {
  incarnations: string[]
}

export namespace OwnMembers {
  export const limits = { incarnations: 65536 }

  export function write (obj: Partial<OwnMembers>, w: FrameWriter): void {
    if (obj.incarnations != null && obj.incarnations.length > 0) {
      for (const value of obj.incarnations) {
        w.string(10, value)
      }
    }
  }

  export function read (reader: FrameReader, end: number): OwnMembers {
    const obj: any = {
      incarnations: []
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (obj.incarnations.length === limits.incarnations) {
            throw new RangeError(`OwnMembers.incarnations has too many elements, the limit is ${limits.incarnations}`)
          }

          reader.count()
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

  export function decode (buf: Uint8Array): OwnMembers {
    return OwnMembers.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<OwnMembers>): number {
    let bytes = 16
    if (obj.incarnations != null) for (const value of obj.incarnations) bytes += 16 + 16 + 3 * value.length
    return bytes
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

  export function read (reader: FrameReader, end: number): IndirectPath {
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

  export function decode (buf: Uint8Array): IndirectPath {
    return IndirectPath.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<IndirectPath>): number {
    let bytes = 16
    if (obj.peer != null) bytes += 16 + 3 * obj.peer.length
    if (obj.relay != null) bytes += 16 + 3 * obj.relay.length
    return bytes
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

  export function read (reader: FrameReader, end: number): KnownCommands {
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

  export function decode (buf: Uint8Array): KnownCommands {
    return KnownCommands.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<KnownCommands>): number {
    let bytes = 16
    if (obj.incarnation != null) bytes += 16 + 3 * obj.incarnation.length
    if (obj.commandSet != null) bytes += 10
    return bytes
  }
}

export interface ReadMachineVersion {}

export namespace ReadMachineVersion {
  export function write (obj: Partial<ReadMachineVersion>, w: FrameWriter): void {
  }

  export function read (reader: FrameReader, end: number): ReadMachineVersion {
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

  export function decode (buf: Uint8Array): ReadMachineVersion {
    return ReadMachineVersion.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<ReadMachineVersion>): number {
    let bytes = 16
    return bytes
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

  export function read (reader: FrameReader, end: number): MachineVersion {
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

  export function decode (buf: Uint8Array): MachineVersion {
    return MachineVersion.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<MachineVersion>): number {
    let bytes = 16
    if (obj.version != null) bytes += 10
    return bytes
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

  export function read (reader: FrameReader, end: number): Stopping {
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

  export function decode (buf: Uint8Array): Stopping {
    return Stopping.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Stopping>): number {
    let bytes = 16
    if (obj.incarnation != null) bytes += 16 + 3 * obj.incarnation.length
    return bytes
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

  export function read (reader: FrameReader, end: number): ReadDigest {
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
          obj.fingerprint = MemberFingerprint.read(reader, reader.enter())
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<ReadDigest>): Uint8Array {
    return encodeFrame(ReadDigest, obj).slice()
  }

  export function decode (buf: Uint8Array): ReadDigest {
    return ReadDigest.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<ReadDigest>): number {
    let bytes = 16
    if (obj.index != null) bytes += 10
    if (obj.fingerprint != null) bytes += MemberFingerprint.size(obj.fingerprint)
    return bytes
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

  export function read (reader: FrameReader, end: number): MemberFingerprint {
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

  export function decode (buf: Uint8Array): MemberFingerprint {
    return MemberFingerprint.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<MemberFingerprint>): number {
    let bytes = 16
    if (obj.incarnation != null) bytes += 16 + 3 * obj.incarnation.length
    if (obj.value != null) bytes += 10
    return bytes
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

  export function read (reader: FrameReader, end: number): StateDigest {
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
          obj.copy = CopiedDigest.read(reader, reader.enter())
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<StateDigest>): Uint8Array {
    return encodeFrame(StateDigest, obj).slice()
  }

  export function decode (buf: Uint8Array): StateDigest {
    return StateDigest.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<StateDigest>): number {
    let bytes = 16
    if (obj.incarnation != null) bytes += 16 + 3 * obj.incarnation.length
    if (obj.digest != null) bytes += 16 + 3 * obj.digest.length
    if (obj.copy != null) bytes += CopiedDigest.size(obj.copy)
    return bytes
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

  export function read (reader: FrameReader, end: number): CopiedDigest {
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

  export function decode (buf: Uint8Array): CopiedDigest {
    return CopiedDigest.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<CopiedDigest>): number {
    let bytes = 16
    if (obj.digest != null) bytes += 16 + 3 * obj.digest.length
    if (obj.replacesParty != null) bytes += 10
    return bytes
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

  export function read (reader: FrameReader, end: number): MemberClocks {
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
          obj.reading = ClockReading.read(reader, reader.enter())
          break
        }
        case 3: {
          obj.estimate = ClockEstimate.read(reader, reader.enter())
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<MemberClocks>): Uint8Array {
    return encodeFrame(MemberClocks, obj).slice()
  }

  export function decode (buf: Uint8Array): MemberClocks {
    return MemberClocks.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<MemberClocks>): number {
    let bytes = 16
    if (obj.wall != null) bytes += 10
    if (obj.reading != null) bytes += ClockReading.size(obj.reading)
    if (obj.estimate != null) bytes += ClockEstimate.size(obj.estimate)
    return bytes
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

  export function read (reader: FrameReader, end: number): ClockEstimate {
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

  export function decode (buf: Uint8Array): ClockEstimate {
    return ClockEstimate.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<ClockEstimate>): number {
    let bytes = 16
    if (obj.term != null) bytes += 10
    if (obj.now != null) bytes += 10
    return bytes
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

  export function read (reader: FrameReader, end: number): ClockReading {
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

  export function decode (buf: Uint8Array): ClockReading {
    return ClockReading.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<ClockReading>): number {
    let bytes = 16
    if (obj.revision != null) bytes += 10
    if (obj.now != null) bytes += 10
    return bytes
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
  isUnpruned?: boolean
  lastFailure?: BackupFailure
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

    if (obj.isUnpruned != null) {
      w.varint(80, obj.isUnpruned ? 1 : 0)
    }

    if (obj.lastFailure != null) {
      w.message(90, BackupFailure, obj.lastFailure)
    }
  }

  export function read (reader: FrameReader, end: number): BackupReport {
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
          obj.record = BackupRecord.read(reader, reader.enter())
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
        case 10: {
          obj.isUnpruned = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 11: {
          obj.lastFailure = BackupFailure.read(reader, reader.enter())
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<BackupReport>): Uint8Array {
    return encodeFrame(BackupReport, obj).slice()
  }

  export function decode (buf: Uint8Array): BackupReport {
    return BackupReport.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<BackupReport>): number {
    let bytes = 16
    if (obj.record != null) bytes += BackupRecord.size(obj.record)
    if (obj.ageMs != null) bytes += 10
    if (obj.failure != null) bytes += 16 + 3 * obj.failure.length
    if (obj.isAble != null) bytes += 10
    if (obj.isBusy != null) bytes += 10
    if (obj.isDue != null) bytes += 10
    if (obj.request != null) bytes += 10
    if (obj.rivalry != null) bytes += 16 + 3 * obj.rivalry.length
    if (obj.placeFault != null) bytes += 16 + 3 * obj.placeFault.length
    if (obj.isUnpruned != null) bytes += 10
    if (obj.lastFailure != null) bytes += BackupFailure.size(obj.lastFailure)
    return bytes
  }
}

export interface BackupFailure {
  message: string
  ageMs: number
  id: number
}

export namespace BackupFailure {
  export function write (obj: Partial<BackupFailure>, w: FrameWriter): void {
    if ((obj.message != null && obj.message !== '')) {
      w.string(10, obj.message)
    }

    if ((obj.ageMs != null && obj.ageMs !== 0)) {
      w.varint(16, obj.ageMs)
    }

    if ((obj.id != null && obj.id !== 0)) {
      w.varint(24, obj.id)
    }
  }

  export function read (reader: FrameReader, end: number): BackupFailure {
    const obj: any = {
      message: '',
      ageMs: 0,
      id: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.message = reader.string()
          break
        }
        case 2: {
          obj.ageMs = (reader.varint ?? reader.wrongType())
          break
        }
        case 3: {
          obj.id = (reader.varint ?? reader.wrongType())
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<BackupFailure>): Uint8Array {
    return encodeFrame(BackupFailure, obj).slice()
  }

  export function decode (buf: Uint8Array): BackupFailure {
    return BackupFailure.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<BackupFailure>): number {
    let bytes = 16
    if (obj.message != null) bytes += 16 + 3 * obj.message.length
    if (obj.ageMs != null) bytes += 10
    if (obj.id != null) bytes += 10
    return bytes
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

  export function read (reader: FrameReader, end: number): BackupRecord {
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

  export function decode (buf: Uint8Array): BackupRecord {
    return BackupRecord.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<BackupRecord>): number {
    let bytes = 16
    if (obj.index != null) bytes += 10
    if (obj.serial != null) bytes += 10
    if (obj.revision != null) bytes += 10
    if (obj.settings != null) bytes += 16 + 3 * obj.settings.length
    if (obj.maker != null) bytes += 16 + 3 * obj.maker.length
    if (obj.basis != null) bytes += 16 + 3 * obj.basis.length
    if (obj.path != null) bytes += 16 + 3 * obj.path.length
    if (obj.bytes != null) bytes += 10
    if (obj.everyMs != null) bytes += 10
    if (obj.request != null) bytes += 10
    if (obj.isWithdrawn != null) bytes += 10
    return bytes
  }
}

export interface Verify {}

export namespace Verify {
  export function write (obj: Partial<Verify>, w: FrameWriter): void {
  }

  export function read (reader: FrameReader, end: number): Verify {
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

  export function decode (buf: Uint8Array): Verify {
    return Verify.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Verify>): number {
    let bytes = 16
    return bytes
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

  export function read (reader: FrameReader, end: number): Verified {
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

  export function decode (buf: Uint8Array): Verified {
    return Verified.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Verified>): number {
    let bytes = 16
    if (obj.json != null) bytes += 16 + 3 * obj.json.length
    return bytes
  }
}

export interface Destroy {}

export namespace Destroy {
  export function write (obj: Partial<Destroy>, w: FrameWriter): void {
  }

  export function read (reader: FrameReader, end: number): Destroy {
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

  export function decode (buf: Uint8Array): Destroy {
    return Destroy.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Destroy>): number {
    let bytes = 16
    return bytes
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

  export function read (reader: FrameReader, end: number): Deleted {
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

  export function decode (buf: Uint8Array): Deleted {
    return Deleted.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Deleted>): number {
    let bytes = 16
    if (obj.restMs != null) bytes += 10
    return bytes
  }
}

export interface ReadDeletion {}

export namespace ReadDeletion {
  export function write (obj: Partial<ReadDeletion>, w: FrameWriter): void {
  }

  export function read (reader: FrameReader, end: number): ReadDeletion {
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

  export function decode (buf: Uint8Array): ReadDeletion {
    return ReadDeletion.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<ReadDeletion>): number {
    let bytes = 16
    return bytes
  }
}

export interface ReadKnownGroup {
  places: Uint8Array[]
}

export namespace ReadKnownGroup {
  export const limits = { places: 1024 }

  export function write (obj: Partial<ReadKnownGroup>, w: FrameWriter): void {
    if (obj.places != null && obj.places.length > 0) {
      for (const value of obj.places) {
        w.bytes(10, value)
      }
    }
  }

  export function read (reader: FrameReader, end: number): ReadKnownGroup {
    const obj: any = {
      places: []
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (obj.places.length === limits.places) {
            throw new RangeError(`ReadKnownGroup.places has too many elements, the limit is ${limits.places}`)
          }

          reader.count()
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

  export function decode (buf: Uint8Array): ReadKnownGroup {
    return ReadKnownGroup.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<ReadKnownGroup>): number {
    let bytes = 16
    if (obj.places != null) for (const value of obj.places) bytes += 16 + 16 + value.byteLength
    return bytes
  }

  export function replaceBytes (obj: ReadKnownGroup, replace: (bytes: Uint8Array) => Uint8Array): ReadKnownGroup {
    if (obj.places != null) obj.places = obj.places.map(value => replace(value))
    return obj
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

  export function read (reader: FrameReader, end: number): KnownGroup {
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

  export function decode (buf: Uint8Array): KnownGroup {
    return KnownGroup.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<KnownGroup>): number {
    let bytes = 16
    if (obj.report != null) bytes += 16 + obj.report.byteLength
    return bytes
  }

  export function replaceBytes (obj: KnownGroup, replace: (bytes: Uint8Array) => Uint8Array): KnownGroup {
    if (obj.report != null) obj.report = replace(obj.report)
    return obj
  }
}

export interface ReadGroupFacts {}

export namespace ReadGroupFacts {
  export function write (obj: Partial<ReadGroupFacts>, w: FrameWriter): void {
  }

  export function read (reader: FrameReader, end: number): ReadGroupFacts {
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

  export function decode (buf: Uint8Array): ReadGroupFacts {
    return ReadGroupFacts.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<ReadGroupFacts>): number {
    let bytes = 16
    return bytes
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
  export const limits = { voters: 65536, accepts: 65536, declines: 65536, absorbed: 65536, replaced: 65536, majorities: 65536, ancestors: 65536, lastEntries: 65536 }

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

  export function read (reader: FrameReader, end: number): GroupFacts {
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
          if (obj.voters.length === limits.voters) {
            throw new RangeError(`GroupFacts.voters has too many elements, the limit is ${limits.voters}`)
          }

          reader.count()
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
          if (obj.accepts.length === limits.accepts) {
            throw new RangeError(`GroupFacts.accepts has too many elements, the limit is ${limits.accepts}`)
          }

          reader.count()
          obj.accepts.push(reader.string())
          break
        }
        case 8: {
          if (obj.declines.length === limits.declines) {
            throw new RangeError(`GroupFacts.declines has too many elements, the limit is ${limits.declines}`)
          }

          reader.count()
          obj.declines.push(reader.string())
          break
        }
        case 9: {
          if (obj.absorbed.length === limits.absorbed) {
            throw new RangeError(`GroupFacts.absorbed has too many elements, the limit is ${limits.absorbed}`)
          }

          reader.count()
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
          if (obj.replaced.length === limits.replaced) {
            throw new RangeError(`GroupFacts.replaced has too many elements, the limit is ${limits.replaced}`)
          }

          reader.count()
          obj.replaced.push(reader.string())
          break
        }
        case 13: {
          obj.uptime = reader.bytes()
          break
        }
        case 14: {
          obj.recovery = Recovery.read(reader, reader.enter())
          break
        }
        case 15: {
          obj.hasLeader = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 16: {
          if (obj.majorities.length === limits.majorities) {
            throw new RangeError(`GroupFacts.majorities has too many elements, the limit is ${limits.majorities}`)
          }

          reader.count()
          obj.majorities.push(reader.string())
          break
        }
        case 17: {
          if (obj.ancestors.length === limits.ancestors) {
            throw new RangeError(`GroupFacts.ancestors has too many elements, the limit is ${limits.ancestors}`)
          }

          reader.count()
          obj.ancestors.push(reader.string())
          break
        }
        case 18: {
          if (obj.lastEntries.length === limits.lastEntries) {
            throw new RangeError(`GroupFacts.lastEntries has too many elements, the limit is ${limits.lastEntries}`)
          }

          reader.count()
          obj.lastEntries.push(LastEntry.read(reader, reader.enter()))
          break
        }
        case 19: {
          obj.precedence = Precedence.read(reader, reader.enter())
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<GroupFacts>): Uint8Array {
    return encodeFrame(GroupFacts, obj).slice()
  }

  export function decode (buf: Uint8Array): GroupFacts {
    return GroupFacts.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<GroupFacts>): number {
    let bytes = 16
    for (const key in obj) {
      switch (key) {
        case 'clusterId': if (obj.clusterId != null) bytes += 16 + obj.clusterId.byteLength; break
        case 'configurationIndex': if (obj.configurationIndex != null) bytes += 10; break
        case 'settled': if (obj.settled != null) bytes += 10; break
        case 'voters': if (obj.voters != null) for (const value of obj.voters) bytes += 16 + 16 + 3 * value.length; break
        case 'provisional': if (obj.provisional != null) bytes += 10; break
        case 'willingness': if (obj.willingness != null) bytes += 10; break
        case 'accepts': if (obj.accepts != null) for (const value of obj.accepts) bytes += 16 + 16 + 3 * value.length; break
        case 'declines': if (obj.declines != null) for (const value of obj.declines) bytes += 16 + 16 + 3 * value.length; break
        case 'absorbed': if (obj.absorbed != null) for (const value of obj.absorbed) bytes += 16 + 16 + 3 * value.length; break
        case 'retired': if (obj.retired != null) bytes += 16 + 3 * obj.retired.length; break
        case 'rules': if (obj.rules != null) bytes += 16 + 3 * obj.rules.length; break
        case 'replaced': if (obj.replaced != null) for (const value of obj.replaced) bytes += 16 + 16 + 3 * value.length; break
        case 'uptime': if (obj.uptime != null) bytes += 16 + obj.uptime.byteLength; break
        case 'recovery': if (obj.recovery != null) bytes += Recovery.size(obj.recovery); break
        case 'hasLeader': if (obj.hasLeader != null) bytes += 10; break
        case 'majorities': if (obj.majorities != null) for (const value of obj.majorities) bytes += 16 + 16 + 3 * value.length; break
        case 'ancestors': if (obj.ancestors != null) for (const value of obj.ancestors) bytes += 16 + 16 + 3 * value.length; break
        case 'lastEntries': if (obj.lastEntries != null) for (const value of obj.lastEntries) bytes += 16 + LastEntry.size(value); break
        case 'precedence': if (obj.precedence != null) bytes += Precedence.size(obj.precedence); break
      }
    }
    return bytes
  }

  export function replaceBytes (obj: GroupFacts, replace: (bytes: Uint8Array) => Uint8Array): GroupFacts {
    for (const key in obj) {
      switch (key) {
        case 'clusterId': if (obj.clusterId != null) obj.clusterId = replace(obj.clusterId); break
        case 'uptime': if (obj.uptime != null) obj.uptime = replace(obj.uptime); break
      }
    }
    return obj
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
  export const limits = { conflicts: 65536, outlived: 65536 }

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

  export function read (reader: FrameReader, end: number): Precedence {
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
          if (obj.conflicts.length === limits.conflicts) {
            throw new RangeError(`Precedence.conflicts has too many elements, the limit is ${limits.conflicts}`)
          }

          reader.count()
          obj.conflicts.push(reader.string())
          break
        }
        case 6: {
          if (obj.outlived.length === limits.outlived) {
            throw new RangeError(`Precedence.outlived has too many elements, the limit is ${limits.outlived}`)
          }

          reader.count()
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

  export function decode (buf: Uint8Array): Precedence {
    return Precedence.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Precedence>): number {
    let bytes = 16
    if (obj.founded != null) bytes += 10
    if (obj.restoredAt != null) bytes += 10
    if (obj.waitsFor != null) bytes += 16 + 3 * obj.waitsFor.length
    if (obj.waitsToMerge != null) bytes += 10
    if (obj.conflicts != null) for (const value of obj.conflicts) bytes += 16 + 16 + 3 * value.length
    if (obj.outlived != null) for (const value of obj.outlived) bytes += 16 + 16 + 3 * value.length
    if (obj.isWritten != null) bytes += 10
    return bytes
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

  export function read (reader: FrameReader, end: number): LastEntry {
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

  export function decode (buf: Uint8Array): LastEntry {
    return LastEntry.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<LastEntry>): number {
    let bytes = 16
    if (obj.clusterId != null) bytes += 16 + 3 * obj.clusterId.length
    if (obj.time != null) bytes += 10
    return bytes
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

  export function read (reader: FrameReader, end: number): Recovery {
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

  export function decode (buf: Uint8Array): Recovery {
    return Recovery.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Recovery>): number {
    let bytes = 16
    if (obj.from != null) bytes += 16 + 3 * obj.from.length
    if (obj.founder != null) bytes += 16 + 3 * obj.founder.length
    if (obj.index != null) bytes += 10
    return bytes
  }
}

export interface ReadSnapshot {
  id?: string
  chunk: number
  mayStream?: boolean
  close?: boolean
}

export namespace ReadSnapshot {
  export function write (obj: Partial<ReadSnapshot>, w: FrameWriter): void {
    if (obj.id != null) {
      w.string(10, obj.id)
    }

    if ((obj.chunk != null && obj.chunk !== 0)) {
      w.varint(16, obj.chunk >>> 0)
    }

    if (obj.mayStream != null) {
      w.varint(24, obj.mayStream ? 1 : 0)
    }

    if (obj.close != null) {
      w.varint(32, obj.close ? 1 : 0)
    }
  }

  export function read (reader: FrameReader, end: number): ReadSnapshot {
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
        case 3: {
          obj.mayStream = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 4: {
          obj.close = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<ReadSnapshot>): Uint8Array {
    return encodeFrame(ReadSnapshot, obj).slice()
  }

  export function decode (buf: Uint8Array): ReadSnapshot {
    return ReadSnapshot.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<ReadSnapshot>): number {
    let bytes = 16
    if (obj.id != null) bytes += 16 + 3 * obj.id.length
    if (obj.chunk != null) bytes += 10
    if (obj.mayStream != null) bytes += 10
    if (obj.close != null) bytes += 10
    return bytes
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

  export function read (reader: FrameReader, end: number): BackupPiece {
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

  export function decode (buf: Uint8Array): BackupPiece {
    return BackupPiece.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<BackupPiece>): number {
    let bytes = 16
    if (obj.pool != null) bytes += 16 + 3 * obj.pool.length
    if (obj.name != null) bytes += 16 + 3 * obj.name.length
    if (obj.ticket != null) bytes += 16 + 3 * obj.ticket.length
    if (obj.position != null) bytes += 10
    if (obj.data != null) bytes += 16 + obj.data.byteLength
    if (obj.last != null) bytes += 10
    return bytes
  }

  export function replaceBytes (obj: BackupPiece, replace: (bytes: Uint8Array) => Uint8Array): BackupPiece {
    if (obj.data != null) obj.data = replace(obj.data)
    return obj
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

  export function read (reader: FrameReader, end: number): SnapshotPart {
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

  export function decode (buf: Uint8Array): SnapshotPart {
    return SnapshotPart.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<SnapshotPart>): number {
    let bytes = 16
    if (obj.manifest != null) bytes += 16 + 3 * obj.manifest.length
    if (obj.data != null) bytes += 16 + obj.data.byteLength
    return bytes
  }

  export function replaceBytes (obj: SnapshotPart, replace: (bytes: Uint8Array) => Uint8Array): SnapshotPart {
    if (obj.data != null) obj.data = replace(obj.data)
    return obj
  }
}

export interface LeaderLoad {
  leads: number
  groups: Uint8Array[]
  chosen: Uint8Array[]
}

export namespace LeaderLoad {
  export const limits = { groups: 1024, chosen: 1024 }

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

  export function read (reader: FrameReader, end: number): LeaderLoad {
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
          if (obj.groups.length === limits.groups) {
            throw new RangeError(`LeaderLoad.groups has too many elements, the limit is ${limits.groups}`)
          }

          reader.count()
          obj.groups.push(reader.bytes())
          break
        }
        case 3: {
          if (obj.chosen.length === limits.chosen) {
            throw new RangeError(`LeaderLoad.chosen has too many elements, the limit is ${limits.chosen}`)
          }

          reader.count()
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

  export function decode (buf: Uint8Array): LeaderLoad {
    return LeaderLoad.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<LeaderLoad>): number {
    let bytes = 16
    if (obj.leads != null) bytes += 10
    if (obj.groups != null) for (const value of obj.groups) bytes += 16 + 16 + value.byteLength
    if (obj.chosen != null) for (const value of obj.chosen) bytes += 16 + 16 + value.byteLength
    return bytes
  }

  export function replaceBytes (obj: LeaderLoad, replace: (bytes: Uint8Array) => Uint8Array): LeaderLoad {
    if (obj.groups != null) obj.groups = obj.groups.map(value => replace(value))
    if (obj.chosen != null) obj.chosen = obj.chosen.map(value => replace(value))
    return obj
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

  export function read (reader: FrameReader, end: number): DiskReport {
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

  export function decode (buf: Uint8Array): DiskReport {
    return DiskReport.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<DiskReport>): number {
    let bytes = 16
    if (obj.freeBytes != null) bytes += 10
    if (obj.reserveBytes != null) bytes += 10
    return bytes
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

  export function read (reader: FrameReader, end: number): PoolQuestion {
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

  export function decode (buf: Uint8Array): PoolQuestion {
    return PoolQuestion.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<PoolQuestion>): number {
    let bytes = 16
    if (obj.pool != null) bytes += 16 + 3 * obj.pool.length
    if (obj.probe != null) bytes += 10
    if (obj.drain != null) bytes += 16 + 3 * obj.drain.length
    if (obj.leave != null) bytes += 16 + 3 * obj.leave.length
    return bytes
  }
}

export interface SafeToStop {}

export namespace SafeToStop {
  export function write (obj: Partial<SafeToStop>, w: FrameWriter): void {
  }

  export function read (reader: FrameReader, end: number): SafeToStop {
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

  export function decode (buf: Uint8Array): SafeToStop {
    return SafeToStop.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<SafeToStop>): number {
    let bytes = 16
    return bytes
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
  export const limits = { missing: 65536, alarms: 65536 }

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

  export function read (reader: FrameReader, end: number): Outstanding {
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
          if (obj.missing.length === limits.missing) {
            throw new RangeError(`Outstanding.missing has too many elements, the limit is ${limits.missing}`)
          }

          reader.count()
          obj.missing.push(reader.string())
          break
        }
        case 2: {
          obj.copies = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
        case 3: {
          if (obj.alarms.length === limits.alarms) {
            throw new RangeError(`Outstanding.alarms has too many elements, the limit is ${limits.alarms}`)
          }

          reader.count()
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

  export function decode (buf: Uint8Array): Outstanding {
    return Outstanding.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Outstanding>): number {
    let bytes = 16
    if (obj.missing != null) for (const value of obj.missing) bytes += 16 + 16 + 3 * value.length
    if (obj.copies != null) bytes += 10
    if (obj.alarms != null) for (const value of obj.alarms) bytes += 16 + 16 + 3 * value.length
    if (obj.isMember != null) bytes += 10
    if (obj.isKnown != null) bytes += 10
    return bytes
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

  export function read (reader: FrameReader, end: number): Compact {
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

  export function decode (buf: Uint8Array): Compact {
    return Compact.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Compact>): number {
    let bytes = 16
    if (obj.start != null) bytes += 10
    return bytes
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

  export function read (reader: FrameReader, end: number): CompactionState {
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
          obj.held = HeldSpace.read(reader, reader.enter())
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<CompactionState>): Uint8Array {
    return encodeFrame(CompactionState, obj).slice()
  }

  export function decode (buf: Uint8Array): CompactionState {
    return CompactionState.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<CompactionState>): number {
    let bytes = 16
    if (obj.running != null) bytes += 10
    if (obj.phase != null) bytes += 16 + 3 * obj.phase.length
    if (obj.done != null) bytes += 10
    if (obj.total != null) bytes += 10
    if (obj.bytesBefore != null) bytes += 10
    if (obj.bytesAfter != null) bytes += 10
    if (obj.error != null) bytes += 16 + 3 * obj.error.length
    if (obj.held != null) bytes += HeldSpace.size(obj.held)
    return bytes
  }
}

export interface HeldSpace {
  bytes: number
  namespaces: string[]
}

export namespace HeldSpace {
  export const limits = { namespaces: 65536 }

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

  export function read (reader: FrameReader, end: number): HeldSpace {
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
          if (obj.namespaces.length === limits.namespaces) {
            throw new RangeError(`HeldSpace.namespaces has too many elements, the limit is ${limits.namespaces}`)
          }

          reader.count()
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

  export function decode (buf: Uint8Array): HeldSpace {
    return HeldSpace.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<HeldSpace>): number {
    let bytes = 16
    if (obj.bytes != null) bytes += 10
    if (obj.namespaces != null) for (const value of obj.namespaces) bytes += 16 + 16 + 3 * value.length
    return bytes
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

  export function read (reader: FrameReader, end: number): Formation {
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

  export function decode (buf: Uint8Array): Formation {
    return Formation.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Formation>): number {
    let bytes = 16
    if (obj.message != null) bytes += 16 + obj.message.byteLength
    return bytes
  }

  export function replaceBytes (obj: Formation, replace: (bytes: Uint8Array) => Uint8Array): Formation {
    if (obj.message != null) obj.message = replace(obj.message)
    return obj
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

  export function read (reader: FrameReader, end: number): Removed {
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

  export function decode (buf: Uint8Array): Removed {
    return Removed.read(new FrameReader(buf), buf.length)
  }

  export function size (obj: Partial<Removed>): number {
    let bytes = 16
    if (obj.configurationIndex != null) bytes += 10
    return bytes
  }
}
