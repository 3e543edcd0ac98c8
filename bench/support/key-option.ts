/** Returns the option `encryptionKey`, or no option if there is no key. The library has this helper too, but a baseline may lack it. */
export function keyOption<Key> (encryptionKey: Key | undefined): { encryptionKey?: Key } {
  return encryptionKey === undefined ? {} : { encryptionKey }
}
