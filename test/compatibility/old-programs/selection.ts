/**
 * Chooses the test files of the last release that have to run.
 *
 * A file is left out if a file of the working tree has the same fingerprint. That drops no check: the other file makes the same calls to
 * the same product, through the same helpers and programs, and expects the same. A test or helper that is changed to fit a new behaviour
 * gets another fingerprint, so its old version starts to run.
 */
import { Fingerprints } from './fingerprint.js'
import { EXCLUDED, TESTED_RELEASE } from './last-release.js'
import { readCommit, readWorkingTree } from './trees.js'
import type { Tree } from './trees.js'

export interface Selection {
  /** The release's integration tests. */
  readonly all: readonly string[]
  /** Those that are not excluded. */
  readonly files: readonly string[]
  /** Those that no file of today repeats. */
  readonly distinct: readonly string[]
}

/** Throws if this clone lacks the last release. */
export function selectFiles (): Selection {
  const [today, released] = [readWorkingTree(), readCommit(TESTED_RELEASE)]
  const [current, old] = [new Fingerprints(today), new Fingerprints(released)]
  const covered = new Set(testsIn(today).map(file => current.of(file)))
  const all = testsIn(released)
  const files = all.filter(file => !Object.keys(EXCLUDED).some(start => file.startsWith(start)))
  return { all, files, distinct: files.filter(file => !covered.has(old.of(file))) }
}

const testsIn = (tree: Tree): string[] => [...tree.keys()].filter(file => /^integration\/.*\.test\.ts$/.test(file))
