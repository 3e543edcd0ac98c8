import { readdir, readFile } from 'node:fs/promises'
import { describe, expect, it } from 'vitest'
import { KINDS, withKind } from './either-kind.js'
import { filesOf } from './page-files.js'
import { stagesOfApp } from './path-program.js'
import { root } from './program.js'
import { compileSnippets, snippetsOf } from './snippets.js'
import type { Source } from './snippets.js'

/** The pages that a new user reads first. They must hold for both kinds of node. */
const FIRST_PAGES = ['README.md', 'docs/guide/quick-start.md']

/** The blocks of these pages are parts of one file, so they are compiled together. */
const APP_PAGES = ['deploying', 'monitoring', 'backups'].map(name => `docs/guide/${name}.md`)

async function snippets (): Promise<Source[]> {
  const guide = (await readdir(`${root}docs/guide`)).map(name => `docs/guide/${name}`)
  const others = ['security', 'reference/backups', 'reference/locks', 'operating/rotating-the-key'].map(name => `docs/${name}.md`)
  const found: Source[] = []
  for (const page of ['README.md', ...guide, ...others]) {
    if (APP_PAGES.includes(page)) continue
    for (const { line, code } of snippetsOf(await readFile(root + page, 'utf8'))) {
      // Helia is too large for a dependency. `integration/long/api/helia.test.ts` installs it, and compiles that snippet.
      if (code.includes("from 'helia'")) continue
      // Other snippets import this one.
      if (code.startsWith('// votes.mts')) found.push({ where: `${page}:${line}`, path: `${root}test/docs/votes.mts`, text: code })
      const variants = FIRST_PAGES.includes(page) ? KINDS.map(kind => withKind(code, kind)) : [code]
      for (const variant of variants) {
        found.push({ where: `${page}:${line}`, path: `${root}test/docs/snippet-${found.length}.ts`, text: `${variant}\nexport {}\n` })
      }
    }
  }
  const [deploying, monitoring, backups] = await Promise.all(APP_PAGES.map(async page => await readFile(root + page, 'utf8')))
  for (const [i, app] of stagesOfApp(deploying, monitoring, backups).entries()) {
    for (const kind of KINDS) {
      found.push({ where: `app.mts after ${APP_PAGES[i]}`, path: `${root}test/docs/snippet-${found.length}.ts`, text: withKind(app, kind) })
    }
  }
  // The page on deploying imports the tutorial's module, so these files keep their names.
  for (const [name, text] of filesOf(await readFile(`${root}docs/tutorial.md`, 'utf8'))) {
    found.push({ where: `${name} of docs/tutorial.md`, path: `${root}test/docs/${name}`, text })
  }
  return found
}

describe('the code in the README and the guide', () => {
  it('compiles with the strictest settings', async () => {
    const all = await snippets()
    expect(all.length).toBeGreaterThan(10)
    expect(compileSnippets(all)).toEqual([])
  })
})
