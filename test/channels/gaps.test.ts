/** Slow subscribers, broken links and changing members: messages arrive, or their loss is reported. */
import { describe, expect, test, vi } from 'vitest'
import { clientAt, countsOf, listen, numbers, started, withUser } from './world.ts'

const mebibyte = 1 << 20

/** Publishes messages of half a mebibyte, whose first byte counts them. */
async function flood(host, count: number, name = 'c') {
  for (let at = 0; at < count; at++) await host.channels.publish(name, new Uint8Array(mebibyte / 2).fill(at, 0, 1))
}

async function count(world, host, name = 'c', result?) {
  const seen = []
  const handler = ({ value }) => {
    seen.push(value[0])
    return result
  }
  await world.answer(host.channels.subscribe(name, handler, { onGap: () => void seen.push('gap') }))
  return seen
}

/** The messages that follow a hole without a gap before them. */
const unannounced = (seen) =>
  seen.filter((one, at) => one !== 'gap' && seen[at - 1] !== 'gap' && one !== (seen[at - 1] ?? -1) + 1)

describe('a slow subscriber', () => {
  test('that is a paused client costs bounded memory, delays nobody, and goes on after its gap', async () => {
    const world = await started(1)
    const node = world.node('n1')
    const counts = countsOf(node)
    const processes = ['slow', 'slower'].map((name) => world.client(name))
    const all = []
    for (const one of processes) all.push(await count(world, await world.answer(one.connect())))
    const quick = await count(world, node)
    for (const one of processes) one.pause()
    let most = 0
    await world.answer(node.channels.subscribe('c', () => void (most = Math.max(most, node.channelRelay.queued.bytes))))
    await world.answer(flood(node, 80), 1_000)
    expect(quick).toEqual(numbers(80).map(Number))
    // Both clients share the same frames.
    expect(most).toBeLessThan(33 * mebibyte)
    for (const one of processes) one.resume()
    await world.run(1_000)
    for (const seen of all) expect([seen.includes('gap'), unannounced(seen), seen.at(-1)]).toEqual([true, [], 79])
    expect([counts.nitrostate_channel_gaps_total, node.channelRelay.queued.bytes]).toEqual([2, 0])
  })

  test('that is an async handler gets one message at a time, and a gap when too many wait', async () => {
    const world = await started(1)
    const node = world.node('n1')
    const counts = countsOf(node)
    let release
    const held = new Promise((resolve) => (release = resolve))
    const [slow, modest] = [await count(world, node, 'c', held), await count(world, node, 'd', held)]
    await world.answer(flood(node, 3, 'd').then(() => flood(node, 70)))
    expect([slow, modest]).toEqual([[0, 'gap'], [0]])
    release()
    await world.run(10)
    expect([unannounced(slow), slow.at(-1), modest]).toEqual([[], 69, [0, 1, 2]])
    expect(counts.nitrostate_channel_gaps_total).toBe(1)
  })

  test('is not charged for the others of its name, and each gets bytes of its own', async () => {
    const world = await started(1)
    const node = world.node('n1')
    let release
    const held = new Promise((resolve) => (release = resolve))
    const all = Array.from({ length: 10 }, () => [])
    for (const seen of all) {
      const handler = ({ value }) => {
        seen.push(value[0]++)
        return held
      }
      await world.answer(node.channels.subscribe('c', handler, { onGap: () => void seen.push('gap') }))
    }
    await world.answer(flood(node, 12))
    release()
    await world.run(10)
    expect(all).toEqual(all.map(() => numbers(12).map(Number)))
  })

  test('behind a slow link between members is told what the queue has dropped', async () => {
    const world = await started(2)
    world.network.throttle('n1', 'n2', 4 * mebibyte)
    const seen = await count(world, world.node('n2'))
    await world.answer(flood(world.node('n1'), 100), 2_000)
    await world.run(12_000)
    expect([seen.includes('gap'), unannounced(seen), seen.at(-1)]).toEqual([true, [], 99])
  })
})

