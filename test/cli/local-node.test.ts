import { once } from 'node:events'
import { mkdir, mkdtemp, rm } from 'node:fs/promises'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { LocalNode } from '../../src/cli/local-node.js'
import { controlPath } from '../../src/node/control/control-address.js'
import { isTransient } from '../../src/base/failures.js'
import { storeDirectory } from '../../src/storage/directory/store-directory.js'
import type { Socket } from 'node:net'

const PEER = '12D3KooWPT98FXMfDQYavZm66EeVjTqP9Nnehn1gyaydqV8L8BQw'

it('fails a request with an error that allows another try, while the restarted node has not greeted yet', async () => {
  const dataDir = await mkdtemp(join(tmpdir(), 'raftmesh-'))
  await mkdir(storeDirectory(dataDir), { recursive: true })
  await using control = await controlPath(storeDirectory(dataDir))
  const sockets: Socket[] = []
  const server = createServer(socket => {
    if (sockets.push(socket.resume()) === 1) socket.write(`${JSON.stringify({ control: 1, peer: PEER, namespaces: [] })}\n`)
  })
  onTestFinished(async () => {
    server.close()
    await rm(dataDir, { recursive: true })
  })
  await once(server.listen(control.path), 'listening')
  await using node = await LocalNode.connect(dataDir)
  const failure = async (timeoutMs: number): Promise<unknown> => await node.request(node.peerId, { namespace: '', forwarded: false, timeoutMs }, { timeoutMs }).catch((error: unknown) => error)
  const lost = failure(60_000)
  sockets[0].destroy()
  await lost

  const [first, second] = [failure(50), failure(300)]
  for (const error of [await first, await second]) {
    expect(error).toMatchObject({ message: expect.stringContaining('did not respond in time') as string })
    expect(isTransient(error)).toBe(true)
  }
  expect(sockets).toHaveLength(2)
})
