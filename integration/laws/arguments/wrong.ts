/** Values of the wrong kind, as programs pass them by mistake. */
import type { Form } from './declared.js'

const TEN_MINUTES = 600_000

/** Each kind of value, and the forms that take it. The texts are neither host names nor paths that exist. */
const KINDS: ReadonlyArray<[name: string, make: () => unknown, takenBy: readonly string[]]> = [
  ['a number', () => 7, ['number', 'Duration', 'Size']],
  ['NaN', () => NaN, []],
  ['a text', () => 'not that', ['string']],
  ['a switch as text', () => 'false', ['string']],
  ['a switch', () => true, ['boolean']],
  ['a Date', () => new Date(Date.now() + TEN_MINUTES), ['Date']],
  ['a list', () => [7], ['array']],
  ['a function', () => () => {}, ['function']],
  ['a signal', () => new AbortController().signal, ['AbortSignal']],
  ['a promise that was not awaited', async () => ({}), []],
  ['an object with a misspelt field', () => ({ tiemout: 7 }), ['Record', 'Libp2pOptions']]
]

const nameOf = (form: Form): string => form.kind === 'named' ? form.name : form.kind

export type Wrong = readonly [name: string, make: () => unknown]

/** Returns the values of other kinds than the forms take. */
export function otherKinds (forms: readonly Form[]): Wrong[] {
  const names = forms.map(nameOf)
  if (names.includes('any')) return []
  return KINDS.filter(([, , takenBy]) => !takenBy.some(name => names.includes(name))).map(([name, make]) => [name, make])
}

/** Returns the values that have a type of the place, but mean something else. */
export function otherMeanings (path: string, forms: readonly Form[]): Wrong[] {
  const names = forms.map(nameOf)
  return Object.entries({
    ...names.includes('Duration') && { 'a date in ms': () => Date.now() + TEN_MINUTES, 'a date in ms as text': () => String(Date.now()) },
    ...names.includes('Date') && names.includes('number') && /^(?!Backups|Pool).*\.at$/.test(path) && { 'a duration': () => TEN_MINUTES },
    // A count or an age: a number with a sign or an exponent does not say which.
    ...path.endsWith('keep') && names.includes('number') && { 'a number with a sign': () => '+30', 'an exponent': () => '3e1' }
  })
}

/** The places that take values of other kinds, by the reason. */
export const TAKE_ANY: Record<string, RegExp> = {
  'a question that changes nothing, whose answer is no': /^(KeyRing\.get|Pool\.isEncrypted|\w*Raft\.(isDeleted|joined)|Cluster\.dropSetAside) /,
  'libp2p makes the service later, and the options are checked then': /^raftmesh\.raft /,
  'Keyv and node-cron make these arguments': /^(RaftmeshStore\.\w+ (keys?|entries)|RaftmeshCoordinator\.shouldRun )/,
  'it is used only when there is something to do': /(importEntries target|parseEntries source|ignoreFields\[\]|ExactlyOnce machine)$/,
  'the type is that of the schema': /^JsonView\.txn txn\.compare\[\]\.value$/
}
