/** A job queue with a delayed event, a key that waits for a retry, a group that was rewound, and an event of a trace. */
import { ROOT_CONTEXT, context as tracing, trace } from '@opentelemetry/api'
import { NodeTracerProvider } from '@opentelemetry/sdk-trace-node'
import { put } from 'nitrostate'
import { print, until } from '../../0.2.0/engine/output.ts'
import { centuryMs } from './subject.ts'
import type { Context, Subject } from './subject.ts'

new NodeTracerProvider().register()
const traceId = '0123456789abcdef0123456789abcdef'
const inTrace = trace.setSpanContext(ROOT_CONTEXT, { traceId, spanId: '0123456789abcdef', traceFlags: 1 })

const queueOf = ({ app }: Context) => app.stream<string>('jobs', { partitions: 1, retainMs: centuryMs })
const backlogOf = ({ app }: Context) =>
  app.stream<string>('backlog', { partitions: 1, retainMs: centuryMs, retainBytes: 1 << 16 })

export const jobs: Subject = {
  async write(context) {
    const queue = queueOf(context)
    await tracing.with(inTrace, () => queue.append('first of a', { key: 'a' }))
    await queue.append('second of a', { key: 'a' })
    await queue.append('first of b', { key: 'b', delayMs: 1 })
    await queue.append('much later', { id: 'late', at: new Date('2100-01-01') })
    await consume(context, 'mail', 1, 'a')
    await consume(context, 'audit', 3)
    await queue.rewind('audit', 2)
    await using slow = backlogOf(context).consume('slow', () => {}, { from: 'earliest', retainBacklog: true })
    await slow.ready()
  },

  async read(context) {
    for (const stream of [queueOf(context), backlogOf(context)]) {
      const { first, last, delayed, groups } = await stream.status()
      print('stream', { first, last, delayed, groups: groups.map(({ name, position, lag }) => [name, position, lag]) })
    }
  },

  async extend(context) {
    await queueOf(context).append('much later', { id: 'late', at: new Date('2100-01-01') })
    print('the key that waited', await consume(context, 'mail', 2))
    print('the group that was rewound', await consume(context, 'audit', 2))
    for (let i = 0; i < 4; i++) await backlogOf(context).append('x'.repeat(60_000))
  },
}

/** Resolves with the first events that a group handles. Those of `failingKey` fail. */
async function consume(context: Context, group: string, count: number, failingKey?: string): Promise<string[]> {
  const handled: string[] = []
  const consumer = queueOf(context).consume(
    group,
    async ({ key, value }, call) => {
      if (key === failingKey) throw new Error('not yet')
      const isTraced = trace.getActiveSpan()?.spanContext().traceId === traceId
      await call
        .txn()
        .then(put(`default/${group}`, value))
        .commit()
      handled.push(isTraced ? `${value}, in its trace` : value)
    },
    {
      from: 'earliest',
      order: 'key',
      retryForMs: centuryMs,
      backoff: { initialMs: 200, maxMs: 400, factor: 2 },
      timeoutMs: 60_000,
    },
  )
  await until(`${group} has handled ${count} events`, () => handled.length >= count)
  // The offset passes an event that was handled earlier only afterwards, and closing does not wait for that.
  const hasNoLag = async () =>
    (await queueOf(context).status()).groups.some(({ name, lag }) => name === group && lag === 0)
  if (failingKey === undefined) await until(`${group} has no lag`, hasNoLag)
  await consumer.close()
  return handled
}
