// The code is in the core, which needs it too and imports nothing from outside itself.
export { isPaddedVarint, MAX_VARINT_BYTES, readVarint, varintEnd, varintSize, writeVarint } from '../raft/varint.js'
