/** Reads and writes the little XML that S3 needs. Its elements have no attributes, and none contains one of the same name. */

const ENTITIES: Record<string, string> = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" }

/** Returns the content of each element with this name, as XML. */
export function * elementsOf (xml: string, name: string): Generator<string, undefined> {
  const [open, close] = [`<${name}>`, `</${name}>`]
  for (let start = xml.indexOf(open); start !== -1;) {
    const end = xml.indexOf(close, start)
    if (end === -1) return
    yield xml.slice(start + open.length, end)
    start = xml.indexOf(open, end)
  }
}

/** Returns the text of the first element with this name. */
export function textOf (xml: string, name: string): string | undefined {
  return elementsOf(xml, name).next().value?.replace(/&(?:#(x[0-9a-f]{1,5}|\d{1,6})|(amp|lt|gt|quot|apos));/gi, (all, code, entity) => {
    return code === undefined ? ENTITIES[entity as string] ?? all : String.fromCodePoint(Number(`0${code as string}`))
  })
}

/** Returns an element with a text. */
export const element = (name: string, text: string): string => `<${name}>${text.replace(/[&<>]/g, c => `&#${c.charCodeAt(0)};`)}</${name}>`
