/** The links between two members, over a network that drops packets silently. Member a dials. */
import { expect, test } from 'vitest'
import { memberFrames, silentLogger, silentMetrics } from '../../base/index.ts'
import { MemoryNetwork, acceptSession } from '../../net/index.ts'
import { Links } from '../../src/replica/members/links.ts'
import { peer } from '../net/peers.ts'
import { VirtualTime, seededRandom } from '../net/schedulers.ts'

const addresses = ['a', 'b'].map((name) => ({ name, address: `${name}:1` }))

async function member(name, time, network, { electionTicks = 10 }) {
  const self = { losses: 0, messages: 0, warnings: [], ends: {}, pausedUntilMs: 0, links: undefined }
  const awake = (run) => {
    const leftMs = self.pausedUntilMs - time.monotonicMs()
    if (leftMs > 0) time.after(leftMs, run)
    else run()
  }
  const scheduler = { after: (ms, run) => time.after(ms, () => awake(run)), endOfTurn: (run) => time.endOfTurn(run) }
  const hello = (channel) => peer(name, { channel })
  const logger = { ...silentLogger, warn: (_, message) => self.warnings.push(message) }
  const transport = network.transport(name)
  self.links = new Links(
    { name, timing: { tickMs: 50, electionTicks } },
    { transport, scheduler, random: seededRandom(2), logger, metrics: silentMetrics },
    {
      hello,
      checkPeer: () => undefined,
      isAuthenticRefusal: () => true,
      changed: (_, up) => (self.losses += up ? 0 : 1),
      message: () => self.messages++,
      drained() {},
      refused() {},
    },
  )
  const adopt = self.links.adopt.bind(self.links)
  self.links.adopt = (session, channel) => {
    self.ends[channel] = session.link
    adopt(session, channel)
  }
  await transport.listen(`${name}:1`, (link) => {
    acceptSession(link, { scheduler, timeoutMs: 3_000, answer: ({ channel }) => hello(channel) }).then(
      (session) => (name === 'a' ? session.close() : self.links.adopt(session, session.remote.channel)),
      () => {},
    )
  })
  self.links.setPeers(addresses)
  return self
}

async function pair({ delayMs = 1, ...options } = {}) {
  const time = new VirtualTime()
  const delay = { min: delayMs, max: delayMs }
  const network = new MemoryNetwork({ scheduler: time, clock: time, random: seededRandom(1), delayMs: delay })
  const a = await member('a', time, network, options)
  const b = await member('b', time, network, options)
  await time.pass(5_100)
  return { time, network, a, b, connected: () => [a.links.connected('b'), b.links.connected('a')] }
}

/** From now on, everything that this end of a link sends is lost, its close too. */
function mute(end) {
  end.send = () => true
  end.close = () => {}
}

test.each([1, 700])('idle links with a delay of %i ms come up and stay up', async (delayMs) => {
  const { time, a, b, connected } = await pair({ delayMs })
  await time.pass(30_000)
  expect([connected(), a.losses, b.losses, a.messages]).toEqual([[true, true], 0, 0, 0])
})

test.each(
  ['control', 'bulk'].flatMap((channel) => [
    [channel, ['a', 'b'], 1_600],
    [channel, ['b'], 1_600],
    [channel, ['a'], 2_600],
  ]),
)('a %s link that loses the frames of %j is replaced within %i ms', async (channel, muted, withinMs) => {
  const world = await pair()
  const { time, a, b } = world
  for (const name of muted) mute(world[name].ends[channel])
  await time.pass(withinMs)
  a.links.send('b', channel, memberFrames.raft, Uint8Array.of(1))
  b.links.send('a', channel, memberFrames.raft, Uint8Array.of(1))
  await time.pass(10_000)
  expect([a.messages, b.messages, a.losses, b.losses]).toEqual([1, 1, 1, 1])
  expect(a.warnings).toEqual(['replaced a silent link'])
})

test.each(['ab', 'ba'])('a black hole in the direction %s disconnects both members', async ([from, to]) => {
  const { time, network, connected } = await pair()
  network.block(from, to, 'blackhole')
  await time.pass(3_600)
  expect(connected()).toEqual([false, false])
})

test('a long election timeout delays the disconnection', async () => {
  const { time, network, connected } = await pair({ electionTicks: 40 })
  network.partition('a', 'b', 'blackhole')
  await time.pass(7_500)
  expect(connected()).toEqual([true, true])
  await time.pass(1_100)
  expect(connected()).toEqual([false, false])
})

test('members find each other within a second, whenever a long partition heals', async () => {
  const { time, network, connected } = await pair()
  for (let cutMs = 20_000; cutMs < 22_500; cutMs += 170) {
    network.partition('a', 'b', 'blackhole')
    await time.pass(cutMs)
    network.heal('a', 'b')
    await time.pass(1_010)
    expect(connected(), `after ${cutMs} ms`).toEqual([true, true])
  }
})

test('a link that works again before its replacement is connected is kept', async () => {
  const { time, network, a, b } = await pair()
  network.partition('a', 'b', 'blackhole')
  await time.pass(2_200)
  network.heal('a', 'b')
  await time.pass(10_000)
  expect([a.losses, b.losses]).toEqual([0, 0])
})

test('a long pause of the machine that runs both members is not silence', async () => {
  const { time, a, b } = await pair()
  for (const one of [a, b]) one.pausedUntilMs = time.monotonicMs() + 10_000
  await time.pass(20_000)
  expect([a.losses, b.losses]).toEqual([0, 0])
})

test('a large frame that arrives slowly is not silence', async () => {
  const { time, a, b } = await pair()
  mute(a.ends.bulk)
  Object.defineProperty(b.ends.bulk, 'receivedBytes', { get: () => Math.floor(time.monotonicMs() / 400) })
  await time.pass(30_000)
  expect([a.losses, b.losses]).toEqual([0, 0])
})

test('each replacement doubles the tolerated silence, until the link has been steady', async () => {
  const { time, a, b } = await pair()
  const secondsToReplace = async () => {
    const old = b.ends.bulk
    const startMs = time.monotonicMs()
    mute(old)
    while (b.ends.bulk === old && time.monotonicMs() < startMs + 10_000) await time.pass(100)
    const tookMs = time.monotonicMs() - startMs
    await time.pass(1_000)
    return Math.round(tookMs / 1_000 - 0.2)
  }
  expect([await secondsToReplace(), await secondsToReplace(), await secondsToReplace()]).toEqual([1, 2, 4])
  await time.pass(31_000)
  expect([await secondsToReplace(), a.losses]).toEqual([1, 4])
})
