import { expect, test } from 'vitest'
import { encodeValue, utf8 } from '../../../base/index.ts'
import { ModuleResultChecker } from '../../simulator/workloads/modules/result-checker.ts'
import type { Request } from '../../simulator/workloads/modules/result-checker.ts'
import { ModuleLog } from '../../simulator/workloads/modules/log.ts'
import { probe } from '../../simulator/workloads/modules/probe.ts'
import type { ProbeResult } from '../../simulator/workloads/modules/probe.ts'
import { uncounted } from './fixtures.ts'

/**
 * Edition 1 is active from 1,000 on and edition 2 from 3,000; call 1 took effect at revision 2, and the log is at
 * revision 3.
 */
class Story {
  readonly found: string[] = []
  readonly log = new ModuleLog((property, what) => this.found.push(`${property}: ${what}`))
  readonly answers = new ModuleResultChecker(
    this.log,
    (property, what) => this.found.push(`${property}: ${what}`),
    uncounted,
  )

  constructor() {
    this.deploy(0, 1, 1_000)
    this.call(1_000, { id: 1, count: 1, edition: 1 })
    this.deploy(2_000, 2, 3_000)
  }

  write(time: number, values: Record<string, Uint8Array | undefined>): void {
    this.log.add(this.log.revision + 1, time, new Map(Object.entries(values)))
  }

  deploy(time: number, edition: number, fromMs: number): void {
    this.write(time, { '\0mcprobe': probe(edition), '\0mhprobe': encodeValue([{ fromMs }]) })
  }

  call(time: number, values: Record<string, number>, others = {}): void {
    const own = Object.entries(values).map(([key, value]) => [`probe/${key}`, utf8(String(value))] as const)
    this.write(time, { ...Object.fromEntries(own), ...others })
  }

  answer(request: Partial<Request>, found: Partial<ProbeResult> = {}): void {
    const usual = { count: 1, edition: 1, revision: 3, time: 2_999, global: 0, zero: 0, fill: 0, nan: 0x7fc0_0000 }
    this.answers.got({ ...query, ...request }, { found: { ...usual, ...found } })
  }

  refuse(request: Partial<Request>, code: string, mayHaveRun = false): void {
    this.answers.got({ ...query, ...request }, { code, mayHaveRun })
  }
}

const query: Request = { name: 'probe', method: 'read', args: { id: 9 }, isQuery: true, after: [] }
const first = { method: 'add', args: { id: 1 }, isQuery: false } as const
const ofFirst = { count: 0, revision: 2, time: 1_000 }

function told(tell: (story: Story) => void): string[] {
  const story = new Story()
  tell(story)
  story.answers.finished()
  return story.found
}

test('answers that follow the log through a switch, a rollback and a removal break no promise', () => {
  const found = told((story) => {
    story.answer(first, ofFirst)
    story.refuse(first, 'Timeout', true)
    story.answer({ after: [1] })
    story.answer({ after: [1, 2] }, { edition: 2, time: 3_000 })
    story.write(4_000, { '\0mhprobe': encodeValue([]) })
    story.call(4_000, { id: 2, count: 2, edition: 1 })
    story.answer({ after: [1, 2] }, { count: 2, revision: 5, time: 4_000 })
    story.write(5_000, { '\0mhprobe': undefined })
    story.refuse({ after: [1, 2] }, 'UnknownProgram')
    story.answers.failedWith({ ...query, method: 'add' }, 'ReadOnly')
  })
  expect(found).toEqual([])
})

test.each<[string, (story: Story) => void]>([
  ['ran edition 2, not 1', (story) => story.call(2_999, { id: 2, count: 2, edition: 2 })],
  ['ran edition 1, not 2', (story) => story.call(3_000, { id: 2, count: 2, edition: 1 })],
  ['switches at once', (story) => story.deploy(4_000, 3, 4_000)],
  ['got edition 1, not 2', (story) => story.answer({}, { time: 3_000 })],
  ['after a later deploy had returned', (story) => story.answer({ after: [2] })],
  ['UnknownProgram after a deploy had returned', (story) => story.refuse({ after: [1] }, 'UnknownProgram')],
  ['has counted before', (story) => story.call(2_000, { id: 1, count: 1, edition: 1 })],
  ['counts 3 of 2 calls', (story) => story.call(2_000, { id: 2, count: 3, edition: 1 })],
  ['finds 0 of 1 calls', (story) => story.answer({}, { count: 0 })],
  ['is not there in the log', (story) => story.answer({ ...first, args: { id: 2 } }, ofFirst)],
  ['Overloaded, but has counted', (story) => story.refuse(first, 'Overloaded')],
  ['has changed "probe2/a"', (story) => story.call(2_000, { id: 2, count: 2, edition: 1 }, { 'probe2/a': undefined })],
  ['has changed []', (story) => story.answer({ ...first, args: { id: 1, key: '..' } }, ofFirst)],
  ['not failed with PermissionDenied', (story) => story.answer({ ...first, method: 'revoke' }, ofFirst)],
  ['not failed with ReadOnly', (story) => story.answer({ method: 'add' })],
  ['not failed with OutOfFuel', (story) => story.answer({ ...first, method: 'loop', args: { id: 1, n: 0 } }, ofFirst)],
  ['has failed with OutOfFuel', (story) => story.answers.failedWith(query, 'OutOfFuel')],
  ['finds a leftover: fill', (story) => story.answer({}, { fill: 1 })],
  ['sees the NaN ffc00000', (story) => story.answer({}, { nan: 0xffc0_0000 })],
])('it is reported: %s', (what, tell) => {
  expect(told(tell)).toEqual([expect.stringContaining(what)])
})
