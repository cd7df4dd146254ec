/** `RangeStream`, whose messages must add up to the answer of `Range`. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Deframer, frameOf } from '../../../net/grpc/framing.ts'
import { codecOf } from '../../../src/platform/gateway/etcd/schema/messages.ts'
import { bytes, openWorld } from './world.ts'

const all = { key: bytes('k'), range_end: bytes('l') }
let world
beforeAll(async () => {
  world = await openWorld({ limits: { rangeRecords: 3 } })
  for (let at = 0; at < 10; at++) await world.time.until(world.node.store.put(`k${at}`, new Uint8Array(600_000)))
  await world.time.pass(5_000)
})
afterAll(() => world.close())

async function stream(request, afterFirstBytes = () => {}) {
  const call = world.caller.raw('/etcdserverpb.KV/RangeStream').end(frameOf(codecOf('RangeRequest').encode(request)))
  const deframer = new Deframer(1.5 * 2 ** 20)
  const parts = []
  let began
  for await (const chunk of call) {
    await (began ??= afterFirstBytes())
    deframer.push(chunk, (message) => parts.push(codecOf('RangeStreamResponse').decode(message).range_response))
  }
  expect(parts.filter(({ header }) => header !== null)).toEqual([parts.at(-1)])
  return summary({ ...parts.at(-1), kvs: parts.flatMap(({ kvs }) => kvs) })
}

const summary = ({ header, kvs, more = false, count = 0 }) => ({
  header,
  more,
  count,
  kvs: kvs.map(({ key, value }) => `${key} ${value.length}`),
})
const range = async (request) => summary(await world.caller.ok('etcdserverpb.KV/Range', 'RangeRequest', request))

test.each([
  {},
  { limit: 7 },
  { limit: 10 },
  { revision: 6 },
  { revision: 1 },
  { keys_only: true },
  { count_only: true },
  { range_end: undefined },
])('with %o it agrees with Range', async (more) => {
  expect(await stream({ ...all, ...more })).toEqual(await range({ ...all, ...more }))
})

test('all its parts are of one revision', async () => {
  const before = await range(all)
  expect(await stream(all, () => world.node.store.delete('k9'))).toEqual(before)
})

test.each([{ sort_order: 2 }, { sort_target: 3 }, { min_mod_revision: 3 }])(
  'with %o it is unimplemented, as in etcd',
  async (more) => {
    expect(await world.caller.call('etcdserverpb.KV/RangeStream', 'RangeRequest', { ...all, ...more })).toMatchObject({
      code: 12,
    })
  },
)
