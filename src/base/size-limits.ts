/**
 * The highest values that the option `limits` of `join` accepts. Code that does not know the options of a namespace checks its input
 * against these, because no namespace stores more.
 */

/** Maximum bytes of a command. It must fit into one frame of 8 MiB, together with the frame's other fields. */
export const MAX_COMMAND_BYTES = 7 << 20
export const MAX_KEY_BYTES = 1 << 16
/** Maximum bytes of a value. It leaves room in a command for the longest key. */
export const MAX_VALUE_BYTES = MAX_COMMAND_BYTES - (1 << 17)
export const MAX_BATCH_OPERATIONS = 1_000_000
/** Longest time to live of a key, in milliseconds: 100 years. It is the same in all namespaces. */
export const MAX_KEY_TTL = 36_525 * 24 * 60 * 60 * 1_000
