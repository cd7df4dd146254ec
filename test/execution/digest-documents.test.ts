/** The state digest covers documents, and no state that loads differently has the digest of the true one. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { fromLatin1, isNitroError, latin1, utf8 } from '../../base/index.ts'
import { decodeMetadata, encodeMetadata } from '../../execution/machine/metadata.ts'
import { withAlteredUpdate } from '../simulator/byzantine/false-documents.ts'
import { blockOf, recordsIn } from '../simulator/byzantine/forged-blocks.ts'
import { AuthHarness } from './auth/harness.ts'
import { digestOf } from './digest-of.ts'
import { DocumentHarness, Writer, eventsOf, hold } from './documents-harness.ts'
import { Run, step } from './documents-run.ts'
import { MachineHarness, call, put } from './harness.ts'
import type { Disk } from './harness.ts'
import { activateCommand } from '../support/activation.ts'

const recordsOf = (disk: Disk) => [...disk].map(([key, value]) => [fromLatin1(key), value] as const)

test('members that flushed, freed and restarted at other times have equal digests', async () => {
  let differing = 0
  await fc.assert(
    fc.property(
      fc.array(fc.array(step, { minLength: 25, maxLength: 40 }), { minLength: 3, maxLength: 3 }),
      (rounds) => {
        const run = new Run([2, 5])
        for (const steps of rounds) {
          for (const one of steps) run.step(one)
          const [one, other] = run.nodes.map((node) => {
            node.write()
            node.flushed()
            node.flush()
            return node.disk
          })
          expect(digestOf(one, { bucketRows: 4, bucketsMax: 8 })).toBe(digestOf(other))
          if (recordsOf(one).flatMap(recordsIn).length !== recordsOf(other).flatMap(recordsIn).length) differing++
        }
      },
    ),
    { numRuns: 15 },
  )
  expect(differing).toBeGreaterThan(0)
})

test('a state without documents has the digest that release 0.2.0 computes', () => {
  const box = new MachineHarness({ activate: false })
  for (const key of ['a', 'b', 'a']) box.run(put(key, 'v'))
  box.flush()
  expect(digestOf(box.disk)).toBe('99f525e726a4c09cfdbf26a2ae69cfdb090e9d2b8b7650ad0f228ee7fec692df')
})

/** A state with live and dead records of every kind, on both sides of the compact revision. */
function stateWithDocuments(): Disk {
  const box = new DocumentHarness()
  for (const age of ['old', 'new']) {
    for (const name of ['folded', 'held', 'deleted']) {
      const writer = new Writer(2)
      box.merge(`${age} ${name}`, writer.type('one'))
      box.fold(`${age} ${name}`)
      box.merge(`${age} ${name}`, writer.type('two'))
    }
    box.run(hold(`${age} held`))
    box.delete(`${age} deleted`)
    if (age === 'old') box.fold('old held')
  }
  box.flush()
  return box.disk
}

/** All that clients can see of the documents. */
function contentOf(disk: Disk) {
  const box = new DocumentHarness({}, new Map(disk))
  const { documentCompactRevision: from, documents } = box.machine
  const values: string[] = []
  documents.visitEvents(from, (event) => values.push(latin1(event.value())) > 0)
  const names = box.list().documents.map(({ key }) => latin1(key))
  const heads = names.map((name) => [documents.find(name)?.kind, documents.versionOf(name), box.read(name)])
  return { events: eventsOf(box, from), values, heads }
}

function withLayout(disk: Disk, change): Disk {
  const metadata = decodeMetadata(disk.get('m'))
  const documentsLayout = { ...metadata.documentsLayout, ...change(metadata.documentsLayout) }
  return new Map(disk).set('m', encodeMetadata({ ...metadata, documentsLayout }))
}

/** For each record of each block, the state with these records in its place. */
function* forgeriesOf(disk: Disk, forge): Generator<Disk> {
  for (const [key, value] of recordsOf(disk)) {
    const records = recordsIn([key, value])
    for (const [at, record] of records.entries())
      yield new Map(disk).set(latin1(key), blockOf(key, records.toSpliced(at, 1, ...forge(record))))
  }
}

const withByte = (record, at: number, byte: number) => ({ ...record, bytes: record.bytes.with(at, byte) })
const altered = (record) => [withByte(record, -1, record.bytes.at(-1) ^ 1)]

test.each(
  Object.entries({
    altered,
    missing: () => [],
    'stored twice': (record) => [record, record],
    'marked as replaced': (record) => [{ ...record, until: 99 }],
    'hidden by a replaced twin': (record) => [{ ...record, until: 99 }, record],
    'said to be of Yjs': (record) => [withByte(record, Math.min(57 + record.key.length, record.bytes.length - 1), 2)],
  }),
)('a state with a record that is %s is refused, unless it has the same content', (_how, forge) => {
  const disk = stateWithDocuments()
  const [digest, content] = [digestOf(disk), contentOf(disk)]
  const accepted = []
  for (const forged of forgeriesOf(disk, forge)) {
    if (digestOf(forged) !== digest) continue
    for (const more of [-1, 0, 1]) {
      try {
        accepted.push(contentOf(withLayout(forged, ({ historyCount }) => ({ historyCount: historyCount + more }))))
      } catch (error) {
        if (!isNitroError(error, 'StateDamaged')) throw error
      }
    }
  }
  expect(accepted).toEqual(accepted.map(() => content))
})

test('an altered update that no sum of the metadata covers gives another digest', () => {
  const disk = stateWithDocuments()
  const forged = new Map(withAlteredUpdate(recordsOf(disk)).map(([key, value]) => [latin1(key), value]))
  expect(contentOf(forged)).not.toEqual(contentOf(disk))
  expect(digestOf(forged)).not.toBe(digestOf(disk))
})

test('live records count although their events are compacted, since a liar could match their sum', () => {
  const box = new DocumentHarness()
  box.merge('a', new Writer(2).type('one'))
  box.run(hold('a'))
  box.machine.raiseRevision(5)
  box.flush()
  expect(new Set([box.disk, ...forgeriesOf(box.disk, altered)].map((disk) => digestOf(disk))).size).toBe(4)
})

test.each([{ freedRevision: 1_000 }, { oldestBlock: 1 }, { nextBlock: 2 ** 32 - 1 }])(
  'a layout with %o is refused',
  (change) => {
    expect(() => digestOf(withLayout(stateWithDocuments(), () => change))).toThrow('stored state')
  },
)

test('the records of users and draws count, and so does any other stored record', () => {
  const box = new AuthHarness()
  box.run(activateCommand(box.machine.activation.offer))
  box.run(call('nitro draws', 'draw', utf8('lot')))
  box.enable()
  box.flush()
  const { disk } = box
  const keys = [...[...disk.keys()].filter((key) => key.startsWith('a')), 't', 'x']
  const all = [disk, ...forgeriesOf(disk, altered), ...keys.map((key) => new Map(disk).set(key, utf8('false')))]
  expect(all.length).toBeGreaterThan(keys.length + 1)
  expect(new Set(all.map((one) => digestOf(one))).size).toBe(all.length)
})

test('a value of a key that is said to be replaced, which the digest may skip, is not loaded', () => {
  const box = new MachineHarness()
  box.run(put('a', 'v'))
  box.flush()
  const [forged] = forgeriesOf(box.disk, (record) => [{ ...record, until: 2 }])
  expect(() => new MachineHarness({}, forged)).toThrow('lost its successor')
})
