import { json } from 'node:stream/consumers'
import { getHeapSnapshot } from 'node:v8'

interface Snapshot {
  readonly snapshot: { readonly meta: { node_fields: string[], node_types: [string[]], edge_fields: string[], edge_types: [string[]] } }
  readonly nodes: number[]
  readonly edges: number[]
  readonly strings: string[]
}

/** A reachable value: its V8 type, its class or text, and the shortest way from the root. */
interface Value { readonly type: string, readonly name: string, readonly holder?: Value, readonly field: string }

/** The values that this process can reach. Unlike reflection, it sees private fields and closures. */
export class Heap {
  private constructor (private readonly values: readonly Value[]) {}

  static readonly take = async (): Promise<Heap> => {
    // V8 keeps the text of the last match of any pattern, for `RegExp.input`. This match replaces it.
    /./.exec('.')
    const { snapshot: { meta }, nodes, edges, strings } = await json(getHeapSnapshot()) as Snapshot
    const [nodeSize, edgeSize, edgeCountAt] = [meta.node_fields.length, meta.edge_fields.length, meta.node_fields.indexOf('edge_count')]
    const firstEdge = [0]
    for (let at = 0; at < nodes.length; at += nodeSize) firstEdge.push((firstEdge.at(-1) ?? 0) + nodes[at + edgeCountAt] * edgeSize)
    const found = new Map<number, Value>([[0, { type: 'root', name: '', field: '' }]])
    for (const [at, holder] of found) {
      // An earlier snapshot contains the texts of all values.
      if (holder.type === 'object' && holder.name === Heap.name) continue
      // V8's table of strings is weak, but its edges are not marked so.
      if (holder.type === 'synthetic' && holder.name === '(Internalized strings)') continue
      for (let edge = firstEdge[at / nodeSize]; edge < firstEdge[at / nodeSize + 1]; edge += edgeSize) {
        const [kind, to] = [meta.edge_types[0][edges[edge]], edges[edge + 2]]
        if (kind === 'weak' || found.has(to)) continue
        const field = kind === 'property' || kind === 'context' ? strings[edges[edge + 1]] : ''
        found.set(to, { type: meta.node_types[0][nodes[to]], name: strings[nodes[to + 1]], holder, field })
      }
    }
    return new Heap([...found.values()])
  }

  pathsToInstances (classes: readonly string[]): string[] {
    return this.values.filter(({ type, name }) => type === 'object' && classes.includes(name)).map(pathTo)
  }

  pathsToStrings (pattern: RegExp): string[] {
    return this.values.filter(({ type, name }) => type === 'string' && pattern.test(name)).map(pathTo)
  }
}

/** Names the last fields on the way to a value, and the value. */
function pathTo (value: Value): string {
  const steps: string[] = []
  for (let at = value; at.holder !== undefined; at = at.holder) if (at.field !== '') steps.unshift(`${at.holder.name}.${at.field}`)
  return `${steps.slice(-5).join(' > ')}: ${value.name.slice(0, 80)}`
}
