import { MalformedFrameError } from '../../errors.js'
import { decodeCommandFrame } from './commands.js'
import { CommandFrame } from './pb/command.js'
import { releaseBoxes, StreamSeal } from '../stream/stream-seal.js'
import { encodeFrame } from '../stream/writer.js'
import type { EncryptionKey } from '../../crypto/index.js'
import type { Request, Response, Sealed, SealedCommands } from './pb/command.js'
import type { FrameBudget } from '../stream/reader.js'
import type { StreamSealInit } from '../stream/stream-seal.js'

/** The most bytes that sealing adds to a frame for each request or response. In the worst case, each has a box of its own. */
export const COMMAND_BOX_OVERHEAD = 96

/** The requests, responses and cancellations of one namespace in one send. */
export interface Commands { readonly requests: Request[], readonly responses: Response[], readonly cancels: number[] }

export const noCommands = (): Commands => ({ requests: [], responses: [], cancels: [] })

/** Seals and opens the requests and responses of namespaces on one command stream. */
export class CommandSeal {
  readonly #stream: StreamSeal

  constructor (init: Omit<StreamSealInit, 'use'>) { this.#stream = new StreamSeal({ ...init, use: 'commands' }) }

  box (namespace: string, key: EncryptionKey, commands: Commands): SealedCommands {
    const { keyId, sequence, sealed } = this.#stream.seal(namespace, key, encodeFrame(CommandFrame, commands))
    return { namespace, keyId, sequence, sealed }
  }

  /** Opens a sealed box. Throws MalformedFrameError if it is broken. The stream must then be closed. */
  open (box: SealedCommands, key: EncryptionKey, budget?: FrameBudget): CommandFrame {
    const frame = decodeCommandFrame(this.#stream.open(box.namespace, key, box), budget)
    if (frame.sealed !== undefined || frame.hello !== undefined) {
      throw new MalformedFrameError(`a sealed box of ${box.namespace} contains more than the commands of that namespace`)
    }
    // The sender has proved that it holds the key of one namespace. It must not make requests for another.
    for (const { namespace } of frame.requests) {
      if (namespace !== box.namespace) {
        throw new MalformedFrameError(`a sealed box of ${box.namespace} contains a request for another namespace`)
      }
    }
    return frame
  }
}

interface SealedPart { readonly key: EncryptionKey, readonly commands: Commands }

/** Builds one frame. Commands that leave sealed are grouped by namespace and key, so that each group shares a box. */
export class CommandFrameBuilder {
  readonly #unsealed = noCommands()
  /** For each namespace, a part for each key. There are several keys only during a rotation. */
  readonly #sealed = new Map<string, SealedPart[]>()

  /** Returns the lists to which commands of `namespace` must be added. They leave sealed with `key`, or unsealed if it is undefined. */
  commandsFor (namespace: string, key: EncryptionKey | undefined): Commands {
    if (key === undefined) return this.#unsealed
    let parts = this.#sealed.get(namespace)
    if (parts === undefined) this.#sealed.set(namespace, parts = [])
    let found = parts.find(part => part.key.id === key.id)
    if (found === undefined) parts.push(found = { key, commands: noCommands() })
    return found.commands
  }

  /** Encodes the frame. Calls `onBox` with each sealed box. */
  build (
    seal: CommandSeal | undefined, refusals: Sealed['refusals'], onBox?: (box: SealedCommands, part: SealedPart) => void
  ): Uint8Array {
    if (this.#sealed.size === 0 && refusals.length === 0) return encodeFrame(CommandFrame, this.#unsealed)
    const boxes: SealedCommands[] = []
    for (const [namespace, parts] of this.#sealed) {
      for (const part of parts) {
        // Callers add commands to be sealed only when there is a seal.
        const box = (seal as CommandSeal).box(namespace, part.key, part.commands)
        boxes.push(box)
        onBox?.(box, part)
      }
    }
    const { requests, responses, cancels } = this.#unsealed
    const frame = encodeFrame(CommandFrame, { requests, responses, cancels, sealed: { boxes, refusals } })
    releaseBoxes()
    return frame
  }
}
