// @ts-nocheck
import { decodeMessage, encodeMessage, enumeration, MaxLengthError, message } from 'protons-runtime'
import type { Codec } from 'protons-runtime'
import type { Uint8ArrayList } from 'uint8arraylist'

const noBytes = new Uint8Array(0)

export interface FormationView {
  version: number
  incarnation: string
  policy: string
  contacts: Contact[]
  floor: number
  promise?: Proposal
  clusterId: Uint8Array
  readyMs?: number
  vote?: Vote
  commandSet?: number
  knowsGroup?: boolean
  hasBacklog?: boolean
  machineVersion?: number
  isBuiltIn?: boolean
  groupWaits?: boolean
}

export namespace FormationView {
  export const limits = { contacts: 256 }

  let _codec: Codec<FormationView>

  export const codec = (): Codec<FormationView> => {
    if (_codec == null) {
      _codec = message<FormationView>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.version != null && obj.version !== 0)) {
          w.uint32(8)
          w.uint32(obj.version)
        }

        if ((obj.incarnation != null && obj.incarnation !== '')) {
          w.uint32(18)
          w.string(obj.incarnation)
        }

        if ((obj.policy != null && obj.policy !== '')) {
          w.uint32(26)
          w.string(obj.policy)
        }

        if (obj.contacts != null && obj.contacts.length > 0) {
          for (const value of obj.contacts) {
            w.uint32(34)
            Contact.codec().encode(value, w)
          }
        }

        if ((obj.floor != null && obj.floor !== 0)) {
          w.uint32(56)
          w.uint32(obj.floor)
        }

        if (obj.promise != null) {
          w.uint32(66)
          Proposal.codec().encode(obj.promise, w)
        }

        if ((obj.clusterId != null && obj.clusterId.byteLength > 0)) {
          w.uint32(74)
          w.bytes(obj.clusterId)
        }

        if (obj.readyMs != null) {
          w.uint32(80)
          w.uint32(obj.readyMs)
        }

        if (obj.vote != null) {
          w.uint32(88)
          Vote.codec().encode(obj.vote, w)
        }

        if (obj.commandSet != null) {
          w.uint32(96)
          w.uint32(obj.commandSet)
        }

        if (obj.knowsGroup != null) {
          w.uint32(104)
          w.bool(obj.knowsGroup)
        }

        if (obj.hasBacklog != null) {
          w.uint32(112)
          w.bool(obj.hasBacklog)
        }

        if (obj.machineVersion != null) {
          w.uint32(120)
          w.uint32(obj.machineVersion)
        }

        if (obj.isBuiltIn != null) {
          w.uint32(128)
          w.bool(obj.isBuiltIn)
        }

