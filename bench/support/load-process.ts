/** Generates the load for one system in a separate process, so that its CPU time is not counted for the servers. */
import { profilerMethods } from '../../test/support/profiler.js'
import { emit, serve } from '../../test/support/rpc.js'
import { fill, measureLoad } from './load.js'
import { probe } from './measure.js'
import { randomValue } from './random-value.js'
import type { Driver, Target } from '../systems/driver.js'
import type { LoadMethods } from './load-api.js'
import type { Probed } from './measure.js'

let opened: Target | undefined
const drivers: Driver[] = []
let probing: { stop: AbortController, done: Promise<Probed> } | undefined

/** Opens or closes drivers until there are `count`, and returns them. */
async function connect (count: number): Promise<Driver[]> {
  for (const driver of drivers.splice(count)) await driver.close()
  while (drivers.length < count) {
    if (opened === undefined) throw new Error('The load process has no target yet: call open first')
    drivers.push(await connectTo(opened))
  }
  return drivers
}

/** Imports only the driver that is needed, so that the load processes of other systems do not use the memory of libp2p. */
async function connectTo (target: Target): Promise<Driver> {
  switch (target.system) {
    case 'etcd': case 'nats': throw new Error(`The load of ${target.system} comes from a Go program, not from this one`)
    case 'hashicorp-raft': return await (await import('../systems/hashicorp-driver.js')).HashicorpDriver.open(target)
    case 'raftmesh': return await (await import('../systems/raftmesh-driver.js')).RaftmeshDriver.open(target)
    case 'raftmesh-groups': return await (await import('../systems/raftmesh-groups-driver.js')).openGroups(target)
  }
}

const methods: LoadMethods = {
  ...profilerMethods,
  open: async target => {
    await connect(0)
    opened = target
    await connect(1)
  },

  fill: async options => { await fill((await connect(1))[0], options) },
  measure: async options => await measureLoad(await connect(options.clients ?? 1), options),

  probe: async ({ everyMs, valueBytes }) => {
    const [driver] = await connect(1)
    const stop = new AbortController()
    const write = async (n: number): Promise<void> => { await driver.put(`probe/${n}`, randomValue(valueBytes)) }
    const done = probe(write, everyMs, stop.signal, (began, at) => { emit('acknowledged', { began, at }) })
    probing = { stop, done }
  },

  endProbe: async () => {
    if (probing === undefined) throw new Error('The load process has no probe to end: call probe first')
    probing.stop.abort()
    return await probing.done
  }
}

serve({ ...methods })
