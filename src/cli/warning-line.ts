import { toJson } from './output.js'

/** Returns a warning about the input of a command, as a line for standard error. */
export function warningLine (message: string, json: boolean): string {
  return json ? toJson({ level: 'warn', message }) : `raftmesh: warning: ${message}`
}
