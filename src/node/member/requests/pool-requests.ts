import { UnavailableError, UnknownNamespaceError } from '../../../errors.js'
import { checkPeer } from '../../../api/options.js'
import type { NodePools } from '../../context/node-pools.js'
import type { DrainProgress } from '../../../pool/drain-progress.js'
import type { Outstanding, PoolQuestion } from '../../../wire/index.js'

/**
 * Answers one question of the command line about a pool. The node does the work, because only it has the pool's keys and rights.
 *
 * @param checkRights - throws unless the caller is the node's operator
 */
export async function answerForPool (pools: NodePools | undefined, question: PoolQuestion, checkRights: () => void): Promise<Outstanding> {
  const { pool: name, probe, leave, drain } = question
  const pool = pools?.find(name)
  if (pool === undefined && pools?.opening().includes(name) !== true) {
    throw new UnknownNamespaceError(`This node is in no pool ${name.slice(0, 255)}: ask another`)
  }
  const nothing = { missing: [], copies: 0, alarms: [], isMember: false, isKnown: false }
  if (probe === true) return nothing
  checkRights()
  if (pool === undefined) throw new UnavailableError('this node has not opened the pool yet')
  const look = async (): Promise<Partial<DrainProgress>> => {
    if (leave !== undefined) return await pool.departures.step(checkPeer(leave, 'the node that leaves').toString(), {})
    return drain === undefined ? { missing: await pool.whyNotReady({}) } : await pool.departures.progress(drain, {})
  }
  const { missing, ...progress } = await look()
  return { ...nothing, ...progress, missing: missing === undefined ? [] : [missing] }
}
