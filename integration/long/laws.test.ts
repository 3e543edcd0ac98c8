import { expect, test } from 'vitest'
import { runSubject, SUBJECTS } from '../laws/support/subjects.js'

test.for(SUBJECTS)('the laws hold for %s, with twenty times the seeds', async (subject, { signal }) => {
  expect(await runSubject(subject, ['--times', '20'], signal)).toMatch(/^(\d+) of \1 seeds obey the laws\n$/)
})
