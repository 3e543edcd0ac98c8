/** Returns the line for a node that has left a group or a pool. Its data directory also holds its other namespaces. */
export function leftText (node: string, name: string, isForced: boolean): string {
  const advice = isForced
    ? 'keep its data until the group works without it, because it may have the last copy'
    : 'once that node is stopped, its data may be deleted, unless it has other namespaces or pools'
  return `${node} has left ${name}: ${advice}`
}
