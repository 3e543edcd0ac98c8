/** The checks that a release may leave out, because no tool that one could install makes them run. docs/internals/testing.md lists them too. */
export const MACHINE_SKIPS: ReadonlyArray<{ readonly cause: string, readonly checks: RegExp }> = [
  {
    cause: 'a kernel without netem',
    checks: /^no slow and no reordered links: tc has no netem|^network namespaces (> )?can delay both directions$/
  },
  { cause: 'a Node with a shared library', checks: /^a single executable with raftmesh beside it (> )?of node / }
]

/** Returns why a machine may skip this check. Undefined if a release needs the check. */
export const excuseOf = (check: string): string | undefined => MACHINE_SKIPS.find(({ checks }) => checks.test(check))?.cause
