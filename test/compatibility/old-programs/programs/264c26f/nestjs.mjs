// A NestJS application with a handler for a queue. JavaScript has no decorators, so the program calls them.
import assert from 'node:assert/strict'
import { Injectable, Module } from '@nestjs/common'
import { NestFactory } from '@nestjs/core'
import { InjectRaftmesh, QueueHandler, RaftmeshModule } from 'raftmesh/nestjs'
import { ALONE, listen, until } from '../support.mjs'

class Orders {
  constructor (cluster) { this.cluster = cluster }
  async ship ({ value }) { await this.cluster.set('shipped', value.fruit) }
}
InjectRaftmesh()(Orders, undefined, 0)
QueueHandler('orders', { concurrency: 4, retry: { delay: '5s' } })(Orders.prototype, 'ship', Object.getOwnPropertyDescriptor(Orders.prototype, 'ship'))
Injectable()(Orders)

class AppModule {}
Module({ imports: [RaftmeshModule.forRoot({ namespace: '/raft/shop', node: { dataDir: 'data', listen }, join: ALONE })], providers: [Orders] })(AppModule)

const app = await NestFactory.createApplicationContext(AppModule, { logger: ['error'] })
const { cluster } = app.get(Orders)
await cluster.json().queue('orders').push({ fruit: 'apples' })
assert.equal(await until(() => cluster.getText('shipped')), 'apples')
await app.close()
