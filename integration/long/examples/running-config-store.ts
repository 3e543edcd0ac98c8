import { afterAll, beforeAll } from 'vitest'
import { RunningExample } from '../../../test/support/running-example.js'

export interface Stats { state: string, leader: string, voter: boolean }

export let example: RunningExample

export const create = (key: string, content: string): object => ({ type: 'CREATE_CONFIG', key: `web-shop:${key}`, schemaId: 'text', content, updatedByUserId: 'test' })

/** Runs the example for all tests of a file. */
export function useConfigStore (): void {
  beforeAll(async () => {
    example = new RunningExample('config-store')
    await example.ready()
  }, 180_000)
  afterAll(async () => { await example.stop() })
}
