/** The order of rebased insertions among concurrent ones. Two writers share their edits offline, and two others commit theirs. */
import { expect, test } from 'vitest'
import { Doc } from '../../crdt/index.ts'
import { Rebaser, settleRetaining } from '../../crdt/internal.ts'
import { TextOrder } from '../documents/content/order.ts'
import { diceOf } from './laws/history.ts'

const seeds = [...Array(150).keys()]
const textOf = (doc: Doc): string => doc.text('t').toString()

/** With `isMixed`, the offline writers get some committed edits too. */
function play(seed: number, isMixed: boolean) {
  const dice = diceOf(seed)
  const docs = [0, 1, 2, 3].map((at) => new Doc({ replica: 1 + 4 * dice(100) + at }))
  const changes: { replica: number; from: number; upTo: number }[] = []
  const seen: Set<number>[] = []
  const order = new TextOrder(seen)
  const countOf = (doc: Doc, replica = doc.replica): number => doc.version().get(replica) ?? 0
  const idsIn = (doc: Doc) => [...changes.keys()].filter((at) => changes[at].upTo <= countOf(doc, changes[at].replica))
  for (let step = 0; step < 12; step++) {
    const who = step === 0 ? 0 : dice(4)
    const doc = docs[who]
    if (dice(2) === 0) doc.merge(docs[isMixed && who >= 2 ? dice(4) : who ^ 1].fork(0))
    const [text, from] = [doc.text('t'), countOf(doc)]
    seen.push(new Set([...idsIn(doc), step]))
    if (step > 0 && dice(3) === 0) {
      const at = dice(text.length)
      order.deleted(textOf(doc)[at])
      text.delete(at, 1)
    }
    const word = String.fromCodePoint(97 + 2 * step, 98 + 2 * step)
    text.insert(dice(text.length + 1), word)
    order.inserted(word, textOf(doc))
    changes.push({ replica: doc.replica, from, upTo: countOf(doc) })
    if (step === 0) for (const other of docs.slice(1)) other.merge(doc)
  }
  const mergeOf = (...some: Doc[]): Doc => {
    const doc = new Doc({ replica: 1_000 })
    for (const one of some) doc.merge(one)
    return doc
  }
  const log = mergeOf(docs[0], docs[1])
  const rebase = (source: Doc): void => {
    const rebaser = new Rebaser(source, log, { random: () => dice(2 ** 28), nowMs: 0 })
    for (const at of idsIn(source)) rebaser.repeat(changes[at], true)
  }
  return {
    order,
    log,
    rebase,
    offline: docs.slice(2),
    both: mergeOf(docs[2], docs[3]),
    merged: textOf(mergeOf(...docs)),
  }
}

test('the order is that of a merge if the target has the concurrent events', () => {
  for (const seed of seeds) {
    const { log, rebase, both, merged } = play(seed, seed % 2 === 0)
    rebase(both)
    expect(textOf(log), `seed ${seed}`).toBe(merged)
  }
})

test('it is also that of a merge if folds have kept the order, and the devices return one by one', () => {
  for (const seed of seeds) {
    const { log, rebase, offline, merged } = play(seed, seed % 2 === 0)
    for (const source of offline) {
      settleRetaining(log, log.version(), { day: 1, writersMax: 0, orderBytesMax: Infinity })
      rebase(source)
    }
    expect(textOf(log), `seed ${seed}`).toBe(merged)
  }
})

test('without events or order, no insertion is split or leaves the place that its author gave it', () => {
  for (const seed of seeds) {
    const { order, log, rebase, offline, merged } = play(seed, seed % 2 === 0)
    for (const source of offline) {
      log.settle(log.version())
      rebase(source)
    }
    expect(
      order.faultOf(merged, () => true),
      `merge of seed ${seed}`,
    ).toBeUndefined()
    expect(
      order.faultOf(textOf(log), () => true),
      `seed ${seed}`,
    ).toBeUndefined()
  }
})

test('what two groups have typed apart, each on at one cursor, is not interleaved', () => {
  for (const seed of seeds) {
    const { order, log, rebase, both } = play(seed, false)
    log.settle(log.version())
    rebase(both)
    expect(order.partingIn(textOf(log)), `seed ${seed}`).toBeUndefined()
  }
})

test('a word is not cut where the device stopped hearing of it', () => {
  const [log, device] = [new Doc({ replica: 1 }), new Doc({ replica: 2 })]
  device.text('t').insert(0, '!')
  device.apply(log.transact((doc) => doc.text('t').insert(0, 'Hel')))
  log.transact((doc) => doc.text('t').insert(3, 'lo'))
  log.settle(log.version())
  new Rebaser(device, log, { random: () => 1, nowMs: 0 }).repeat({ replica: 2, from: 0, upTo: 1 }, true)
  expect(textOf(log)).toBe('Hello!')
})
