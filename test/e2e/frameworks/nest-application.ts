/** The sources of an application of NestJS that was written for Redis. The move replaces only `shared-state.ts`, and adds one module. */

export const mainFile = `
import { InjectQueue, BullModule, OnQueueEvent, Processor, QueueEventsHost, QueueEventsListener, WorkerHost } from '@nestjs/bullmq'
import { CACHE_MANAGER } from '@nestjs/cache-manager'
import { Controller, Get, Inject, Module, Param, Post, Session, UseGuards } from '@nestjs/common'
import { NestFactory } from '@nestjs/core'
import { Throttle, ThrottlerGuard } from '@nestjs/throttler'
import { WebSocketGateway, WebSocketServer } from '@nestjs/websockets'
import type { Job, Queue } from 'bullmq'
import { appendFileSync } from 'node:fs'
import { setTimeout } from 'node:timers/promises'
import { modules, share } from './shared-state.js'

const log = (line: string) => appendFileSync('log', line + '\\n')

@WebSocketGateway()
class News {
  @WebSocketServer() server: any
}

@Controller()
class Shop {
  constructor(
    @InjectQueue('mails') private mails: Queue,
    @InjectQueue('reports') private reports: Queue,
    @Inject(CACHE_MANAGER) private cache: any,
    private news: News,
  ) {}

  @Post('login/:name') login(@Session() session: any, @Param('name') name: string) { session.user = name }
  @Get('me') me(@Session() session: any) { return session.user ?? 'nobody' }
  @Get('price') price() { return this.cache.wrap('price', () => 'from ' + process.pid, 60_000) }
  @Post('say/:text') say(@Param('text') text: string) { this.news.server.emit('said', text) }
  @Post('mails/:name/:delay') async mail(@Param() { name, delay }: any) { await this.mails.add(name, {}, { delay: Number(delay) }) }
  @Post('reports/:name') async report(@Param('name') name: string) { await this.reports.add(name, {}) }
  @UseGuards(ThrottlerGuard) @Throttle({ default: { limit: 2 } }) @Get('limited') limited() {}
}

@Processor('mails')
class Mails extends WorkerHost {
  async process(job: Job) { log('mail ' + job.name) }
}

@QueueEventsListener('mails')
class MailEvents extends QueueEventsHost {
  @OnQueueEvent('completed') completed() { log('event') }
}

@Processor('reports')
class Reports extends WorkerHost {
  constructor(@InjectQueue('mails') private mails: Queue) { super() }

  async process(job: Job) {
    log('begun ' + job.name)
    await setTimeout(2000)
    await this.mails.add('of ' + job.name, {})
  }
}

@Module({
  imports: [BullModule.registerQueue({ name: 'mails' }, { name: 'reports' })],
  controllers: [Shop],
  providers: [News, Mails, MailEvents, Reports],
})
class ShopModule {}

// The queues come before the modules that they depend on.
@Module({ imports: [ShopModule, ...modules] })
class AppModule {}

NestFactory.create(AppModule).then(async (app) => {
  share(app)
  if (process.env.HOOKS) app.enableShutdownHooks()
  await app.listen(process.env.PORT!, '127.0.0.1')
})
`

export const sharedStateOnRedis = `
import { BullModule } from '@nestjs/bullmq'
import { CacheModule } from '@nestjs/cache-manager'
import type { INestApplication } from '@nestjs/common'
import { IoAdapter } from '@nestjs/platform-socket.io'
import { ThrottlerModule } from '@nestjs/throttler'
import session from 'express-session'
import { Keyv } from 'keyv'
import KeyvRedis from '@keyv/redis'
import { ThrottlerStorageRedisService } from '@nest-lab/throttler-storage-redis'
import { createAdapter } from '@socket.io/redis-adapter'
import { RedisStore } from 'connect-redis'
import { createClient } from 'redis'

const url = process.env.REDIS_URL!

export const modules = [
  BullModule.forRoot({ connection: { url } }),
  CacheModule.registerAsync({
    isGlobal: true,
    useFactory: () => ({ stores: [new Keyv(new KeyvRedis(url))] }),
  }),
  ThrottlerModule.forRootAsync({
    useFactory: () => ({ throttlers: [{ ttl: 60_000, limit: 100 }], storage: new ThrottlerStorageRedisService(url) }),
  }),
]

export function share(app: INestApplication) {
  const [client, subscriber] = [createClient({ url }), createClient({ url })]
  for (const one of [client, subscriber]) void one.connect()
  const store = new RedisStore({ client })
  app.use(session({ store, secret: process.env.SESSION_SECRET!, resave: false, saveUninitialized: false }))
  app.useWebSocketAdapter(new class extends IoAdapter {
    createIOServer(port: number, options?: any) {
      return super.createIOServer(port, options).adapter(createAdapter(client, subscriber))
    }
  }(app))
}
`

export function moved(main: string): string {
  const options = "{ discover: process.env.DISCOVER, joinSecret: process.env.JOIN_SECRET, dataDir: 'data' }"
  const imports = main.replace('...modules]', `...modules, NitroStateModule.forRoot(${options})]`)
  return `import { NitroStateModule } from 'nitrostate/nestjs'${imports}`
}

/** A test for Jest, in CommonJS. */
export const testFile = `
const { Test } = require('@nestjs/testing')
const { NITROSTATE, NitroStateModule } = require('nitrostate/nestjs')

test('a testing module leaves the signals alone, and closes its node', async () => {
  const listeners = process.listenerCount('SIGTERM')
  const compile = () => Test.createTestingModule({ imports: [NitroStateModule.forRoot()] }).compile()
  for (const module of [await compile(), await compile()]) {
    const app = await module.createNestApplication().init()
    const node = app.get(NITROSTATE)
    expect((await node.store.add('visits', 1)).value).toBe(1)
    expect(process.listenerCount('SIGTERM')).toBe(listeners)
    await app.close()
    await node.stopped
  }
}, 60_000)

test('an overridden provider opens nothing', async () => {
  const imports = [NitroStateModule.forRoot({ dataDir: '' })]
  const module = await Test.createTestingModule({ imports }).overrideProvider(NITROSTATE).useValue({}).compile()
  await module.close()
})
`
