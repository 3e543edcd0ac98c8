// Checks a tarball from `npm pack` with publint and attw: node scripts/check-package.js TARBALL
import { spawnSync } from 'cross-spawn'
import { fileURLToPath } from 'node:url'

const [tarball, ...others] = process.argv.slice(2)
if (tarball === undefined || others.length > 0) throw new Error('Name one tarball: npm run check:package -- raftmesh-VERSION.tgz')

function check (tool, ...args) {
  const { status, error } = spawnSync(fileURLToPath(new URL(`../node_modules/.bin/${tool}`, import.meta.url)), args, { stdio: 'inherit' })
  if (error) throw error
  if (status !== 0) process.exitCode = 1
}

check('publint', 'run', tarball, '--strict')
// The ignored rule assumes that `require` cannot load an ES module. Every supported version of Node can, and
// integration/long/docs/install.test.ts requires each entry point. A second build for CommonJS would give a program each class twice.
check('attw', tarball, '--no-definitely-typed', '--ignore-rules', 'cjs-resolves-to-esm')
