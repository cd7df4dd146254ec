/** Handlers that throw something other than an error with a message. */
import { expect, test } from 'vitest'
import { silentLogger } from '../../base/index.ts'
import { openNode } from '../../src/node/index.ts'
import { createApp } from '../../src/platform/service/index.ts'

const withMessage = (message: unknown) => Object.assign(new Error('replaced'), { message })
const refused = (host: string) => new Error(`connect ECONNREFUSED ${host}`)

test.each([
  ['an object without a prototype', Object.assign(Object.create(null), { status: 500 }), 'status: 500'],
  ['parsed JSON with a field toString', { toString: 'x', status: 500 }, 'status: 500'],
  ['a plain object', { message: 'the row is locked' }, 'the row is locked'],
  ['an error whose message is undefined', withMessage(undefined), 'Error'],
  ['an error whose message is an object', withMessage({ status: 500 }), '{"status":500}'],
  ['the errors of several addresses', new AggregateError([refused('::1'), refused('127.0.0.1')], ''), '::1; connect'],
])('%s fails only its call or event, with a reason', async (_, thrown, part) => {
  const lines = []
  const logger = { ...silentLogger, error: (fields) => lines.push(fields), child: () => logger }
  const fail = () => {
    throw thrown
  }
  const reason = expect.stringContaining(part)
  await using cluster = await openNode()
  await using app = createApp({ name: 'shop', logger, cluster })
  await app.handle({ fail }).start()
  await expect(app.call('shop', 'fail', {})).rejects.toMatchObject({ code: 'HandlerFailed' })
  expect(lines).toMatchObject([{ reason }])

  const jobs = app.stream('jobs', { partitions: 1 })
  jobs.consume('g', fail, { from: 'earliest', attempts: 1 })
  await jobs.append('x')
  const dead = app.stream('jobs.dead.g').read({ from: 'earliest', follow: true })
  expect((await dead[Symbol.asyncIterator]().next()).value.burial).toMatchObject({ attempts: 1, reason })
})
