import { readFileSync } from 'node:fs'
import { defineConfig } from 'vitest/config'

const { MUTANT_FILE, MUTANT_SOURCE } = process.env

/** The configuration for `npm run test:mutants`: it runs one test file, with one source file from another place. */
export default defineConfig({
  plugins: [{
    name: 'mutant',
    enforce: 'pre',
    load: id => id === MUTANT_FILE && MUTANT_SOURCE !== undefined ? readFileSync(MUTANT_SOURCE, 'utf8') : undefined
  }],
  test: { include: ['test/**/*.test.ts'], setupFiles: 'test/support/property-seed.ts', pool: 'threads', maxWorkers: 1, testTimeout: 30_000 }
})
