import { describe, it } from 'vitest'
import { checkQuickStart } from './readme-programs.js'
import { directory, useLinkedProject } from './linked-project.js'

useLinkedProject()

describe('the quick start', () => {
  it('forms one group of three, which continues after a crash', async () => {
    await checkQuickStart(directory)
  })
})
