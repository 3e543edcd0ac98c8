import type { JoinOptions, Raft, RaftNode } from '../../src/index.js'

type Joiner = Pick<Raft, 'join'> & Partial<Pick<RaftNode, 'pool'>>

const needsAdmission = (options: Pick<JoinOptions, 'encryptionKey'> | undefined): boolean => options?.encryptionKey === undefined

/** Makes `admission: 'open'` the default of a node in a test's own network, for its namespaces and pools without a key. */
export function inClosedNetwork<T extends Joiner> (node: T): T {
  const [join, pool] = [node.join.bind(node), node.pool?.bind(node)]
  const opened: Joiner = node
  opened.join = async (namespace, options) => {
    return await join(namespace, needsAdmission(options) ? { ...options, admission: options?.admission ?? 'open' } : options)
  }
  if (pool === undefined) return node
  opened.pool = async (name, options) => {
    const directory = { ...options?.directory, admission: options?.directory?.admission ?? 'open' }
    return await pool(name, needsAdmission(options) ? { ...options, directory } : options)
  }
  return node
}
