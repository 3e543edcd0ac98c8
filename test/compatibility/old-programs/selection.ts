/**
 * Chooses the old test files that have to run.
 *
 * A file is left out if a file of the working tree, or one that runs for a newer release, has the same fingerprint. That drops no check:
 * the other file makes the same calls to the same product, through the same helpers and programs, and expects the same. A test or helper
 * that is changed to fit a new behaviour gets another fingerprint, so its old version starts to run.
 */
import { hasCommit } from '../old-version.js'
import { Fingerprints } from './fingerprint.js'
import { applyEdit } from './project.js'
import { RELEASES } from './releases.js'
import { helperReplacer } from './same-helpers.js'
import { readCommit, readWorkingTree } from './trees.js'
import type { Release } from './project.js'
import type { Tree } from './trees.js'

export interface Selection {
  /** The release's integration tests, with those of its examples. */
  readonly all: readonly string[]
  /** Those that are not excluded. */
  readonly files: readonly string[]
  /** Those that no newer file repeats. */
  readonly distinct: readonly string[]
}

/** Returns the selections of a release and of all newer ones that this clone has. */
export async function selectFiles (oldest: Release = RELEASES[0]): Promise<Map<Release, Selection>> {
  const replaceHelpers = helperReplacer()
  const today = replaceHelpers(readWorkingTree())
  const current = new Fingerprints(today)
  const covered = new Set(testsIn(today).filter(file => file.startsWith('integration/')).map(file => current.of(file)))

  function select (release: Release): Selection {
    const tree = readCommit(release.commit)
    const withEdits = new Map(tree)
    for (const edit of release.edits) withEdits.set(edit.file, applyEdit(withEdits.get(edit.file) ?? '', edit))
    const [written, edited] = [tree, withEdits].map(version => new Fingerprints(replaceHelpers(version)))
    const all = testsIn(tree)
    const files = all.filter(file => !Object.keys(release.excluded).some(start => file.startsWith(start)))
    // An edit only makes a file fit to run here. If a newer file is the same as the original, the edit is not needed.
    const distinct = files.filter(file => !covered.has(written.of(file)) && !covered.has(edited.of(file)))
    // An older copy of the original would need the same edits.
    for (const file of files) covered.add(edited.of(file)).add(written.of(file))
    return { all, files, distinct }
  }

  const selections = new Map<Release, Selection>()
  for (const release of RELEASES.slice(RELEASES.indexOf(oldest)).reverse()) if (await hasCommit(release.commit)) selections.set(release, select(release))
  return selections
}

const testsIn = (tree: Tree): string[] => [...tree.keys()].filter(file => /^(integration|examples)\/.*\.test\.ts$/.test(file))
