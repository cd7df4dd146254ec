/**
 * The send queue of etcd watches: it keeps order, respects backpressure, and limits its work per turn of the event
 * loop.
 */
import { beforeEach, describe, expect, test } from 'vitest'
import { TurnBudget } from '../../../base/index.ts'
import { SendQueue } from '../../../src/platform/gateway/etcd/services/send-queue.ts'
import { VirtualTime } from '../../net/schedulers.ts'

/** Virtual time in which the test also ends each turn of the event loop. */
class ManualEventLoop extends VirtualTime {
  private ends: (() => void)[] = []

  override endOfTurn(run: () => void): void {
    this.ends.push(run)
  }

  work(ms: number): void {
    this.nowMs += ms
  }

  end(): void {
    const { ends } = this
    this.ends = []
    for (const run of ends) run()
  }
}

/** A fake call whose backpressure the test controls. */
class Reader {
  isFull = false
  private readonly waiting: (() => void)[] = []

  drained(run: () => void): void {
    this.waiting.push(run)
  }

  read(): void {
    this.isFull = false
    for (const run of this.waiting.splice(0)) run()
  }
}

let time: ManualEventLoop
let turns: TurnBudget
let told: string[]

beforeEach(() => {
  time = new ManualEventLoop()
  turns = new TurnBudget({ clock: time, scheduler: time })
  told = []
})

const outflowOf = (reader: Reader): SendQueue => new SendQueue(reader as never, turns)
const tell =
  (what: string, ms = 0) =>
  (): void => {
    told.push(what)
    time.work(ms)
  }

describe('what watchers have to tell', () => {
  test('is told at once and in order, also what comes up meanwhile', () => {
    const outflow = outflowOf(new Reader())
    outflow.push(() => {
      told.push('a')
      outflow.push(tell('b'))
      told.push('still a')
    })
    outflow.push(tell('c'))
    expect(told).toEqual(['a', 'still a', 'b', 'c'])
  })

  test('waits for a caller that does not read, which keeps nobody else', () => {
    const [slow, quick] = [new Reader(), new Reader()]
    const [toSlow, toQuick] = [outflowOf(slow), outflowOf(quick)]
    toSlow.push(() => {
      told.push('slow 1')
      slow.isFull = true
    })
    toSlow.push(tell('slow 2'))
    toSlow.push(tell('slow 3'))
    toQuick.push(tell('quick'))
    expect(told).toEqual(['slow 1', 'quick'])
    slow.read()
    expect(told).toEqual(['slow 1', 'quick', 'slow 2', 'slow 3'])
  })

  test('leaves the rest to the next turn when this one has been long, whatever stream it is of', () => {
    const [one, other] = [outflowOf(new Reader()), outflowOf(new Reader())]
    for (let i = 0; i < 5; i++) one.push(tell(`one ${i}`, 2))
    other.push(tell('other'))
    expect(told).toEqual(['one 0', 'one 1', 'one 2'])
    time.end()
    expect(told).toEqual(['one 0', 'one 1', 'one 2', 'one 3', 'one 4', 'other'])
  })
})
