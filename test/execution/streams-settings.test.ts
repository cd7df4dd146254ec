/** The settings that appends carry, and those that dead letters inherit. */
import { expect, test } from 'vitest'
import { flagNumbers } from '../../base/index.ts'
import { streamDefaults } from '../../execution/codec.ts'
import { withStreamSettings } from '../../src/store/stream-extras.ts'
import { appendArgs } from '../../src/store/stream-operations.ts'
import { activateCommand } from '../support/activation.ts'
import { call, payloadOf } from './harness.ts'
import { StreamHarness } from './streams-harness.ts'

const dayMs = 86_400_000
const generous = { retainBytes: 2 ** 30, retainMs: 30 * dayMs }
const inherited = { retainBytes: generous.retainBytes, retainMs: 7 * dayMs }
const events = [{ value: 'x' }]

function start() {
  const box = new StreamHarness({}, [1, 2, 5, 13])
  const { streams } = box
  const upgrade = () => box.run(activateCommand({ programs: [], flags: [flagNumbers.streamSettings] }))
  const bury = async (group: string) => {
    await streams.append('n/s', events)
    await streams.begin('n/s', group, 1)
    await streams.bury('n/s', group, (await box.all('n/s')).at(-1), { attempts: 1, reason: 'no' })
  }
  return { box, streams, upgrade, bury }
}

test('dead letters from before the flag inherit the size limit unless they have their own, and expire as before', async () => {
  const { box, streams, upgrade, bury } = start()
  await streams.set('n/s', generous)
  for (const group of 'gh') await bury(group)
  await streams.set('n/s.dead.h', { retainBytes: 1_000, retainMs: 9 * dayMs })
  expect(await streams.status('n/s.dead.g')).toMatchObject(streamDefaults)
  upgrade()
  for (const group of 'gh') await bury(group)
  box.logTime = 8 * dayMs
  await streams.append('n/other', events)
  expect(await streams.status('n/s.dead.g')).toMatchObject({ ...inherited, first: 3 })
  expect(await streams.status('n/s.dead.h')).toMatchObject({ retainBytes: 1_000, retainMs: 9 * dayMs, first: 1 })
})

test('inherited limits only rise, and a restart does not confuse them with those that were set', async () => {
  const { box, streams, upgrade, bury } = start()
  upgrade()
  await streams.set('n/s', generous)
  for (const group of 'gh') await bury(group)
  expect(await streams.status('n/s.dead.g')).toMatchObject(inherited)
  await streams.set('n/s.dead.h', { retainBytes: streamDefaults.retainBytes })
  box.flush()
  box.machine = box.load()
  for (const retainBytes of [2 ** 31, 1]) await streams.set('n/s', { retainBytes })
  await streams.remove('n/s')
  expect(await streams.status('n/s.dead.g')).toMatchObject({ retainBytes: 2 ** 31, retainMs: 7 * dayMs })
  expect(await streams.status('n/s.dead.h')).toMatchObject(streamDefaults)
})

test('the settings of an append are not accepted before the flag', async () => {
  const { box, streams, upgrade } = start()
  const streamSettings = { partitions: 3, ...generous }
  const args = withStreamSettings(appendArgs('n/s', events).args, streamSettings)
  expect(() => payloadOf(box.apply([call('nitro streams', 'append', args)])[0])).toThrow(
    expect.objectContaining({ code: 'MalformedFrame' }),
  )
  upgrade()
  await streams.append('n/new', events, { streamSettings })
  expect(await streams.status('n/new')).toMatchObject(streamSettings)
  await expect(streams.append('n/s', events, { streamSettings: { partitions: 257 } })).rejects.toThrow(
    'the limit is 256',
  )
})

test('an append changes no limit that was set, and lowers none of a stream with events', async () => {
  const { streams, upgrade } = start()
  upgrade()
  await streams.set('n/s', { retainBytes: 1000 })
  await streams.append('n/s', events)
  await streams.append('n/s', events, { streamSettings: { partitions: 3, retainBytes: 2000, retainMs: 1 } })
  expect(await streams.status('n/s')).toMatchObject({ ...streamDefaults, retainBytes: 1000 })
})
