import { expect, test } from 'vitest'
import { ByteWriter, NitroError } from '../../../base/index.ts'
import type { Entry } from '../../../consensus/index.ts'
import { encodeBlock } from '../../../consensus/simplex/index.ts'
import type { Vote } from '../../../consensus/simplex/index.ts'
import { EntryBuilder, encodeCommand } from '../../../execution/index.ts'
import { makeBatch } from '../../../src/replica/simplex/batches.ts'
import { nodeCrypto } from '../../../src/disk/index.ts'
import { BatchesOnce } from '../../simulator/checkers/bft/batches-once.ts'
import { addBftCheckers } from '../../simulator/checkers/bft/standard.ts'
import { Checkers } from '../../simulator/checkers/checker.ts'
import { Violations } from '../../../src/testing/checkers/violations.ts'
import { forgedKey } from '../../simulator/checkers/bft/true-makers.ts'
import { BftHarness } from '../../execution/bft-harness.ts'
import { put } from '../../execution/harness.ts'
import { SignedOnce } from '../../simulator/checkers/bft/signed-once.ts'

const idOf = (name: string): string => name.padEnd(32, '.')

function block(index: number, ...batches: string[]): Entry {
  const place = {
    epoch: 0,
    change: undefined,
    view: index,
    parentView: index - 1,
    parentHash: idOf('parent'),
    index,
    logTime: 0,
    wallTime: 0,
  }
  const writer = new ByteWriter()
  writer.blob(encodeBlock({ ...place, batches: batches.map(idOf) }))
  return { index, term: index, type: 'block', data: writer.take() }
}

test('a batch that two blocks name is found, and one that several members apply is none', () => {
  const found: string[] = []
  const checker = new BatchesOnce((what) => found.push(what))
  for (const node of ['n1', 'n2']) checker.applied(node, block(2, 'a', 'b'))
  checker.applied('n1', block(5, 'c'))
  expect(found).toEqual([])
  checker.applied('n1', block(7, 'b'))
  expect(found).toEqual(['n1 has a batch of block 2 again in block 7'])
})

test('a second block of a view is found, and so is a vote against a view whose block was made final', () => {
  const found: string[] = []
  const checker = new SignedOnce((what) => found.push(what))
  const vote = (kind: Vote['kind'], view: number, hash = ''): Vote => ({
    kind,
    epoch: 0,
    view,
    hash,
    clock: 0,
    wall: 0,
    signer: 1,
    signature: new Uint8Array(64),
  })
  for (let times = 0; times < 2; times++) checker.voted('n1', vote('notarize', 3, 'a'))
  checker.voted('n2', vote('notarize', 3, 'b'))
  checker.voted('n1', vote('finalize', 3, 'a'))
  checker.voted('n1', vote('notarize', 4, 'c'))
  checker.voted('n1', vote('nullify', 4))
  expect(found).toEqual([])
  checker.voted('n1', vote('notarize', 3, 'b'))
  checker.voted('n1', vote('nullify', 3))
  expect(found).toHaveLength(2)
})

function entryOf(commands: number): Uint8Array {
  const command = new ByteWriter()
  encodeCommand(command, { program: 'bank', method: 'pay', args: new Uint8Array(0) })
  const builder = new EntryBuilder()
  builder.fits = () => true
  for (let left = commands; left > 0; left--) builder.add(command.view())
  return builder.finish(0, 0)
}

/** For each property, events that satisfy it, or with `breaks` barely violate it. */
const reports: Record<string, (checkers: Checkers, breaks: boolean) => void> = {
  'final blocks are durable'(checkers, breaks) {
    const vote = { kind: 'finalize', view: 5, hash: 'h' } as Vote
    checkers.acted(breaks ? 'n2' : 'n1', { kind: 'noted', notes: [{ type: 'proposal', proposal: { vote } as never }] })
    checkers.voted('n1', vote)
  },
  'members lead in turn'(checkers, breaks) {
    for (const view of [5, 5, breaks ? 6 : 9])
      checkers.acted('n1', { kind: 'proposed', block: { epoch: 0, view } as never })
  },
  'blocks are shared'(checkers, breaks) {
    const own = makeBatch(entryOf(1), 33, 0, 1, nodeCrypto)
    checkers.acted('n1', { kind: 'submitted', batch: own.bytes })
    checkers.acted('n1', { kind: 'proposed', block: { epoch: 0, view: 5 } as never })
    const others = Array.from({ length: 63 }, (_, at) => `${at}`)
    checkers.observer('n2').applied(block(5, ...others, breaks ? 'other' : own.id), undefined as never)
  },
  'entries keep their limits'(checkers, breaks) {
    const data = entryOf(breaks ? 1_025 : 1_024)
    checkers.observer('n1').applied({ index: 3, term: 2, type: 'normal', data }, new BftHarness().machine)
  },
  'makers are true'(checkers, breaks) {
    const harness = new BftHarness()
    harness.from(breaks ? 1 : 0, put(forgedKey, ''))
    checkers.observer('n1').applied({ index: 3, term: 2, type: 'normal', data: entryOf(1) }, harness.machine)
  },
  'members keep to their fuel'(checkers, breaks) {
    const { machine } = new BftHarness()
    for (const logTime of [0, breaks ? 400 : 600]) {
      machine.logTime = logTime
      machine.billing.spendingOf(0).fuel += 250_000_000
      checkers.observer('n1').applied({ index: 3, term: 2, type: 'normal', data: entryOf(1) }, machine)
    }
  },
  'answers keep their quota'(checkers, breaks) {
    for (const peer of ['n4', breaks ? 'n4' : 'n3']) checkers.acted('n1', { kind: 'served', peer, bytes: 300 })
  },
  'members count once'(checkers, breaks) {
    checkers.acted('n1', { kind: 'served', peer: 'n2', bytes: 1 })
    if (breaks) checkers.acted('n1', { kind: 'misaddressed', peer: 'n2', frame: 24, way: 'own signature' })
  },
  'honest links stay'(checkers, breaks) {
    checkers.acted('n1', { kind: 'closed', peer: breaks ? 'n2' : 'n4', error: new NitroError('MalformedFrame', 'bad') })
  },
}

test.each(Object.keys(reports))('the checker of "%s" reports a breach, and nothing else', (property) => {
  const found = [false, true].map((breaks) => {
    const violations = new Violations()
    const checkers = new Checkers(violations)
    addBftCheckers(checkers, { nowMs: () => 0, isHonest: (name) => name !== 'n4', answerBytesPerSecond: 100 })
    reports[property](checkers, breaks)
    return violations.found.map((text) => text.split(':')[0])
  })
  expect(found).toEqual([[], [property]])
})
