import { execFileSync } from 'node:child_process'
import { chmod, link, mkdir, stat, symlink, writeFile } from 'node:fs/promises'
import { beforeEach, describe, expect, it } from 'vitest'
import { DirectoryTarget } from '../../../src/backup/store/directory-target.js'
import { readPeerId } from '../../../src/recovery/offline/node-identity.js'
import { keepOwnerOfDatabase } from '../../../src/storage/directory/folder-owner.js'
import { copyDataDirectory } from '../../../src/storage/index.js'
import { APP, useFixtures } from '../../../test/recovery/offline/format-1.js'
import { CliNode, runCli } from '../../support/cli-process.js'

const SERVICE = 12_345

describe.skipIf(process.getuid?.() !== 0)('root in the folder of a service', () => {
  const { path, copy } = useFixtures()
  const giveAll = (): void => { execFileSync('chown', ['-R', `${SERVICE}:${SERVICE}`, path('.')]) }
  /** A node replaces the socket of an earlier one, whoever owns it. */
  const filesOfRoot = (): string => execFileSync('find', [path('.'), '-user', '0', '!', '-type', 's'], { encoding: 'utf8' })
  beforeEach(giveAll)

  async function run (user: number, ...args: string[]): Promise<string> {
    const { code, out, err } = await runCli(args, { user })
    expect(code, err).toBe(0)
    expect(filesOfRoot(), args[0]).toBe('')
    return out
  }

  /** Kills the node at the end. */
  async function withNode (user: number, dataDir: string, use: () => Promise<unknown>): Promise<void> {
    const flags = ['--namespace', APP, '--listen', '/ip4/127.0.0.1/tcp/0', '--mdns=off', '--bootstrap-mode', 'force']
    const node = new CliNode(dataDir, flags, { user })
    try {
      await node.addresses()
      await run(user, 'ready', APP, '--data', dataDir)
      await use()
    } finally {
      await node.kill()
    }
  }

  it('leaves it usable after id, a killed start, backup, inspect and restore', async () => {
    const [data, place, restored] = [path('new/data'), path('backups'), path('restored')]
    await run(0, 'id', '--data', data)
    await withNode(0, data, async () => await run(0, 'set', APP, 'colour', 'green', '--data', data))
    await withNode(SERVICE, data, async () => {
      for (const user of [0, SERVICE]) await run(user, 'backup', APP, '--to', place, '--data', data)
    })
    await run(0, 'inspect', '--data', data)
    await run(0, 'restore', '--from', place, '--namespace', APP, '--data', restored)
    await withNode(SERVICE, restored, async () => { expect(await run(SERVICE, 'get', APP, 'colour', '--data', restored)).toBe('green') })
  })

  it('keeps the owner in a refused command, a migration, and the copy before a recovery', async () => {
    const data = await copy('single')
    giveAll()
    await expect(readPeerId(data)).rejects.toThrow('format 1')
    expect(filesOfRoot()).toBe('')
    await run(0, 'migrate', '--data', data, '--keep', APP)
    await copyDataDirectory(data, path('copy'))
    expect(filesOfRoot()).toBe('')
  })

  it('gives a backup away before its first byte', async () => {
    const seen: string[] = []
    const pieces = function * (): Generator<Uint8Array> { yield Uint8Array.of(seen.push(filesOfRoot())) }
    await new DirectoryTarget(path('backups')).write('a/b/file', pieces(), {})
    expect(seen).toEqual([''])
  })

  it('keeps its own files, the targets of links, its default directory, and what it creates in a shared folder', async () => {
    await mkdir(path('shared'))
    await chmod(path('shared'), 0o1777)
    giveAll()
    await readPeerId(path('data'))
    const own = ['data/key', 'hard', 'soft']
    for (const name of own) await writeFile(path(name), '')
    await link(path('hard'), path('data/LOG.old'))
    await symlink(path('soft'), path('data/CHECK-ALL'))
    await keepOwnerOfDatabase(path('data'))
    const folders = ['shared/data', 'raftmesh-data']
    for (const name of folders) await readPeerId(path(name))
    for (const name of [...own, ...folders]) expect((await stat(path(name))).uid, name).toBe(0)
  })
})
