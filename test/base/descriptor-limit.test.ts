import { expect, it } from 'vitest'
import { descriptorLimit, fromShell } from '../../src/base/descriptor-limit.js'

const fail = (): never => { throw new Error('no such file') }

it('finds the limit that Node reports, with and without /proc', () => {
  const { userLimits } = process.report.getReport() as { userLimits?: { open_files: { soft: number | string } } }
  const limit = Number(userLimits?.open_files.soft) || Infinity
  expect([descriptorLimit(), descriptorLimit([fail, fromShell])]).toEqual([limit, limit])
})

it('assumes no limit if there is none, or if it cannot be read', () => {
  expect(descriptorLimit([() => 'unlimited\n', () => undefined, fail])).toBe(Infinity)
})
