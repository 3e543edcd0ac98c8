import type { AtRest, Vault } from './types.js'

/** Stores values as they are, without encryption. */
export const plainVault: Vault = {
  put: (key, value) => ({ type: 'put', key, value }),
  epoch: 0,
  open: (_key, stored) => stored
}

export const NOT_ENCRYPTED: AtRest = { needs: [], plain: true, rewritten: 0 }
