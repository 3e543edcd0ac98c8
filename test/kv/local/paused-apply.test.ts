import { expect, it } from 'vitest'
import { UNLIMITED_SHARE } from '../../../src/scheduling/scheduler.js'
import { ChangeFeed } from '../../../src/kv/local/change-feed.js'
import { encodeKvCommand, KvMachine } from '../../../src/kv/index.js'
import { MemoryOrderedStore } from '../../../src/storage/index.js'
import { entry } from '../../machine/support.js'
import { settle } from '../../node/support/manual-clock.js'
import { bytes } from '../../storage/support.js'
import type { KvCommand } from '../../../src/kv/index.js'

const put = (key: string): KvCommand => ({ type: 'put', key: bytes(key), value: bytes('v') })

it('a watch of quiet keys goes on while an apply pauses after a compaction, and each change is reported once', async () => {
  const turns: Array<() => void> = []
  const share = { ...UNLIMITED_SHARE, isOver: true, turn: async () => { await new Promise<void>(resolve => turns.push(resolve)) } }
  const state = new KvMachine({ store: new MemoryOrderedStore(), namespace: '/raft/t', scheduler: { serving: () => share, applying: () => share, upkeep: () => UNLIMITED_SHARE } })
  await state.open()
  const reported: number[] = []
  state.observe({ changed: changes => { reported.push(...changes.map(({ revision }) => revision)) } })
  const feed = new ChangeFeed(state)
  const span = { from: bytes('quiet') }
  const wait = feed.wait(span, 1)

  const commands: KvCommand[] = [put('a'), put('b'), { type: 'compact', revision: 2 }, put('c')]
  const applying = state.apply(commands.map((command, i) => entry(i + 1, encodeKvCommand(command))))
  await settle()
  expect([turns.length, state.compacted, state.appliedIndex]).toEqual([1, 2, 3])
  expect(await feed.page(span, { revision: wait.quietBefore(), skip: 0 }, 0)).toMatchObject({ changes: [] })

  share.isOver = false
  turns[0]()
  await applying
  expect(reported).toEqual([1, 2, state.revision])
  await state.close()
})
