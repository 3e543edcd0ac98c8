import { copyFileSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

/** The stand-in for an image: a folder, and the settings of a shipped Containerfile. */
export interface Image {
  readonly command: readonly string[]
  readonly env: Readonly<Record<string, string>>
  /** The real folders, by their paths in the container. */
  readonly paths: Readonly<Record<string, string>>
}

/** Replaces a text that must occur, so that a change of a shipped file cannot turn an edit into nothing. */
export function edit (text: string, old: string, replacement: string): string {
  if (!text.includes(old)) throw new Error(`The shipped file no longer contains "${old}"`)
  return text.replaceAll(old, replacement)
}

/** Gives all images of a manifest another tag. */
export const retag = (manifest: string, tag: string): string => manifest.replaceAll(/(?<=image: \w+:)\S+/g, tag)

/** Makes the images of another built checkout, with the tag `earlier`. */
export function buildEarlierImages (checkout: string, directory: string): Array<[string, Image]> {
  return [...buildImages(checkout, directory)].filter(([name]) => name.endsWith(':next')).map(([name, image]) => [name.replace(':next', ':earlier'), image])
}

/** Makes the images of the stories from the built repository at `root`, and returns them by their names. */
export function buildImages (root: string, directory: string): ReadonlyMap<string, Image> {
  const deploy = join(root, 'examples/deploy')
  const bin = join(directory, 'bin')
  mkdirSync(bin, { recursive: true })
  writeFileSync(join(bin, 'raftmesh'), `#!/bin/sh\nexec node '${join(root, 'dist/src/cli/main.js')}' "$@"\n`, { mode: 0o755 })
  const PATH = [bin, dirname(process.execPath), process.env.PATH].join(':')

  const build = (name: string, containerfile: string, path: string, fill: (folder: string) => void): [string, Image] => {
    const folder = join(directory, name.replace(':', '-'))
    mkdirSync(join(folder, 'node_modules'), { recursive: true })
    copyFileSync(join(deploy, 'pre-stop.mjs'), join(folder, 'pre-stop.mjs'))
    fill(folder)
    const text = readFileSync(join(deploy, containerfile), 'utf8')
    const command = [...text.matchAll(/^(?:ENTRYPOINT|CMD) (.*)$/mg)].flatMap(([, list]) => JSON.parse(list) as string[])
    const env = Object.fromEntries([...text.matchAll(/^ENV (.*)$/mg)].flatMap(([, line]) => line.split(' ').map(pair => pair.split(/=(.*)/, 2) as [string, string])))
    return [name, { command, env: { ...env, PATH }, paths: { [path]: folder } }]
  }
  const shop = (tag: string, source: string): [string, Image] => build(`shop:${tag}`, 'app/Containerfile', '/shop', folder => {
    symlinkSync(root, join(folder, 'node_modules/raftmesh'))
    writeFileSync(join(folder, 'app.mjs'), source)
  })

  const app = readFileSync(join(deploy, 'app/app.mjs'), 'utf8')
  const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { version: string }
  return new Map([
    ...[version, 'next'].map(tag => build(`raftmesh:${tag}`, 'Containerfile', '/raftmesh', folder => { symlinkSync(join(root, 'dist'), join(folder, 'dist')) })),
    shop('1', app),
    shop('next', app),
    shop('crashing', `setTimeout(() => process.exit(1), 25_000)\n${app}`),
    shop('mail', edit(app, '// The next version may add a namespace:', ','))
  ])
}
