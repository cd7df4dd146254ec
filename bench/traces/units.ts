/**
 * Converts positions in editing traces from code points to the UTF-16 units that our texts use. The two differ only for
 * characters outside the Basic Multilingual Plane. The conversion then needs the text on which the patch was made.
 */
import type { Patch, Trace, TraceTxn } from './trace.ts'
import { TraceFormatError } from './trace.ts'

const surrogate = /[\ud800-\udfff]/

/** The number of code points. */
export function codePoints(text: string): number {
  if (!surrogate.test(text)) return text.length
  let count = 0
  for (const _point of text) count++
  return count
}

/** Whether code points and UTF-16 units give the same positions throughout the trace. */
export function isPlain(trace: Pick<Trace, 'txns'>): boolean {
  return trace.txns.every(({ patches }) => patches.every(([, , inserted]) => !surrogate.test(inserted)))
}

/** Converts a patch to UTF-16 units, given the text it was made on. Throws `TraceFormatError` if it is out of range. */
export function toUnits([position, deleted, inserted]: Patch, text: string): Patch {
  const from = unitAt(text, 0, position)
  const to = unitAt(text, from, deleted)
  return [from, to - from, inserted]
}

/** The unit `points` code points after the unit `from`. */
function unitAt(text: string, from: number, points: number): number {
  let at = from
  for (let left = points; left > 0; left--) {
    const point = text.codePointAt(at)
    if (point === undefined) throw new TraceFormatError(`a patch reaches beyond the end of the text`)
    at += point > 0xffff ? 2 : 1
  }
  return at
}

/** The transactions of one sequential history in UTF-16 units. */
export function sequentialToUnits(txns: readonly TraceTxn[]): TraceTxn[] {
  let text = ''
  return txns.map((txn) => ({
    ...txn,
    patches: txn.patches.map((patch) => {
      const units = toUnits(patch, text)
      text = text.slice(0, units[0]) + units[2] + text.slice(units[0] + units[1])
      return units
    }),
  }))
}
