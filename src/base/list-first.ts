/** Lists at most `most` names for a message, and counts the others: `a, b and 3 more`. `total` counts names that are not passed, too. */
export function listFirst (names: readonly string[], most: number, separator = ', ', total = names.length): string {
  const first = names.slice(0, most)
  const more = total > first.length ? `${separator === '; ' ? ';' : ''} and ${total - first.length} more` : ''
  return first.join(separator) + more
}
