export interface Difference { readonly path: string, readonly from?: unknown, readonly to?: unknown }

/** Returns the fields that differ between two JSON values. `from` or `to` is missing where the field does not exist. */
export function diff (before: unknown, after: unknown): Difference[] {
  const differences: Difference[] = []
  // A list in place of recursion, because deep values would overflow the stack.
  const pending: Difference[] = [{ path: '', from: before, to: after }]
  for (let next = pending.pop(); next !== undefined; next = pending.pop()) {
    const { path, from, to } = next
    if (isObject(from) && isObject(to)) {
      const keys = [...new Set([...Object.keys(from), ...Object.keys(to)])]
      for (const key of keys.reverse()) pending.push({ path: `${path}/${key}`, from: from[key], to: to[key] })
    } else if (JSON.stringify(from) !== JSON.stringify(to)) differences.push(next)
  }
  return differences
}

function isObject (value: unknown): value is Record<string, unknown> { return typeof value === 'object' && value !== null }
