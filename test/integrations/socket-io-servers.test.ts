/** The list of Socket.IO's servers through starts, closes, crashes, freezes and cuts, on virtual time. */
import { describe, expect, test } from 'vitest'
import { NitroError } from '../../base/index.ts'
import { testSeed } from '../support/seed.ts'
import { addPage, chat, failing, serve } from './socket-io-world.ts'

const all = ['c', 'n1', 'n2', 'n3']
const without = (name) => all.filter((one) => one !== name)

describe.for(['n3', 'c'])('when the server %s', (name) => {
  test.for(['kill', 'freeze', 'cut'])(
    'meets a %s, calls end with the answers of the others, and that is a gap',
    async (fault) => {
      const { world, n2, faults, find } = await chat()
      faults[fault](name)
      const calls = Promise.all([n2.io.serverSideEmitWithAck('who'), n2.io.timeout(20_000).emitWithAck('ask')])
      expect(await find(n2.io)).toEqual(without(name))
      const [servers, pages] = await world.answer(calls, 10)
      expect([servers.sort(), pages.sort()]).toEqual([without(name).filter((one) => one !== 'n2'), without(name)])
      await world.run(1)
      expect(n2.gaps).toContain('/')
      expect(await world.answer(n2.io.fetchSockets(), 100)).toHaveLength(3)
    },
  )

  test.for(['freeze', 'cut'])('comes back after a %s, it counts again, and both sides have a gap', async (fault) => {
    const { world, servers, n2, faults, find, forgetGaps } = await chat()
    faults[fault](name)
    await world.run(4_500)
    forgetGaps()
    faults.mend(name)
    await world.run(6_000)
    expect([await find(n2.io), await find(servers[name].io)]).toEqual([all, all])
    expect([n2.gaps[0], servers[name].gaps[0]]).toEqual(['/', '/'])
  })

  test('is cut off, its own fetchSockets gives its own pages, with a gap', async () => {
    const { world, servers, faults, find } = await chat()
    faults.cut(name)
    expect(await find(servers[name].io)).toEqual([name])
    await world.run(1)
    expect(servers[name].gaps).toContain('/')
  })

  test('closes and then emits and fetches, nobody waits for it or has a gap, and it finds the others', async () => {
    const { world, servers, n2, find } = await chat()
    const { io, close } = servers[name]
    const before = io.fetchSockets()
    await world.answer(close())
    expect(await world.answer(before)).toHaveLength(4)
    io.emit('left')
    expect(await find(io)).toEqual(all)
    expect(await world.answer(n2.io.fetchSockets(), 100)).toHaveLength(3)
    await world.run(6_000)
    expect([n2.got, n2.gaps]).toEqual([['left'], []])
  })
})

test('a server that wakes up gives nobody up for its own sleep', async () => {
  const { world, c, faults, find } = await chat()
  faults.freeze('c')
  await world.run(4_500)
  faults.mend('c')
  expect(await find(c.io)).toEqual(all)
})

test('a short freeze is no gap, and the call waits for it', async () => {
  const { world, n2, c, faults } = await chat()
  faults.freeze('c')
  const found = n2.io.fetchSockets()
  await world.run(1_500)
  faults.mend('c')
  expect([(await world.answer(found)).length, n2.gaps, c.gaps]).toEqual([4, [], []])
})

test('a call that times out before a slow server has answered is a gap and a warning', async () => {
  const { world, n2, faults, find } = await chat()
  faults.freeze('c')
  expect(await find(n2.io.timeout(500))).toEqual(without('c'))
  await world.run(1)
  expect([n2.gaps, n2.logger.warn.mock.calls.length]).toEqual([['/'], 1])
})

test('fetchSockets is repeated for a server whose answer was lost', async () => {
  const { world, hosts, n2, find } = await chat()
  let isDown = false
  const { io } = serve(
    failing(hosts.n3, () => isDown),
    'd',
  )
  await world.run(100)
  addPage(io.of('/'), 'd')
  isDown = true
  const found = n2.io.fetchSockets()
  await world.run(100)
  isDown = false
  expect(await world.answer(found, 1_500)).toHaveLength(5)
  expect(await find(n2.io)).toContain('d')
})

