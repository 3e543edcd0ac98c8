import { randomBytes } from 'node:crypto'
import { ConflictError } from 'raftmesh'
import { serveUntilStopped } from '../shared/http-server.js'
import { perform } from './actions.js'
import { scoresApi } from './api.js'
import { DocumentFiles } from './files.js'
import { Browsers } from './live.js'
import type { Options } from './options.js'

/** Serves the documents without Raft, until the process is stopped. The files are the only copy. */
export async function runStandalone ({ addr, data }: Options): Promise<void> {
  const files = new DocumentFiles(data)
  const documents = await files.read()
  await files.markUnreplicated()
  const browsers = new Browsers()
  const app = scoresApi({
    tokenKey: randomBytes(32).toString('hex'),
    latest: async () => {
      await files.saved()
      return documents
    },
    act: async (user, action) => {
      const change = perform(action, documents, user, Date.now())
      if (typeof change === 'string') throw new ConflictError(change)
      files.save(change)
      Object.assign(documents[change.collection], { [change.document.id]: change.document })
      await files.saved()
      browsers.send(change)
    }
  })
  app.get('/api/live', browsers.route(() => ({ games: Object.values(documents.games) })))
  app.all('/api/cluster/*', c => c.json({ error: 'This server runs standalone. Start it with --raft to make it a node of a cluster' }, 501))
  console.log(`Running standalone, with the documents in ${data}. --raft makes this server a node of a cluster`)
  await serveUntilStopped({ app, addresses: [addr], webSockets: browsers.server })
}
