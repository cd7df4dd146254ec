import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { socketTransport } from '../../net/node.ts'
import { dialTimer } from '../../net/sockets/dial-timer.ts'
import { Recorder } from '../compliance/transport.ts'
import { ManualTimers } from './schedulers.ts'
import { dialing, listening } from './tls-fixtures.ts'

const limits = { timeoutMs: 1_234, acceptedTimeoutMs: 4_321 }

/** Dials a port that takes the first bytes, and passes them to a real listener only at `answer`. */
async function dialBusy(scheme: string, isTls: boolean) {
  const scheduler = new ManualTimers()
  const far = socketTransport({ scheduler, encryption: isTls ? await listening('never') : undefined })
  const listener = await far.listen(`${scheme}127.0.0.1:0`, (link) => link.start(new Recorder().handlers))
  const busy = createServer().listen(0, '127.0.0.1')
  await once(busy, 'listening')
  const near = socketTransport({ scheduler, encryption: isTls ? dialing('never') : undefined })
  const dialed = near.dial(`${scheme}127.0.0.1:${busy.address().port}`, limits)
  const [socket] = await once(busy, 'connection')
  await once(
    socket.on('error', () => {}),
    'readable',
  )
  const onward = connect(Number(listener.address.split(':').at(-1)), '127.0.0.1').on('error', () => {})
  onTestFinished(async () => {
    socket.destroy()
    onward.destroy()
    busy.close()
    await listener.close()
  })
  return { scheduler, dialed, answer: () => socket.pipe(onward).pipe(socket) }
}

describe.each([
  ['WebSocket', '', false],
  ['WebSocket in TLS', '', true],
  ['TCP', 'tcp:', false],
])('a dial over %s that the machine has accepted', (_, scheme, isTls) => {
  test('gets its link after the usual time limit', async () => {
    const { scheduler, dialed, answer } = await dialBusy(scheme, isTls)
    expect(scheduler.fire(limits.timeoutMs)).toBe(1)
    answer()
    const link = await dialed
    const recorder = new Recorder()
    link.start(recorder.handlers)
    link.close()
    await recorder.when(() => recorder.ends.length > 0)
    expect(recorder.ends).toEqual([undefined])
  })

  test('fails at the longer limit', async () => {
    const { scheduler, dialed } = await dialBusy(scheme, isTls)
    scheduler.fire(limits.timeoutMs)
    scheduler.fire(limits.acceptedTimeoutMs - limits.timeoutMs)
    await expect(dialed).rejects.toThrow('no answer within 4321 ms')
  })
})

test('a dial that no machine has accepted fails at the usual limit', () => {
  const [scheduler, expired] = [new ManualTimers(), vi.fn()]
  dialTimer(scheduler, limits, () => ({ connecting: true }), expired)
  scheduler.fire(limits.timeoutMs)
  expect(expired).toHaveBeenCalledWith('no answer within 1234 ms')
})
