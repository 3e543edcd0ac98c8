import { runInNewContext } from 'node:vm'
import { describe, expect, it, vi } from 'vitest'
import { diskError } from '../../../src/storage/directory/disk-errors.js'
import { JournalFile } from '../../../src/storage/node/journal/journal-file.js'
import { LevelOrderedStore } from '../../../src/storage/node/level-store.js'
import { bytes, diskStore, openLevel, put, temporaryDirectory, text } from '../support.js'

describe('a failed read', () => {
  it.each([
    ['LEVEL_IO_ERROR', 'IO error: 000005.ldb: Too many open files', 'TooManyOpenFilesError'],
    ['LEVEL_IO_ERROR', 'IO error: 000005.ldb: Permission denied', 'StorePermissionError'],
    ['LEVEL_IO_ERROR', 'IO error: /permission denied/000005.ldb: Input/output error', 'StoreIOError'],
    ['LEVEL_CORRUPTION', 'Corruption: bad block type', 'StoreCorruptError']
  ])('of a row with %s "%s" is a %s, and the store goes on', async (code, message, name) => {
    const level = await openLevel(await temporaryDirectory())
    const store = new LevelOrderedStore(level)
    await store.batch([put('key', 'value')], { sync: true })
    vi.spyOn(level, 'getSync').mockImplementationOnce(() => { throw Object.assign(new Error(message), { code }) })
    await expect(store.get(bytes('key'))).rejects.toMatchObject({ name })
    expect(text(await store.get(bytes('key')))).toBe('value')
  })

  it('is named also if its error comes from another context, as under Jest', () => {
    const error = runInNewContext("Object.assign(new Error('EACCES: denied'), { code: 'EACCES', syscall: 'open' })")
    expect(diskError('data', error)).toMatchObject({ name: 'StorePermissionError', message: expect.stringContaining('(EACCES: denied)') })
  })

  it('of the journal is not called damage', async () => {
    const store = await diskStore()
    const logRecord = put('g/raft/a\0log/1', 'entry')
    await store.batch([logRecord], { sync: true })
    using read = vi.spyOn(JournalFile.prototype, 'readPart')
    read.mockImplementationOnce(() => { throw Object.assign(new Error('EIO: i/o error, read'), { code: 'EIO', syscall: 'read' }) })
    await expect(store.get(logRecord.key)).rejects.toMatchObject({ name: 'StoreIOError' })
    expect(text(await store.get(logRecord.key))).toBe('entry')
  })
})
