import type { KeyValue, Recipes } from '../../src/index.js'

/**
 * Takes the lock of the upgrade test, with a handle of any version, and writes its token with the lock's fence. Resolves with the token, or
 * with undefined if the lock was lost.
 *
 * @throws Error if another holder wrote while this one's key existed
 */
export async function writeAsHolder (handle: KeyValue & Recipes): Promise<number | undefined> {
  await using lock = await handle.lock('upgrade')
  const value = String(lock.token)
  const compare = [lock.fence()]
  const before = await handle.txn({ compare, then: [{ type: 'get', key: 'holder' }, { type: 'set', key: 'holder', value }] })
  const after = await handle.txn({ compare, then: [{ type: 'get', key: 'holder' }] })
  if (!after.succeeded) return undefined
  const [earlier, now] = [before, after].map(({ results: [found] }) => {
    return found?.type === 'get' && found.row !== undefined ? Number(Buffer.from(found.row.value).toString()) : 0
  })
  if (earlier >= lock.token || now !== lock.token) throw new Error(`The holder ${value} has seen the holders ${earlier} and ${now}`)
  return lock.token
}
