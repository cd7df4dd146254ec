/** A module as any application on @nestjs/bullmq has it. It knows nothing of where its jobs are kept. */
import { BullModule, InjectFlowProducer, InjectQueue, OnQueueEvent, OnWorkerEvent, Processor } from '@nestjs/bullmq'
import { QueueEventsHost, QueueEventsListener, WorkerHost } from '@nestjs/bullmq'
import { Body, Controller, Get, Inject, Module, Post } from '@nestjs/common'
import { setTimeout as sleep } from 'node:timers/promises'

const seen = []

@Processor('mails', { concurrency: 4, name: 'postman' })
class MailProcessor extends WorkerHost {
  async process(job) {
    const { to, failures = 0, ms = 0 } = job.data
    console.log(`starts ${job.name}`)
    await sleep(ms)
    await job.log(`attempt ${job.attemptsMade + 1} for ${to}`)
    if (job.attemptsMade < failures) throw new Error(`the mailbox of ${to} is full`)
    await job.updateProgress(100)
    return job.name === 'digest' ? Object.values(await job.getChildrenValues()).toSorted() : `sent to ${to}`
  }

  @OnWorkerEvent('completed')
  completed(job) {
    console.log(`completed ${job.name}`)
  }

  @OnWorkerEvent('failed')
  failed(job) {
    seen.push(`the worker has failed ${job.name}`)
  }
}

@QueueEventsListener('mails')
class MailEvents extends QueueEventsHost {
  @OnQueueEvent('completed')
  completed({ returnvalue }) {
    seen.push(`the queue has the result ${returnvalue}`)
  }
}

@Controller('mails')
class MailController {
  constructor(
    @InjectQueue('mails') private readonly queue,
    @InjectFlowProducer('digests') private readonly flows,
    @Inject(MailEvents) private readonly events,
  ) {}

  async onModuleInit() {
    await this.queue.upsertJobScheduler('yearly', { pattern: '0 0 29 2 *' }, { name: 'leap-day' })
  }

  @Post()
  async add(@Body() { name, data, options }) {
    return { id: (await this.queue.add(name, data, options)).id }
  }

  @Post('digest')
  async digest() {
    const children = ['bob', 'eve'].map((to) => ({ name: 'part', queueName: 'mails', data: { to } }))
    const { job } = await this.flows.add({ name: 'digest', queueName: 'mails', data: {}, children })
    return { id: job.id, result: await job.waitUntilFinished(this.events.queueEvents) }
  }

  @Get()
  async status() {
    return { seen: seen.toSorted(), counts: await this.queue.getJobCounts(), isPaused: await this.queue.isPaused() }
  }
}

@Module({
  imports: [BullModule.registerQueue({ name: 'mails' }), BullModule.registerFlowProducer({ name: 'digests' })],
  providers: [MailProcessor, MailEvents],
  controllers: [MailController],
})
export class MailModule {}
