import { beforeEach, describe, expect, test } from 'vitest'
import { type Link, MemoryNetwork } from '../../net/index.ts'
import { codeOf, Recorder } from '../compliance/transport.ts'
import { seededRandom, VirtualTime } from './schedulers.ts'

describe('memory network', () => {
  let time: VirtualTime
  let network: MemoryNetwork

  beforeEach(() => {
    time = new VirtualTime()
    network = build(time, 7)
  })

  function build(clock: VirtualTime, seed: number): MemoryNetwork {
    return new MemoryNetwork({ scheduler: clock, clock, random: seededRandom(seed), delayMs: { min: 1, max: 1 } })
  }

  /** A link from b to a, both ends started. */
  async function link(from = 'b', to = 'a') {
    let far: Link | undefined
    const listener = await network.transport(to).listen(`${to}:0`, (accepted) => {
      far = accepted
    })
    const near = await time.until(network.transport(from).dial(listener.address, { timeoutMs: 1_000 }))
    const atNear = new Recorder()
    const atFar = new Recorder()
    near.start(atNear.handlers)
    far?.start(atFar.handlers)
    return { near, far: far as Link, atNear, atFar, address: listener.address }
  }

  const codes = (recorder: Recorder) => recorder.ends.map((error) => error?.code)

  test('a silent link stays open and delivers nothing in one direction, while a new link works', async () => {
    const old = await link()
    expect(network.silence('b', 'a')).toBe(1)
    const fresh = await link()
    for (const end of [old.near, old.far, fresh.near]) end.send(Uint8Array.of(1))
    await time.pass(60_000)
    expect([old.atFar, old.atNear, fresh.atFar].map(({ frames }) => frames.length)).toEqual([0, 1, 1])
    expect(codes(old.atNear)).toEqual([])
    network.healAll()
    await time.pass(5)
    expect(old.atFar.frames).toHaveLength(1)
  })

  test('delay is per direction and exact when its range is a point', async () => {
    const { near, far, atNear, atFar } = await link()
    network.delay('b', 'a', 30)
    network.delay('a', 'b', 5)
    near.send(Uint8Array.of(1))
    far.send(Uint8Array.of(2))
    await time.pass(4)
    expect([atNear.frames.length, atFar.frames.length]).toEqual([0, 0])
    await time.pass(2)
    expect([atNear.frames.length, atFar.frames.length]).toEqual([1, 0])
    await time.pass(25)
    expect(atFar.frames.length).toBe(1)
  })

  test('random delays and losses never reorder or lose frames of a link, only make them late', async () => {
    const { near, atFar } = await link()
    network.delay('b', 'a', 0, 50)
    network.drop('b', 'a', 0.3)
    for (let i = 0; i < 200; i++) near.send(Uint8Array.of(i))
    const before = time.monotonicMs()
    await time.until(atFar.when(() => atFar.frames.length === 200))
    expect(atFar.frames.map((frame) => frame[0])).toEqual(Array.from({ length: 200 }, (_, i) => i))
    expect(time.monotonicMs() - before).toBeGreaterThan(200)
  })

  test('what was lost comes with its next repetition once nothing is lost any more, however often it had been lost', async () => {
    const { near, atFar } = await link()
    network.drop('b', 'a', 0.999_999)
    near.send(Uint8Array.of(1))
    near.send(Uint8Array.of(2))
    await time.pass(5_000)
    expect(atFar.frames).toEqual([])
    network.drop('b', 'a', 0)
    // With exponential backoff, the next retry after five seconds comes within five more.
    await time.pass(5_000)
    expect(atFar.frames.map((frame) => frame[0])).toEqual([1, 2])
  })

  test('a cut ends both ends at once, loses what was in flight and refuses dials until healed', async () => {
    const { near, atNear, atFar, address } = await link()
    near.send(Uint8Array.of(1))
    network.partition('a', 'b')
    await time.pass(10)
    expect([codes(atNear), codes(atFar), atFar.frames]).toEqual([['ConnectionClosed'], ['ConnectionClosed'], []])
    const dial = () => network.transport('b').dial(address, { timeoutMs: 50 })
    expect(await time.until(codeOf(dial()))).toBe('Unavailable')
    network.heal('a', 'b')
    expect(await time.until(codeOf(dial()))).toBe(undefined)
  })

  test('a blackhole is silent; what waited arrives in order when it is healed in time', async () => {
    const { near, atNear, atFar, address } = await link()
    network.partition('a', 'b', 'blackhole')
    near.send(Uint8Array.of(1))
    near.send(Uint8Array.of(2))
    near.close()
    const start = time.monotonicMs()
    expect(await time.until(codeOf(network.transport('b').dial(address, { timeoutMs: 500 })))).toBe('Unavailable')
    expect(time.monotonicMs() - start).toBe(500)
    expect([codes(atNear), atFar.frames, codes(atFar)]).toEqual([[undefined], [], []])
    network.heal('a', 'b')
    await time.pass(5)
    expect(atFar.frames.map((frame) => frame[0])).toEqual([1, 2])
    expect(codes(atFar)).toEqual([undefined])
  })

  test('a blackhole longer than the keepalive ends both ends', async () => {
    const { atNear, atFar } = await link()
    network.block('a', 'b', 'blackhole')
    await time.pass(14_999)
    expect(codes(atNear)).toEqual([])
    await time.pass(2)
    expect([codes(atNear), codes(atFar)]).toEqual([['ConnectionClosed'], ['ConnectionClosed']])
  })

  test('a one-way blackhole lets the other direction pass', async () => {
    const { near, far, atNear, atFar } = await link()
    network.block('a', 'b', 'blackhole')
    near.send(Uint8Array.of(1))
    far.send(Uint8Array.of(2))
    await time.pass(100)
    expect([atFar.frames.length, atNear.frames.length]).toEqual([1, 0])
  })

  test('a partition leaves other hosts alone', async () => {
    const other = await link('c', 'd')
    network.partition('a', 'b', 'blackhole')
    network.partition('a', 'c')
    other.near.send(Uint8Array.of(1))
    await time.pass(100)
    expect([other.atFar.frames.length, codes(other.atFar)]).toEqual([1, []])
  })

  test('a killed host says and hears nothing; others see a prefix of its frames, then a broken link', async () => {
    const { near, far, atNear, atFar, address } = await link()
    for (let i = 0; i < 10; i++) near.send(Uint8Array.of(i))
    far.send(Uint8Array.of(9))
    const pending = network.transport('b').dial(address, { timeoutMs: 50 })
    let settled = false
    pending.then(
      () => (settled = true),
      () => (settled = true),
    )
    network.killHost('b')
    expect(near.send(Uint8Array.of(1))).toBe(false)
    await time.pass(200)
    expect([atNear.frames, atNear.ends, settled]).toEqual([[], [], false])
    expect(atFar.frames.map((frame) => frame[0])).toEqual(Array.from({ length: atFar.frames.length }, (_, i) => i))
    expect(codes(atFar)).toEqual(['ConnectionClosed'])
  })

  test('the listeners of a killed host are gone, and its address can be used again', async () => {
    const { atNear, address } = await link()
    network.killHost('a')
    await time.pass(10)
    expect(codes(atNear)).toEqual(['ConnectionClosed'])
    const dial = () => network.transport('b').dial(address, { timeoutMs: 50 })
    expect(await time.until(codeOf(dial()))).toBe('Unavailable')
    await network.transport('a').listen(address, () => {})
    expect(await time.until(codeOf(dial()))).toBe(undefined)
  })

  test('cutting breaks the links there are, once', async () => {
    const { atNear, address } = await link()
    network.cut('a', 'b')
    await time.pass(1)
    expect(codes(atNear)).toEqual(['ConnectionClosed'])
    expect(await time.until(codeOf(network.transport('b').dial(address, { timeoutMs: 50 })))).toBe(undefined)
  })

  test('a host listens on its own name only', async () => {
    expect(await codeOf(network.transport('a').listen('b:0', () => {}))).toBe('InvalidArgument')
  })

  test('a frame that its sender changes after sending arrives changed, so that tests find such a sender', async () => {
    const { near, atFar } = await link()
    const frame = Uint8Array.of(1)
    near.send(frame)
    frame[0] = 2
    await time.pass(10)
    expect(atFar.frames).toEqual([Uint8Array.of(2)])
    frame[0] = 3
    expect(atFar.frames).toEqual([Uint8Array.of(2)])
  })

  test('one seed gives one run', async () => {
    const run = async (seed: number): Promise<string> => {
      time = new VirtualTime()
      network = build(time, seed)
      network.delay('a', 'b', 0, 20)
      network.delay('b', 'a', 0, 20)
      network.drop('b', 'a', 0.1)
      const log: string[] = []
      const { near, far, atFar } = await link()
      for (let i = 0; i < 50; i++) {
        near.send(Uint8Array.of(i))
        if (i % 10 === 0) far.send(Uint8Array.of(i))
        await time.pass(3)
        log.push(`${time.monotonicMs()} ${atFar.frames.length}`)
      }
      network.killHost('b')
      await time.pass(1_000)
      return [...log, atFar.frames.length].join('\n')
    }
    const first = await run(3)
    expect(await run(3)).toBe(first)
    expect(await run(4)).not.toBe(first)
  })
})
