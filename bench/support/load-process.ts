/** Generates the load for one system in a separate process, so that its CPU time is not counted for the servers. */
import { profilerMethods } from '../../test/support/profiler.js'
import { emit, release, serve } from '../../test/support/rpc.js'
import { fill, measureLoad, randomValue } from './load.js'
import { probe } from './measure.js'
import type { Driver, Target } from '../systems/driver.js'
import type { LoadMethods } from './load-api.js'

let opened: Driver | undefined
let probing: { stop: AbortController, done: Promise<Record<string, number>> } | undefined

function driver (): Driver {
  if (opened === undefined) throw new Error('The load process has no target yet: call open first')
  return opened
}

/** Imports only the driver that is needed, so that the load processes of other systems do not use the memory of libp2p. */
async function connectTo (target: Target): Promise<Driver> {
  switch (target.system) {
    case 'etcd': return await (await import('../systems/etcd-driver.js')).EtcdDriver.open(target)
    case 'hashicorp-raft': return await (await import('../systems/hashicorp-driver.js')).HashicorpDriver.open(target)
    case 'raftmesh': return await (await import('../systems/raftmesh-driver.js')).RaftmeshDriver.open(target)
  }
}

const methods: LoadMethods = {
  ...profilerMethods,
  open: async target => {
    await opened?.close()
    opened = await connectTo(target)
  },

  fill: async options => { await fill(driver(), options) },
  measure: async options => await measureLoad(driver(), options),

  probe: async ({ everyMs, valueBytes }) => {
    const value = randomValue(valueBytes)
    const stop = new AbortController()
    const done = probe(async n => { await driver().put(`probe/${n}`, value) }, everyMs, stop.signal, (began, at) => { emit('acknowledged', { began, at }) })
    probing = { stop, done }
  },

  endProbe: async () => {
    probing?.stop.abort()
    const errors = await probing?.done ?? {}
    probing = undefined
    return { errors }
  },

  close: async () => {
    await opened?.close()
    release()
  }
}

serve({ ...methods })
