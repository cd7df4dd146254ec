/** The part of a document's value that the dashboard shows. Images are shortened first, so that they hide nothing after them. */
import { isBytes, withShortDataUrls } from '../../../../base/index.ts'
import type { Value } from '../../../../base/index.ts'
import { literalOf } from './literals.ts'

const shownLengthMax = 2000
const dataUrlLengthMax = 200
const shownBytesMax = 32

export function shortened(text: string): string {
  const shown = withShortDataUrls(text, dataUrlLengthMax)
  return shown.length > shownLengthMax ? `${shown.slice(0, shownLengthMax)}…` : shown
}

export function excerptOf(value: Value): string {
  return typeof value === 'string' ? shortened(value) : literalOf(value, shownLengthMax, 'indented', briefScalar)
}

function briefScalar(value: unknown): string | undefined {
  if (typeof value === 'string') return literalOf(withShortDataUrls(value, dataUrlLengthMax), shownLengthMax)
  if (!isBytes(value) || value.length <= shownBytesMax) return undefined
  return `${literalOf(value, 2 * shownBytesMax)} ${value.length} bytes)`
}
