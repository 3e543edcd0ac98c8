import { Readable } from 'node:stream'
import { expect, it, vi } from 'vitest'
import { TooLargeError } from '../../../src/errors.js'
import { importEntries } from '../../../src/recipes/import/import-entries.js'
import type { BatchOperation, KeyValue } from '../../../src/recipes/key-value.js'

it('writes entries in batches of limited size, in order', async () => {
  const batches: Array<readonly BatchOperation[]> = []
  const target = { batch: async (operations: readonly BatchOperation[]) => { batches.push(operations); return { revision: 1 } } } as unknown as Pick<KeyValue, 'batch'>
  const entries = async function * (): AsyncGenerator<{ key: string, value: string }> {
    for (let i = 0; i < 1_100; i++) yield { key: String(i), value: 'x' }
    yield { key: 'large', value: 'x'.repeat(600 * 1024) }
    yield { key: 'last', value: 'x' }
  }
  const progress: number[] = []
  expect(await importEntries(target, entries(), { onProgress: written => { progress.push(written) } })).toBe(1_102)
  expect(batches.map(({ length }) => length)).toEqual([500, 500, 100, 1, 1])
  expect(progress).toEqual([500, 1_000, 1_100, 1_101, 1_102])
})

it('takes -1 and null as no ttl, refuses a short one without a unit, and can ignore the field', async () => {
  const written: unknown[] = []
  const target = { batch: async (operations: Array<{ ttl?: number }>) => written.push(operations.map(({ ttl }) => ttl)) } as unknown as Pick<KeyValue, 'batch'>
  const entries = async function * (): AsyncGenerator<{ key: string, value: string, ttl: number | null }> {
    for (const ttl of [-1, null, 300, 60_000]) yield { key: String(ttl), value: 'x', ttl }
  }
  await importEntries(target, entries(), { ignoreTtl: true })
  await expect(importEntries(target, entries())).rejects.toThrow(/entry 3: its ttl has no unit.*'300s' or '300ms'/)
  await importEntries(target, Readable.from([{ key: 'a', value: 'x', ttl: '300ms' }, { key: 'b', value: 'x', ttl: 60_000 }]))
  expect(written).toEqual([[undefined, undefined, undefined, undefined], [300, 60_000]])
})

it('takes the ttls of rows as ms, and refuses a row with a lease', async () => {
  const batch = vi.fn(async () => ({ revision: 1 }))
  const row = { key: 'a', value: 'x', modRevision: 2, lease: 0 }
  expect(await importEntries({ batch }, Readable.from([{ ...row, ttl: 300 }, { ...row, ttl: 1_798_740_000_000 }]))).toBe(2)
  await expect(importEntries({ batch }, Readable.from([{ ...row, lease: 9 }]))).rejects.toThrow('has a lease')
  await expect(importEntries({ batch }, Readable.from([row]), { ignoreTTL: true } as never)).rejects.toThrow('Unknown option')
  expect(batch).toHaveBeenCalledOnce()
})

it.each([['ignoreTtl', 'false'], ['onTtls', true]])('refuses %s: %j before it writes', async (option, value) => {
  const batch = vi.fn(async () => ({ revision: 1 }))
  const entries = async function * (): AsyncGenerator<{ key: string, value: string }> { yield { key: 'a', value: 'x' } }
  await expect(importEntries({ batch }, entries(), { [option]: value })).rejects.toThrow(`${option} must be`)
  expect(batch).not.toHaveBeenCalled()
})

it('names the entry that is too large, and how many were written', async () => {
  const batch: KeyValue['batch'] = async operations => {
    if (operations.length === 1) throw new TooLargeError('The value has too many bytes')
    return { revision: 1 }
  }
  const entries = async function * (): AsyncGenerator<{ key: string, value: string }> {
    yield * [{ key: 'a', value: 'x' }, { key: 'b', value: 'x' }, { key: 'large', value: 'x'.repeat(600 * 1024) }]
  }
  await expect(importEntries({ batch }, entries())).rejects.toThrow('Cannot import entry 3: The value has too many bytes. 2 entries were written')
})
