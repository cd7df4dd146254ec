/** The checkpoints that a BFT member keeps for state transfer, and the work that peers can cause by requesting them. */
import { beforeEach, expect, test } from 'vitest'
import { NitroError, fromLatin1, silentLogger } from '../../base/index.ts'
import type { KvRecord, KvSnapshot } from '../../base/index.ts'
import type { StateView } from '../../src/replica/data/state-checks.ts'
import { Checkpoints } from '../../src/replica/simplex/checkpoints.ts'
import { nodeCrypto } from '../../src/disk/index.ts'
import { MachineHarness, put } from '../execution/harness.ts'
import { VirtualTime } from '../net/schedulers.ts'
import { founded } from './support.ts'

const salt = new Uint8Array(32)
const question = { isUnclear: false, minIndex: 1 }
const everyMs = 1_000
/** How long a state takes to read. */
const readMs = 5_000

let time: VirtualTime
let reads: number
let closed: number
let told: unknown[]
let failure: NitroError | undefined
let index: number
let kept: Checkpoints

const box = new MachineHarness({ capacity: undefined })
box.run(put('k', 'v'))
box.flush()
const records = [...box.disk].map(([key, value]): KvRecord => [fromLatin1(key), value])

function view(): KvSnapshot {
  return {
    async *pages(range) {
      if (range !== undefined) return yield records.filter(([key]) => key.length === 1)
      reads++
      await new Promise<void>((resolve) => void time.after(readMs, resolve))
      if (failure !== undefined) throw failure
      yield records
    },
    close: () => Promise.resolve(void closed++),
  }
}

beforeEach(() => {
  time = new VirtualTime()
  ;[reads, closed, told, failure, index] = [0, 0, [], undefined, 7]
  kept = new Checkpoints({
    ports: { clock: time, scheduler: time, crypto: nodeCrypto, logger: silentLogger },
    everyMs,
    viewHere: () =>
      Promise.resolve<StateView>({
        position: { index, term: 1, revision: 1, configuration: founded(4) },
        view: view(),
      }),
    neededFrom: () => 1,
    end: () => ({ index, salt }),
    propose: () => undefined,
    send: (to) => told.push(to),
    damaged: (error) => told.push(error),
  })
})

test('all who ask are told of one state, which is kept until nobody asks any more', async () => {
  for (const from of [2, 3]) kept.handleRequest(from, question)
  await time.pass(readMs + 100)
  expect(told).toEqual([2, 3])
  const { view: lent } = kept.viewAt(7)
  await time.pass(60_000)
  kept.tick()
  expect(() => kept.viewAt(7)).toThrow('not here any more')
  expect(closed).toBe(0)
  await lent.close()
  expect([reads, closed]).toEqual([1, 1])
})

test('whoever asks for one state after the other gets one in four times as long as that takes', async () => {
  for (let ms = 0; ms < 100_000; ms += 500) {
    index++
    kept.handleRequest(2, { isUnclear: true, minIndex: index })
    await time.pass(500)
  }
  expect(reads).toBe(5)
})

test('damage is told, unless another state has taken the place meanwhile', async () => {
  failure = new NitroError('StateDamaged', 'a wrong byte')
  kept.handleRequest(2, question)
  await time.pass(readMs + 100)
  expect(told).toEqual([failure])
  await time.pass(4 * readMs)
  kept.handleRequest(2, question)
  await time.pass(1)
  kept.release()
  await time.pass(readMs)
  expect([reads, closed]).toEqual([2, 2])
  expect(told).toEqual([failure])
})
