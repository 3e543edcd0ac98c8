import { BaseSequencer } from 'vitest/node'
import { FIRST } from '../../integration/support/test-lists.js'
import type { TestSpecification } from 'vitest/node'

/** In a new clone, Vitest starts the largest files first. This starts those of `FIRST` before them, so that none runs alone at the end. */
export class LongFilesFirst extends BaseSequencer {
  override async sort (files: TestSpecification[]): Promise<TestSpecification[]> {
    const isFirst = ({ moduleId }: TestSpecification): boolean => FIRST.some(file => moduleId.endsWith(file))
    const groupOf = ({ project }: TestSpecification): number => project.config.sequence.groupOrder
    return (await super.sort(files)).sort((a, b) => groupOf(a) - groupOf(b) || Number(isFirst(b)) - Number(isFirst(a)))
  }
}
