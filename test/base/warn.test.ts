import { expect, it, vi } from 'vitest'
import { warnOnce } from '../../src/base/warn.js'

it('emits each text once and at most 100 of a code, so that one code cannot silence the others', () => {
  using emitted = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  for (let i = 0; i < 300; i++) warnOnce('RAFTMESH_MANY', `Text ${i >> 1}`)
  expect(emitted.mock.calls.map(([text]) => text)).toEqual(Array.from({ length: 100 }, (_, i) => `Text ${i}`))
  warnOnce('RAFTMESH_OTHER', 'Another text')
  expect(emitted).toHaveBeenLastCalledWith('Another text', { type: 'RaftMeshWarning', code: 'RAFTMESH_OTHER' })
})
