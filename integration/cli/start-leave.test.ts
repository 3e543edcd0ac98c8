import { join } from 'node:path'
import { expect, it } from 'vitest'
import { CliNode } from '../support/cli-process.js'
import { LocalNodes } from '../support/local-nodes.js'

it('`raftmesh start --leave` says once that the disk must stay, if it cannot leave', async () => {
  await using nodes = await LocalNodes.start([])
  const node = new CliNode(join(nodes.directory, 'a'), ['--namespace', '/raft/demo', '--bootstrap-mode', 'force', '--preset', 'local', '--leave'])
  try {
    await node.until(({ event }) => event === 'leader')
    node.signal('SIGTERM')
    expect(await node.exit).toBe(1)
    expect(node.errors.match(/keep its disk/g)).toHaveLength(1)
  } finally {
    await node.kill()
  }
})
