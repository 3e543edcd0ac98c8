// The reader of format 1, the format of commit 82d8bd2. Only ../migrate.ts imports it.
//
// Format 1 has a node's data in one LevelDB database, without a journal. Its logs, snapshots, rows and encryption have encodings that
// src/storage/ and src/machine/ still decode. This folder has all that differs.
export { explainDamage, openOldGroup } from './group.js'
export { isFormat1, oldNamespaces } from './node.js'
