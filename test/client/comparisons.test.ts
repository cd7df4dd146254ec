import { expect, test } from 'vitest'
import { ByteWriter, NitroError, utf8 } from '../../base/index.ts'
import { errorResult, okResult } from '../../execution/codec.ts'
import { areEqualOrBothOk, comparisonFor } from '../../src/client/agree/comparisons.ts'

const written = (write: (out: ByteWriter) => void): Uint8Array => {
  const out = new ByteWriter(64)
  write(out)
  return okResult(out.take())
}
const cell = (revision: number, value: string): Uint8Array => {
  return written((out) => {
    out.uint(revision)
    out.u8(1)
    out.uint(5)
    out.blob(utf8(value))
  })
}
const lease = (remainingMs: number, grantedMs = 60_000): Uint8Array => {
  return written((out) => [7, grantedMs, remainingMs, 0, 0, 0].forEach((number) => out.uint(number)))
}
const failed = errorResult(new NitroError('LeaseNotFound', ''))

test('answers may be of different moments, but must say the same', () => {
  const isSameCell = comparisonFor('sync', 'cell')
  expect(isSameCell(cell(10, 'truth'), cell(12, 'truth'))).toBe(true)
  expect(isSameCell(cell(10, 'truth'), cell(10, 'a lie'))).toBe(false)
  const isSameLease = comparisonFor('lease', 'timeToLive')
  expect(isSameLease(lease(50_000), lease(48_000))).toBe(true)
  expect(isSameLease(lease(50_000), lease(47_999))).toBe(false)
  expect(isSameLease(lease(50_000), lease(50_000, 50_000))).toBe(false)
  expect([isSameLease(failed, failed), isSameLease(lease(1), failed)]).toEqual([true, false])
})

test('what nobody can read is no answer, whichever comes first', () => {
  const isSame = comparisonFor('sync', 'cell')
  const unreadable = cell(10, 'truth').subarray(0, 6)
  for (const junk of [unreadable, new Uint8Array()]) {
    expect([isSame(junk, cell(10, 'truth')), isSame(cell(10, 'truth'), junk)]).toEqual([false, false])
  }
})

test('other queries must have equal answers, and sessions equal outcomes', () => {
  const [yes, no] = [okResult(Uint8Array.of(1)), okResult(Uint8Array.of(0))]
  expect([comparisonFor('counter', 'get')(yes, no), areEqualOrBothOk(yes, no)]).toEqual([false, true])
  expect([areEqualOrBothOk(yes, failed), areEqualOrBothOk(failed, failed)]).toEqual([false, true])
})
