/** Characters that control a terminal, break a line or change the direction of text. */
const CONTROL = /[\p{Cc}\p{Zl}\p{Zp}\p{Bidi_Control}]/gu
/** The same without tabs and line ends. A carriage return is kept only before a line feed, because alone it overwrites the line. */
const CONTROL_IN_TEXT = new RegExp(`(?![\\t\\n]|\\r\\n)${CONTROL.source}`, CONTROL.flags)

const SHORT_FORMS: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' }

/**
 * Formats bytes for people, on one line. Escapes control characters, so that stored data cannot control the terminal. The escapes are those
 * of JSON, so a line of JSON keeps its value. A second call changes nothing.
 */
export function escapeLine (bytes: Uint8Array | string): string { return escapeAll(bytes, CONTROL) }

/** Like {@link escapeLine}, but keeps tabs and line ends. */
export function escapeText (bytes: Uint8Array | string): string { return escapeAll(bytes, CONTROL_IN_TEXT) }

/** Escapes an entry of a log. Indents all lines but the first, so that the text of a peer cannot pass for another entry. */
export function escapeEntry (text: string): string { return text.split('\n').map(escapeLine).join('\n  ') }

function escapeAll (bytes: Uint8Array | string, pattern: RegExp): string {
  return (typeof bytes === 'string' ? bytes : Buffer.from(bytes).toString())
    .replace(pattern, found => SHORT_FORMS[found] ?? `\\u${found.charCodeAt(0).toString(16).padStart(4, '0')}`)
}
