/**
 * Micro-benchmarks of the service layer without a network: calls from an app to its own service, stream events and
 * configuration merges.
 */
import { z } from 'zod'
import { openNode } from '../../src/node/index.ts'
import { createApp, defaults } from '../../src/platform/service/index.ts'
import type { App, ConfigSource } from '../../src/platform/service/index.ts'
import type { Measure, Subject } from '../harness/measure.ts'

const name = 'abcdefghij'.repeat(10)
const ops = 100

/** `App.call`, one after the other and all at once. */
export const service: Subject = {
  name: 'service',
  async run(measure) {
    const app = createApp({ name: 'greeter' })
    app.handle({ hello: (input: { readonly name: string }) => ({ message: input.name }) })
    await app.start()
    const call = (): Promise<unknown> => app.call('greeter', 'hello', { name })
    try {
      await measure({
        name: 'service.call/bytes=100,inFlight=1',
        ops,
        async run() {
          for (let at = 0; at < ops; at++) await call()
        },
      })
      await measure({
        name: `service.call/bytes=100,inFlight=${ops}`,
        ops,
        run: async () => void (await Promise.all(Array.from({ length: ops }, call))),
      })
      await event(measure)
      await merge(app, measure)
    } finally {
      await app.close()
    }
  },
}

/** From an append to the reader that follows the stream, through a node in memory. */
async function event(measure: Measure): Promise<void> {
  await using cluster = await openNode()
  await using app = createApp({ cluster })
  const stream = app.stream<string>('events', { retainBytes: 1 << 20 })
  await stream.append('first')
  const reader = stream.read({ from: 2, follow: true })[Symbol.asyncIterator]()
  for (const inFlight of [1, ops]) {
    await measure({
      name: `service.event/bytes=100,inFlight=${inFlight}`,
      ops: inFlight,
      async run() {
        const appended = Promise.all(Array.from({ length: inFlight }, () => stream.append(name)))
        for (let at = 0; at < inFlight; at++) {
          if ((await reader.next()).done === true) throw new Error('the reader has ended')
        }
        await appended
      },
    })
  }
  await reader.return?.()
}

/** From a change of the last of four sources to the reader of the value: 100 fields in ten groups are merged, compared and checked. */
async function merge(app: App, measure: Measure): Promise<void> {
  const each = <T>(start: string, count: number, value: T): Record<string, T> =>
    Object.fromEntries(Array.from({ length: count }, (_, at) => [`${start}${at}`, value]))
  const values = (groups: number, value: number): ConfigSource =>
    defaults(each('group', groups, each('field', 10, value)))
  let change: (value: number) => unknown = () => undefined
  const changing: ConfigSource = {
    async follow(take, ports) {
      change = (field0) => defaults({ group0: { field0 } }).follow(take, ports)
      await change(0)
    },
  }
  const config = await app.config({
    schema: z.object(each('group', 10, z.object(each('field', 10, z.number())))),
    sources: [values(10, 1), values(5, 2), values(1, 3), changing],
  })
  const reader = config[Symbol.asyncIterator]()
  await reader.next()
  let count = 0
  await measure({
    name: 'service.merge/sources=4,fields=100',
    ops: 1,
    async run() {
      change(++count)
      await reader.next()
    },
  })
  if (config.value['group0']?.['field0'] !== count) throw new Error('the configuration has missed a change')
}
