import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { diskDecoders } from './disk-decoders.js'
import { holds } from './holds.js'
import { mutated } from './mutations.js'
import { remade } from './protobuf-mutations.js'
import { bytesUpTo, hex, runs } from './support.js'
import { wireDecoders } from './wire-decoders.js'

describe.each([...wireDecoders, ...diskDecoders].map(of => [of.name, of] as const))('%s', (_name, of) => {
  it('decodes what it has encoded', async () => {
    await fc.assert(fc.property(of.valid, bytes => {
      const value = of.decode(bytes)
      expect(hex(of.encode(value))).toBe(hex(bytes))
      holds(of, bytes)
    }), runs(40))
  })

  it('decodes any bytes correctly or refuses them', async () => {
    await fc.assert(fc.property(bytesUpTo(400), bytes => { holds(of, bytes) }), runs(60))
  })

  it('decodes mutated messages correctly or refuses them', async () => {
    await fc.assert(fc.property(mutated(of.valid), bytes => { holds(of, bytes) }), runs(150))
  })

  // Only protobuf tags its fields, so that they can be changed without knowing the message.
  if (of.protobuf === true) {
    it('decodes well-formed messages with changed fields correctly or refuses them', async () => {
      await fc.assert(fc.property(remade(of.valid), bytes => { holds(of, bytes) }), runs(200))
    })
  }

  it('decodes messages that are cut at any byte correctly or refuses them', async () => {
    await fc.assert(fc.property(of.valid, bytes => {
      for (let length = 0; length < bytes.length; length++) holds(of, bytes.subarray(0, length))
    }), runs(3))
  })
})
