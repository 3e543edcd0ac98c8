/** Fills the cache with the builds and tarballs that the long tests need, so that no test has to wait for one. */
import { packedCommit, packedWorkingTree } from '../../integration/support/projects.js'
import { builtCheckout, LAST_RELEASE, OLDER_COMMIT, REFUSED_RELEASE, SET_10_RELEASE } from './old-version.js'

async function prepare (name: string, make: () => Promise<string>): Promise<void> {
  const start = performance.now()
  try {
    console.warn(`${name}: ${await make()} (${Math.round((performance.now() - start) / 1000)} s)`)
  } catch (error) {
    console.error(`Cannot prepare ${name}:`, error)
    process.exitCode = 1
  }
}

await prepare('the tarball of the working tree', packedWorkingTree)
for (const commit of [LAST_RELEASE, REFUSED_RELEASE, SET_10_RELEASE, OLDER_COMMIT]) {
  await prepare(`the build of ${commit}`, async () => await builtCheckout(commit))
}
await prepare(`the tarball of ${LAST_RELEASE}`, async () => await packedCommit(LAST_RELEASE))
