/** Starts three workers on this machine: `npm run example -- game-events` */
import { generateEncryptionKey } from 'raftmesh'
import { runThreeNodes, showRequest } from '../shared/three-nodes.js'

const key = generateEncryptionKey()

await runThreeNodes({
  program: new URL('./server.js', import.meta.url),
  settings: ({ number, http, raft, dataDir }, [first]) => ({
    HTTP_ADDR: http,
    RAFT_ADDR: raft,
    WORKER_ID: String(number),
    DATA_DIR: dataDir,
    CLUSTER_KEY: key,
    MASTER_URL: number === 1 ? '' : `tcp://${first.raft}`
  }),
  show: async ([first, second, third]) => {
    const timestamp = Math.floor(Date.now() / 1_000)
    const event = { Critical: { PlayerJoin: { player_id: 12345, name: 'Alice', timestamp } } }
    await showRequest('POST', `${first.url}/events`, { event })
    await showRequest('GET', `${second.url}/events`)
    await showRequest('GET', `${third.url}/status`)
    console.log('\nKill a worker (kill -9 PID) and continue with the others. examples/game-events/README.md has more requests.')
  }
})
