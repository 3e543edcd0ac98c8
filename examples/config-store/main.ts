/** Starts three nodes of the store, and a service that it configures: `npm run example -- config-store` */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { dirname, join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { runThreeNodes, showRequest } from '../shared/three-nodes.js'
import type { Readable } from 'node:stream'

const beside = (file: string): string => fileURLToPath(new URL(file, import.meta.url))

await runThreeNodes({
  program: new URL('./server.js', import.meta.url),
  settings: ({ number, http, raft, dataDir }, [first]) => ({
    RAFT_NODE_ID: `node${number}`,
    RAFT_BIND_ADDR: raft,
    ...(number === 1 ? { RAFT_BOOTSTRAP: 'true' } : { RAFT_JOIN_ADDRESSES: first.raft }),
    RAFT_DATA_DIR: dataDir,
    HTTP_ADDR: http
  }),
  show: async (nodes, signal) => {
    const [first, second] = nodes
    const theme = { key: 'web-shop:theme', schemaId: 'theme-v1', updatedByUserId: 'ann' }
    await showRequest('POST', `${first.url}/configs`, { type: 'CREATE_CONFIG', ...theme, content: { color: 'red' } })

    console.log('\nA service starts with this configuration:')
    const service = [beside('sample-service.js'), join(dirname(first.dataDir), 'web-shop.json')]
    const reloader = spawn(process.execPath, [
      beside('reload.js'), 'web-shop', service[1], '--', process.execPath, ...service
    ], { env: { ...process.env, RAFT_JOIN_ADDRESSES: nodes.map(({ raft }) => raft).join() }, stdio: ['ignore', 'pipe', 'inherit', 'ipc'] })
    signal.addEventListener('abort', () => { reloader.kill() })
    const lines = createInterface({ input: reloader.stdout as Readable }).on('line', line => { console.log(line) })
    await once(lines, 'line', { signal })

    const reloaded = once(lines, 'line', { signal })
    await showRequest('POST', `${second.url}/configs`, { type: 'UPDATE_CONFIG', ...theme, content: { color: 'green' }, expectedVersion: 1 })
    await reloaded
    await showRequest('POST', `${second.url}/configs`, { type: 'UPDATE_CONFIG', ...theme, content: { color: 'blue' }, expectedVersion: 1 })
    console.log('\nThe last change was refused, because it would overwrite a version that its author had not seen.')
  }
})