test('serverSideEmitWithAck rejects if the application of a live server does not answer', async () => {
  const { world, n2, c } = await chat()
  c.io.of('/').removeAllListeners('who')
  const error = await world.answer(n2.io.serverSideEmitWithAck('who').catch((thrown) => thrown))
  expect([error.message, error.responses.sort()]).toEqual(['timeout reached: missing 1 responses', ['n1', 'n3']])
})

test('a server finds all pages in its first call, and its start is no gap', async () => {
  const { world, n1, connect, find } = await chat()
  const late = serve(await connect('d'), 'd')
  const acks = late.io.timeout(20_000).emitWithAck('ask')
  expect(await find(late.io)).toEqual(all)
  expect((await world.answer(acks)).sort()).toEqual(all)
  await world.run(5_000)
  expect([late.gaps, n1.gaps]).toEqual([[], []])
})

test('a member that restarts waits for its links before it answers', async () => {
  const { world, faults } = await chat()
  faults.kill('n3')
  await world.run(5_000)
  faults.cut('n3')
  world.start('n3')
  await world.until(() => isOpen(world, 'n3'), 5_000)
  const found = serve(world.node('n3'), 'n3').io.fetchSockets()
  await world.run(800)
  world.heal()
  expect(await world.answer(found)).toHaveLength(3)
})

function isOpen(world, name) {
  try {
    return world.node(name) !== undefined
  } catch {
    return false
  }
}

test('servers answer with nothing for a namespace that they lack, and a local broadcast waits for none', async () => {
  const { world, n1, n2 } = await chat()
  addPage(
    n2.io.of('/team').on('who', (answer) => answer('n2')),
    'member',
  )
  const team = n1.io.of('/team')
  const calls = [team.fetchSockets(), team.serverSideEmitWithAck('who'), team.timeout(20_000).emitWithAck('ask')]
  const [sockets, ...answers] = await world.answer(Promise.all(calls), 100)
  expect([sockets.length, ...answers]).toEqual([1, ['n2'], ['member']])
  expect(await world.answer(n1.io.local.timeout(20_000).emitWithAck('ask'), 100)).toEqual(['n1'])
})

test('a namespace that has been cleaned up can still count the pages of other servers, and leaves no subscription', async () => {
  const { world, hosts, n1, n2, find } = await chat()
  const before = hosts.n1.channelRelay.channels.size
  addPage(n2.io.of('/team'), 'member')
  const team = n1.io.of('/team')
  await world.answer(team.adapter.close())
  expect(await find(team)).toEqual(['member'])
  await world.run(100)
  expect(hosts.n1.channelRelay.channels.size).toBe(before)
})

test('empty namespaces send nothing', async () => {
  const { world, hosts } = await chat()
  const host = failing(hosts.n1, () => false)
  const { io } = serve(host, 'd')
  for (let number = 0; number < 200; number++) io.of(`/doc-${number}`)
  await world.run(1_500)
  host.channels.publish.mockClear()
  await world.run(10_000)
  expect(host.channels.publish).toHaveBeenCalledTimes(10)
})

test('a page is let into a new namespace only when its server hears that namespace', async () => {
  const { world, n2, c } = await chat()
  const team = c.io.of('/team')
  const got = await world.answer(new Promise((resolve) => team.run({}, () => resolve(addPage(team, 'page')))))
  n2.io.of('/team').emit('first')
  await world.run(100)
  expect([got, c.gaps]).toEqual([['first'], []])
})

test('what a worker could not publish is a gap, as soon as the others can be told', async () => {
  const { world, hosts, c, n1, faults } = await chat()
  await world.answer(c.close())
  const { io, logger } = serve(hosts.c, 'worker', { emitOnly: true })
  n1.io.of('/team')
  faults.cut('c')
  await world.run(15_000)
  for (let count = 0; count < 50; count++) io.of('/team').emit('lost')
  await world.run(20_500)
  expect(logger.error.mock.calls).toHaveLength(1)
  n1.gaps.splice(0)
  faults.mend('c')
  await world.run(10_000)
  expect(n1.gaps).toContain('/team')
})

test.each(['is killed', 'closes during an outage'])(
  'a worker that %s is one gap, also for a server that has just started',
  async (end) => {
    const { world, hosts, c, n1, faults } = await chat()
    await world.answer(c.close())
    const worker = serve(hosts.c, 'worker', { emitOnly: true })
    await world.run(100)
    const late = serve(hosts.n2, 'late')
    await world.run(100)
    faults.cut('c')
    worker.io.emit('lost')
    if (end !== 'is killed') await world.answer(worker.close(), 11_000)
    faults.kill('c')
    await world.run(90_000)
    expect([n1.got, n1.gaps, late.gaps]).toEqual([[], ['/'], ['/']])
  },
)

