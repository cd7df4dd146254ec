/** The messages of a batch travel as one pack, and every rule still holds for each of them. */
import * as fc from 'fast-check'
import { expect, test, vi } from 'vitest'
import { latin1, memberFrames, utf8 } from '../../base/index.ts'
import { blobView, boundedString, decode, encode, oneOf, uint } from '../../net/gossip/codec.ts'
import { betweenRelays, channelLimits, decodeRequests, encodeMessage, fromRelay } from '../../src/channels/index.ts'
import { encodeAsciiMessage, encodeSubscription } from '../../src/channels/requests.ts'
import { Pack } from '../../src/node/channels/pack.ts'
import { testSeed as seed } from '../support/seed.ts'
import { clientAt, listen, numbers, started, withUser, withoutPacks } from './world.ts'

const boundedName = boundedString(channelLimits.nameBytes)
/** The layout of a request, declared with the combinators. It is the oracle for the parser that is written by hand. */
const declared = oneOf({
  publish: { name: boundedName, sequence: uint, value: blobView(channelLimits.valueBytes) },
  subscribe: { name: boundedName },
  unsubscribe: { name: boundedName },
})
const names = fc.oneof(
  fc.string(),
  fc.uint8Array({ maxLength: 200 }).map((bytes) => latin1(bytes)),
)
const sequences = fc.integer({ min: 0, max: 2 ** 50 })
const values = fc.oneof(fc.uint8Array({ maxLength: 300 }), fc.constant(new Uint8Array(16 << 10)))
const messages = fc.tuple(names, sequences, values).map((fields) => encodeMessage(...fields))
const damages = fc.tuple(fc.nat(), fc.array(fc.nat(255), { maxLength: 2 }), fc.nat(2))
const damaged = (bytes, [place, added, removed]) => Uint8Array.from([...bytes].toSpliced(place % 40, removed, ...added))

test('requests are written as they are declared', async () => {
  const texts = fc.oneof(fc.string({ maxLength: 300, size: 'max' }), fc.string({ unit: 'grapheme' }))
  const holds = (name, sequence, text) => {
    const expected = encode(declared, { type: 'publish', name, sequence, value: utf8(text) })
    expect(encodeMessage(name, sequence, utf8(text))).toEqual(expected)
    expect(encodeAsciiMessage(name, sequence, text)).toEqual(utf8(text).length === text.length ? expected : undefined)
    for (const type of ['subscribe', 'unsubscribe'] as const)
      expect(encodeSubscription(type, name)).toEqual(encode(declared, { type, name }))
  }
  await fc.assert(fc.property(names, sequences, texts, holds), { seed })
})

test('the parser agrees with the declaration, also on damaged and oversized requests', async () => {
  const agrees = (bytes) => {
    const [found] = decodeRequests([bytes]) ?? []
    const expected = decode(declared, bytes)
    expect(found).toEqual(expected && { sequence: 0, value: new Uint8Array(), bytes, ...expected })
  }
  const short = fc.tuple(names, sequences, fc.uint8Array()).map((fields) => encodeMessage(...fields))
  const requests = fc.oneof(
    short,
    names.map((name) => encodeSubscription('subscribe', name)),
  )
  await fc.assert(
    fc.property(requests, damages, (bytes, damage) => agrees(damaged(bytes, damage))),
    { seed, numRuns: 2_000 },
  )
  expect(decodeRequests([encodeMessage('x'.repeat(channelLimits.nameBytes + 1), 1, new Uint8Array())])).toBeUndefined()
  expect(decodeRequests([encodeMessage('x', 1, new Uint8Array(channelLimits.valueBytes + 1))])).toBeUndefined()
})

test('the frames for any part of a pack have exactly those messages, and damage never throws', async () => {
  const shown = ({ name, sequence, value }) => `${name} ${sequence} ${latin1(value)}`
  const holds = (chosen, takesPacks, damage) => {
    const pack = new Pack('sender', decodeRequests(chosen.map(([bytes]) => bytes)))
    const positions = [...chosen.keys()].filter((at) => chosen[at][1])
    const frames = pack.framesOf(positions, takesPacks).map(({ bytes }) => bytes)
    expect(frames.flatMap((frame) => Pack.decode(frame).messages.map(shown))).toEqual(
      positions.map((at) => shown(pack.messages[at])),
    )
    if (!takesPacks) for (const frame of frames) expect(decode(fromRelay, frame).type).toBe('message')
    Pack.decode(damaged(pack.frame.bytes, damage))
  }
  const choices = fc.array(fc.tuple(messages, fc.boolean()), { minLength: 1, maxLength: 6 })
  await fc.assert(fc.property(choices, fc.boolean(), damages, holds), { seed })
})

