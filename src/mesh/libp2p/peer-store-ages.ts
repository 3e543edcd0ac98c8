import { hasFields } from './known-object.js'

const AGES = ['maxAddressAge', 'maxPeerAge'] as const

/**
 * Adds `extraMs(age)` to the ages at which libp2p's peer store drops addresses and rows, each time that it reads them. Returns a function
 * that undoes this. A version without these fields is left as it is.
 */
export function extendAges (peerStore: object, extraMs: (ageMs: number) => number): () => void {
  const { store } = peerStore as { store?: unknown }
  if (!hasFields(store, { maxAddressAge: 'number', maxPeerAge: 'number' })) return () => {}
  const stock = AGES.map(name => ({ name, value: store[name] as number }))
  for (const { name, value } of stock) Object.defineProperty(store, name, { configurable: true, get: () => value + extraMs(value) })
  return () => { for (const { name, value } of stock) Object.defineProperty(store, name, { value, writable: true }) }
}
