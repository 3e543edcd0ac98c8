import { InvalidArgumentError } from '../errors.js'
import { emptyRecord } from '../formation/index.js'
import type { GroupRecord } from '../formation/index.js'

/** Maximum length of each list. It is more than a group ever has members. */
const MAX_ENTRIES = 1_024
const MAX_NAME = 256

/** Encodes the record as a part of the policy's text. An empty record adds nothing. */
export function encodeRecord ({ removed, learners, appointed = [], absent }: GroupRecord = emptyRecord): { members?: object } {
  const members = {
    ...(removed.length === 0 ? {} : { removed }),
    ...(learners.length === 0 ? {} : { learners }),
    ...(appointed.length === 0 ? {} : { appointed }),
    ...(Object.keys(absent).length === 0 ? {} : { absent })
  }
  return Object.keys(members).length === 0 ? {} : { members }
}

/** @throws InvalidArgumentError if `value` is not the result of {@link encodeRecord} in this version */
export function decodeRecord (value: unknown): { record?: GroupRecord } {
  if (value === undefined) return {}
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    throw new InvalidArgumentError('The record of members in the policy is not an object')
  }
  const { removed = [], learners = [], appointed = [], absent = {}, ...rest } = value as Record<string, unknown>
  const unknown = Object.keys(rest)
  if (unknown.length > 0) {
    throw new InvalidArgumentError('The record of members has fields that this version does not know ' +
      `(${unknown.join(', ').slice(0, 100)}): upgrade this node`)
  }
  if (!areNames(removed) || !areNames(learners) || !areNames(appointed)) {
    throw new InvalidArgumentError('The record of members must hold lists of names')
  }
  const hasTimes = typeof absent === 'object' && absent !== null && Object.values(absent).every(Number.isSafeInteger)
  if (!hasTimes || !areNames(Object.keys(absent))) {
    throw new InvalidArgumentError('The record of members must have a time for each absent member')
  }
  return { record: { removed, learners, ...(appointed.length === 0 ? {} : { appointed }), absent: absent as Record<string, number> } }
}

function areNames (value: unknown): value is string[] {
  const isName = (name: unknown): boolean => {
    return typeof name === 'string' && name.length > 0 && name.length <= MAX_NAME && !name.startsWith('__')
  }
  return Array.isArray(value) && value.length <= MAX_ENTRIES && value.every(isName)
}