describe('between members', () => {
  test('a link that breaks for a moment loses nothing, and repeats nothing', async () => {
    const world = await started()
    const { channels } = world.node('n1')
    await world.answer(channels.publish('c', 'before the subscription'))
    await world.run(50)
    const seen = await listen(world, world.node('n2'))
    await world.answer(channels.publish('c', 'in flight'))
    world.partition('n1', 'n2')
    await world.run(100)
    await world.answer(channels.publish('c', 'meanwhile'))
    world.heal()
    await world.run(3_000)
    expect(seen).toEqual(['in flight', 'meanwhile'])
  })

  test.each(['cut', 'blackhole'])('a long %s is reported while it lasts, and at its end', async (mode) => {
    const world = await started()
    const seen = await listen(world, world.node('n2'))
    world.partition('n1', 'n2', mode)
    await world.run(6_000)
    expect(seen).toEqual(['gap'])
    const late = await listen(world, world.node('n2'), 'late')
    await world.run(10_000)
    expect(late).toEqual(['gap'])
    await world.answer(world.node('n1').channels.publish('c', 'lost'))
    await world.run(3_000)
    seen.length = 0
    world.heal()
    await world.until(() => world.node('n2').replica.links.connected('n1'), 5_000)
    await world.run(50)
    expect(seen.at(-1)).toBe('gap')
    expect(seen).not.toContain('lost')
  })

  test('a frozen member is a gap within two seconds, and again when it freezes once more', async () => {
    const world = await started()
    const seen = await listen(world, world.node(world.leader()))
    const frozen = world.names.find((name) => name !== world.leader())
    for (const gaps of [['gap'], ['gap', 'gap']]) {
      world.pause(frozen)
      await world.run(2_050)
      expect(seen).toEqual(gaps)
      world.resume(frozen)
      await world.run(3_000)
    }
  })

  test('a member that restarts at once is a gap, and gets no old messages', async () => {
    const world = await started()
    const seen = await listen(world, world.node('n1'))
    await world.answer(world.node('n1').channels.publish('old', 'old'))
    await world.run(50)
    world.restart('n2')
    await world.until(() => world.node('n2') !== undefined, 1_000)
    const fresh = await listen(world, world.node('n2'), 'old')
    await world.run(3_000)
    expect(seen).toEqual(['gap'])
    expect(fresh).not.toContain('old')
  })

  test('a member that joins gets what is published once it is ready, and its removal is a gap', async () => {
    const world = await started()
    const seen = await listen(world, world.node('n1'))
    const { admin } = world.node('n1')
    await world.answer(admin.addMember('n4', 'n4:7400', { learner: true }))
    world.add('n4')
    world.start('n4')
    await world.until(() => world.node('n4')?.status().ready, 10_000)
    const joined = await listen(world, world.node('n4'))
    for (const name of world.names) await world.answer(world.node(name).channels.publish('c', name))
    await world.run(2_000)
    for (const one of [seen, joined]) expect(one.filter((text) => text !== 'gap').sort()).toEqual(world.names)
    seen.length = 0
    world.release('n4')
    await world.answer(admin.removeMember('n4'))
    await world.run(1_000)
    expect(seen).toContain('gap')
  })

  test('a member that closes first sends what it has accepted', async () => {
    const world = await started()
    const follower = world.names.find((name) => name !== world.leader())
    world.network.throttle(follower, world.leader(), 10 * mebibyte)
    const seen = await count(world, world.node(world.leader()))
    await world.answer(flood(world.node(follower), 10))
    world.stop(follower)
    await world.run(900)
    expect(seen).toEqual(numbers(10).map(Number))
  })

  test('without onGap, gaps are one warning', async () => {
    const world = await started()
    for (const name of ['a', 'b']) await world.answer(world.node('n1').channels.subscribe(name, () => undefined))
    world.kill('n2')
    await world.run(25_000)
    expect(world.lines.filter((line) => line.includes('may have missed messages'))).toEqual([
      expect.stringMatching(/member starts or stops.*onGap of subscribe or socketIoAdapter/),
    ])
  })
})

describe('a client', () => {
  test('subscribes again after a reconnect, and is told of the gap at its start and its end', async () => {
    const world = await started()
    const seen = await listen(world, await clientAt(world, 'n1'))
    world.partition('client', world.names)
    await world.run(13_000)
    expect(seen).toEqual(['gap', 'gap'])
    world.heal()
    await world.run(5_000)
    await world.answer(world.node('n2').channels.publish('c', 'again'))
    await world.run(50)
    expect(seen.slice(2)).toEqual(['gap', 'again'])
  })

  test('does not move to the leader while it has subscriptions', async () => {
    const world = await started()
    const client = await world.answer(world.client('client').connect())
    const seen = await listen(world, client)
    for (const name of world.names) {
      if (world.leader() !== name) await world.answer(world.node(name).admin.transferLeadership(name))
      await world.run(3_000)
    }
    expect(seen).toEqual([])
  })

  test('that repeats a message at another node does not double it', async () => {
    const world = await started()
    const client = await clientAt(world, 'n1')
    const seen = await listen(world, world.node('n2'))
    world.network.block('n1', 'client', 'blackhole')
    const sent = client.channels.publish('c', 'once')
    await world.run(50)
    world.partition('client', 'n1')
    await world.answer(sent.then(() => client.channels.publish('c', 'next')))
    await world.run(50)
    expect(seen.filter((one) => one !== 'gap')).toEqual(['once', 'next'])
  })

  test('misses nothing while its node installs a snapshot, and is told if the node has no state for long', async () => {
    const world = await started(1)
    const node = world.node('n1')
    const seen = await listen(world, await clientAt(world, 'n1'))
    const absent = vi.spyOn(node.replica.group, 'machine', 'get').mockReturnValue(undefined)
    await world.answer(node.channels.publish('c', 'meanwhile'))
    await world.run(1_000)
    expect(seen).toEqual(['meanwhile'])
    await world.run(6_000)
    absent.mockRestore()
    await world.run(500)
    await world.answer(node.channels.publish('c', 'again'))
    await world.run(50)
    expect(seen).toEqual(['meanwhile', 'gap', 'gap', 'again'])
  })

  test('without a node gets Timeout, and Overloaded when too much waits', async () => {
    const world = await started(1)
    const { channels } = await clientAt(world, 'n1')
    world.kill('n1')
    const value = new Uint8Array(2 * mebibyte)
    const results = await world.answer(Promise.allSettled(numbers(33).map(() => channels.publish('c', value))))
    expect(results.map(({ reason }) => reason.code)).toEqual([...Array(32).fill('Timeout'), 'Overloaded'])
  })
})

