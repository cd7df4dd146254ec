import { expect, test } from 'vitest'
import { silentLogger } from '../../base/index.ts'
import { decodeChunk, decodeControl } from '../../src/replica/snapshots/snapshot-frames.ts'
import { OutgoingSnapshot } from '../../src/replica/snapshots/snapshot-send.ts'

/** Starts sending `total` chunks over a working link, and records the output. */
function sending(total: number, windowChunks = 16) {
  const out: string[] = []
  let ended: boolean | undefined
  let nowMs = 0
  const chunks = (async function* () {
    for (let at = 0; at < total; at++) yield Uint8Array.of(at)
  })()
  const one = new OutgoingSnapshot({
    id: 7,
    to: 2,
    index: 9,
    repair: true,
    message: new Uint8Array(0),
    logger: silentLogger,
    nowMs: () => nowMs,
    view: { pages: async function* () {}, close: async () => {} },
    chunks,
    windowChunks,
    sendControl: (payload) => {
      const control = decodeControl(payload)
      out.push(control.type === 'begin' ? `begin from ${control.first}` : control.type)
      return true
    },
    sendChunk: (parts) => {
      out.push(`chunk ${decodeChunk(Buffer.concat(parts)).number}`)
      return true
    },
    failed: () => undefined,
    finished: (ok) => (ended = ok),
  })
  const tickAt = (ms: number): void => {
    nowMs = ms
    one.tick()
  }
  return { one, tickAt, taken: () => out.splice(0), ended: () => ended }
}

const settled = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))

test('a link that comes back before anything was acknowledged gets the snapshot from its beginning', async () => {
  const { one, taken } = sending(2)
  await settled()
  expect(taken()).toEqual(['begin from 0', 'chunk 0', 'chunk 1'])
  one.linkUp()
  await settled()
  expect(taken()).toEqual(['begin from 0', 'chunk 0', 'chunk 1'])
})

test('after acknowledgements it says from where it can still send, and repeats what may be lost', async () => {
  const { one, taken } = sending(4)
  await settled()
  one.want({ type: 'want', id: 7, next: 2, resume: false })
  await settled()
  taken()
  one.linkUp()
  await settled()
  expect(taken()).toEqual(['begin from 2', 'chunk 2', 'chunk 3'])
})

test.each([1, 2, 3, 5])('with a window of %i chunks every chunk comes once, in order', async (windowChunks) => {
  const { one, taken } = sending(7, windowChunks)
  const all: string[] = []
  for (let next = 0; next < 7; next += windowChunks) {
    await settled()
    const chunks = taken().filter((line) => line.startsWith('chunk'))
    expect(chunks.length).toBe(Math.min(windowChunks, 7 - next))
    all.push(...chunks)
    one.want({ type: 'want', id: 7, next: next + chunks.length, resume: false })
  }
  expect(all).toEqual([0, 1, 2, 3, 4, 5, 6].map((number) => `chunk ${number}`))
})

test('a receiver that has more than the sender repeats says so and is believed', async () => {
  const { one, taken } = sending(4)
  await settled()
  one.linkUp()
  one.want({ type: 'want', id: 7, next: 3, resume: true })
  await settled()
  expect(taken().at(-1)).toBe('chunk 3')
})

test('a receiver that refuses ends it', async () => {
  const { one, taken, ended } = sending(4)
  await settled()
  taken()
  one.finish(false)
  one.linkUp()
  await settled()
  expect(ended()).toBe(false)
  expect(taken()).toEqual([])
})

test('a receiver that says nothing for three seconds is reminded, as its word that it has everything may be lost', async () => {
  const { tickAt, taken, ended } = sending(2)
  await settled()
  taken()
  tickAt(2_900)
  await settled()
  expect(taken()).toEqual([])
  tickAt(3_100)
  tickAt(3_200)
  await settled()
  expect(taken()).toEqual(['begin from 0'])
  tickAt(6_300)
  await settled()
  expect(taken()).toEqual(['begin from 0'])
  expect(ended()).toBeUndefined()
})
