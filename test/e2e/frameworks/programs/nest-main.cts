// An application of NestJS that was written for Redis. The move replaces `shared-state.ts`, and adds one module here.
import {
  InjectQueue,
  BullModule,
  OnQueueEvent,
  Processor,
  QueueEventsHost,
  QueueEventsListener,
  WorkerHost,
} from '@nestjs/bullmq'
import { CACHE_MANAGER } from '@nestjs/cache-manager'
import { Controller, Get, Inject, Module, Param, Post, Session, UseGuards } from '@nestjs/common'
import { NestFactory } from '@nestjs/core'
import { Throttle, ThrottlerGuard } from '@nestjs/throttler'
import { WebSocketGateway, WebSocketServer } from '@nestjs/websockets'
import type { Job, Queue } from 'bullmq'
import type { Cache } from 'cache-manager'
import type { Server } from 'socket.io'
import { appendFileSync } from 'node:fs'
import { setTimeout } from 'node:timers/promises'
import { modules, share } from './shared-state.js'

const log = (line: string) => appendFileSync('log', line + '\n')

@WebSocketGateway()
class News {
  @WebSocketServer() server!: Server
}

@Controller()
class Shop {
  constructor(
    @InjectQueue('mails') private mails: Queue,
    @InjectQueue('reports') private reports: Queue,
    @Inject(CACHE_MANAGER) private cache: Cache,
    private news: News,
  ) {}

  @Post('login/:name') login(@Session() session: { user?: string }, @Param('name') name: string) {
    session.user = name
  }
  @Get('me') me(@Session() session: { user?: string }) {
    return session.user ?? 'nobody'
  }
  @Get('price') price() {
    return this.cache.wrap('price', () => 'from ' + process.pid, 60_000)
  }
  @Post('say/:text') say(@Param('text') text: string) {
    this.news.server.emit('said', text)
  }
  @Post('mails/:name/:delay') async mail(@Param() { name, delay }: Record<string, string>) {
    await this.mails.add(name, {}, { delay: Number(delay) })
  }
  @Post('reports/:name') async report(@Param('name') name: string) {
    await this.reports.add(name, {})
  }
  @UseGuards(ThrottlerGuard) @Throttle({ default: { limit: 2 } }) @Get('limited') limited() {}
}

@Processor('mails')
class Mails extends WorkerHost {
  async process(job: Job) {
    log('mail ' + job.name)
  }
}

@QueueEventsListener('mails')
class MailEvents extends QueueEventsHost {
  @OnQueueEvent('completed') completed() {
    log('event')
  }
}

@Processor('reports')
class Reports extends WorkerHost {
  constructor(@InjectQueue('mails') private mails: Queue) {
    super()
  }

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
