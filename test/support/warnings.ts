/** Collects process warnings, and the entries of the default logger. */
import { onTestFinished, vi } from 'vitest'
import { errorOutput, warnedKinds } from '../../base/index.ts'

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
  warnedKinds.clear()
  return () => {
    warnedKinds.clear()
    return messages.splice(0)
  }
}
