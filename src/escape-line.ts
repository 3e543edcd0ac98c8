/**
 * Formats bytes for people, on one line. Escapes control characters, so that stored data cannot control the terminal. JSON is for programs.
 */
export function escapeLine (bytes: Uint8Array | string): string {
  return (typeof bytes === 'string' ? bytes : Buffer.from(bytes).toString())
    .replace(/[\p{Cc}\p{Zl}\p{Zp}]/gu, found => escapes[found] ?? `\\u${found.charCodeAt(0).toString(16).padStart(4, '0')}`)
}

const escapes: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' }
