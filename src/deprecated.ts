/** Names that earlier versions exported. They stay, so that programs which use them keep working. */
import { generateEncryptionKey } from './crypto/index.js'
import { openCommandSession } from './recipes/command-session.js'
import type { CommandSession, CommandTarget, SessionCommandOptions } from './recipes/command-session.js'

/** @deprecated Use {@link openCommandSession}. */
export const once: typeof openCommandSession = openCommandSession

/** @deprecated Use {@link CommandSession}. */
export type Once = CommandSession

/** @deprecated Use {@link SessionCommandOptions}. */
export type OnceOptions = SessionCommandOptions

/** @deprecated Use {@link CommandTarget}. */
export type Applies = CommandTarget

/** @deprecated Use {@link generateEncryptionKey}. */
export const generateKey: typeof generateEncryptionKey = generateEncryptionKey
