export { counterNonce, openAt, openSealed, sealAt, SealError, Sealer, TAG_BYTES } from './aead.js'
export { deriveKey, encodeFields } from './derive.js'
export { EncryptionKey, generateEncryptionKey, KeyRing } from './key-ring.js'
export type { KeyRingInit, Secret } from './key-ring.js'
