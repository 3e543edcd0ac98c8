import { decodeStored } from './config/config-rows.js'

/** Prefix of all rows that merges could not import. The key goes on with the other group's cluster id, a zero byte, and the former key. */
export const QUARANTINE = '\0merged/'

const CLUSTER_ID_LENGTH = 64
const CONFIG_VALUE = /^\0config\/[^\0]+\0k/
/** The definition of a cron job, or an unfinished item, a dead letter or a setting of a queue. queue-rows.ts lists the letters. */
const WORK = /^\0(?:cron\/job\/|queue\/[^\0]+\/\0[rtwdslbk])/

const isConfigValue = (key: Uint8Array): boolean => key[0] === 0 && CONFIG_VALUE.test(Buffer.from(key).toString('latin1'))

/** Returns whether a row holds a value that a program has set: an ordinary key, or the current version of a key of a configuration. */
export const isProgramKey = (key: Uint8Array): boolean => key[0] !== 0 || isConfigValue(key)

/** Returns whether a row in quarantine is missing from the program's state. The others are records of the past, such as finished items. */
export const isMissed = (key: Uint8Array): boolean => isProgramKey(key) || WORK.test(Buffer.from(key).toString('latin1'))

/** Returns whether two values of a program's key are the same for the program. The author of a version does not count. */
export function isSameValue (key: Uint8Array, a: Uint8Array, b: Uint8Array): boolean {
  const [one, other] = isConfigValue(key) ? [decodeStored(a).value, decodeStored(b).value] : [a, b]
  return one === undefined || other === undefined ? one === other : Buffer.compare(one, other) === 0
}

/** Splits the key of a row in quarantine. */
export function quarantinedKey (key: Uint8Array): { readonly clusterId: string, readonly key: Uint8Array } {
  const end = QUARANTINE.length + CLUSTER_ID_LENGTH
  return { clusterId: Buffer.from(key.subarray(QUARANTINE.length, end)).toString('latin1'), key: key.subarray(end + 1) }
}
