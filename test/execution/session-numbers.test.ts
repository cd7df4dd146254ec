/** Sessions execute each numbered command once. */
import { describe, expect, it } from 'vitest'
import { hex } from '../../base/index.ts'
import { encodeSessionArgs } from '../../execution/index.ts'
import {
  MachineHarness,
  call,
  cancel,
  close,
  codeOf,
  errorOf,
  numbered,
  open,
  put,
  revisionOf,
  saidYes,
  sessionId,
} from './harness.ts'

describe('sessions', () => {
  it('answer a repeated command with the same bytes and execute it once', () => {
    const harness = new MachineHarness()
    const [, first] = harness.apply([open(1), put('k', 'v', numbered(1, 1))])
    const again = harness.run(put('k', 'v', numbered(1, 1)))
    expect(hex(again)).toBe(hex(first as Uint8Array))
    expect(harness.machine.revision).toBe(1)
    expect(harness.getRecord('k')).toMatchObject({ version: 1 })
  })

  it('answer a repetition within the same entry', () => {
    const harness = new MachineHarness()
    const results = harness.apply([open(1), put('k', 'v', numbered(1, 1)), put('k', 'v', numbered(1, 1))])
    expect(results.slice(1).map(revisionOf)).toEqual([1, 1])
  })

  it('execute commands in whatever order they arrive, each once', () => {
    const harness = new MachineHarness()
    harness.run(open(1))
    const seqs = [5, 4, 1, 3, 5, 2, 4, 1]
    const revisions = seqs.map((seq) => revisionOf(harness.run(put(`k${seq}`, 'v', numbered(1, seq)))))
    expect(revisions).toEqual([1, 2, 3, 4, 1, 5, 2, 3])
  })

  it('repeat an error as they repeat a success', () => {
    const harness = new MachineHarness()
    harness.run(open(1))
    const first = harness.run(put('', 'v', numbered(1, 1)))
    expect(codeOf(first)).toBe('KeyTooLarge')
    expect(hex(harness.run(put('valid now', 'v', numbered(1, 1))))).toBe(hex(first))
    expect(harness.machine.keyCount).toBe(0)
  })

  it('refuse a command of an unknown session without saying that it did not run', () => {
    const harness = new MachineHarness()
    expect(errorOf(harness.run(put('k', 'v', numbered(1, 1))))).toMatchObject({
      code: 'SessionEvicted',
      executed: 'maybe',
    })
    expect(harness.machine.keyCount).toBe(0)
  })

  it('forget what was acknowledged, and say so', () => {
    const harness = new MachineHarness()
    harness.apply([
      open(1),
      put('a', '1', numbered(1, 1)),
      put('b', '2', numbered(1, 2)),
      put('c', '3', numbered(1, 3, 2)),
    ])
    expect(codeOf(harness.run(put('a', '1', numbered(1, 1))))).toBe('Superseded')
    expect(codeOf(harness.run(put('b', '2', numbered(1, 2))))).toBe('Superseded')
    expect(revisionOf(harness.run(put('c', '3', numbered(1, 3, 1))))).toBe(3)
  })

  it('never execute a number that was acknowledged without having arrived', () => {
    const harness = new MachineHarness()
    harness.apply([open(1), put('b', '2', numbered(1, 9, 8))])
    expect(codeOf(harness.run(put('late', '1', numbered(1, 4))))).toBe('Superseded')
    expect(harness.get('late')).toBeUndefined()
  })

  it('refuse a number beyond the window and leave it usable for later', () => {
    const harness = new MachineHarness({ limits: { sessionWindow: 4 } })
    harness.run(open(1))
    expect(codeOf(harness.run(put('a', '1', numbered(1, 4))))).toBe('ok')
    expect(errorOf(harness.run(put('b', '1', numbered(1, 5))))).toMatchObject({ code: 'LimitExceeded', executed: 'no' })
    expect(codeOf(harness.run(put('b', '1', numbered(1, 5, 1))))).toBe('ok')
  })

  it('refuse more when the kept answers are too long', () => {
    const harness = new MachineHarness({ limits: { sessionAnswerBytes: 4 } })
    harness.run(open(1))
    const codes = [1, 2, 3].map((seq) => codeOf(harness.run(put('a', '1', numbered(1, seq)))))
    expect(codes).toEqual(['ok', 'ok', 'LimitExceeded'])
    expect(codeOf(harness.run(put('a', '1', numbered(1, 3, 2))))).toBe('ok')
  })

  it('evict the least recently used one, by order in the log', () => {
    const harness = new MachineHarness({ limits: { sessions: 3 } })
    harness.apply([open(1), open(2), open(3), put('a', '1', numbered(1, 1)), open(4)])
    expect(harness.machine.sessionCount).toBe(3)
    expect(codeOf(harness.run(put('a', '1', numbered(1, 2))))).toBe('ok')
    expect(codeOf(harness.run(put('a', '1', numbered(2, 1))))).toBe('SessionEvicted')
  })

  it('are told apart by their whole ids', () => {
    const harness = new MachineHarness()
    const ids = [0, 1, 2].map((last) => sessionId(1).with(15, last))
    harness.apply(ids.slice(0, 2).map((id) => call('session', 'open', encodeSessionArgs(id))))
    const results = harness.apply(
      [0, 1, 2, 0, 1].map((i) => put('k', 'v', { session: ids[i]!, seq: 1, answeredUpTo: 0 })),
    )
    expect(results.map(codeOf)).toEqual(['ok', 'ok', 'SessionEvicted', 'ok', 'ok'])
    expect([0, 1, 3, 4].map((i) => revisionOf(results[i] as Uint8Array))).toEqual([1, 2, 1, 2])
  })

  it('open and close idempotently', () => {
    const harness = new MachineHarness()
    const results = harness.apply([
      open(1),
      open(1),
      put('k', 'v', numbered(1, 1)),
      open(1),
      close(1),
      close(1),
      close(2),
    ])
    expect([0, 1, 3, 4, 5, 6].map((i) => saidYes(results[i] as Uint8Array))).toEqual([
      true,
      false,
      false,
      true,
      false,
      false,
    ])
    expect(codeOf(harness.run(put('k', 'v', numbered(1, 2))))).toBe('SessionEvicted')
  })

  it('consume a cancelled number, so that its command finds itself answered', () => {
    const harness = new MachineHarness()
    harness.run(open(1))
    expect(saidYes(harness.run(cancel(1, 3)))).toBe(true)
    expect(saidYes(harness.run(cancel(1, 3)))).toBe(true)
    expect(errorOf(harness.run(put('k', 'v', numbered(1, 3))))).toMatchObject({ code: 'Cancelled', executed: 'no' })
    expect(harness.machine.keyCount).toBe(0)
  })

  it('say that a cancel came too late', () => {
    const harness = new MachineHarness({ limits: { sessionWindow: 8 } })
    harness.apply([open(1), put('k', 'v', numbered(1, 2)), put('k', 'w', numbered(1, 4, 3))])
    expect(saidYes(harness.run(cancel(1, 4)))).toBe(false)
    expect(saidYes(harness.run(cancel(1, 2)))).toBe(false)
    expect(codeOf(harness.run(cancel(1, 0)))).toBe('InvalidArgument')
    expect(codeOf(harness.run(cancel(1, 100)))).toBe('LimitExceeded')
    expect(codeOf(harness.run(cancel(2, 1)))).toBe('SessionEvicted')
  })

  it('can be closed by a numbered command of their own', () => {
    const harness = new MachineHarness()
    harness.run(open(1))
    const command = call('session', 'close', encodeSessionArgs(sessionId(1)), numbered(1, 1))
    expect(saidYes(harness.run(command))).toBe(true)
    expect(codeOf(harness.run(command))).toBe('SessionEvicted')
    expect(harness.machine.sessionCount).toBe(0)
  })
})
