import { blocksOf } from './page-files.js'

/** Returns `app.mts` as it is after each of the last three pages of the path. Each block goes where its page puts it. */
export function stagesOfApp (deploying: string, monitoring: string, backups: string): [deployed: string, watched: string, backedUp: string] {
  const deployed = onlyBlock(deploying)
  const watched = replace(deployed, /^(?=try \{)/m, onlyBlock(monitoring))
  return [deployed, watched, replace(watched, /^function join [^]*?^\}\n/m, onlyBlock(backups))]
}

function onlyBlock (page: string): string {
  const blocks = blocksOf(page)
  if (blocks.length !== 1) throw new Error(`"${page.split('\n')[0]}" has ${blocks.length} blocks of code, but only one has a place in the program`)
  return blocks[0]
}

function replace (code: string, place: RegExp, block: string): string {
  if (!place.test(code)) throw new Error(`The program has no ${place.source}`)
  return code.replace(place, () => block)
}
