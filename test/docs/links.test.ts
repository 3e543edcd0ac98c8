import { existsSync } from 'node:fs'
import { readdir, readFile } from 'node:fs/promises'
import { dirname, join, relative } from 'node:path'
import { describe, expect, it } from 'vitest'
import { root } from './program.js'

/** Files that npm always includes in the package, whatever `files` says. */
const ALWAYS_PACKED = ['README.md', 'package.json']

/** Returns an expression for the paths that an entry of `files` packs: a file, a folder, or a pattern with stars. */
function packedBy (entry: string): RegExp {
  const pattern = entry.replaceAll('.', '\\.').replaceAll(/\*\*\/|\*/g, stars => stars === '*' ? '[^/]*' : '(.*/)?')
  return new RegExp(`^${pattern}(/|$)`)
}

async function pages (): Promise<string[]> {
  const folders = await Promise.all(['docs', 'examples'].map(async folder => {
    return (await readdir(root + folder, { recursive: true })).filter(name => name.endsWith('.md')).map(name => join(folder, name))
  }))
  return ['README.md', 'CHANGELOG.md', 'SECURITY.md', 'CONTRIBUTING.md', ...folders.flat()]
}

/** Returns the anchors that GitHub gives to the headings of a page, and those in its HTML. A heading that repeats gets a number. */
function anchors (markdown: string): Set<string> {
  const headings = markdown.replaceAll(/^```[^]*?^```$/mg, '').matchAll(/^#+ (.*)$/mg)
  const found = new Set([...markdown.matchAll(/<a id="([^"]+)">/g)].map(([, id = '']) => id))
  const counts = new Map<string, number>()
  for (const [, text = ''] of headings) {
    const anchor = text.toLowerCase().replaceAll(/[^\p{L}\p{N}\s_-]/gu, '').replaceAll(' ', '-')
    const count = counts.get(anchor) ?? 0
    counts.set(anchor, count + 1)
    found.add(count === 0 ? anchor : `${anchor}-${count}`)
  }
  return found
}

describe('links between pages of the documentation', () => {
  it('lead to files and headings that exist, also in the npm package', async () => {
    const { files } = JSON.parse(await readFile(`${root}package.json`, 'utf8')) as { files: string[] }
    const packed = [...ALWAYS_PACKED, ...files].map(packedBy)
    const isPacked = (path: string): boolean => packed.some(pattern => pattern.test(path))
    const texts = new Map<string, string>()
    for (const page of await pages()) texts.set(page, await readFile(root + page, 'utf8'))

    const anchorsOf = new Map([...texts].map(([page, text]) => [page, anchors(text)]))

    const broken: string[] = []
    let count = 0
    for (const [page, text] of texts) {
      for (const [, link = ''] of text.replaceAll(/^```[^]*?^```$/mg, '').matchAll(/\]\(([^)\s]+)\)/g)) {
        if (/^https?:/.test(link)) continue
        count++
        const [path = '', anchor] = link.split('#')
        const target = path === '' ? page : relative(root, join(root, dirname(page), path))
        if (!existsSync(root + target)) broken.push(`${page}: ${link} does not exist`)
        else if (!isPacked(target)) broken.push(`${page}: ${link} is not in the npm package (see "files" in package.json)`)
        else if (anchor !== undefined && anchorsOf.get(target)?.has(anchor) !== true) broken.push(`${page}: ${link} names no heading`)
      }
    }
    expect(count).toBeGreaterThan(50)
    expect(broken).toEqual([])
  })
})

it('the sources that pages name by their path exist', async () => {
  const named: string[] = []
  for (const page of (await pages()).filter(page => !page.startsWith('examples'))) {
    for (const [, path = ''] of (await readFile(root + page, 'utf8')).matchAll(/`(src\/[\w/.-]+\.ts)`/g)) named.push(path)
  }
  expect(named.length).toBeGreaterThan(50)
  expect(named.filter(path => !existsSync(root + path))).toEqual([])
})
