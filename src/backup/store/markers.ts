/**
 * The small files beside a group's backups. Each is written once, and its name says everything, so one listing gives all standings. See
 * docs/internals/backups.md.
 */

/** The group was restored or recovered, and has made its claims. */
export const ORIGIN = 'origin'

/** A file that is to be written into the folder of a group. `details` are for people. */
export interface Marker { readonly clusterId: string, readonly name: string, readonly details?: object }

/** A statement that a restore should pass over a group. */
export interface Claim {
  readonly name: string
  /** `dismissed`: an operator has chosen another group. */
  readonly kind: 'deleted' | 'replaced' | 'dismissed'
  /** For `replaced`: cluster id of the group that has replaced it. */
  readonly by?: string | undefined
  /** For `replaced`: the last log index of the group that the restored group knew. Infinity if a pool has ended the group. */
  readonly index?: number | undefined
}

const NUMBERED = /^(deleted|dismissed)(?:-\d{1,9})?$/
const REPLACED = /^(replaced-by-([0-9a-f]{1,128}))(?:-i(\d{1,16}))?$/

export const replacedBy = (clusterId: string, index = Infinity): string => {
  return `replaced-by-${clusterId}${index === Infinity ? '' : `-i${index}`}`
}

/** Returns the name of the sign that a group has worked after a claim. */
export const signOf = ({ name }: Claim): string => `${name}.alive`
/** Returns the name of the marker that ends a claim. */
export const overrulingOf = ({ name }: Claim): string => `${name}.overruled`
/** Returns the path of the marker of a backup that was made by hand. */
export const manualMarkerOf = (path: string): string => `${path}.manual`

/** Returns a name for a claim that no marker has or refers to. */
export function unusedName (kind: 'deleted' | 'dismissed', markers: ReadonlySet<string>): string {
  const used = new Set([...markers].map(marker => marker.split('.')[0]))
  for (let number = 1; ; number++) {
    const name = number === 1 ? kind : `${kind}-${number}`
    if (!used.has(name)) return name
  }
}

/** Returns the claims among a group's markers. Targets that were copied into one may have a claim twice, and the higher index counts. */
export function claimsIn (markers: ReadonlySet<string>): Claim[] {
  const claims = new Map<string, Claim>()
  for (const marker of markers) {
    const kind = NUMBERED.exec(marker)?.[1] as Claim['kind'] | undefined
    if (kind !== undefined) claims.set(marker, { name: marker, kind })
    const [, name, by, index = Infinity] = REPLACED.exec(marker) ?? []
    if (name !== undefined) claims.set(name, { name, kind: 'replaced', by, index: Math.max(Number(index), claims.get(name)?.index ?? 0) })
  }
  return [...claims.values()]
}
