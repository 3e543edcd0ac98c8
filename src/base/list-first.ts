/** Lists at most `most` names for a message, and counts the others: `a, b and 3 more`. */
export function listFirst (names: readonly string[], most: number): string {
  return `${names.slice(0, most).join(', ')}${names.length > most ? ` and ${names.length - most} more` : ''}`
}
