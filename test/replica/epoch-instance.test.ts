import { expect, test, vi } from 'vitest'
import type { Note, Simplex } from '../../consensus/simplex/index.ts'
import { EpochInstance } from '../../src/replica/simplex/epoch-instance.ts'
import type { EpochInstanceOptions } from '../../src/replica/simplex/epoch-instance.ts'

test('a member that starts again with a state from before it was let in asks for what is between', () => {
  const stateTransfer: { installedAt?: number } = {}
  const course = new EpochInstance({
    committer: { index: 54 },
    stateTransfer,
    sizes: {},
  } as unknown as EpochInstanceOptions)
  const base = { epoch: 2, view: 150, hash: 'h', nextIndex: 295, logTime: 0, wallTime: 0, certificate: undefined }
  course.resume(base, [])
  expect(stateTransfer.installedAt).toBe(54)
  expect(course.core).toBeUndefined()
})

test('such a member still knows where it has voted', () => {
  const base = { epoch: 2, view: 150, hash: 'h', nextIndex: 295, logTime: 0, wallTime: 0, certificate: undefined }
  const course = new EpochInstance({
    committer: { index: 54, clear: () => undefined },
    stateTransfer: { baseOf: () => base },
    hasVotes: () => false,
    batches: { setUnknownUpTo: () => undefined },
    sizes: {},
    voterSet: { epochs: { clusterId: new Uint8Array(32) } },
    nowMs: () => 0,
  } as unknown as EpochInstanceOptions)
  const reserve: Note = { type: 'reserve', view: 154 }
  course.resume(base, [reserve])
  const begin = vi.spyOn(course, 'begin').mockReturnValue({} as Simplex)
  course.resumeAfterTransfer(2, { type: 'chain', blocks: [], certificate: undefined })
  expect(begin).toHaveBeenCalledWith(base, [reserve])
})

test('who goes on behind a state asks for what did not fit into the first answer', () => {
  const base = { epoch: 0, view: 20, hash: 'h', nextIndex: 55, logTime: 0, wallTime: 0, certificate: undefined }
  const course = new EpochInstance({
    committer: { clear: () => undefined },
    stateTransfer: { baseOf: () => base },
    hasVotes: () => false,
    nowMs: () => 0,
    batches: { setUnknownUpTo: () => undefined },
    sizes: {},
    voterSet: { epochs: { clusterId: new Uint8Array(32) } },
  } as unknown as EpochInstanceOptions)
  const told: unknown[] = []
  const core = { step: () => told.push('step'), sendFinalization: (to: number) => told.push(to) } as unknown as Simplex
  vi.spyOn(course, 'begin').mockImplementation(() => (course.core = core))
  course.resumeAfterTransfer(2, { type: 'chain', blocks: [], certificate: undefined })
  expect(told).toEqual(['step', 0])
})
