/** A client for the part `overload`. It floods a group, or stands by. */
import { startBystander } from '../../integration/support/overload/bystander.js'
import { flood } from '../../integration/support/overload/flood.js'
import { systemClock } from '../../src/base/async/clock.js'
import { serve } from '../../test/support/rpc.js'
import { randomValue } from '../support/random-value.js'
import { RaftmeshDriver } from './raftmesh-driver.js'
import type { BystanderReport } from '../../integration/support/overload/bystander.js'
import type { FloodOptions } from '../../integration/support/overload/overload-api.js'
import type { Client } from '../../src/index.js'
import type { RaftmeshTarget } from './driver.js'

let client: Client
let endBystander: () => Promise<BystanderReport>

const methods = {
  open: async (target: RaftmeshTarget) => { ({ client } = await RaftmeshDriver.open(target)) },
  flood: async ({ shape, operation, name, keys, valueBytes }: Required<Omit<FloodOptions, 'namespace' | 'url'>>) => {
    const queue = client.queue(name)
    return await flood(systemClock, shape, operation === 'set'
      ? n => client.set(`${name}/${n % keys}`, randomValue(valueBytes))
      : () => queue.push(randomValue(valueBytes)))
  },
  startBystander: async (name: string) => { endBystander = await startBystander(client, systemClock, { name }) },
  endBystander: async () => await endBystander()
}

export type FloodingMethods = typeof methods

serve(methods)
