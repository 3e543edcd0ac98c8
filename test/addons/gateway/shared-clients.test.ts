import { beforeEach, describe, expect, it } from 'vitest'
import { SharedClients } from '../../../src/addons/gateway/shared-clients.js'
import type { Client, Cluster } from '../../../src/api/api.js'

const group = (namespace: string, clusterId = 'first'): Cluster => ({ namespace, clusterId }) as Cluster
const shop = group('/raft/shop')

let open: Set<Client>
let clients: SharedClients

beforeEach(() => {
  open = new Set()
  clients = new SharedClients({
    clientFor: () => {
      const client = { close: async () => { open.delete(client) } } as Client
      open.add(client)
      return client
    }
  })
})

describe('a shared client', () => {
  it('serves one principal in one namespace', () => {
    const { client } = clients.take('a', shop)
    expect(clients.take('a', shop).client).toBe(client)
    expect(clients.take('b', shop).client).not.toBe(client)
    expect(clients.take('a', group('/raft/mail')).client).not.toBe(client)
  })

  it('is replaced when the node has joined the namespace again, or another group has taken it over', () => {
    clients.take('a', shop).release()
    const again = group('/raft/shop')
    const second = clients.take('a', again)
    second.release()
    expect([...open]).toEqual([second.client])
    const third = clients.take('a', Object.assign(again, { clusterId: 'second' }))
    expect(third.client).not.toBe(second.client)
    expect([...open]).toEqual([third.client])
  })

  it('is closed when it is not used, but never during a request', () => {
    clients.take('idle', shop).release()
    const slow = clients.take('slow', shop)
    clients.sweep()
    expect(open.size).toBe(2)
    clients.sweep()
    expect([...open]).toEqual([slow.client])
    slow.release()
    expect(open.size).toBe(0)
  })

  it('does not outlive its requests once the gateway is closed', () => {
    const running = clients.take('a', shop)
    clients.close()
    const late = clients.take('a', shop)
    expect(open.size).toBe(2)
    running.release()
    late.release()
    expect(open.size).toBe(0)
  })
})