describe('a sender that fails', () => {
  test.each([
    ['the default time limit', {}],
    ['its own time limit', { timeoutMs: 500 }],
  ])('after %s leaves a gap before its next message, on that channel alone', async (_, options) => {
    const world = await started()
    const { channels } = await clientAt(world, 'n1')
    const [seen, other] = [await listen(world, world.node('n2')), await listen(world, world.node('n2'), 'other')]
    world.partition('client', world.names)
    await world.run(50)
    const results = await world.answer(Promise.allSettled(numbers(3).map((n) => channels.publish('c', n, options))))
    for (const { reason } of results) expect(reason).toMatchObject({ code: 'Timeout', executed: 'no' })
    expect(results[0].reason.message).toContain('no endpoint can be reached')
    const next = channels.publish('c', 'next')
    world.heal()
    await world.answer(next)
    await world.run(50)
    expect([seen, other]).toEqual([['gap', 'next'], []])
  })

  test('tells of the gap even if it never publishes again', async () => {
    const world = await started(1)
    const { channels } = await clientAt(world, 'n1')
    const seen = await listen(world, world.node('n1'))
    world.partition('client', 'n1')
    await expect(world.answer(channels.publish('c', 'lost'))).rejects.toMatchObject({ code: 'Timeout' })
    await world.run(30_000)
    world.heal()
    await world.run(3_000)
    expect(seen).toEqual(['gap'])
  })

  test('leaves no gap if its message arrives after all', async () => {
    const world = await started(1)
    const { channels } = await clientAt(world, 'n1')
    const seen = await listen(world, world.node('n1'))
    world.network.delay('client', 'n1', 300, 300)
    const late = world.answer(channels.publish('c', 'late', { timeoutMs: 100 }))
    await expect(late).rejects.toMatchObject({ code: 'Timeout', executed: 'maybe' })
    await world.run(2_000)
    expect(seen).toEqual(['late'])
  })

  test('as overloaded leaves a gap behind the messages that were accepted', async () => {
    const world = await started(1)
    const node = world.node('n1')
    const seen = await count(world, node)
    const sent = numbers(34).map((n) => node.channels.publish('c', new Uint8Array(2 * mebibyte).fill(Number(n), 0, 1)))
    await world.answer(Promise.allSettled(sent))
    await world.run(1_000)
    expect(seen).toEqual([...numbers(32).map(Number), 'gap'])
  })

  test('as overloaded for long does not put its gap off until the overload ends', async () => {
    const world = await started(1)
    const node = world.node('n1')
    const seen = await count(world, node)
    const message = new Uint8Array(2 * mebibyte)
    for (let at = 0; at < 120; at++) {
      node.channels.publish('c', message.fill(at, 0, 1)).catch(() => undefined)
      if (at > 34) await world.run(30)
    }
    expect(seen.slice(30, 33)).toEqual([30, 31, 'gap'])
  })

  test('for lack of permission causes no gap, until it may publish again', async () => {
    const world = await started(1)
    const { channels } = await clientAt(world, 'n1', 'client', await withUser(world))
    const seen = await listen(world, world.node('n1'), 'x')
    await expect(world.answer(channels.publish('x', 'refused'))).rejects.toMatchObject({ code: 'PermissionDenied' })
    await world.run(5_000)
    expect(seen).toEqual([])
    await world.answer(world.node('n1').auth.roleGrantPermission('chat', { access: 'write', key: 'x' }))
    await world.answer(channels.publish('x', 'next'))
    await world.run(50)
    expect(seen).toEqual(['gap', 'next'])
  })

  test('for lack of permission tells of the gap when it may, even if it never publishes there again', async () => {
    const world = await started(1)
    const client = await clientAt(world, 'n1', 'client', await withUser(world))
    const [seen] = [await listen(world, world.node('n1'), 'x'), await listen(world, client, 'a')]
    await expect(world.answer(client.channels.publish('x', ''))).rejects.toMatchObject({ code: 'PermissionDenied' })
    await world.run(15_000)
    await world.answer(world.node('n1').auth.roleGrantPermission('chat', { access: 'write', key: 'x' }))
    await world.run(11_000)
    expect(seen).toEqual(['gap'])
  })

  test('to wait for publish before it closes loses nothing', async () => {
    const world = await started(1)
    const client = await clientAt(world, 'n1')
    const seen = await count(world, world.node('n1'))
    const sent = numbers(5).map((n) => client.channels.publish('c', new Uint8Array(mebibyte).fill(Number(n), 0, 1)))
    await world.answer(Promise.all([...sent, client.close()]))
    expect(seen).toEqual(numbers(5).map(Number))
  })
})
