import { Child } from '../../test/support/child.js'
import { programPath } from '../../test/support/program.js'

export interface SpawnOptions {
  readonly name: string
  /** Name of a file in this folder, without extension. */
  readonly script: string
  /** Program that runs Node, for example in another network namespace. */
  readonly execPath?: string
}

export function startChild<Methods> ({ name, script, execPath }: SpawnOptions): Child<Methods> {
  return new Child<Methods>({ name, script: programPath(`integration/faults/${script}.js`), execPath })
}
