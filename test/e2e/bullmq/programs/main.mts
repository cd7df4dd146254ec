/** The root module, which alone differs between Redis and NitroState, and bull-board at `/board`. */
import { createBullBoard } from '@bull-board/api'
import { BullMQAdapter } from '@bull-board/api/bullMQAdapter'
import { ExpressAdapter } from '@bull-board/express'
import { BullModule, getQueueToken } from '@nestjs/bullmq'
import { Module } from '@nestjs/common'
import { NestFactory } from '@nestjs/core'
import { NITROSTATE, NitroStateModule, bullmqOptions } from 'nitrostate/nestjs'
import { MailModule } from './mails.js'

const { PORT, REDIS_URL } = process.env
const backend = REDIS_URL
  ? [BullModule.forRoot({ connection: { url: REDIS_URL } })]
  : [
      NitroStateModule.forRoot({ dataDir: 'data' }),
      BullModule.forRootAsync({ inject: [NITROSTATE], useFactory: bullmqOptions }),
    ]

@Module({ imports: [...backend, MailModule] })
class AppModule {}

const app = await NestFactory.create(AppModule, { logger: ['warn', 'error'] })
const serverAdapter = new ExpressAdapter().setBasePath('/board')
createBullBoard({ queues: [new BullMQAdapter(app.get(getQueueToken('mails')))], serverAdapter })
app.use('/board', serverAdapter.getRouter())
await app.enableShutdownHooks().listen(PORT, '127.0.0.1')
console.log('ready')
