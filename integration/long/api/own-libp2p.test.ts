import { mkdir, readFile, symlink, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { start } from '../../api/readme-programs.js'
import { directory, root, useLinkedProject } from '../../api/linked-project.js'

useLinkedProject()

describe('the program with a libp2p node of its own', () => {
  it('goes on with its identity and its data after a restart', async () => {
    const page = await readFile(join(root, 'docs/guide/libp2p.md'), 'utf8')
    const snippet = /^```ts\n([^]*?)^```$/m.exec(page)?.[1] ?? ''
    for (const [, name = ''] of snippet.matchAll(/ from '(.*)'$/mg)) {
      if (name === 'raftmesh') continue
      await mkdir(dirname(join(directory, 'node_modules', name)), { recursive: true })
      await symlink(join(root, 'node_modules', name), join(directory, 'node_modules', name))
    }
    const program = snippet
      .replace(/^const bootstrap = .*$/m, 'const bootstrap = []')
      .replace('/ip4/0.0.0.0/tcp/4001', '/ip4/127.0.0.1/tcp/0')
      .replace('process.env.KEY', JSON.stringify(Buffer.alloc(32, 'key').toString('base64')))
      .replace('// At the end', `
        const before = await cluster.getText('peer')
        await cluster.set('peer', node.peerId.toString())
        console.log('before:', before, 'now:', node.peerId.toString())
        // At the end`)
    await writeFile(join(directory, 'own.mjs'), program)

    const first = start(directory, 'node own.mjs')
    const [, peer = ''] = await first.until(/before: undefined now: (\S+)/)
    expect(await first.exit).toEqual([0, null])
    const second = start(directory, 'node own.mjs')
    await second.until(new RegExp(`before: ${peer} now: ${peer}`))
    expect(await second.exit).toEqual([0, null])
  })
})
