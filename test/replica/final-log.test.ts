import { expect, test } from 'vitest'
import { ByteReader, ByteWriter } from '../../base/index.ts'
import type { Entry } from '../../consensus/index.ts'
import { readMessage, writeMessage } from '../../consensus/simplex/index.ts'
import { FinalLog, entriesOf } from '../../src/replica/simplex/final-log.ts'
import type { DurableLog } from '../../src/disk/index.ts'
import { VirtualTime } from '../net/schedulers.ts'

test('what follows a state that came from a peer is written when the log has begun anew, not beside that', async () => {
  const time = new VirtualTime()
  const steps: string[] = []
  const write = async ({ entries, snapshot }: Parameters<DurableLog['write']>[0]): Promise<void> => {
    const what = snapshot === undefined ? `entry ${entries[0]?.index}` : `begins behind ${snapshot.index}`
    steps.push(what)
    await new Promise<void>((resolve) => time.after(200, resolve))
    steps.push(`done: ${what}`)
  }
  const log = { firstIndex: () => 1, lastIndex: () => 0, failure: undefined, write } as unknown as DurableLog
  const failures: unknown[] = []
  const finalLog = new FinalLog(log, time, { written: () => undefined, failed: (error) => failures.push(error) })
  const entryAt = (index: number): Entry => ({ index, term: 3, type: 'normal', data: new Uint8Array(0) })
  finalLog.add([entryAt(1)], undefined)
  await time.pass(100)
  finalLog.restart(10, 3)
  finalLog.add([entryAt(11)], undefined)
  await time.until(finalLog.flush())
  const expected = ['entry 1', 'begins behind 10', 'entry 11'].flatMap((what) => [what, `done: ${what}`])
  expect(steps).toEqual(expected)
  expect(failures).toEqual([])
})

test('a member that lags by thousands of small blocks gets a chain that it can read', () => {
  const hash = 'h'.repeat(32)
  const entries = (index: number) => {
    const place = { epoch: 0, view: index, parentView: index - 1, parentHash: hash, index }
    const block = { ...place, logTime: 0, wallTime: 0, batches: [], change: undefined }
    return entriesOf(
      { block, hash, certificate: { kind: 'finalize', epoch: 0, view: index, hash, votes: [] }, tail: [] },
      [],
    )
  }
  const log = { firstIndex: () => 1, lastIndex: () => 5_000, entries } as unknown as DurableLog
  const finalLog = new FinalLog(log, new VirtualTime(), { written: () => undefined, failed: () => undefined })
  const { blocks = [], certificate } = finalLog.historyFrom(1) ?? {}
  const writer = new ByteWriter()
  writeMessage(writer, { type: 'chain', blocks, certificate })
  expect(readMessage(new ByteReader(writer.take()))).toMatchObject({ certificate: { view: blocks.length } })
})
