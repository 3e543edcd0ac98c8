import { checkInteger } from './arguments.js'
import type { Configuration } from '../raft/types.js'

const MAX_VERSION = 2 ** 32 - 1
/** `encodePolicy` puts the version at the start, so that a write can be checked without decoding the policy. */
const IN_POLICY = /^\{(?:"deleted":true,)?"machineVersion":(\d+)/

/** Returns the version of a program's own state machine that is in force in a configuration. */
export function machineVersionOf ({ policy = '' }: Pick<Configuration, 'policy'>): number {
  return Number(IN_POLICY.exec(policy)?.[1] ?? 0)
}

/** Returns the field that names a version. It is absent for version 0, because nodes before command set 14 do not know it. */
export function machineVersionField (machineVersion = 0): { machineVersion?: number } {
  return machineVersion > 0 ? { machineVersion } : {}
}

/** @throws InvalidArgumentError */
export function checkMachineVersion (version: unknown, what: string): number { return checkInteger(version, 0, MAX_VERSION, what) }

/** Checks the option `needsVersion`. Returns undefined for version 0, which every group has. */
export function neededVersion (options: { readonly needsVersion?: number | undefined } | undefined): number | undefined {
  const version = options?.needsVersion
  return version === undefined || version === 0 ? undefined : checkMachineVersion(version, 'needsVersion')
}
