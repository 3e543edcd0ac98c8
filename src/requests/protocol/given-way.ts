import { UnavailableError } from '../../errors.js'

/** Says that a group waits for another one of its name, and what to do. */
export function waitText (namespace: string, waitsFor: string): string {
  return `${namespace} waits, because cluster ${waitsFor} has the same name and other data. This group serves only stale reads ` +
    'and backups until the two are one, or the other one has been gone for a minute: see docs/operating/two-groups.md'
}

/** Returns the error for a request to a group that waits for another one, or else to one that has retired into another one. */
export function givenWayError (namespace: string, waitsFor: string | undefined): UnavailableError {
  return new UnavailableError(waitsFor === undefined
    ? `${namespace} is being taken over by another group of its name: try again in a moment. If this lasts, see "raftmesh status"`
    : waitText(namespace, waitsFor))
}
