/** Starts three replicas on this machine: `npm run example -- express` */
import { generateEncryptionKey } from 'raftmesh'
import { runThreeNodes, showRequest } from '../shared/three-nodes.js'

const secrets = { KEY: generateEncryptionKey(), SESSION_SECRET: generateEncryptionKey() }

await runThreeNodes({
  program: new URL('./server.js', import.meta.url),
  settings: ({ url, raft, dataDir }, all) => ({
    ...secrets, PORT: new URL(url).port, HOST: '127.0.0.1', LISTEN: raft, PEERS: all.map(({ raft }) => raft).join(), DATA_DIR: dataDir, FOUND: '3'
  }),
  show: async ([first, second, third]) => {
    const login = await fetch(`${first.url}/login`, { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: '{"user":"ada"}' })
    const cookie = login.headers.getSetCookie()[0].split(';')[0]
    console.log(`\nLogged in at ${first.url}`)
    await showRequest('GET', `${second.url}/me`, undefined, { cookie })
    await showRequest('POST', `${third.url}/logout`, undefined, { cookie })
    await showRequest('GET', `${first.url}/me`, undefined, { cookie })
    console.log('\nKill a replica (kill -9 PID) and continue with the others. examples/express/README.md has more requests.')
  }
})
