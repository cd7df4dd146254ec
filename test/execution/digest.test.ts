/** Members that have applied the same log have the same state digest, whatever the layout of their records on disk. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { encodeValue, latin1, utf8 } from '../../base/index.ts'
import { encodeTxnArgs, encodeWriteArgs } from '../../execution/index.ts'
import type { Program, PutOperation } from '../../execution/index.ts'
import { anyCapacity } from './capacities.ts'
import { digestOf } from './digest-of.ts'
import { MachineHarness, call, codeOf, del, numbered, open, put } from './harness.ts'
import type { Disk, Options } from './harness.ts'
import { acquire, cancel, grantLease, keepAlive, resource, revoke } from './sync-harness.ts'

const operation = (key: string, value: string, lease = 0): PutOperation => ({
  kind: 'put',
  key: utf8(key),
  value: utf8(value),
  lease,
  prevKv: false,
  ignoreValue: false,
  ignoreLease: false,
})

type Request =
  | { readonly do: 'put' | 'session' | 'txn' | 'program'; readonly key: number; readonly bytes: number }
  | { readonly do: 'delete' | 'lease' | 'keep' | 'revoke' | 'attach' | 'lock' | 'unlock'; readonly key: number }

interface DiskStep {
  readonly do: 'flush' | 'restart'
  readonly box: number
}

type Step = Request | DiskStep | { readonly do: 'mark' }

const some = (kind: Step['do'], weight: number): fc.WeightedArbitrary<Step> => ({
  weight,
  arbitrary: fc.record({
    do: fc.constant(kind),
    key: fc.nat(11),
    bytes: fc.nat(60),
    box: fc.nat(2),
  }) as fc.Arbitrary<Step>,
})
const anyStep = fc.oneof(
  ...[some('put', 10), some('session', 4), some('txn', 3), some('program', 3), some('delete', 4), some('mark', 2)],
  ...[some('lease', 2), some('keep', 1), some('revoke', 1), some('attach', 2), some('lock', 2), some('unlock', 2)],
  ...[some('flush', 6), some('restart', 2)],
)

const programs: readonly Program[] = [
  {
    name: 'user',
    version: 1,
    methods: {
      move: (tx, key) => {
        tx.put(`p${String(key)}`, 'moved')
        tx.emit('moved', String(key))
        tx.delete(`k${String(key)}`)
      },
    },
  },
]

const commandOf = (step: Request, seq: () => number): Uint8Array => {
  const { key } = step
  switch (step.do) {
    case 'put':
      return put(`k${key}`, 'x'.repeat(step.bytes))
    case 'session':
      return put(`k${key}`, 'x'.repeat(step.bytes), numbered(1, seq()))
    case 'txn': {
      const success = [operation(`k${key}`, 'one'), operation(`t${key}`, 'x'.repeat(step.bytes))]
      return call('kv', 'txn', encodeTxnArgs({ conditions: [], success, failure: [] }))
    }
    case 'program':
      return call('user', 'move', encodeValue(key))
    case 'delete':
      return del({ start: utf8(`k${key}`) })
    case 'lease':
      return grantLease(1 + (key % 4), 5_000)
    case 'keep':
      return keepAlive(1 + (key % 4))
    case 'revoke':
      return revoke(1 + (key % 4))
    case 'attach':
      return call('kv', 'write', encodeWriteArgs(operation(`l${key}`, 'v', 1 + (key % 4))))
    case 'lock':
      return acquire(resource(`r${key % 3}`), key, 1 + (key % 4), {}, numbered(1, seq()))
    case 'unlock':
      return cancel(resource(`r${key % 3}`), key, 1 + (key % 4))
  }
}

/** All that a disk holds. */
const bytesOn = (disk: Disk): string =>
  [...disk]
    .map(([key, value]) => key + latin1(value))
    .sort()
    .join()

interface Logged {
  readonly command: Uint8Array
  readonly logTime: number
  readonly what: string
}

const isOfDisk = (step: Request | DiskStep): step is DiskStep => step.do === 'flush' || step.do === 'restart'

/** A member whose disk is behind what it has applied. */
class Member {
  readonly box: MachineHarness
  private applied = 0
  private flushed = 0

  constructor(options: Options) {
    this.box = new MachineHarness(options)
  }

  follow(log: readonly Logged[], done: Set<string>): void {
    for (const { command, logTime, what } of log.slice(this.applied)) {
      const [result = new Uint8Array()] = this.box.apply([command], logTime)
      if (codeOf(result) === 'ok') done.add(what)
    }
    this.applied = log.length
  }

  flush(): void {
    this.box.flush()
    this.flushed = this.applied
  }

  restart(): void {
    this.box.restart()
    this.applied = this.flushed
  }
}

test('members that wrote at other times and started anew have equal digests, though their disks differ', async () => {
  let [marks, differing] = [0, 0]
  const done = new Set<string>()
  await fc.assert(
    fc.property(anyCapacity, fc.array(anyStep, { minLength: 60, maxLength: 250 }), (capacity, steps) => {
      const options = { capacity, programs, limits: { historyRevisions: 12 } }
      const members = [256, 2_000, 1].map((garbageBytes) => new Member({ ...options, garbageBytes }))
      const log: Logged[] = [{ command: open(1), logTime: 0, what: 'open' }]
      let seq = 0
      const mark = (): void => {
        for (const member of members) {
          member.follow(log, done)
          member.flush()
        }
        const disks = members.map(({ box }) => box.disk)
        const first = digestOf(disks[0] as Disk)
        for (const disk of disks) expect(digestOf(disk, { bucketRows: capacity ?? 64, bucketsMax: 16 })).toBe(first)
        marks++
        if (new Set(disks.map(bytesOn)).size > 1) differing++
      }
      for (const step of [...steps, { do: 'mark' } as const]) {
        if (step.do === 'mark') mark()
        else if (isOfDisk(step)) {
          const member = members[step.box] as Member
          member.follow(log, done)
          member[step.do]()
        } else log.push({ command: commandOf(step, () => ++seq), logTime: 300 * log.length, what: step.do })
      }
    }),
    { numRuns: 40 },
  )
  expect(differing / marks).toBeGreaterThan(0.5)
  expect(done.size).toBe(12)
})

test('a deleted key does not count when its record outlives what says so', () => {
  const options = { capacity: 2, limits: { historyRevisions: 30 } }
  const busy = new MachineHarness({ ...options, garbageBytes: 1 })
  const log: Uint8Array[] = []
  for (let at = 0; at < 120; at++) {
    // Keys that are deleted later get relocated while they are still in the history.
    if (at % 6 === 0) log.push(put(`gone${at}`, 'v'))
    else if (at % 6 === 4) log.push(del({ start: utf8(`gone${at - 40}`) }))
    else log.push(put(`k${at % 5}`, 'v'))
    busy.run(log[at] as Uint8Array)
    busy.flush()
    if (at % 10 > 0) continue
    const calm = new MachineHarness(options)
    for (const one of log) calm.run(one)
    calm.flush()
    expect(digestOf(busy.disk)).toBe(digestOf(calm.disk))
  }
})

test('one command more is another digest', () => {
  const box = new MachineHarness({ programs })
  for (const key of ['a', 'b', 'c']) box.run(put(key, 'v'))
  box.flush()
  const before = digestOf(box.disk)
  box.run(put('b', 'v'))
  box.flush()
  expect(digestOf(box.disk)).not.toBe(before)
})
