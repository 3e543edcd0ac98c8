// Builds the package when another project installs it from a git URL or a folder.
//
// npm also runs `prepare` after every install in this repository itself. Nothing is built then: `npm test`, `npm start` and `npm pack`
// build for themselves, and an install from git runs this script a second time, for the other project.
import { execSync } from 'node:child_process'
import { realpathSync } from 'node:fs'

const project = process.env.npm_config_local_prefix
const isOwnInstall = project !== undefined && realpathSync(project) === realpathSync('.')
if (!isOwnInstall) execSync('npm run --silent build:package', { stdio: 'inherit' })
