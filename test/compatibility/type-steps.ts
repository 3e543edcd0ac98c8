/** Programs of b6c138e that no longer compile, with the upgrade steps of the changelog. */

interface TypeStep {
  /** Compiles with b6c138e. */
  readonly before: string
  /** The same program after the step. */
  readonly after: string
  /** A program of afcfc12, which a return to the type of b6c138e would break. */
  readonly newer: string
}

export const STEP_IMPORTS = `import type { Comparison, CronAddOptions, JsonComparison, JsonTxn, RaftNode } from 'raftmesh'
import { gateway } from 'raftmesh/gateway'
import type { SpawnedNode } from 'raftmesh/spawn'
`

export const TYPE_STEPS: Readonly<Record<string, TypeStep>> = {
  'kinds of node': {
    before: "(node: RaftNode | SpawnedNode) => 'serveHttp' in node ? node.pid : node.libp2p.status",
    after: "(node: RaftNode | SpawnedNode) => 'pid' in node ? node.pid : node.libp2p.status",
    newer: '(node: RaftNode | SpawnedNode) => node.serveHttp()'
  },
  'a fake RaftNode': {
    before: "(fake: Omit<RaftNode, 'serveHttp'>) => gateway(fake satisfies RaftNode)",
    after: "(fake: Omit<RaftNode, 'serveHttp'>) => gateway(fake)",
    newer: '(node: RaftNode) => node.serveHttp()'
  },
  'JsonTxn.compare': {
    before: '(txn: JsonTxn<{ total: number }>) => txn.compare?.map(({ value }) => value?.total)',
    after: '(compare: JsonComparison<{ total: number }>[]) => [compare.map(({ value }) => value?.total), { compare } satisfies JsonTxn<{ total: number }>]',
    newer: '(fence: Comparison): JsonTxn<{ total: number }> => ({ compare: [fence] })'
  },
  'CronAddOptions.ifExists': {
    before: "(options: CronAddOptions): 'update' | 'keep' | undefined => options.ifExists",
    after: "(): 'update' | 'keep' => ({ ifExists: 'keep' } satisfies CronAddOptions).ifExists",
    newer: "(): CronAddOptions => ({ ifExists: 'replace' })"
  }
}
