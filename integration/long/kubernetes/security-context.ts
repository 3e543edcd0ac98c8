/** The effects of security contexts that a user namespace with one user can have. */
import { chmodSync, lstatSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import type { Container, PodSecurityContext } from './objects.js'

const DIRECTORY_BITS = 0o2770
const FILE_BITS = 0o660

/** Returns the prefix that runs a command with the privileges of a container. Without capabilities, file modes bind root too. */
export function confinementOf ({ securityContext }: Container): string[] {
  return [
    'setpriv',
    ...securityContext?.allowPrivilegeEscalation === false ? ['--no-new-privs'] : [],
    ...securityContext?.capabilities?.drop?.includes('ALL') === true ? ['--bounding-set=-all', '--inh-caps=-all'] : [],
    '--'
  ]
}

/** Opens all files of a volume to their group, as a kubelet does when it mounts the volume. */
export function applyFsGroup (volume: string, { fsGroup, fsGroupChangePolicy }: PodSecurityContext): void {
  const rootMatches = (lstatSync(volume).mode & DIRECTORY_BITS) === DIRECTORY_BITS
  if (fsGroup === undefined || (fsGroupChangePolicy === 'OnRootMismatch' && rootMatches)) return
  for (const name of ['.', ...readdirSync(volume, { recursive: true, encoding: 'utf8' })]) {
    const stats = lstatSync(join(volume, name))
    if (!stats.isSymbolicLink()) chmodSync(join(volume, name), stats.mode | (stats.isDirectory() ? DIRECTORY_BITS : FILE_BITS))
  }
}
