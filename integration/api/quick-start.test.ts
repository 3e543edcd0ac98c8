import { describe, it } from 'vitest'
import { checkQuickStart } from './readme-programs.js'
import { directory, useLinkedProject } from './linked-project.js'

useLinkedProject()

describe('the quick start', () => {
  it('forms two groups of three, which continue after a crash and serve a client', async () => {
    await checkQuickStart(directory)
  })
})
