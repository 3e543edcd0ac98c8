/** Secrets that open nothing. None has a port or begins with a slash, so none is an address. */
export const SECRETS = {
  key: 'q7Zk-2XwLr9TbN4vYc_8HsJ1mPe6UaGd3KoW5xRfBiE',
  standardKey: 'Vn3/Kq8LxT2b+Ry7WcJ5mZe/9HsD4uPg1AoX6fNiBtQ=',
  accessToken: 'billing.tz4k9c.Lw5Rb8KxQ2nYv-7TjC3sHe9MzA_4gUp6DoF1iXkNrVc',
  s3Secret: 'hT4xWq9LmB2v/K7RzeN5c/Jp8YdG3sUa6FoX1iCk'
}

/** Has no form by which it could be recognized. */
export const PASSPHRASE = 'plum orchard (violin) seventeen kettle marble'

/** Returns whether a text has ten characters in a row of a secret. The label and the end of an access token are public. */
export function repeats (text: string, secret: string): boolean {
  const own = secret.slice(secret.lastIndexOf('.') + 1).toLowerCase()
  return Array.from({ length: own.length - 9 }, (_, at) => own.slice(at, at + 10)).some(part => text.toLowerCase().includes(part))
}
