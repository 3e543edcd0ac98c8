import { afterAll, beforeAll } from 'vitest'
import { serveHttp } from '../../src/addons/gateway/index.js'
import { HttpCaller } from './http-caller.js'
import { LocalNodes } from './local-nodes.js'
import type { Cluster, JoinOptions, RaftNode } from '../../src/index.js'
import type { HttpServer } from '../../src/addons/gateway/index.js'

export const SECRET = 'the secret of the gateway in this test'

let nodes: LocalNodes
export let node: RaftNode
export let cluster: Cluster
export let server: HttpServer
export const http = new HttpCaller(() => [server.url], SECRET)

/** Starts a group of one node, with a gateway, for all tests of a file. */
export function useOneGateway (namespace: string, options: JoinOptions = {}): void {
  beforeAll(async () => {
    nodes = await LocalNodes.start([])
    node = await nodes.add('a')
    cluster = await node.join(namespace, { ...options, bootstrap: { mode: 'force' } })
    await cluster.waitForLeader()
    server = await serveHttp(node, { secret: SECRET })
  })
  afterAll(async () => {
    await server.close()
    await nodes[Symbol.asyncDispose]()
  })
}
