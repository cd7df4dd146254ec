import { describe, expect, test } from 'vitest'
import { NitroError, type Scheduler, systemScheduler } from '../../base/index.ts'
import { type Link, linkPair, parseAddress, type Transport } from '../../net/index.ts'
import { bufferLimit, frameLimit, Recorder, transportCompliance } from '../compliance/transport.ts'
import type { TransportFixture } from '../compliance/transport.ts'
import { VirtualTime } from './schedulers.ts'

const limits = { maxFrameBytes: frameLimit, maxBufferedBytes: bufferLimit }

/** Wraps link pairs in a transport with dialable ports, as the compliance suite requires. */
function transportOfPairs(scheduler: Scheduler): Transport {
  const ports = new Map<string, (link: Link) => void>()
  let free = 1
  return {
    async listen(address, accept) {
      const { host, port } = parseAddress(address)
      const bound = `${host}:${port === 0 ? free++ : port}`
      if (ports.has(bound)) throw new NitroError('AddressInUse', bound)
      const links: Link[] = []
      ports.set(bound, (link) => (links.push(link), accept(link)))
      return {
        address: bound,
        close: async () => {
          ports.delete(bound)
          for (const link of links) link.close(new NitroError('ConnectionClosed', 'the other side shut down'))
        },
      }
    },
    async dial(address, { signal }) {
      parseAddress(address)
      await new Promise<void>((resolve) => scheduler.endOfTurn(resolve))
      if (signal?.aborted === true) throw new NitroError('Cancelled', address)
      const accept = ports.get(address)
      if (accept === undefined) throw new NitroError('Unavailable', address)
      const [near, far] = linkPair({ scheduler, limits })
      accept(far)
      return near
    },
  }
}

async function fixtureOf(scheduler: Scheduler, until: TransportFixture['until']): Promise<TransportFixture> {
  const both = transportOfPairs(scheduler)
  return { server: both, client: both, scheduler, address: 'a:0', nowhere: 'a:9', until, close: async () => {} }
}

transportCompliance('a pair on the real event loop as a', () => fixtureOf(systemScheduler, (promise) => promise))
transportCompliance('a pair under virtual time as a', () => {
  const time = new VirtualTime()
  return fixtureOf(time, (promise) => time.until(promise))
})

describe('a pair of links', () => {
  test('lets timers run although both ends never stop talking', async () => {
    const [near, far] = linkPair({ scheduler: systemScheduler })
    let isOn = true
    const answer = (link: Link) => (frame: Uint8Array) => void (isOn && link.send(frame))
    near.start({ ...new Recorder().handlers, frame: answer(near) })
    far.start({ ...new Recorder().handlers, frame: answer(far) })
    near.send(Uint8Array.of(1))
    await new Promise<void>((resolve) => systemScheduler.after(1, resolve))
    isOn = false
    expect(near.bufferedBytes + far.bufferedBytes).toBeLessThanOrEqual(1)
  })
})
