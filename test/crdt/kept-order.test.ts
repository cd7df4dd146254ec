/** What folds keep of the order of insertions: for how long, at what size, and without which content. */
import { expect, test } from 'vitest'
import { latin1 } from '../../base/index.ts'
import { Doc } from '../../crdt/index.ts'
import { Rebaser, settleRetaining } from '../../crdt/internal.ts'
import { keepInSnapshot, recordsIn } from '../../crdt/rebase/reserved.ts'
import { diceOf } from './laws/history.ts'

const textOf = (doc: Doc): string => doc.text('t').toString()
const type = (doc: Doc, at: number, text: string) => doc.transact(() => doc.text('t').insert(at, text))
const fold = (doc: Doc, day = 1, orderBytesMax = Infinity): void =>
  settleRetaining(doc, doc.version(), { day, writersMax: 0, orderBytesMax })

function rebase(device: Doc, log: Doc, bySubstitute = true, ends = [device.version().get(device.replica)]) {
  const dice = diceOf(device.replica)
  const rebaser = new Rebaser(device, log, { random: () => dice(2 ** 28), nowMs: 0 })
  const changes = ends.map((upTo, at) => ({ replica: device.replica, from: ends[at - 1] ?? 0, upTo }))
  return changes.flatMap((change) => rebaser.repeat(change, bySubstitute)).map(({ update }) => update)
}

/** The log has "[1]", and the devices 2, 3 and 4 have typed their numbers into "[]". */
function apart(): Doc[] {
  const log = new Doc({ replica: 1 })
  type(log, 0, '[]')
  const docs = [log, log.fork(2), log.fork(3), log.fork(4)]
  for (const doc of docs) type(doc, 1, String(doc.replica))
  return docs
}

function scribble(doc: Doc, count: number, name = 'other'): void {
  const [text, dice] = [doc.text(name), diceOf(count)]
  doc.transact(() => {
    for (let i = 0; i < count; i++) text.insert(dice(text.length + 1), String.fromCodePoint(0x4e00 + dice(9_000)))
  })
}

test.each([true, false])('a rebased insertion keeps the rank of its first writer; by a substitute: %s', (how) => {
  const [log, two, three, four] = apart()
  for (const device of [four, two, three]) {
    fold(log)
    rebase(device, log, how)
  }
  expect(textOf(log)).toBe('[1234]')
})

test('a fold between two changes of a substitute keeps the origins of the second', () => {
  const [log, two] = apart()
  const four = log.at(new Map([[1, 2]])).fork(4)
  type(four, 0, '>')
  type(four, 2, '4')
  fold(log)
  for (const update of rebase(four, log.fork(9), true, [1, 2])) {
    log.apply(update)
    fold(log)
  }
  rebase(two, log)
  expect(textOf(log)).toBe('>[124]')
})

test('more insertions than one record holds are placed as in a merge', () => {
  const [log, device] = apart()
  scribble(log, 500, 't')
  scribble(device, 2_500, 't')
  const merged = log.fork(9)
  merged.merge(device)
  fold(log)
  rebase(device, log, true, [1, 1_200, 1_300, 2_501])
  expect(textOf(log)).toBe(textOf(merged))
})

test.each([true, false])('a movable list is ordered as in a merge; by a substitute: %s', (how) => {
  for (let seed = 0; seed < 60; seed++) {
    const dice = diceOf(seed)
    const edit = (doc: Doc): void => {
      const list = doc.movableList('l')
      for (let left = 1 + dice(3); left > 0; left--) {
        if (list.length > 2 && dice(2) === 0) list.move(dice(list.length), dice(list.length))
        else list.insert(dice(list.length + 1), [dice(1e6)])
      }
    }
    const [log, merged] = [new Doc({ replica: 3 }), new Doc({ replica: 9 })]
    const commit = (): void => {
      const update = log.transact(edit)
      if (update !== undefined) merged.apply(update)
      fold(log)
    }
    commit()
    const devices = [4, 2].map((replica) => {
      commit()
      const device = log.fork(replica)
      edit(device)
      device.movableList('l').push(replica)
      merged.apply(device.since(log.version()))
      return device
    })
    commit()
    for (const device of devices) {
      rebase(device, log, how)
      fold(log)
    }
    expect(log.value(), `seed ${seed}`).toEqual(merged.value())
  }
})

test('the order of a busy document is kept for 30 days, and then takes no room', () => {
  const [log, device] = apart()
  scribble(log, 2_000)
  log.transact(() => log.text('other').delete(0, 2_000))
  fold(log, 100)
  fold(log, 131)
  rebase(device, log)
  expect(textOf(log)).toBe('[12]')
  fold(log, 132)
  expect(log.encode().length).toBeLessThan(300)
})

test('without room for all, the order of the latest folds is kept', () => {
  const log = new Doc({ replica: 1 })
  scribble(log, 500, 't')
  log.transact(() => log.text('t').delete(1, 498))
  const device = log.fork(2)
  fold(log, 1, 200)
  for (const doc of [log, device]) type(doc, 1, String(doc.replica))
  fold(log, 1, 200)
  expect(log.encode().length).toBeLessThan(300)
  rebase(device, log)
  expect(textOf(log).slice(1, 3)).toBe('12')
})

test('neither deleted text nor its name is kept, and its length costs nothing', () => {
  const log = new Doc({ replica: 1 })
  const text = log.map('notes').text('secret name')
  log.transact(() => text.insert(0, 'secret'.repeat(10_000)))
  log.transact(() => text.delete(0, text.length))
  fold(log)
  expect(latin1(log.encode())).not.toContain('secret')
  expect(log.encode().length).toBeLessThan(200)
})

test('damaged records stop neither a fold nor a rebase, and text stays between its neighbours', () => {
  for (let seed = 0; seed < 100; seed++) {
    const dice = diceOf(seed)
    const [log, two, three] = apart()
    fold(log)
    rebase(two, log)
    const key = seed % 2 === 0 ? 'order' : 'origins'
    const { value } = recordsIn(log.core.state).content['marks'].items.find((mark) => mark.key === key)
    for (let left = 1 + dice(3); left > 0; left--) value[dice(value.length)] = dice(dice(2) === 0 ? 4 : 256)
    if (key === 'order') log['settleWith'](log.version(), (then) => keepInSnapshot(then, key, value))
    fold(log)
    rebase(three, log)
    fold(log)
    expect(textOf(log), `seed ${seed}`).toMatch(/^\[(312|132|123)]$/)
  }
})
