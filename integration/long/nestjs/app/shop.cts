// A Nest application as users write it. It reports what happens to its parent process.
import 'reflect-metadata'
import { once } from 'node:events'
import { Body, Controller, Get, Global, Injectable, Module, Post } from '@nestjs/common'
import { NestFactory } from '@nestjs/core'
import { HealthCheck, HealthCheckService, TerminusModule } from '@nestjs/terminus'
import { CronHandler, InjectRaftmesh, InjectRaftNode, QueueHandler, RAFTMESH_NODE, RaftmeshHealthIndicator, RaftmeshModule } from 'raftmesh/nestjs'
import type { Cluster, JsonQueueItem, RaftNode, RunContext } from 'raftmesh'
import type { RaftmeshModuleOptions } from 'raftmesh/nestjs'

interface Order { readonly id: number, readonly waits?: boolean }

async function report (event: string, value?: unknown): Promise<void> {
  await new Promise(resolve => process.send?.({ event, value }, resolve))
}

@Injectable()
class Settings {
  readonly raftmesh = JSON.parse(process.env.OPTIONS ?? '') as RaftmeshModuleOptions
}

@Injectable()
class LastWriter {
  constructor (@InjectRaftNode() private readonly node: RaftNode) {}

  async onApplicationShutdown (): Promise<void> { await report('last hook', this.node.libp2p.status) }
}

@Global()
@Module({ providers: [LastWriter] })
class GlobalModule {}

@Module({ providers: [Settings], exports: [Settings] })
class SettingsModule {}

@Injectable()
class Shop {
  constructor (@InjectRaftmesh() private readonly cluster: Cluster) {}

  async onModuleInit (): Promise<void> {
    await report('init')
    if (process.env.WRITES_AT_START !== undefined) await this.cluster.set('started', 'yes')
  }

  @CronHandler('count', { schedule: '* * * * * *', delivery: 'at-most-once', ttl: '3s' })
  async count ({ tick }: RunContext): Promise<void> { await report('tick', tick.getTime()) }

  @QueueHandler('orders', { concurrency: 2, visibility: '10s', settings: { maxAttempts: 7 } })
  async ship ({ value }: JsonQueueItem<Order>): Promise<void> {
    if (value.waits === true) await Promise.all([once(process, 'message'), report('waiting', value.id)])
    await this.cluster.increment(`shipped/${value.id}`)
    await report('shipped', value.id)
  }

  async onModuleDestroy (): Promise<void> {
    await report('destroyed', await this.cluster.queue('orders').counts().catch((error: Error) => error.name))
  }
}

@Controller()
class ShopController {
  constructor (
    @InjectRaftmesh() private readonly cluster: Cluster,
    private readonly health: HealthCheckService,
    private readonly raftmesh: RaftmeshHealthIndicator
  ) {}

  @Get('ready')
  @HealthCheck()
  async ready (): Promise<unknown> { return await this.health.check([async () => await this.raftmesh.isHealthy('raftmesh')]) }

  @Get('leads')
  leads (): boolean { return this.cluster.isLeader() }

  @Post('stock')
  async count (): Promise<void> {
    await Promise.all([once(process, 'message'), report('counting')])
    const lock = await this.cluster.lock('stock')
    await this.cluster.increment('counted')
    await lock.release()
  }

  @Post('orders')
  async order (@Body() order: Order): Promise<void> {
    await Promise.all([this.cluster.json<Order>().queue('orders').push(order), report('request')])
  }
}

@Module({
  imports: [
    GlobalModule,
    TerminusModule.forRoot({ logger: false }),
    RaftmeshModule.forRootAsync({ imports: [SettingsModule], inject: [Settings], useFactory: (settings: Settings) => settings.raftmesh })
  ],
  providers: [Shop],
  controllers: [ShopController]
})
class AppModule {}

async function main (): Promise<void> {
  const app = await NestFactory.create(AppModule, { logger: ['warn', 'error'] })
  app.enableShutdownHooks()
  await app.listen(0, '127.0.0.1')
  await report('listening', { url: await app.getUrl(), address: app.get<RaftNode>(RAFTMESH_NODE).addresses()[0]?.toString() })
}

void main()
