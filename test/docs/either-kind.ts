export type Kind = 'createNode' | 'spawnNode'

export const KINDS: readonly Kind[] = ['createNode', 'spawnNode']

/** Rewrites a program of the manual, so that it starts this kind of node. */
export function withKind (code: string, kind: Kind): string {
  const line = `import { $1${kind}$2 } from '${kind === 'createNode' ? 'raftmesh' : 'raftmesh/spawn'}'`
  return code.replaceAll(/import \{ ((?:\w+, )*)(?:createNode|spawnNode)((?:, \w+)*) \} from '[^']+'/g, line)
    .replaceAll(/\b(?:createNode|spawnNode)\(/g, `${kind}(`)
}
