/** Starts three nodes on this machine: `npm run example -- control-plane` */
import { runThreeNodes, showRequest } from '../shared/three-nodes.js'

await runThreeNodes({
  program: new URL('./server.js', import.meta.url),
  settings: ({ number, http, raft, dataDir }, all) => ({
    NODE_ID: `node-${number}`,
    RAFT_ADDR: raft,
    RAFT_DIR: dataDir,
    PEERS: all.map(node => `node-${node.number}=${node.raft}`).join(),
    HTTP_ADDR: http
  }),
  show: async ([first, second, third]) => {
    await showRequest('POST', `${first.url}/apply`, { type: 'tenant.put', payload: { slug: 'acme', name: 'Acme Inc.' } })
    await showRequest('GET', `${second.url}/tenants`)
    await showRequest('GET', `${third.url}/stats`)
  }
})
