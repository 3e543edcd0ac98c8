import { sampleBackup } from './sample-backups.js'
import type { BackupStore } from '../../../src/backup/store/index.js'

/** Adds backups of the last hours to the folder of a real group. They have the index 0, so they come before all of its own. */
export async function addOldBackups (store: BackupStore, namespace: string, clusterId: string, count: number): Promise<void> {
  for (let hours = count; hours > 0; hours--) {
    await store.add(sampleBackup({ namespace, clusterId, index: 0, createdAt: Date.now() - hours * 3_600_000 }))
  }
}

/** Returns the names of a group's markers of retention. */
export async function rulesOf (store: BackupStore, namespace: string, clusterId: string): Promise<string[]> {
  const group = (await store.groups(namespace)).find(found => found.clusterId === clusterId)
  return [...group?.markers ?? []].filter(name => name.startsWith('keep-')).sort()
}
