import { expect, test } from 'vitest'
import { runSubject, SUBJECTS } from './support/subjects.js'

test.for(SUBJECTS)('the laws hold for %s', async (subject, { signal }) => {
  expect(await runSubject(subject, [], signal)).toMatch(/^(\d+) of \1 seeds obey the laws\n$/)
})
