/** Starts three nodes on this machine: `npm run example -- scores` */
import { get, post } from '../shared/request.js'
import { runThreeNodes, showRequest } from '../shared/three-nodes.js'
import { DocumentFiles } from './files.js'
import type { NodePlan } from '../shared/three-nodes.js'

const secret = 'supersecret'

/** Adds a node to the cluster of the first one, as the page /api/cluster does. */
async function join (first: NodePlan, { url }: NodePlan): Promise<void> {
  const { pubKey } = await get<{ pubKey: string }>(`${url}/api/cluster/node`)
  const response = await post(`${first.url}/api/cluster/join`, { httpAddr: url.replace('http:', 'https:'), pubKey }, { 'X-Raft-Secret': secret })
  if (!response.ok) throw new Error(`${url} could not join: ${await response.text()}`)
}

await runThreeNodes({
  program: new URL('./server.js', import.meta.url),
  args: ({ number, http, raft, dataDir, url }) => [
    '--raft', '--raft-secret', secret, ...(number === 1 ? ['--raft-bootstrap'] : []),
    '--addr', http, '--cluster-advertise', url, '--raft-bind', raft, '--raft-advertise', raft,
    '--data', dataDir, '--raft-vol', `${dataDir}/raft`
  ],
  prepare: async ([first]) => {
    // A game from the time before there was a cluster.
    const files = new DocumentFiles(first.dataDir)
    const score = { home: 3, away: 1 }
    files.save({ collection: 'games', document: { id: 'semi-final', home: 'Lions', away: 'Wolves', score, finished: true, plays: [] } })
    await files.saved()
  },
  form: async ([first, second, third]) => {
    await join(first, second)
    await join(first, third)
  },
  show: async ([first, second, third]) => {
    const { token } = await (await post(`${first.url}/api/login`, { user: 'Ann' })).json() as { token: string }
    const caller = { Authorization: `Bearer ${token}` }
    await showRequest('POST', `${first.url}/api/action`, { type: 'createGame', game: 'final', home: 'Lions', away: 'Bears' }, caller)
    await showRequest('POST', `${second.url}/api/action`, { type: 'score', game: 'final', team: 'home', points: 2 }, caller)
    console.log(`\nOpen ${first.url}/#final and ${second.url}/#final side by side, and keep the score on both.`)
    console.log(`Then kill the third node: the last line that starts with "node 3" has its pid. ${third.url}/api/cluster shows the cluster;`)
    console.log(`the secret is ${secret}.`)
  }
})