test('clients share the frame of a large message, and of the same small ones', () => {
  const sizes = [1, 1, 1 << 20, 1]
  const pack = new Pack('sender', decodeRequests(sizes.map((size, at) => encodeMessage('c', at, new Uint8Array(size)))))
  const [first, second] = [pack.framesOf([0, 1, 2], true), pack.framesOf([2, 3], true)]
  expect(first[1] === second[0] && first[0] === pack.framesOf([0, 1], true)[0]).toBe(true)
})

/** The types of the frames that n1 sends to each peer from now on. */
function framesOfFirst(world) {
  const sent = vi.spyOn(world.node('n1').replica.links, 'sendParts')
  return (peer) =>
    sent.mock.calls
      .filter(([name, , kind]) => name === peer && kind === memberFrames.channels)
      .map(([, , , [header]]) => decode(betweenRelays, header).type)
}

test('messages to many channels travel in one frame, and a lone message leaves at once', async () => {
  const world = await started(2, { delayMs: [1, 1] })
  const seen = await listen(world, world.node('n2'), '7')
  const typesTo = framesOfFirst(world)
  const { channels } = world.node('n1')
  await world.answer(Promise.all(numbers(500).map((n) => channels.publish(n, n))))
  await world.run(50)
  void channels.publish('7', 'alone')
  await world.run(1.5)
  expect([seen, typesTo('n2')]).toEqual([
    ['7', 'alone'],
    ['packed', 'packed'],
  ])
})

test('a member that does not read packs gets single messages, and so do its clients', async () => {
  using _ = withoutPacks(new Set(['n2']))
  const world = await started()
  const client = await clientAt(world, 'n2')
  const all = [await listen(world, client), await listen(world, world.node('n3'))]
  const typesTo = framesOfFirst(world)
  const frames = vi.spyOn(client.connector.current, 'channels')
  await world.answer(Promise.all(numbers(3).map((n) => world.node('n1').channels.publish('c', n))))
  await world.run(50)
  expect([typesTo('n2'), typesTo('n3'), ...all]).toEqual([['messages'], ['packed'], numbers(3), numbers(3)])
  expect(frames.mock.calls.map(([frame]) => decode(fromRelay, frame).type)).toEqual(['message', 'message', 'message'])
})

test('a client is sent only the messages that it may read, and passes on only those that it may write', async () => {
  const world = await started(2)
  const client = await clientAt(world, 'n2', 'client', await withUser(world))
  const [own, atMember] = [await listen(world, client, 'a'), await listen(world, world.node('n1'), 'r')]
  const frames = vi.spyOn(client.connector.current, 'channels')
  const publish = (host, texts) => Promise.allSettled(texts.map((text) => host.channels.publish(text[0], text)))
  await world.answer(publish(world.node('n1'), ['a1', 'z secret', 'a2']))
  await world.run(50)
  expect(frames.mock.calls.map(([frame]) => [decode(fromRelay, frame).type, latin1(frame).includes('secret')])).toEqual(
    [['pack', false]],
  )
  const results = await world.answer(publish(client, ['a3', 'r forged', 'a4']))
  await world.run(50)
  expect(results.map(({ status }) => status)).toEqual(['fulfilled', 'rejected', 'fulfilled'])
  expect([own, atMember]).toEqual([['a1', 'a2', 'a3', 'a4'], []])
})

test('the value of a message has a buffer of its own, and its text shows changes of it', async () => {
  const world = await started(1)
  const { channels } = world.node('n1')
  const kept = []
  await world.answer(channels.subscribe('c', (message) => void kept.push(message)))
  await world.answer(Promise.all(['ab', 'thé', 'x'.repeat(50_000)].map((text) => channels.publish('c', text))))
  expect(kept.map(({ value }) => value.buffer.byteLength)).toEqual([2, 4, 50_000])
  kept[0].value.fill(65)
  expect([kept[0].text(), kept[1].text()]).toEqual(['AA', 'thé'])
  expect([{ ...kept[1] }, structuredClone(kept[1])]).toEqual([{ value: utf8('thé') }, { value: utf8('thé') }])
})
