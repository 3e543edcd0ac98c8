/** Texts and colours for values. */

const COLOURS = 8

/** Characters that show as nothing, or like a plain space. U+2800 is the blank of Braille. */
const INVISIBLE = /(?! )[\p{C}\p{Z}\p{Default_Ignorable_Code_Point}\u2800]/u
const ESCAPES = { ' ': '␣', '␣': '\\u{2423}', '"': '\\"', '\\': '\\\\', '\n': '\\n', '\r': '\\r', '\t': '\\t' }

/**
 * Returns a key or a name for people. If it could look like another one, it gets quotes, `␣` for each space, and escapes for what is
 * invisible. A name that begins with a quote gets them too, so two names never have the same text.
 */
export function visible (name) {
  // An accent can be part of its letter, or follow it. Both look the same.
  const isComposed = name === name.normalize()
  if (isComposed && !INVISIBLE.test(name) && !/^$|^[ "]| $| {2}/.test(name)) return name
  const isHidden = character => INVISIBLE.test(character) || (!isComposed && character > '~')
  const show = character => ESCAPES[character] ?? (isHidden(character) ? `\\u{${character.codePointAt(0).toString(16)}}` : character)
  return `"${Array.from(name, show).join('')}"`
}

/** Returns a function that labels these nodes. Nodes on one host have the same name by default, so those get the end of their id. */
export function labelsOf (nodes) {
  const names = new Map(nodes.filter(({ name }) => name !== undefined).map(({ peer, name }) => [peer, visible(name)]))
  const isShared = name => [...names.values()].filter(other => other === name).length > 1
  const labels = new Map([...names].map(([peer, name]) => [peer, isShared(name) ? `${name} ${endOf(peer)}` : name]))
  return peer => labels.get(peer) ?? endOf(peer)
}

let labelOf = labelsOf([])

/** Takes the names of the members of all namespaces. */
export function setNames (members) { labelOf = labelsOf(members) }

/** Peer ids all begin alike, so their ends tell them apart. */
const endOf = peer => peer.slice(-6)

/** Returns the name of a node, or the end of its peer id. */
export const shortPeer = peer => peer === undefined ? '–' : labelOf(peer)

/** Returns the label of a node in at most `most` characters. It keeps the end, where names such as `orders-web-2` differ. */
export function fittedPeer (peer, most) {
  const label = shortPeer(peer)
  return label.length <= most ? label : label.endsWith(endOf(peer)) ? endOf(peer) : `…${label.slice(1 - most)}`
}

/** All namespaces begin with `/raft/`, so pictures leave it out. */
export const shortNamespace = namespace => namespace.replace(/^\/raft\//, '')

/** Returns the class with a node's colour, which is the same in all pictures. `peers`: all nodes that are shown. */
export const colourOf = (peer, peers) => `node-${Math.max(0, peers.indexOf(peer)) % COLOURS}`

export const count = number => new Intl.NumberFormat('en').format(number)

export function bytes (size) {
  if (size === undefined) return '–'
  const units = ['B', 'KB', 'MB', 'GB']
  const step = Math.min(units.length - 1, Math.floor(Math.log2(Math.max(1, size)) / 10))
  return `${new Intl.NumberFormat('en', { maximumFractionDigits: 1 }).format(size / 1024 ** step)} ${units[step]}`
}

export const timeOfDay = at => new Date(at).toLocaleTimeString('en-GB')

export const fullTime = at => new Date(at).toLocaleString('en-GB', { dateStyle: 'medium', timeStyle: 'medium' })

/** Returns a rounded duration, such as `40 s` or `1 h 30 min`. */
export function duration (ms) {
  const seconds = Math.round(Math.abs(ms) / 1_000)
  if (seconds < 60) return `${seconds} s`
  const [minutes, hours] = [Math.round(seconds / 60), Math.round(seconds / 3_600)]
  const both = (count, size, large, small) => `${Math.floor(count / size)} ${large}${count % size === 0 ? '' : ` ${count % size} ${small}`}`
  if (minutes < 60) return `${minutes} min`
  return minutes < 1_440 ? both(minutes, 60, 'h', 'min') : both(hours, 24, 'd', 'h')
}

const UNITS = [['d', 86_400_000], ['h', 3_600_000], ['m', 60_000], ['s', 1_000], ['ms', 1]]

/** Returns a setting's duration exactly, and as the gateway reads it, such as `1h30m`. */
export const exactDuration = ms => UNITS.map(([unit, size], i) => {
  const count = Math.floor(ms % (UNITS[i - 1]?.[1] ?? Infinity) / size)
  return count === 0 ? '' : `${count}${unit}`
}).join('')

export const plural = (number, one, many = `${one}s`) => `${count(number)} ${number === 1 ? one : many}`
