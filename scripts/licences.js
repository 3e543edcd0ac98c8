// Collects the licences of the packages that a bundle contains.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

const RULE = `\n\n${'-'.repeat(80)}\n\n`
const INTRODUCTION = `The command line of raftmesh and the child process of spawnNode contain code of the packages below.
Packages with the same licence text are listed together.`
/** Replacement texts for packages without a licence file, by the licence that their package.json names. */
const WITHOUT_FILE = {
  'Apache-2.0 OR MIT': 'Published without a licence file. Used under the Apache License 2.0, whose text is at the end of this file.',
  WTFPL: 'Published without a licence file. The WTFPL permits any use, and has no conditions.'
}

/** Returns a text with the name, version and licence of each package that one of these modules belongs to. */
export function licencesOf (modulePaths) {
  const folders = new Set(modulePaths.flatMap(path => /^.*[\\/]node_modules[\\/](?:@[^\\/]+[\\/])?[^\\/]+/.exec(path) ?? []))
  const titlesByText = new Map()
  for (const { title, text } of [...folders].map(readPackage).sort((a, b) => a.title < b.title ? -1 : 1)) {
    titlesByText.set(text, new Set(titlesByText.get(text)).add(title))
  }
  const sections = [...titlesByText].map(([text, titles]) => `${[...titles].join('\n')}\n\n${text}`)
  return [INTRODUCTION, ...sections, readFileSync('LICENSE-APACHE', 'utf8')].join(RULE)
}

function readPackage (folder) {
  const { name, version, license, author } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))
  const files = readdirSync(folder).filter(file => /^(licen[cs]e|copying|notice)/i.test(file)).sort()
  const text = files.map(file => readFileSync(join(folder, file), 'utf8').trim()).join('\n\n') || WITHOUT_FILE[license]
  if (text === undefined) throw new Error(`${name} ${version} has no licence file: add its licence, ${license}, to scripts/licences.js`)
  const by = author?.name ?? author
  return { title: `${name} ${version} (${license})${by ? `, by ${by}` : ''}`, text }
}