        if (obj.groupWaits != null) {
          w.uint32(136)
          w.bool(obj.groupWaits)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          version: 0,
          incarnation: '',
          policy: '',
          contacts: [],
          floor: 0,
          clusterId: noBytes
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.version = reader.uint32()
              break
            }
            case 2: {
              obj.incarnation = reader.string()
              break
            }
            case 3: {
              obj.policy = reader.string()
              break
            }
            case 4: {
              if (obj.contacts.length === limits.contacts) {
                throw new MaxLengthError(`FormationView.contacts has too many elements, the limit is ${limits.contacts}`)
              }

              obj.contacts.push(Contact.codec().decode(reader, reader.uint32()))
              break
            }
            case 7: {
              obj.floor = reader.uint32()
              break
            }
            case 8: {
              obj.promise = Proposal.codec().decode(reader, reader.uint32())
              break
            }
            case 9: {
              obj.clusterId = reader.bytes()
              break
            }
            case 10: {
              obj.readyMs = reader.uint32()
              break
            }
            case 11: {
              obj.vote = Vote.codec().decode(reader)
              break
            }
            case 12: {
              obj.commandSet = reader.uint32()
              break
            }
            case 13: {
              obj.knowsGroup = reader.bool()
              break
            }
            case 14: {
              obj.hasBacklog = reader.bool()
              break
            }
            case 15: {
              obj.machineVersion = reader.uint32()
              break
            }
            case 16: {
              obj.isBuiltIn = reader.bool()
              break
            }
            case 17: {
              obj.groupWaits = reader.bool()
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

  export function encode (obj: Partial<FormationView>): Uint8Array {
    return encodeMessage(obj, FormationView.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList): FormationView {
    return decodeMessage(buf, FormationView.codec())
  }
}

export enum Vote {
  FOUND = 'FOUND',
  ABANDON = 'ABANDON'
}

enum __VoteValues {
  FOUND = 0,
  ABANDON = 1
}

export namespace Vote {
  let _codec
  export const codec = (): Codec<Vote> => {
    return _codec ??= enumeration<Vote>(__VoteValues)
  }
}

export interface Contact {
  peer: string
  incarnation: string
  ageMs: number
}

export namespace Contact {
  let _codec: Codec<Contact>

  export const codec = (): Codec<Contact> => {
    if (_codec == null) {
      _codec = message<Contact>((obj, w, opts = {}) => {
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

        if ((obj.ageMs != null && obj.ageMs !== 0)) {
          w.uint32(24)
          w.uint32(obj.ageMs)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          peer: '',
          incarnation: '',
          ageMs: 0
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
              obj.ageMs = reader.uint32()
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

  export function encode (obj: Partial<Contact>): Uint8Array {
    return encodeMessage(obj, Contact.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList): Contact {
    return decodeMessage(buf, Contact.codec())
  }
}

export interface Proposal {
  attempt: number
  policy: string
  founders: string[]
  commandSet?: number
  machineVersion?: number
  isBuiltIn?: boolean
}

export namespace Proposal {
  export const limits = { founders: 64 }

  let _codec: Codec<Proposal>

  export const codec = (): Codec<Proposal> => {
    if (_codec == null) {
      _codec = message<Proposal>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.attempt != null && obj.attempt !== 0)) {
          w.uint32(8)
          w.uint32(obj.attempt)
        }

        if ((obj.policy != null && obj.policy !== '')) {
          w.uint32(18)
          w.string(obj.policy)
        }

        if (obj.founders != null && obj.founders.length > 0) {
          for (const value of obj.founders) {
            w.uint32(26)
            w.string(value)
          }
        }

        if (obj.commandSet != null) {
          w.uint32(32)
          w.uint32(obj.commandSet)
        }

        if (obj.machineVersion != null) {
          w.uint32(40)
          w.uint32(obj.machineVersion)
        }

        if (obj.isBuiltIn != null) {
          w.uint32(48)
          w.bool(obj.isBuiltIn)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          attempt: 0,
          policy: '',
          founders: []
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.attempt = reader.uint32()
              break
            }
            case 2: {
              obj.policy = reader.string()
              break
            }
            case 3: {
              if (obj.founders.length === limits.founders) {
                throw new MaxLengthError(`Proposal.founders has too many elements, the limit is ${limits.founders}`)
              }

              obj.founders.push(reader.string())
              break
            }
            case 4: {
              obj.commandSet = reader.uint32()
              break
            }
            case 5: {
              obj.machineVersion = reader.uint32()
              break
            }
            case 6: {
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

  export function encode (obj: Partial<Proposal>): Uint8Array {
    return encodeMessage(obj, Proposal.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList): Proposal {
    return decodeMessage(buf, Proposal.codec())
  }
}

export interface FormationRecord {
  version: number
  incarnation: string
  floor: number
  promise?: Proposal
  vote?: Vote
}

export namespace FormationRecord {
  let _codec: Codec<FormationRecord>

  export const codec = (): Codec<FormationRecord> => {
    if (_codec == null) {
      _codec = message<FormationRecord>((obj, w, opts = {}) => {
        if (opts.lengthDelimited !== false) {
          w.fork()
        }

        if ((obj.version != null && obj.version !== 0)) {
          w.uint32(8)
          w.uint32(obj.version)
        }

        if ((obj.incarnation != null && obj.incarnation !== '')) {
          w.uint32(18)
          w.string(obj.incarnation)
        }

        if ((obj.floor != null && obj.floor !== 0)) {
          w.uint32(24)
          w.uint32(obj.floor)
        }

        if (obj.promise != null) {
          w.uint32(34)
          Proposal.codec().encode(obj.promise, w)
        }

        if (obj.vote != null) {
          w.uint32(88)
          Vote.codec().encode(obj.vote, w)
        }

        if (opts.lengthDelimited !== false) {
          w.ldelim()
        }
      }, (reader, length, opts = {}) => {
        const obj: any = {
          version: 0,
          incarnation: '',
          floor: 0
        }

        const end = length == null ? reader.len : reader.pos + length

        while (reader.pos < end) {
          const tag = reader.uint32()

          switch (tag >>> 3) {
            case 1: {
              obj.version = reader.uint32()
              break
            }
            case 2: {
              obj.incarnation = reader.string()
              break
            }
            case 3: {
              obj.floor = reader.uint32()
              break
            }
            case 4: {
              obj.promise = Proposal.codec().decode(reader, reader.uint32())
              break
            }
            case 11: {
              obj.vote = Vote.codec().decode(reader)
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

  export function encode (obj: Partial<FormationRecord>): Uint8Array {
    return encodeMessage(obj, FormationRecord.codec())
  }

  export function decode (buf: Uint8Array | Uint8ArrayList): FormationRecord {
    return decodeMessage(buf, FormationRecord.codec())
  }
}
