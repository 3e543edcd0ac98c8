import { afterEach, describe, expect, it, vi } from 'vitest'
import { systemClock } from '../../../src/base/async/clock.js'
import { logFailure } from '../../../src/base/log.js'
import { printableName } from '../../../src/api/node-name.js'
import { NodeLogger } from '../../../src/node/reports/node-logger.js'
import { ProcessWarnings } from '../../../src/node/reports/process-warnings.js'
import { commandLogger } from '../../../src/cli/logger.js'
import type { Logger } from '../../../src/index.js'
import type { ComponentLogger, Logger as Libp2pLogger } from '@libp2p/interface'

const silent: ComponentLogger = { forComponent: () => Object.assign(() => {}, { error: () => {} }) as unknown as Libp2pLogger }

function recordWarnings (): () => string[] {
  const { mock } = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  return () => mock.calls.map(([message, options]) => `${options?.code} ${String(message)}`)
}

function recordLines (): { logger: Logger, lines: string[] } {
  const lines: string[] = []
  const at = (level: string) => (message: string): void => { lines.push(`${level} ${message}`) }
  return { lines, logger: { debug: at('debug'), info: at('info'), warn: at('warn'), error: at('error') } }
}

afterEach(() => { vi.restoreAllMocks() })

describe('the logger of a node', () => {
  it('passes on the lines of raftmesh, and not those of libp2p', () => {
    const { logger, lines } = recordLines()
    const node = new NodeLogger(silent, { name: 'n', logger })
    node.forComponent('raft:client:/raft/a')('%s took %d ms, 100 %%', '%s', 5)
    node.forComponent('raft:link').error('refused: %s', 'bad\u001b[2J\nraftmesh n: forged')
    node.forComponent('libp2p:identify')('not ours')
    node.warn('damaged')
    expect(lines).toEqual([
      'debug raftmesh n: /raft/a: %s took 5 ms, 100 %',
      'warn raftmesh n: refused: bad\\u001b[2J\n  raftmesh n: forged',
      'warn raftmesh n: damaged'
    ])
  })

  it('escapes the text of a peer in warnings and in the debug log', () => {
    const warnings = recordWarnings()
    const debug = Object.assign(vi.fn(), { enabled: true })
    const node = new NodeLogger({ forComponent: () => Object.assign(debug, { error: debug }) as unknown as Libp2pLogger }, {})
    node.warn('bad\u001b[2J\u202e\nforged')
    node.forComponent('raft:link')('refused: %s', 'bad\u009b')
    node.forComponent('raft:link')('refused: %s', 'plain')
    const shown = 'bad\\u001b[2J\\u202e\n  forged'
    expect(warnings()).toEqual([`RAFTMESH_DAMAGE ${shown}`])
    expect(debug.mock.calls).toEqual([['%s', shown], ['%s', 'refused: bad\\u009b'], ['refused: %s', 'plain']])
  })

  it('reports damage as a warning of the process if the program has no logger', () => {
    const warnings = recordWarnings()
    new NodeLogger(silent, {}).warn('damaged')
    expect(warnings()).toEqual(['RAFTMESH_DAMAGE damaged'])
  })

  it.each(['room', 'ack'] as const)('gives a logger one warning for a source that fails for its %s again and again', kind => {
    const logger = { debug: vi.fn(), info: vi.fn(), warn: vi.fn(), error: vi.fn() }
    const log = new NodeLogger(silent, { logger }).forComponent('raft')
    for (const source of ['a', 'a', 'b', 'a']) logFailure(log, { kind, source, message: 'm', error: 1 })
    expect([logger.warn.mock.calls.length, logger.error.mock.calls.length]).toEqual([2, 0])
  })

  it('leaves out what the commands print by themselves', () => {
    const warnings = recordWarnings()
    const node = new NodeLogger(silent, { logger: commandLogger() })
    for (const kind of ['handler', 'group'] as const) logFailure(node.forComponent('raft'), { kind, source: 's', message: 'm', error: 1 })
    node.warn('waits', 'waiting')
    node.warn('repairs', 'repair')
    node.warn('states differ')
    expect(warnings()).toEqual(['RAFTMESH_DAMAGE states differ'])
  })

  it('bounds the warnings of many sources, and counts those that it left out', () => {
    const warnings = recordWarnings()
    let now = 0
    const limited = new ProcessWarnings([], Object.create(systemClock, { now: { value: () => now } }) as typeof systemClock)
    for (let i = 0; i < 3_000; i++) limited.emitLimited('handler', `queue ${i}`, note => `failed${note}`)
    expect(warnings()).toHaveLength(10)
    now = 10_000
    limited.emitLimited('handler', 'queue 0', note => `failed${note}`)
    expect(warnings().at(-1)).toBe('RAFTMESH_HANDLER_FAILED failed (and 2990 more like it)')
  })
})

describe('the name that a peer sends', () => {
  it('is cut, and cannot control a terminal', () => {
    expect(printableName('x'.repeat(1_000))).toHaveLength(64)
    expect(printableName('a\u001b[2J\n\u202eb')).toBe('a\ufffd[2J\ufffd\ufffdb')
    expect(printableName(' ')).toBeUndefined()
  })
})
