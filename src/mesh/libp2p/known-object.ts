/** Returns whether a value is an object with fields of these types. */
export function hasFields (
  value: unknown, fields: Readonly<Record<string, 'number' | 'string' | 'boolean' | 'object' | 'function'>>
): value is Record<string, unknown> {
  if (typeof value !== 'object' || value === null) return false
  const record = value as Record<string, unknown>
  return Object.entries(fields).every(([name, type]) => typeof record[name] === type && record[name] !== null)
}
