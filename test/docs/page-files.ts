/** Returns the blocks of JavaScript and TypeScript in a Markdown text. */
export const blocksOf = (markdown: string): string[] => [...markdown.matchAll(/^```(?:ts|js)\n([^]*?)^```$/mg)].map(([, code]) => code)

/** Joins the blocks of a page to files, by name. The first line of each block is a comment with the name of its file. */
export function filesOf (markdown: string): Map<string, string> {
  const files = new Map<string, string>()
  for (const code of blocksOf(markdown)) {
    const name = /^\/\/ (\S+)\n/.exec(code)?.[1]
    if (name === undefined) throw new Error(`This block names no file: ${code}`)
    files.set(name, (files.get(name) ?? '') + code)
  }
  return files
}
