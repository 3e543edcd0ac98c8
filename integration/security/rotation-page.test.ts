import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { compileFunction } from 'node:vm'
import { describe, expect, it } from 'vitest'
import { KeyRing } from '../../src/index.js'
import { runCli } from '../support/cli-process.js'
import { LocalNodes } from '../support/local-nodes.js'

const NS = '/raft/orders'
const page = await readFile(new URL('../../docs/operating/rotating-the-key.md', import.meta.url), 'utf8')

/** Runs the page's line that turns the text of a key file into a ring. */
function ringOf (text: string): KeyRing {
  return compileFunction(`${/^const encryptionKey = .*/m.exec(page)?.[0]}; return encryptionKey`, ['KeyRing', 'KEY'])(KeyRing, text) as KeyRing
}

async function twoKeys (directory: string): Promise<Array<{ text: string, id: string | undefined }>> {
  return await Promise.all(['old.key', 'new.key'].map(async name => {
    const { err } = await runCli(['keygen', '--out', join(directory, name)])
    return { text: await readFile(join(directory, name), 'utf8'), id: /id (\w{16})/.exec(err)?.[1] }
  }))
}

describe('the page about rotating the key, with files from keygen', () => {
  it('works with restarts', async () => {
    await using nodes = await LocalNodes.start([])
    const [old, next] = await twoKeys(nodes.directory)
    const fromWindows = `\ufeff${old.text}\n${next.text}`.replaceAll('\n', '\r\n')
    expect(ringOf(fromWindows).keys.map(({ id }) => id)).toEqual([old.id, next.id])
    for (const [step, file] of [[old], [old, next], [next, old], [next]].entries()) {
      await using node = await nodes.add('a', { bootstrap: [] })
      const cluster = await node.join(NS, { bootstrap: { mode: 'expect', expect: 1 }, encryptionKey: ringOf(file.map(({ text }) => text).join('')) })
      await cluster.ready()
      if (step === 0) await cluster.set('order', 'paid')
      expect(await cluster.getText('order')).toBe('paid')
      expect(cluster.stats().atRest?.needs).toEqual([file[0].id])
    }
  })

  it('works without restarts', async () => {
    await using nodes = await LocalNodes.start(['a'])
    const [old, next] = await twoKeys(nodes.directory)
    const ring = ringOf(old.text)
    const cluster = await nodes.all[0].join(NS, { bootstrap: { mode: 'expect', expect: 1 }, encryptionKey: ring })
    await cluster.set('order', 'paid')
    const steps = [...page.slice(page.lastIndexOf('\n1. ')).matchAll(/`(.+?)`/g)].map(([, code]) => code.replace(/^cluster/, 'await cluster'))
    await compileFunction(`return (async () => { ${steps.join('; ')} })()`, ['ring', 'cluster', 'newKey'])(ring, cluster, next.text)
    expect([ring.ids, cluster.stats().atRest?.needs]).toEqual([next.id, [next.id]])
    expect(await cluster.getText('order')).toBe('paid')
  })
})
