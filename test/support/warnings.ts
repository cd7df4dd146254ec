/** Collects process warnings, and the entries of the default logger. */
import { onTestFinished, vi } from 'vitest'
import { errorOutput, loggedCounts, warnedKinds } from '../../base/index.ts'

/** Earlier test files of this process may have used up the limits on repeated warnings. */
function forgetRepeats(): void {
  warnedKinds.clear()
  loggedCounts.clear()
}

/** Returns a function that takes the warnings so far, after which every kind is reported anew. */
export function captureWarnings(): () => string[] {
  const messages: string[] = []
  const spy = vi.spyOn(process, 'emitWarning').mockImplementation((message, type: unknown) => {
    if (type === 'NitroStateWarning') messages.push(String(message))
  })
  const log = vi.spyOn(errorOutput, 'write').mockImplementation((text) => void messages.push(text))
  onTestFinished(() => {
    spy.mockRestore()
    log.mockRestore()
  })
  forgetRepeats()
  return () => {
    forgetRepeats()
    return messages.splice(0)
  }
}
