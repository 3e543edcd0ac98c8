import { describe, expect, it } from 'vitest'
import { UsageError } from '../../src/cli/usage-error.js'
import { errorLines, exitCode } from '../../src/cli/output.js'
import { InvalidArgumentError, InvalidNamespaceError, TooLargeError, UnavailableError, UnknownOutcomeError } from '../../src/errors.js'

describe('a command that fails', () => {
  it.each<[unknown, number]>([
    [new UsageError('no'), 2], [new InvalidArgumentError('no'), 2], [new InvalidNamespaceError('no'), 2], [new TooLargeError('no'), 1],
    [new UnavailableError('no'), 1], [new Error('no'), 1], [undefined, 1]
  ])('with %o has exit code %i', (error, code) => {
    expect(exitCode(error)).toBe(code)
  })

  it('prints the reason and the command for help', () => {
    expect(errorLines(new UsageError('There is no such thing', 'get'), false)).toEqual(['raftmesh: There is no such thing', 'Try: raftmesh help get'])
    expect(errorLines(new UnavailableError('Nobody there', { cause: new Error('dialled in vain') }), false)).toEqual(['raftmesh: Nobody there (dialled in vain)'])
  })

  it('prints one line of JSON with --json', () => {
    const plain = (error: unknown): unknown => errorLines(error, true).map(line => JSON.parse(line) as unknown)
    expect(plain(new UnknownOutcomeError('Lost'))).toEqual([{ error: { name: 'UnknownOutcomeError', message: 'Lost', outcome: 'unknown' } }])
    expect(plain(new UsageError('What?'))).toEqual([{ error: { name: 'UsageError', message: 'What?' } }])
    expect(plain(7)).toEqual([{ error: { name: 'Error', message: '7' } }])
  })
})