test('a worker that idles, computes for 25 seconds, and closes is no gap', async () => {
  const { world, hosts, c, n1, faults } = await chat()
  await world.answer(c.close())
  const worker = serve(hosts.c, 'worker', { emitOnly: true })
  worker.io.of('/team')
  await world.run(60_000)
  faults.freeze('c')
  await world.run(25_000)
  faults.mend('c')
  worker.io.emit('done')
  await world.answer(worker.close(), 5_000)
  await world.run(60_000)
  expect([n1.got, n1.gaps]).toEqual([['done'], []])
})

test('a worker emits and fetches, and nobody waits for it, even when it is frozen', async () => {
  const { world, hosts, c, n2, faults, find } = await chat()
  await world.answer(c.close())
  const { io } = serve(hosts.c, 'worker', { emitOnly: true })
  io.emit('done')
  expect(await find(io)).toEqual(without('c'))
  faults.freeze('c')
  expect(await world.answer(n2.io.serverSideEmitWithAck('who'), 100)).toHaveLength(2)
  await world.run(6_000)
  expect([n2.got, n2.gaps]).toEqual([['done'], []])
})

test('a worker that closes its client before its events have left is told so', async () => {
  const { world, connect } = await chat()
  const client = await connect('w')
  const { io, logger } = serve(client, 'worker', { emitOnly: true })
  await world.answer(client.close())
  io.emit('late')
  await world.run(10)
  expect(logger.error.mock.calls.map(([{ reason }]) => reason)).toEqual([expect.stringContaining('await io.close()')])
})

test('a server that may not subscribe makes nobody wait, and has gaps until it may', async () => {
  const { world, hosts, n2, find } = await chat()
  let isDenied = true
  const { publish, subscribe } = hosts.n3.channels
  const refusing = (...args) =>
    isDenied ? Promise.reject(new NitroError('PermissionDenied', 'no')) : subscribe(...args)
  const deaf = serve({ store: hosts.n3.store, channels: { publish, subscribe: refusing } }, 'd')
  addPage(deaf.io.of('/'), 'd')
  expect(await find(deaf.io)).toEqual(['d'])
  expect(await world.answer(n2.io.fetchSockets(), 100)).toHaveLength(4)
  expect([deaf.gaps[0], deaf.logger.error.mock.calls.length]).toEqual(['/', 1])
  isDenied = false
  await world.run(11_000)
  expect([(await find(deaf.io)).length, (await find(n2.io)).length, n2.gaps[0]]).toEqual([5, 5, '/'])
})

test('through random freezes, cuts and a kill, no call fails, and whoever misses an event or a page has a gap afterwards', async () => {
  const { world, servers, faults, find } = await chat({ seed: testSeed })
  const { random } = world
  let names = all
  for (let round = 0; round < 8; round++) {
    const victim = random.pick(names)
    const fault = round === 7 ? 'kill' : random.pick(['freeze', 'cut'])
    faults[fault](victim)
    if (fault === 'kill') names = without(victim)
    const active = fault === 'cut' ? names : without(victim)
    const sent = []
    for (let step = random.pick([1, 3, 8, 25]); step > 0; step--) {
      const [event, sender] = [`${round}-${step}`, servers[random.pick(active)]]
      const marks = Object.fromEntries(all.map((name) => [name, servers[name].gaps.length]))
      sender.io.emit(event)
      sent.push({ event, sender, marks, gapsBefore: sender.gaps.length, found: sender.io.fetchSockets() })
      await world.run(500)
    }
    if (fault !== 'kill') faults.mend(victim)
    await world.run(15_000)
    for (const { event, sender, marks, gapsBefore, found } of sent) {
      const isWhole = (await world.answer(found, 1)).length === names.length
      expect(isWhole || sender.gaps.length > gapsBefore, `the call of ${event}`).toBe(true)
      const silent = names.filter(
        (name) => !servers[name].got.includes(event) && servers[name].gaps.length === marks[name],
      )
      expect(silent, event).toEqual([])
    }
    for (const name of names) expect(await find(servers[name].io)).toEqual(names)
  }
})
