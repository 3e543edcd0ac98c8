/** A hash of what all entries up to a log index have done to the state. It is equal on healthy members. See docs/internals/damage.md. */
export interface Fingerprint {
  readonly index: number
  /** 32 bits. */
  readonly value: number
}
